// One object: each version that is still kept, and what changed from the one before.
import { RETRY_MILLIS, Refused, ask } from './api.js';
import { diff } from './diff.js';
import { html } from './dom.js';
import { bytes, plural } from './format.js';
import { keyOfText, linkToObject } from './key.js';

const VERSIONS_MAX = 100; // the most versions that a member returns
const CONTEXT = 3; // unchanged lines around a change

export function object(page, key) {
  const field = html('input', {
    name: 'key',
    value: key,
    required: '',
    spellcheck: 'false',
    autocapitalize: 'off',
    placeholder: '/registry/pods/default/web-0',
  });
  const found = html('div');
  page.append(
    html('h1', { tabindex: -1 }, 'Object history'),
    html('form', { class: 'controls', submit: look }, html('label', {}, 'Key ', field), html('button', {}, 'Show')),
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
      found.replaceChildren(...shown(key, await ask('/v3/console/object', { key: keyOfText(key) })));
    } catch (error) {
      if (error instanceof Refused) {
        throw error;
      }
      found.replaceChildren(html('p', { role: 'alert' }, error.message)); // below the field, to try another key
      return RETRY_MILLIS;
    }
  };
}

function shown(key, { resource, namespace, name, secret, versions = [] }) {
  const prefix = prefixFlag(key, resource, namespace, name);
  const hasContents = /^(namespaces|customresourcedefinitions\.apiextensions\.k8s\.io)$/.test(resource) && name && !namespace;
  const withContents = (text) => {
    const controlPlane = quoted(controlPlaneOf(key, resource, namespace, name));
    return html('p', {}, text, html('code', {}, `garboard undelete ${quoted(`${resource}/${name}`)} --etcd-prefix=${controlPlane}`));
  };
  if (!versions.length) {
    return [
      html('p', {}, 'Object not found. Enter its full key, as in /registry/pods/default/web-0.'),
      hasContents
        ? withContents('If it was deleted, this brings it back with its objects: ')
        : html('p', {}, 'If it was deleted, this brings that one key back: ', html('code', {}, `garboard undelete --key=${quoted(key)}${prefix}`)),
    ];
  }
  const path = [resource, namespace, name].filter(Boolean).join('/');
  // Undeleting a namespace or a CRD by name would also revert all its objects, so those are selected by key.
  const byName =
    key.startsWith('/registry/') && /^(?!namespaces\/|customresourcedefinitions\.)[a-z][\w.-]*(\/[\w.:-]+){1,2}$/.test(path);
  const target = (byName ? path : `--key=${quoted(key)}`) + prefix;
  const restoring = ({ revision }) =>
    html(
      'p',
      {},
      `To bring this version back${hasContents ? ', without its objects' : ''}: `,
      html('code', {}, `garboard undelete ${target} --to-revision ${revision} --overwrite`),
    );
  const deletions = Number(versions[0].version ?? 0) ? 0 : 1;
  const kept = versions.slice(deletions);
  return [
    html('h2', {}, [resource, namespace, name].filter(Boolean).join(' / ')),
    html(
      'p',
      {},
      versions.length < VERSIONS_MAX
        ? `${plural(kept.length, 'version is', 'versions are')} known, newest first. Compaction removes older ones. A member with little memory shows fewer versions of a large object.`
        : `The newest ${VERSIONS_MAX} versions, newest first.`,
    ),
    ...(secret ? [html('p', {}, html('strong', {}, 'This is a secret: its values are never shown.'))] : []),
    ...versions.slice(0, deletions).map((deletion) => html('p', { class: 'version' }, heading(deletion))),
    ...(deletions && hasContents ? [withContents('To bring it back with its objects: ')] : []),
    ...kept.flatMap((version, i) =>
      secret || !version.yaml
        ? [html('p', { class: 'version' }, heading(version)), restoring(version)]
        : [openable(version, kept[i + 1], i === 0, restoring(version))],
    ),
  ];
}

// Without its prefix, a control plane below /registry would be taken for that one.
function prefixFlag(...object) {
  const controlPlane = controlPlaneOf(...object);
  return controlPlane.startsWith('/registry/') ? ` --etcd-prefix=${quoted(controlPlane)}` : '';
}

function controlPlaneOf(key, resource = '', namespace = '', name = '') {
  // A custom resource is stored below its group, and Services and Endpoints below services.
  const directories = /[./]|^(services|endpoints)$/.test(resource) ? 2 : 1;
  const segments = directories + (namespace ? 1 : 0) + name.split('/').length;
  return key.split('/').slice(0, -segments).join('/');
}

// Shell quoting, so that a crafted key cannot inject a command.
const quoted = (text) => `'${text.replaceAll("'", "'\\''")}'`;

function heading({ revision, version, bytes: size, lease }) {
  const state = Number(version ?? 0) ? `version ${version}, ${bytes(Number(size ?? 0))}` : 'deleted';
  return `Revision ${revision}: ${state}${lease ? `, lease ${lease}` : ''}`;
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
      html('label', {}, all, ' Show unchanged lines too'),
    ),
    text,
  ];
}
