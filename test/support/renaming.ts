// Removes from a recording every name and log line by which a database or a migration could be recognized.
import { isRecord } from '../../src/contracts/common/json.ts';
import type { ClusterStateRecord } from '../../src/contracts/diagnosis/cluster-state.ts';

const migrationLine = /migrat|upgrad|applying|changeset|schema|\btable\b|batch \d+ run/i;

/** Lists every object in a JSON value. */
const listRecords = (value: unknown): Record<string, unknown>[] =>
  Array.isArray(value)
    ? value.flatMap(listRecords)
    : isRecord(value)
      ? [value, ...Object.values(value).flatMap(listRecords)]
      : [];

/** Gives each image repository, Job and variable a name that says nothing. Tags stay, because Kubernetes reads them. */
function chooseNames(record: ClusterStateRecord): Map<string, string> {
  const names = new Map<string, string>();
  const repositories = new Map<string, string>();
  for (const { image, kind, metadata, env, data } of listRecords(record)) {
    const [, repository = '', version] = /^(.+?)((?::[\w.-]+)?@.+|:[\w.-]+)$/.exec(String(image)) ?? [];
    if (version !== undefined) {
      if (!repositories.has(repository)) repositories.set(repository, `registry.example/image${repositories.size}x`);
      names.set(String(image), `${repositories.get(repository)}${version}`);
    }
    const job = kind === 'Job' && isRecord(metadata) ? String(metadata.name) : undefined;
    if (job !== undefined && !names.has(job)) names.set(job, `task${names.size}x`);
    const variables = [...listRecords(env).map(({ name }) => String(name)), ...Object.keys(isRecord(data) ? data : {})];
    for (const name of variables.filter((item) => /^[A-Z][A-Z\d_]{2,}$/.test(item) && !names.has(item)))
      names.set(name, `VALUE_${names.size}X`);
  }
  return names;
}

/** Returns a function that renames the images, Jobs and variables of a record consistently, in the record or in a call. */
export function createRenamer(record: ClusterStateRecord): <T>(value: T) => T {
  const names = chooseNames(record);
  const alternatives = [...names.keys()].sort((a, b) => b.length - a.length).map(RegExp.escape);
  const pattern = new RegExp(`(?<!\\w)(?:${alternatives.join('|') || '(?!)'})(?!\\w)`, 'g');
  const renameText = (text: string) => text.replace(pattern, (name) => names.get(name) ?? name);
  const rename = (value: unknown): unknown => {
    if (typeof value === 'string') return renameText(value);
    if (Array.isArray(value)) return value.map(rename);
    if (!isRecord(value)) return value;
    return Object.fromEntries(Object.entries(value).map(([key, inner]) => [renameText(key), rename(inner)]));
  };
  return <T>(value: T) => rename(value) as T;
}

/** Removes the log lines that are about migrations, in Kubernetes and in AWS. */
export function omitMigrationLogs(record: ClusterStateRecord): ClusterStateRecord {
  const isKept = (line: string) => !migrationLine.test(line);
  const reads = record.reads.map(({ query, result }) => ({
    query,
    result: result.is === 'text' ? { ...result, text: result.text.split('\n').filter(isKept).join('\n') } : result,
  }));
  const aws = record.aws && {
    ...record.aws,
    resources: record.aws.resources.map((item) => ({
      ...item,
      logs: item.logs.filter(({ message }) => isKept(message)),
    })),
  };
  return { ...record, reads, ...(aws && { aws }) };
}
