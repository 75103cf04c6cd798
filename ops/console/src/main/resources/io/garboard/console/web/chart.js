// A line chart over time, scaled from its minimum to its maximum.
import { html, svg } from './dom.js';
import { moment } from './format.js';

const WIDTH = 1000;
const HEIGHT = 100;

export function chart(name, points, as) {
  const [first, last] = [points[0], points.at(-1)];
  const values = points.map((point) => point.value);
  const [least, greatest] = [Math.min(...values), Math.max(...values)];
  const x = (point) => ((point.time - first.time) / (last.time - first.time || 1)) * WIDTH;
  const y = (point) => HEIGHT - ((point.value - least) / (greatest - least || 1)) * HEIGHT;
  const change = last.value - first.value;
  return html(
    'figure',
    {},
    html(
      'figcaption',
      {},
      html('strong', {}, `${name}: ${as(last.value)}`),
      ` ${change < 0 ? '−' : '+'}${as(Math.abs(change))} since ${moment(first.time)}`,
    ),
    html(
      'div',
      { class: 'chart' },
      svg(
        'svg',
        { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', 'aria-hidden': true },
        svg('polyline', { points: points.map((point) => `${x(point).toFixed(1)},${y(point).toFixed(1)}`).join(' ') }),
      ),
      html('span', {}, as(greatest)),
      html('span', {}, as(least)),
    ),
  );
}
