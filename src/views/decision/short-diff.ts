// A plan's diff as it stands beside a decision: every changed line if they fit, and otherwise those that matter most.

import { isRecord } from '../../contracts/common/json.ts';
import type { DiffPart, Plan } from '../../contracts/remediation/plan.ts';
import type { PlanStep } from '../../contracts/remediation/step.ts';
import { formatCount, truncateText } from '../../text/text.ts';

const maxLineLength = 200;
/** How much of a long line stays on each side of what differs in it. */
const marginLength = 40;

/** A diff that fits on the screen of a phone. */
export interface ShortDiff {
  text: string;
  /** Set if a part of the change is left out, and not only context. */
  isCut: boolean;
}

/**
 * Shortens a plan's diff. If not all changed lines fit, it keeps those that the plan's evidence mentions.
 *
 * @param maxLines - At least 5, because three lines can name the object and say what is left out.
 */
export function shortenDiff(
  parts: readonly DiffPart[],
  plan: Pick<Plan, 'steps' | 'evidence'>,
  maxLines = 20,
): ShortDiff {
  const withContext = parts.flatMap((part) => listLines(part, plan.steps[part.step], true));
  const all =
    withContext.length <= maxLines
      ? withContext
      : parts.flatMap((part) => listLines(part, plan.steps[part.step], false));
  const lines = selectLines(all.map(trimSharedText), plan, maxLines);
  const isCut = all.length > maxLines || lines.some((line) => isChanged(line) && line.length > maxLineLength);
  return { text: lines.map((line) => truncateText(line, maxLineLength)).join('\n'), isCut };
}

/** The diff of a file in Git keeps its context. */
function listLines({ object, lines }: DiffPart, step: PlanStep | undefined, hasContext: boolean): string[] {
  if (object === undefined) return lines;
  if (step && isRestart(step)) return [`${object}: a new checksum restarts the pods`];
  if (step && deletesOneObject(step)) return [`${object}: deleted`];
  return [object, ...foldParents(hasContext ? lines : omitContext(lines))];
}

const deletesOneObject = (step: PlanStep): boolean => step.type === 'kubernetes.delete' && !step.dependents?.length;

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

/** The heading of a section in an INI or TOML file. It is not indented less than the lines that belong to it. */
const sectionHeading = /^. *\[.+\]$/;

/**
 * Keeps the changed lines, the keys and the heading that lead to them, and the item before one in a list, which can be
 * its flag.
 */
function omitContext(lines: readonly string[]): string[] {
  const kept: string[] = [];
  let indent = 0;
  let needsHeading = false;
  for (const [index, line] of [...lines.entries()].reverse()) {
    const next = lines[index + 1] ?? '';
    // A blank line or a comment of a file says nothing about how the lines around it are nested.
    const hasContent = !/^.\s*(?:#|$)/.test(line);
    const isParent = hasContent && getIndent(line) < indent;
    const isHeading = sectionHeading.test(line);
    const precedesItem = /^[-+] +- /.test(next) && /^ +- /.test(line) && getIndent(line) === getIndent(next);
    if (!isChanged(line) && !isParent && !precedesItem && !(isHeading && needsHeading)) continue;
    kept.push(line);
    if (isChanged(line)) needsHeading = true;
    else if (isHeading || (isParent && opensFile.test(line))) needsHeading = false;
    // A changed comment or blank line is placed by the line above it.
    indent = hasContent ? getIndent(line) : Number.POSITIVE_INFINITY;
  }
  return kept.reverse();
}

/** A key whose value is a block of text, such as a file in a ConfigMap. */
const opensFile = /: [|>][-+\d]*$/;

/** An unchanged key of a mapping, or the name of an item in a list. */
const parentLine = /^ +(?:([A-Za-z]\w*):|- name: ([\w.-]+))$/;

/** Writes the keys that all other lines are nested in as one path, such as `containers[app].resources.limits`. */
function foldParents(lines: readonly string[]): string[] {
  const count = lines.findIndex(
    (line, index) =>
      !parentLine.test(line) || lines.slice(index + 1).some((other) => getIndent(other) <= getIndent(line)),
  );
  const rest = lines.slice(count);
  if (count < 2) return [...lines];
  const path = lines.slice(0, count).map((line) => {
    const [, key, name] = parentLine.exec(line) ?? [];
    return key === undefined ? `[${name}]` : `.${key}`;
  });
  const indent = rest.reduce((least, line) => Math.min(least, getIndent(line)), Number.POSITIVE_INFINITY);
  return [
    ` ${path.join('').replace(/^\.(?:spec\.template\.spec\.(?=\w))?/, '')}:`,
    ...rest.map((line) => `${line.charAt(0)}  ${line.slice(1 + indent)}`),
  ];
}

/** Shortens what a long line shares with the one that replaces it, or that it replaces, so that the difference shows. */
function trimSharedText(line: string, index: number, lines: readonly string[]): string {
  const other = line.startsWith('-') ? lines[index + 1] : lines[index - 1];
  if (line.length <= maxLineLength || !isChanged(line) || !isChanged(other) || other?.[0] === line[0]) return line;
  const [own, theirs] = [[...line.slice(1)], [...(other ?? '').slice(1)]];
  const countShared = (a: string[], b: string[]) => [...a, ''].findIndex((character, at) => character !== b[at]);
  const start = countShared(own, theirs);
  const end = countShared(own.slice(start).reverse(), theirs.slice(start).reverse());
  const [prefix, suffix] = [own.slice(0, start), own.slice(own.length - end)];
  return [
    line.charAt(0),
    ...(start > 2 * marginLength ? [...prefix.slice(0, marginLength), '…', ...prefix.slice(-marginLength)] : prefix),
    ...own.slice(start, own.length - end),
    ...(end > marginLength ? [...suffix.slice(0, marginLength), '…'] : suffix),
  ].join('');
}

const listWords = (text: string): string[] => text.toLowerCase().match(/\w{3,}/g) ?? [];

/** Starts a little before the line that matters most, after the name of its object. */
function selectLines(lines: string[], plan: Pick<Plan, 'evidence'>, maxLines: number): string[] {
  if (lines.length <= maxLines) return lines;
  const size = maxLines - 3;
  const start = Math.min(findMentionedLine(lines, plan) - Math.floor(size / 2), lines.length - size);
  const omit = (count: number) => (count > 0 ? [`… ${formatCount(count, 'more line')}`] : []);
  if (start <= 1) return [...lines.slice(0, maxLines - 1), ...omit(lines.length - maxLines + 1)];
  const name = lines.slice(0, start).findLast((line) => !/^[ @\\]|^[-+](?!\+\+ )/.test(line));
  return [
    ...(name === undefined ? [] : [name]),
    ...omit(start - (name === undefined ? 0 : 1)),
    ...lines.slice(start, start + size),
    ...omit(lines.length - start - size),
  ];
}

/** Returns the index of the changed line that shares the rarest words with what was observed, or 0 if none shares any. */
function findMentionedLine(lines: readonly string[], { evidence }: Pick<Plan, 'evidence'>): number {
  // The record of a change mentions all of its lines.
  const observed = new Set(evidence.flatMap(({ change, message }) => (change ? [] : listWords(message))));
  const words = lines.map((line) =>
    [...new Set(isChanged(line) ? listWords(line) : [])].filter((word) => observed.has(word)),
  );
  const uses = Map.groupBy(words.flat(), (word) => word);
  const scores = words.map((own) => own.reduce((sum, word) => sum + 1 / (uses.get(word)?.length ?? 1), 0));
  return scores.reduce((best, score, index) => (score > (scores[best] ?? 0) ? index : best), 0);
}
