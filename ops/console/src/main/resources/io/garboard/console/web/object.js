// One object: each version that is still kept, and what changed from the one before.
import { HISTORY_MILLIS, RETRY_MILLIS, Refused, ask } from './api.js';
import { diff } from './diff.js';
import { html } from './dom.js';
import { bytes, count, moment, plural } from './format.js';
import { keyOfText, linkToObject, textOfKey } from './key.js';

const CONTEXT = 3; // unchanged lines around a change

export function object(page, key) {
  const field = html('input', {
    name: 'key',
    value: key,
    required: '',
    spellcheck: 'false',
    autocapitalize: 'off',
    placeholder: 'pods/default/web-0',
  });
  const found = html('div');
  page.append(
    html('h1', { tabindex: -1 }, 'Object history'),
    html('form', { class: 'controls', submit: look }, html('label', {}, 'Name or key ', field), html('button', {}, 'Show')),
    found,
  );

  function look(event) {
    event.preventDefault();
    const before = location.hash;
    location.hash = linkToObject(field.value.trim());
    if (location.hash === before) {
      dispatchEvent(new Event('hashchange')); // the URL is unchanged, so reload the object explicitly
    }
  }

  return async () => {
    if (!key) {
      return;
    }
    try {
      found.replaceChildren(...shown(await ask('/v3/console/object', { key: keyOfText(key) }, HISTORY_MILLIS)));
    } catch (error) {
      if (error instanceof Refused) {
        throw error;
      }
      found.replaceChildren(html('p', { role: 'alert' }, error.message)); // below the field, to try another key
      return RETRY_MILLIS;
    }
  };
}

function shown(answer) {
  const { resource, namespace, name, secret, undelete, undelete_with_contents, name_error, versions = [] } = answer;
  const command = (text, line) => html('p', {}, text, html('code', {}, line));
  const start = `This history starts at revision ${answer.first_revision}. garboard history also reads backups.`;
  const withContents = undelete_with_contents && command('To bring it back with its objects: ', undelete_with_contents);
  if (!versions.length) {
    return [
      html('p', {}, name_error ? `Object not found: ${name_error}.` : `No version of ${textOfKey(answer.key)} is known. ${start}`),
      html('p', {}, 'Enter a key, or a name such as pods/default/web-0. In a shared store, begin with the prefix: /tenant-a/pods/default/web-0.'),
      ...(name_error ? [] : [withContents || command('If it was deleted, this brings that one key back: ', undelete)]),
    ];
  }
  const restoring = ({ revision }) =>
    command(
      `To bring this version back${withContents ? ', without its objects' : ''}: `,
      `${undelete} --to-revision ${revision} --overwrite`,
    );
  const kept = versions.filter(({ change }) => change !== 'deleted').length;
  const leftOut = answer.left_out ? ` garboard history lists ${count(Number(answer.left_out))} older changes too.` : '';
  return [
    html('h2', {}, [resource, namespace, name].filter(Boolean).join(' / ')),
    html('p', { class: 'aside' }, textOfKey(answer.key)),
    html('p', {}, `${plural(kept, 'version', 'versions')}, newest first.${leftOut} ${start}`),
    ...(secret ? [html('p', {}, html('strong', {}, 'This is a secret: its values are never shown.'))] : []),
    ...(withContents && /deleted|terminating/.test(versions[0].change) ? [withContents] : []),
    ...versions.flatMap((version, i) =>
      version.yaml
        ? [openable(version, versions[i + 1], version === versions.find(({ yaml }) => yaml), restoring(version))]
        : [html('p', { class: 'version' }, heading(version)), ...(version.change === 'deleted' ? [] : [restoring(version)])],
    ),
  ];
}

function heading({ revision, change, version, bytes: size, lease, summary, manager, time_millis, exact_time }) {
  const parts = [
    change + (manager ? ` by ${manager}` : ''),
    time_millis && (exact_time ? '' : 'about ') + moment(Number(time_millis)),
    version && `version ${version}`,
    // The summary of a value that is no object is its size.
    version && !/^\d+ bytes$/.test(summary) && bytes(Number(size ?? 0)),
    lease && `lease ${lease}`,
    summary,
  ];
  return `Revision ${revision}: ${parts.filter(Boolean).join(', ')}`;
}

// Computes the diff only when the version is expanded: there may be 100 versions of a megabyte each.
function openable(version, before, open, command) {
  const details = html('details', { class: 'version', toggle: fill }, html('summary', {}, heading(version)));
  details.open = open;
  function fill() {
    if (details.open && details.children.length === 1) {
      const text = before?.yaml ? changes(before, version) : [html('pre', { tabindex: 0 }, version.yaml)];
      details.append(...text, command);
    }
  }
  return details;
}

function changes(before, version) {
  const lines = diff(before.yaml, version.yaml);
  const near = new Set(
    lines.flatMap(({ mark }, i) =>
      mark === ' ' ? [] : Array.from({ length: 2 * CONTEXT + 1 }, (_, k) => i + k - CONTEXT),
    ),
  );
  const text = html('pre', { tabindex: 0 });
  const all = html('input', { type: 'checkbox', change: write });
  function write() {
    let left = 0;
    const rows = [];
    const gap = () =>
      left && rows.push(html('span', { class: 'gap' }, `⋯ ${plural(left, 'unchanged line', 'unchanged lines')}`));
    lines.forEach(({ mark, text: line }, i) => {
      if (!all.checked && !near.has(i)) {
        left++;
        return;
      }
      gap();
      left = 0;
      rows.push(html({ '+': 'ins', '-': 'del', ' ': 'span' }[mark], {}, `${mark} ${line}`));
    });
    gap();
    text.replaceChildren(...rows);
  }
  write();
  return [
    html(
      'p',
      { class: 'controls' },
      `Compared with revision ${before.revision}.`,
      near.size ? '' : ' The text is the same: it has no managedFields, and is cut off after 256 KiB.',
      html('label', {}, all, ' Show unchanged lines too'),
    ),
    text,
  ];
}
