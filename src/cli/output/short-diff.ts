import { isRecord } from '../../contracts/common/json.ts';
import { formatCount } from '../../contracts/common/text.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { PlanStep } from '../../contracts/remediation/step.ts';

const maxLines = 20;
/** The header of the diff of one object. The diff of a file in Git has another, and keeps its context. */
const objectHeader = /^--- (.+)\tcurrent\n\+\+\+ .+\tplanned\n@@ .+ @@\n/;

/** Shortens a plan's diff for a summary. The approval request always has the whole diff. */
export function shortenDiff({ diff, steps }: Plan): string {
  const lines = diff.split(/^(?=--- .+\tcurrent$)/m).flatMap((part) => {
    const name = objectHeader.exec(part)?.[1];
    const body = part.replace(objectHeader, '').trimEnd().split('\n');
    if (name === undefined) return body;
    const own = steps.filter(({ ref }) => name === `${ref.kind.toLowerCase()}/${ref.namespace}/${ref.name}`);
    if (own.length > 0 && own.every(isRestart)) return `${name}: a new checksum restarts the pods`;
    if (own.length > 0 && own.every(({ type }) => type === 'kubernetes.delete')) return `${name}: deleted`;
    return [name, ...omitContext(body)];
  });
  if (lines.length <= maxLines) return lines.join('\n');
  const omitted = formatCount(lines.length - maxLines + 1, 'more line');
  return [...lines.slice(0, maxLines - 1), `(${omitted} with --verbose)`].join('\n');
}

const checksumPath = /^\/spec\/template\/metadata\/annotations\/[^/]*checksum[^/]*$/;

/** The first checksum of a workload also adds the mapping that holds it. */
function setsChecksum(path: string, value: unknown): boolean {
  if (!isRecord(value)) return checksumPath.test(path) && typeof value === 'string' && /^[\da-f]{8,128}$/.test(value);
  const entries = Object.entries(value);
  return (
    entries.length > 0 && entries.every(([key, item]) => setsChecksum(`${path}/${key.replaceAll('/', '~1')}`, item))
  );
}

/** A mapping that replaces another could remove its entries, so it is not taken for a restart. */
const isRestart = (step: PlanStep): boolean =>
  step.type === 'kubernetes.patch' &&
  step.changes.every(({ path, before, after }) => !isRecord(before) && setsChecksum(path, after));

const isChanged = (line = ''): boolean => /^[-+]/.test(line);
const getIndent = (line: string): number => line.slice(1).search(/\S|$/);

/** Keeps the changed lines, the keys that lead to them, and the item before one in a list, which can be its flag. */
function omitContext(lines: readonly string[]): string[] {
  const kept: string[] = [];
  let indent = 0;
  for (const [index, line] of [...lines.entries()].reverse()) {
    const next = lines[index + 1] ?? '';
    const precedesItem = /^[-+] +- /.test(next) && /^ +- /.test(line) && getIndent(line) === getIndent(next);
    if (!isChanged(line) && !precedesItem && getIndent(line) >= indent) continue;
    kept.push(line);
    indent = getIndent(line);
  }
  return kept.reverse();
}
