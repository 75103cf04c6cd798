// The Changes view: the writes and deletions under a prefix, from the member's history and then live.
import { HISTORY_MILLIS, ask } from './api.js';
import { html, renew } from './dom.js';
import { bytes, count, plural } from './format.js';
import { keyOfText, linkToObject, textOfKey } from './key.js';
import { table } from './table.js';

// As many as a member returns.
const CHANGES_MAX = 100;
const DELETIONS_MAX = 1_000;

const KEY = { name: 'Key', of: (change) => textOfKey(change.key), link: (change) => linkToObject(textOfKey(change.key)) };
const REVISION = { name: 'Revision', of: ({ revision }) => Number(revision), as: count };

// Persists while the user visits other views, so that a compaction meanwhile does not take the rows away.
let seen = {};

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
      KEY,
      { name: 'Change', of: ({ version }) => (!version ? 'deleted' : version === '1' ? 'created' : 'changed') },
      { name: 'Writes', of: ({ version }) => Number(version ?? 0), as: count },
      { name: 'Bytes', of: (change) => Number(change.bytes ?? 0), as: bytes },
      REVISION,
    ],
  );
  const deletions = table('Latest deletions', [KEY, REVISION]);
  page.append(
    html('h1', { tabindex: -1 }, 'What changes'),
    html('form', { class: 'controls', submit: look }, html('label', {}, 'Under ', field), html('button', {}, 'Watch')),
    summary,
    latest.node,
    deletions.node,
  );

  function look(event) {
    event.preventDefault();
    location.hash = `#changes/${encodeURIComponent(field.value.trim())}`;
  }

  return async () => {
    const before = seen.prefix === prefix ? seen : { prefix };
    const request = { prefix: keyOfText(prefix), after_revision: before.revision ?? '0' };
    seen = continued(before, await ask('/v3/console/changes', request, HISTORY_MILLIS));
    renew(
      summary,
      `${plural(seen.count, 'change', 'changes')} since revision ${seen.start}. garboard history reads further back.`,
      seen.gap,
      seen.deletions.length < DELETIONS_MAX ? '' : ' For earlier deletions, enter a longer prefix.',
    );
    latest.show(seen.changes);
    deletions.show(seen.deletions);
    return 2_000;
  };
}

/** Adds an answer to what was seen before. One that starts earlier, as after a restore, replaces that. */
function continued(before, { after_revision, revision, count: added = 0, changes = [], deletions = [] }) {
  const skipped = Number(after_revision) - Number(before.revision);
  const old = skipped >= 0 ? before : { ...before, start: after_revision, count: 0, gap: '', changes: [], deletions: [] };
  return {
    ...old,
    revision,
    count: old.count + Number(added),
    gap: skipped > 0 ? ` The changes between revisions ${before.revision} and ${Number(after_revision) + 1} are missing here.` : old.gap,
    changes: [...changes, ...old.changes].slice(0, CHANGES_MAX),
    deletions: [...deletions, ...old.deletions].slice(0, DELETIONS_MAX),
  };
}
