// Says which part of a database's catalog an incident needs, and describes it.

import type {
  CatalogEntry,
  CatalogSection,
  CatalogSummary,
  DatabaseRead,
} from '../../../contracts/diagnosis/databases.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { normalizeLine } from '../../../text/text.ts';
import { getWorkloadView } from '../cluster/workloads/workload-view.ts';
import { toObjectKey } from '../format.ts';
import { readContainerLogs } from '../logs/container-log.ts';
import type { ClusterState } from '../types.ts';
import { findClientWorkload } from './sessions.ts';

const maxNames = 5;
const maxMentions = 20;
const maxErrorLines = 20;
/** About 400 tokens. */
const maxLength = 1200;
const definitionLength = 240;
/** A fix has to create such a view again. */
const viewLength = 500;

/** The errors of PostgreSQL, and error 1142 or 1143 of MySQL. A log can escape the quotes around the name. */
const denial =
  /(?:(?:permission denied for|must be owner of) (?:table|relation|sequence|(?:materialized )?view|schema)|row-level security policy .{0,80}?for table|command denied to user .{1,200}? table) ([\w$.`'"\\-]{1,200})/g;

const errorLine = /error|exception|denied|STATEMENT:/i;
/** A name, without its quotes and schema, after a word that precedes one in SQL or in a server's message. */
const mention =
  /\b(?:table|relation|sequence|view|index|constraint|column|from|into|update|join) (?:[\\`'"]{0,2}\w{1,63}[\\`'"]{0,2}\.)?[\\`'"]{0,2}([a-z_][\w$]{0,62})/gi;

const readLogs = (cluster: ClusterState, workloads: readonly KubeObject[]) =>
  workloads
    .map((workload) => getWorkloadView(cluster, workload))
    .flatMap((result) => (result.is === 'found' ? readContainerLogs(cluster, result.view) : []));

/** Lists the words in the last errors of some workloads that may name something in a database. Its catalog decides which do. */
export function listMentionedNames(cluster: ClusterState, workloads: readonly KubeObject[]): string[] {
  const names = readLogs(cluster, workloads)
    .flatMap(({ text }) =>
      text
        .split('\n')
        .filter((line) => errorLine.test(line))
        .slice(-maxErrorLines)
        .reverse(),
    )
    .flatMap((line) => [...line.matchAll(mention)].flatMap(([, name]) => name ?? []));
  return [...new Set(names)].slice(0, maxMentions);
}

/** Lists the relations and schemas that a database has denied to some workloads, according to their logs. */
export function listDeniedNames(cluster: ClusterState, workloads: readonly KubeObject[]): string[] {
  const names = readLogs(cluster, workloads)
    .flatMap(({ text }) => [...text.matchAll(denial)])
    .flatMap(
      ([, name = '']) =>
        name
          .replace(/\\[nrt].*/, '')
          .match(/[\w$-]+/g)
          ?.at(-1) ?? [],
    );
  return [...new Set(names)].slice(-maxNames);
}

/** Lists the databases of a server that some workloads are connected to, the one with the most connections first. */
export function listUsedDatabases(
  cluster: ClusterState,
  workloads: readonly KubeObject[],
  { result }: DatabaseRead,
): string[] {
  const keys = new Set(workloads.map(toObjectKey));
  return (result.is === 'read' ? result.clients : []).flatMap(({ address, database }) => {
    const workload = findClientWorkload(cluster, address);
    return database && workload && keys.has(toObjectKey(workload)) ? database : [];
  });
}

/** The names of each section for one entry and for all, the likeliest causes first. */
const labels: Record<CatalogSection['type'], [one: string, all: string]> = {
  grants: ['Grants on', 'grants'],
  database: ['Database', 'closed databases'],
  role: ['Role', 'locked or limited roles'],
  definer: ['Missing definer:', 'missing definers'],
  trigger: ['Trigger', 'triggers'],
  event: ['Scheduled event', 'scheduled events'],
  job: ['pg_cron job', 'pg_cron jobs'],
  'missing grant': ['Role', 'missing grants'],
  setting: ['Setting', 'settings for sessions'],
  rule: ['Rule', 'rules'],
  'row security': ['Row-level security:', 'row-level security'],
  sequence: ['Sequence near its end:', 'sequences'],
  index: ['Index', 'unusable indexes'],
  logins: ['Logins:', 'logins'],
  'largest tables': ['Largest tables:', 'largest tables'],
  columns: ['Columns of', 'columns'],
  'dependent view': ['View', 'dependent views'],
  indexes: ['Indexes of', 'indexes'],
};
const order = Object.keys(labels);
/** The sections that show which names are in the logs. */
export const namedTypes: readonly CatalogSection['type'][] = ['grants', 'columns', 'indexes', 'dependent view'];
/** An empty section of another type proves nothing, because it is a selection or needs an optional grant. */
const completeTypes: readonly CatalogSection['type'][] = ['trigger', 'event', 'job', 'rule', 'row security', 'index'];

/** Writes a masked definition on one line, without the aliases and the one table that MySQL adds to each column of a view. */
export function compactDefinition(definition: string): string {
  const text = definition.replace(/\s+/g, ' ').replace(/(`\w{1,64}`) AS \1/g, '$1');
  const [table, other] = new Set(text.match(/`\w{1,64}`\.`\w{1,64}`\.(?=`)/g));
  return table === undefined || other !== undefined || text.includes(' join ') ? text : text.replaceAll(table, '');
}

function describeEntry(type: CatalogSection['type'], { name, table, detail, definition }: CatalogEntry): string {
  const subject = `${labels[type][0]} ${name}`;
  if (type === 'missing grant') return `${subject} lacks ${detail} on ${table}`;
  const maxCode = type === 'definer' || type === 'dependent view' ? viewLength : definitionLength;
  const code = definition && `: ${normalizeLine(compactDefinition(definition), maxCode)}`;
  return [subject, table && ` on ${table}`, detail && ` (${detail})`, code].filter(Boolean).join('');
}

/** Describes a summary that has been masked. Each section gets its first line before any gets its second. */
export function describeCatalog({ database, sections, unread }: CatalogSummary): string[] {
  const sorted = sections.toSorted((a, b) => order.indexOf(a.type) - order.indexOf(b.type));
  const lines = sorted.flatMap((section) =>
    section.entries.map((entry, rank) => ({ section, rank, text: describeEntry(section.type, entry) })),
  );
  let length = 0;
  const shown = lines
    .toSorted((a, b) => a.rank - b.rank)
    .filter(({ text }) => {
      const fits = length + text.length <= maxLength;
      if (fits) length += text.length;
      return fits;
    });
  const omitted = sorted.flatMap((section) => {
    const count = section.count - shown.filter((line) => line.section === section).length;
    return count > 0 ? `${labels[section.type][1]} (${count})` : [];
  });
  const absent = sorted.filter(({ type, count, unread }) => count === 0 && !unread && completeTypes.includes(type));
  const failures = sorted.flatMap(({ type, unread }) => (unread ? `${labels[type][1]} (${unread})` : []));
  return [
    ...lines.filter((line) => shown.includes(line)).map(({ text }) => text),
    omitted.length > 0 && `Not shown: more ${omitted.join(', ')}`,
    absent.length > 0 &&
      `${database ? `Database ${database}` : 'It'} has no ${absent.map(({ type }) => labels[type][1]).join(', no ')}`,
    failures.length > 0 && `Not read: ${failures.join(', ')}`,
    unread !== undefined && `The ${sections.length > 0 ? 'rest of the ' : ''}catalog was not read: ${unread}`,
  ].filter((line) => line !== false);
}
