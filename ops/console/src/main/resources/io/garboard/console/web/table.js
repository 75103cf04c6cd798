// A table that sorts by the clicked column header, and otherwise keeps the rows' order.
import { html, renew } from './dom.js';
import { plural } from './format.js';

const FIRST = 15;

/**
 * A column has a name and `of`, which takes its value from a row. Numeric columns also have `as`, which formats it,
 * and optionally `bar`, which draws it as a bar. `link` returns the URL that a text cell links to.
 */
export function table(caption, columns, none = 'None.') {
  const heads = columns.map((column) =>
    html(
      'th',
      { scope: 'col', class: column.as && 'number' },
      html('button', { type: 'button', click: () => sortBy(column) }, column.name),
    ),
  );
  const body = html('tbody');
  const more = html('button', { type: 'button', class: 'more', click: showAll });
  const node = html(
    'div',
    { class: 'table' },
    html('table', {}, html('caption', {}, caption), html('thead', {}, html('tr', {}, ...heads)), body),
    more,
  );
  let rows = [];
  let limit = FIRST;
  let sorted = null;
  let direction = 1;

  function sortBy(column) {
    direction = sorted === column ? -direction : column.as ? -1 : 1;
    sorted = column;
    heads.forEach((head, i) => head.removeAttribute('aria-sort'));
    heads[columns.indexOf(column)].setAttribute('aria-sort', direction > 0 ? 'ascending' : 'descending');
    draw();
  }

  function showAll() {
    limit = Infinity;
    draw();
  }

  function draw() {
    const shown = (sorted ? rows.toSorted((a, b) => direction * compare(sorted.of(a), sorted.of(b))) : rows).slice(
      0,
      limit,
    );
    const tops = columns.map((column) => column.bar && Math.max(...rows.map(column.of)));
    renew(
      body,
      ...shown.map((row) => html('tr', {}, ...columns.map((column, i) => cell(column, row, i === 0, tops[i])))),
    );
    if (!rows.length) {
      renew(body, html('tr', {}, html('td', { colspan: columns.length }, none)));
    }
    more.hidden = shown.length === rows.length;
    more.textContent = `Show all ${plural(rows.length, 'row', 'rows')}`;
  }

  return {
    node,
    show(next) {
      rows = next;
      draw();
    },
  };
}

function compare(a, b) {
  return typeof a === 'number' ? a - b : a.localeCompare(b);
}

function cell(column, row, first, top) {
  const value = column.of(row);
  const text = column.as ? column.as(value, row) : value;
  const href = column.link?.(row);
  const made = html(
    first ? 'th' : 'td',
    { scope: first && 'row', class: column.as && 'number' },
    href ? html('a', { href }, text) : text,
  );
  if (top) {
    made.classList.add('bar');
    made.style.setProperty('--share', value / top);
  }
  return made;
}
