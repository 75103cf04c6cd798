// The Changes view: a live list of writes under a prefix.
import { ask } from './api.js';
import { html, renew } from './dom.js';
import { bytes, count, plural } from './format.js';
import { keyOfText, linkToObject, textOfKey } from './key.js';
import { table } from './table.js';

export function changes(page, prefix) {
  const field = html('input', {
    name: 'prefix',
    value: prefix,
    spellcheck: 'false',
    autocapitalize: 'off',
    placeholder: '/registry/leases/ (empty for all keys)',
  });
  const summary = html('p', { 'aria-live': 'polite' });
  const latest = table(
    'Latest changes',
    [
      { name: 'Key', of: (change) => textOfKey(change.key), link: (change) => linkToObject(textOfKey(change.key)) },
      { name: 'Change', of: ({ version }) => (!version ? 'deleted' : version === '1' ? 'created' : 'changed') },
      { name: 'Writes', of: ({ version }) => Number(version ?? 0), as: count },
      { name: 'Bytes', of: (change) => Number(change.bytes ?? 0), as: bytes },
      { name: 'Revision', of: ({ revision }) => Number(revision), as: count },
    ],
    'None since this page was opened.',
  );
  page.append(
    html('h1', { tabindex: -1 }, 'What changes'),
    html('form', { class: 'controls', submit: look }, html('label', {}, 'Under ', field), html('button', {}, 'Watch')),
    summary,
    latest.node,
  );

  function look(event) {
    event.preventDefault();
    location.hash = `#changes/${encodeURIComponent(field.value.trim())}`;
  }

  return async () => {
    const answer = await ask('/v3/console/changes', { prefix: keyOfText(prefix) });
    renew(summary, `${plural(Number(answer.count ?? 0), 'change', 'changes')} since the watch started.`);
    latest.show(answer.changes ?? []);
    return 2_000;
  };
}
