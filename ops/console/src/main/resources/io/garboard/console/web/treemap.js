// Draws a treemap. It is hidden from screen readers, since the table beside it has the same data and links.
import { svg } from './dom.js';

const CHAR_WIDTH = 7.8;
const LINE_HEIGHT = 17;

export function treemap() {
  const node = svg('svg', { class: 'treemap', 'aria-hidden': true });
  let items = [];

  function draw() {
    const { width, height } = node.getBoundingClientRect();
    const root = d3.hierarchy({ children: items }).sum((item) => Math.max(0, item.value ?? 0));
    const cells =
      root.value && width ? d3.treemap().size([width, height]).paddingInner(2).round(true)(root).leaves() : [];
    node.replaceChildren(...cells.filter((cell) => cell.x1 > cell.x0 && cell.y1 > cell.y0).map(area));
  }

  new ResizeObserver(draw).observe(node);
  return {
    node,
    show(next) {
      items = next;
      draw();
    },
  };
}

// Each area is a nested <svg>, which clips labels that do not fit.
function area({ x0, y0, x1, y1, data }) {
  const [width, height] = [x1 - x0, y1 - y0];
  const room = Math.floor((width - 10) / CHAR_WIDTH);
  const lines = [shortened(data.name, room), data.text.length <= room ? data.text : ''].slice(
    0,
    Math.floor(height / LINE_HEIGHT - 0.3),
  );
  return svg(
    'svg',
    { x: x0, y: y0, width, height, class: data.href && 'link', click: () => data.href && (location.hash = data.href) },
    svg('title', {}, `${data.name}: ${data.text}`),
    svg('rect', { width, height }),
    ...lines.map((line, i) => svg('text', { x: 6, y: LINE_HEIGHT * (i + 1) }, line)),
  );
}

function shortened(name, room) {
  return name.length <= room ? name : room > 5 ? `${name.slice(0, room - 1)}…` : '';
}
