// The differences between two texts, line by line.
// Caps the LCS table at 16 MB and about 0.2 s. Beyond it, all lines from the first difference to the last count as changed.
const MOST_CELLS = 4_000_000;

/** Lines in order, each with a mark: ' ' in both, '-' only before, '+' only after. */
export function diff(before, after) {
  const [a, b] = [before.split('\n'), after.split('\n')];
  let start = 0;
  while (start < a.length && start < b.length && a[start] === b[start]) {
    start++;
  }
  let end = 0;
  while (end < Math.min(a.length, b.length) - start && a[a.length - 1 - end] === b[b.length - 1 - end]) {
    end++;
  }
  const marked = (mark, lines) => lines.map((text) => ({ mark, text }));
  return [
    ...marked(' ', a.slice(0, start)),
    ...between(a.slice(start, a.length - end), b.slice(start, b.length - end), marked),
    ...marked(' ', a.slice(a.length - end)),
  ];
}

function between(a, b, marked) {
  const width = b.length + 1;
  if ((a.length + 1) * width > MOST_CELLS) {
    return [...marked('-', a), ...marked('+', b)];
  }
  // common[i * width + j]: the length of the longest common subsequence of a from i and b from j
  const common = new Uint32Array((a.length + 1) * width);
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      const at = i * width + j;
      common[at] = a[i] === b[j] ? common[at + width + 1] + 1 : Math.max(common[at + width], common[at + 1]);
    }
  }
  const lines = [];
  let [i, j] = [0, 0];
  while (i < a.length && j < b.length) {
    const at = i * width + j;
    if (a[i] === b[j]) {
      lines.push({ mark: ' ', text: a[i++] });
      j++;
    } else if (common[at + width] >= common[at + 1]) {
      lines.push({ mark: '-', text: a[i++] });
    } else {
      lines.push({ mark: '+', text: b[j++] });
    }
  }
  return [...lines, ...marked('-', a.slice(i)), ...marked('+', b.slice(j))];
}
