import { findMatches } from '../../../../text/text.ts';
import { findLastGoodRevision, type Revision } from '../workloads/revisions.ts';
import type { WorkloadView } from '../workloads/workload-view.ts';
import { findContainer, getVariableNames, listEnvSources, listVariableSpellings } from './environment.ts';
import { namedVariablePatterns, unnamedVariablePatterns, type VariablePattern } from './missing-variable-patterns.ts';

/** A log line that reports a missing environment variable. */
export interface VariableMention {
  /** Absent if the log does not name the variable. */
  name?: string;
  isSetting?: true;
  /** The matching log line. */
  line: string;
}

/** Warnings and fallback messages, which do not explain a crash. */
const nonFatalLine =
  /\bdefault(?:s|ing|ed)?\b|\boptional\b|falling back|fallback|\bignor(?:ed|ing)\b|\bskipping\b|deprecated|\b(?:disabled|disabling)\b|^(?!PHP )\S{0,40}\s{0,3}\[?(?:INFO|DEBUG|TRACE|WARN|WARNING)\b|level=(?:info|debug|trace|warn(?:ing)?)\b|"level":\s?"(?:info|debug|trace|warn(?:ing)?)"/i;

/** Common uppercase words that are not variable names. */
const nonVariableWords = new Set([
  'TLS',
  'SSL',
  'HTTP',
  'HTTPS',
  'JSON',
  'YAML',
  'URL',
  'URI',
  'API',
  'SQL',
  'TCP',
  'UDP',
  'DNS',
  'ERROR',
  'FATAL',
  'WARN',
  'INFO',
  'DEBUG',
  'ENV',
  'ID',
  'UUID',
  'JWT',
  'XML',
  'CSV',
  'GET',
  'POST',
  'PUT',
  'HEAD',
  'AUTH',
  'EOF',
  'NULL',
  'TRUE',
  'FALSE',
  'OK',
  'CLI',
]);

/** A plain lowercase or capitalized word is treated as prose. */
const looksLikeVariable = (name: string): boolean => !nonVariableWords.has(name) && !/^[A-Z]?[a-z]+$/.test(name);

/** Finds the missing variables in a log, in order and without duplicates. An unnamed mention comes last. */
export function findVariableMentions(log: string): VariableMention[] {
  const found: { offset: number; mention: VariableMention }[] = [];
  for (const pattern of namedVariablePatterns)
    for (const hit of matchVariablePattern(pattern, log)) if (hit.mention.name !== undefined) found.push(hit);
  found.sort((a, b) => a.offset - b.offset);
  const names = new Set<string>();
  const mentions = found.map((hit) => hit.mention).filter(({ name = '' }) => !names.has(name) && names.add(name));
  const unnamed = unnamedVariablePatterns.flatMap((pattern) => matchVariablePattern(pattern, log))[0];
  return unnamed === undefined ? mentions : [...mentions, { line: unnamed.mention.line }];
}

/** Finds all matches of one pattern in a log, skipping non-fatal lines and unlikely variable names. */
export function matchVariablePattern(
  pattern: VariablePattern,
  log: string,
): { offset: number; mention: VariableMention }[] {
  const hits: { offset: number; mention: VariableMention }[] = [];
  for (const match of findMatches(log, pattern.regex)) {
    const name = match.groups?.name?.replace(/\.$/, '');
    const line = extractLine(log, match.index, match[0].length);
    if (nonFatalLine.test(line) || (name !== undefined && !looksLikeVariable(name))) continue;
    hits.push({
      offset: match.index,
      mention: name === undefined ? { line } : { name, line, ...(pattern.isSetting ? { isSetting: true } : {}) },
    });
  }
  return hits;
}

function extractLine(log: string, from: number, length: number): string {
  // A match can begin with the preceding newline.
  const start = log[from] === '\n' ? from + 1 : log.lastIndexOf('\n', from - 1) + 1;
  const end = log.indexOf('\n', from + length);
  return log
    .slice(start, end < 0 ? undefined : end)
    .replaceAll(/\s*\n\s*/g, ' / ')
    .slice(0, 300)
    .trim();
}

/** A variable that the application requires and the pod template does not set. */
export interface MissingVariable {
  variable: string;
  mention: VariableMention;
  /** The evidence that identified the variable. */
  source: 'log' | 'log and revisions' | 'revisions';
}

/**
 * Finds a variable that the log reports as missing and the template does not set.
 *
 * @param name - The container name.
 */
export function findMissingVariable(log: string, name: string, view: WorkloadView): MissingVariable | undefined {
  const mentions = findVariableMentions(log);
  if (mentions.length === 0) return undefined;
  const defined = getVariableNames(findContainer(view.template, name));
  const removed = listRemovedVariables(view, name);
  const absent = mentions.flatMap((mention): MissingVariable[] => {
    if (mention.name === undefined || listVariableSpellings(mention.name).some((item) => defined.has(item))) return [];
    const removedName = listVariableSpellings(mention.name).find((item) => removed.includes(item));
    const variable =
      (removedName ?? mention.isSetting === true)
        ? (listVariableSpellings(mention.name)[1] ?? mention.name)
        : mention.name;
    return [{ variable, mention, source: removedName === undefined ? 'log' : 'log and revisions' }];
  });
  const named = absent.find((item) => item.source === 'log and revisions') ?? absent[0];
  if (named !== undefined) return named;
  const unnamed = mentions.find((mention) => mention.name === undefined);
  const [only, ...others] = removed;
  if (unnamed === undefined || only === undefined || others.length > 0) return undefined;
  return { variable: only, mention: unnamed, source: 'revisions' };
}

/**
 * Lists variables removed since the last working revision. Empty if an `envFrom` source was removed too, since its
 * contents are unknown.
 */
function listRemovedVariables(view: WorkloadView, container: string): string[] {
  const lastGood = findLastGoodRevision(view.earlier);
  if (lastGood === undefined) return [];
  const [previous, current] = [findContainer(lastGood.template, container), findContainer(view.template, container)];
  if (listEnvSources(previous).length > listEnvSources(current).length) return [];
  const defined = getVariableNames(current);
  return [...getVariableNames(previous)].filter((item) => !defined.has(item));
}

/** Whether a revision sets the variable on the container. */
export const revisionHasVariable = (revision: Revision, container: string, variable: string): boolean =>
  getVariableNames(findContainer(revision.template, container)).has(variable);
