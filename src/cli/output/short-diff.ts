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
    return isOnlyRestarted(name, steps) ? `${name}: a new checksum restarts the pods` : [name, ...omitContext(body)];
  });
  if (lines.length <= maxLines) return lines.join('\n');
  const omitted = formatCount(lines.length - maxLines + 1, 'more line');
  return [...lines.slice(0, maxLines - 1), `(${omitted} with --verbose)`].join('\n');
}

const checksumPath = /^\/spec\/template\/metadata\/annotations\/[^/]*checksum[^/]*$/;
const isDigest = (value: unknown): boolean => typeof value === 'string' && /^[\da-f]{8,128}$/.test(value);

function isOnlyRestarted(name: string, steps: readonly PlanStep[]): boolean {
  const changes = steps.flatMap((step) =>
    step.type === 'kubernetes.patch' && name === `${step.ref.kind.toLowerCase()}/${step.ref.namespace}/${step.ref.name}`
      ? step.changes
      : [],
  );
  return changes.length > 0 && changes.every(({ path, after }) => checksumPath.test(path) && isDigest(after));
}

const isChanged = (line = ''): boolean => /^[-+]/.test(line);
const getIndent = (line: string): number => line.slice(1).search(/\S|$/);

/** Keeps the changed lines, the keys that lead to them, and the item before one in a list, which can be its flag. */
function omitContext(lines: readonly string[]): string[] {
  const kept: string[] = [];
  let indent = 0;
  for (const [index, line] of [...lines.entries()].reverse()) {
    const precedesItem = /^[-+] +- /.test(lines[index + 1] ?? '') && /^ +- /.test(line);
    if (!isChanged(line) && !precedesItem && getIndent(line) >= indent) continue;
    kept.push(line);
    indent = getIndent(line);
  }
  return kept.reverse();
}
