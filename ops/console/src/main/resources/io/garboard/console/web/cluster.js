// The start page: problems and their remedies, the members, and facts about the cluster.
import { ask } from './api.js';
import { html, renew } from './dom.js';
import { bytes, plural } from './format.js';
import { table } from './table.js';

export function cluster(page) {
  const title = html('h1', { tabindex: -1 });
  const findings = html('ol', { class: 'findings', role: 'list' });
  const members = table('Members', [
    { name: 'Name', of: (member) => (member.name || member.id) + (member.here ? ' (this one)' : '') },
    { name: 'Role', of: (member) => (member.role ?? 'UNREACHABLE').toLowerCase() },
    {
      name: 'Behind the leader',
      of: behind,
      as: (entries) => (entries < 0 ? 'unknown' : entries ? plural(entries, 'entry', 'entries') : 'up to date'),
    },
    { name: 'Disk in use', of: (member) => Number(member.disk_in_use_bytes ?? 0), as: disk },
    { name: 'Backend', of: (member) => member.engine ?? 'unknown' },
    { name: 'Version', of: (member) => member.garboard_version ?? 'unknown' },
  ]);
  const facts = html('dl');
  const identity = html('p', { class: 'aside' });
  page.append(html('div', { 'aria-live': 'polite' }, title, findings), members.node, facts, identity);

  return async () => {
    const overview = await ask('/v3/console/overview');
    const wrong = overview.findings ?? [];
    // A member that has only just failed is not in the list of problems yet.
    const whole = (overview.members ?? []).every(({ role }) => role && role !== 'WAITING');
    renew(title, wrong.length ? plural(wrong.length, 'problem', 'problems') : whole ? 'Healthy' : 'A member is missing');
    renew(findings, ...wrong.map(finding));
    members.show(overview.members ?? []);
    renew(
      facts,
      ...(overview.facts ?? []).map(({ name, text }) => html('div', {}, html('dt', {}, name), html('dd', {}, text))),
    );
    renew(
      identity,
      overview.partial
        ? 'The rest is unknown until this member serves.'
        : `Cluster ${overview.cluster_id}. etcd API version ${overview.cluster_version ?? 'unknown'}.`,
    );
    return 5_000;
  };
}

function finding({ urgent, text, error, advice, command, code, since_millis, runbook, reported_by = [] }) {
  const since = new Date(Number(since_millis)).toLocaleString();
  return html(
    'li',
    { class: urgent && 'urgent' },
    html('strong', {}, urgent ? `Urgent: ${text}` : text),
    ...(error ? [html('p', {}, `Last error: ${error}`)] : []),
    html('p', {}, advice ?? ''),
    ...(command ? [html('code', { class: 'command' }, command)] : []),
    html('p', { class: 'aside' }, `${code} · since ${since} · reported by ${reported_by.join(', ')} · docs/${runbook}`),
  );
}

function behind(member) {
  return member.version ? Number(member.entries_behind ?? 0) : -1;
}

function disk(inUse, member) {
  return member.version ? bytes(inUse) : 'unknown';
}
