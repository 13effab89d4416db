import { listDiffLines } from '../../contracts/changes/report.ts';
import { sanitizeLine, truncateMiddle } from '../../contracts/common/text.ts';
import type { Instant } from '../../contracts/common/time.ts';
import {
  describeMergedRules,
  type Finding,
  listJudgedCommands,
  type SuggestedAction,
} from '../../contracts/diagnosis/diagnosis.ts';
import type { CitedLine } from '../../contracts/diagnosis/evidence.ts';
import { formatCitedLine, maxPrintedEvidence } from '../../contracts/diagnosis/evidence.ts';
import { describeGap } from '../../contracts/diagnosis/gaps.ts';
import { isOfKind, refersTo } from '../../contracts/diagnosis/provenance.ts';
import { type RecommendedActionId, recommendedActions } from '../../contracts/diagnosis/recommended-actions.ts';
import { opinionLabel } from '../../contracts/llm/opinion.ts';
import { getShownRisk } from '../../contracts/remediation/description.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { colorize, getTerminalWidth, riskStyle, wrap } from './terminal.ts';
import { humanizeTimes } from './time.ts';

/** Options for formatting a diagnosis as terminal text. */
export interface FormatOptions {
  /** Reference time for ages. */
  at: Instant;
  width: number;
  /** Show all details with full resource names. */
  verbose: boolean;
}

/** Returns the options for the current terminal. */
export const getFormatOptions = (verbose = false, at: Instant = new Date().toISOString()): FormatOptions => ({
  at,
  width: getTerminalWidth(),
  verbose,
});

interface ResourceEvidence {
  evidence: readonly CitedLine[];
  object: Target;
}

const labelWidth = 12;
const hangingIndent = 2;
const maxEvidenceLength = 220;
/** Cloud APIs end their errors with IDs that only their support can use. */
const requestIdPattern =
  /[,;]? ?\b[\w-]{0,20}(?:request|correlation|trace|operation|host)[ _-]?id"?[ :=]{1,3}"?[\w+/=-]{12,200}"?/gi;
const maxAffected = 6;
const maxActions = 3;

/** Formats a finding: cause, resource, evidence, affected workloads and recommended fixes. */
export function formatFinding(finding: Finding, options: FormatOptions): string[] {
  const { object, cause, affected } = finding;
  const number = `${finding.rank}. `;
  const title = wrap(sanitizeLine(cause.title), options.width - 3);
  const confidence = `${finding.origin === 'llm' ? `${opinionLabel}, ` : ''}${Math.round(finding.confidence * 100)}% confidence`;
  const resource = `${formatTarget(object)}${object.container === undefined ? '' : `, container ${object.container}`}`;
  const padding = options.width - 3 - resource.length - confidence.length;
  const lines = [
    ...title.map((line, index) => colorize('bold', `${index === 0 ? number : '   '}${line}`)),
    // Never wrap the resource name, so that it can be copied.
    ...(padding > 1
      ? [`   ${resource}${' '.repeat(padding)}${colorize('gray', confidence)}`]
      : [`   ${resource}`, `   ${colorize('gray', confidence)}`]),
    ...formatSection('Evidence', formatEvidence(finding, options), options),
    ...formatSection('Missing', (finding.gaps ?? []).map(describeGap).map(sanitizeLine), options),
    ...formatLogStores(finding, options),
  ];
  const visible = affected
    .slice(0, options.verbose ? undefined : maxAffected)
    .map((item) => formatTarget(item, object.namespace));
  const omitted = affected.length - visible.length;
  if (visible.length > 0)
    lines.push(
      ...formatSection('Affected', [`${visible.join(', ')}${omitted > 0 ? ` and ${omitted} more` : ''}`], options),
    );
  lines.push(
    ...formatSection('Rules', describeMergedRules(finding).map(sanitizeLine), options),
    ...formatSection('Unlikely', (finding.ruledOut ?? []).map(sanitizeLine), options),
    ...formatActions(finding, options),
    ...formatResolution(finding, options),
    ...formatExplanation(finding, options),
  );
  if (options.verbose) lines.push(colorize('gray', `   ${'Cause'.padEnd(labelWidth - 3)}${cause.id}`));
  return lines;
}

/** Names the stores that logs were read from. Links are not wrapped, so that they can be opened. */
function formatLogStores({ evidence }: Finding, options: FormatOptions): string[] {
  const stores = new Map(evidence.flatMap(({ stored }) => (stored ? [[stored.source, stored] as const] : [])));
  return [...stores.values()].flatMap(({ source, link, truncated = '' }) => [
    ...formatSection('Logs', [sanitizeLine(`Read from ${source}. ${truncated}`).trim()], options),
    ...(link ? [' '.repeat(labelWidth) + sanitizeLine(link)] : []),
  ]);
}

/** Formats paragraphs next to a label of up to eight characters, with a hanging indent. */
export function formatSection(label: string, paragraphs: readonly string[], { width }: FormatOptions): string[] {
  const lines = paragraphs.flatMap((text) =>
    wrap(text, width - labelWidth - hangingIndent).map((line, index) =>
      index === 0 ? line : ' '.repeat(hangingIndent) + line,
    ),
  );
  // A label that fills its column gets a line of its own.
  if (label.length >= labelWidth - 3 && lines.length > 0) lines.unshift('');
  return lines.map((line, index) => `   ${colorize('cyan', (index === 0 ? label : '').padEnd(labelWidth - 3))}${line}`);
}

/** Formats a resource as `Kind namespace/name`, omitting the namespace if it equals `currentNamespace`. */
export const formatTarget = ({ kind, namespace, name }: Target, currentNamespace?: string): string =>
  sanitizeLine(`${kind} ${namespace === undefined || namespace === currentNamespace ? '' : `${namespace}/`}${name}`);

/** Formats evidence lines. Unless `verbose` is set, drops redundant lines and shortens the rest. */
export function formatEvidence({ evidence, object }: ResourceEvidence, { at, verbose }: FormatOptions): string[] {
  if (verbose)
    return evidence.flatMap((line) => [`${sanitizeLine(line.from)}: ${formatMessage(line, at)}`, ...formatDiff(line)]);
  const distinct = evidence.filter(
    ({ ref, message }, index) =>
      !redundantEventPattern.test(message) &&
      !(isOfKind(ref, 'Event') && evidence.slice(0, index).some((item) => hasOverlap(message, item.message))),
  );
  // An LLM's quotes come first, and must leave room for the evidence of the rules.
  const limit = maxPrintedEvidence + evidence.filter((line) => 'quotation' in line).length;
  const visible = (distinct.length > 0 ? distinct : evidence).slice(0, limit).map((line) => {
    const source = sanitizeLine(shortenSource(line, object));
    const text = formatMessage(line, at)
      .replace(revisionDetailsPattern, '$1')
      .replace(ownerPrefixPattern, (match, name: string) => (source.includes(` ${name}-`) ? '' : match));
    return line.change ? [text, ...formatDiff(line)] : [`${source === '' ? '' : `${source}: `}${shortenMessage(text)}`];
  });
  const omitted = distinct.length - visible.length;
  return [...visible.flat(), ...(omitted > 0 ? [`(${omitted} more with --verbose)`] : [])];
}

const formatDiff = ({ change }: CitedLine): string[] => (change ? listDiffLines(change).map(sanitizeLine) : []);

const shortenMessage = (message: string): string =>
  message.length <= maxEvidenceLength
    ? message
    : truncateMiddle(message.replace(requestIdPattern, '').replace(/ ?\(\)/g, ''), maxEvidenceLength);

const minOverlap = 40;
/** Whether a message shares a long substring with an earlier line. */
function hasOverlap(message: string, earlier: string): boolean {
  for (let offset = 0; offset + minOverlap <= message.length; offset += minOverlap / 2)
    if (earlier.includes(message.slice(offset, offset + minOverlap))) return true;
  return false;
}

/** Converts timestamps to ages, except in log lines, which are quoted verbatim. */
const formatMessage = (line: CitedLine, at: Instant): string =>
  sanitizeLine(line.ref?.type === 'log' ? formatCitedLine(line) : humanizeTimes(formatCitedLine(line), at));
/** Events that repeat the container status. */
const redundantEventPattern =
  /: (?:Back-off restarting failed container|Error: (?:ImagePullBackOff|ErrImagePull|CrashLoopBackOff))/;
/** Pod failure details after a revision note, which earlier lines already cover. */
const revisionDetailsPattern = /(began with revision .{1,100}? pods fail), .*$/;

/** The workload prefix of a log message, redundant when the pod name is shown. */
const ownerPrefixPattern = /^[a-z]{1,63}\/(?:[^/\s]{1,253}\/)?([^/\s:]{1,253}): /;

/** Shortens an evidence source: `pod/shop/cart-7d-x2` becomes `cart-7d-x2`. */
function shortenSource({ from, ref }: CitedLine, object: Target): string {
  if (ref?.type === 'log' && ref.kind === 'Pod') return `${ref.previous ? 'previous ' : ''}log of ${ref.name}`;
  // The message of a signal names what was measured.
  if (ref?.type === 'signals' || refersTo(ref, object)) return '';
  if (ref?.type !== 'object') return from;
  if (ref.kind === 'Event') return 'event';
  return ref.kind === 'Pod' ? ref.name : `${ref.kind.toLowerCase()} ${ref.name}`;
}

const stageLabels = { locate: 'Located', explain: 'Reason', blame: 'Blame', rank: 'Rank' };

const formatExplanation = ({ explanation = [] }: Finding, options: FormatOptions): string[] =>
  [...Map.groupBy(explanation, ({ stage }) => stage)].flatMap(([stage, lines]) =>
    formatSection(
      stageLabels[stage],
      lines.map(({ message }) => sanitizeLine(message)),
      options,
    ),
  );

function formatResolution({ resolution }: Finding, options: FormatOptions): string[] {
  if (resolution === undefined) return [];
  const { steps, rollbackSteps, estimatedMinutes } = resolution;
  const heading = `${opinionLabel}, not verified (about ${estimatedMinutes} min):`;
  return [
    ...formatSection(
      'Manual',
      [heading, ...steps.map((step, index) => `${index + 1}. ${sanitizeLine(step)}`)],
      options,
    ),
    ...listJudgedCommands(resolution)
      .flatMap(({ command, verdict }) => [`# ${verdict}`, sanitizeLine(command)])
      .map((line) => ' '.repeat(labelWidth + hangingIndent) + line),
    ...formatSection('Rollback', rollbackSteps.map(sanitizeLine), options),
  ];
}

const commandSeparator = /: (?=kubectl )/;

function formatActions({ actions, object }: Finding, options: FormatOptions): string[] {
  // The revert of a release and that of its faulty part can have the same title.
  const distinct = actions.filter(
    ({ message }, index) => !message || actions.findIndex((other) => other.message === message) === index,
  );
  const { fixes = [], optional = [] } = Object.groupBy(distinct, ({ onRequest }) => (onRequest ? 'optional' : 'fixes'));
  return [
    ...formatActionList('Fix', fixes, object, options),
    ...formatActionList('Options', optional, object, options),
  ];
}

function formatActionList(
  heading: string,
  actions: readonly SuggestedAction[],
  object: Target,
  options: FormatOptions,
): string[] {
  const visible = actions.slice(0, options.verbose ? undefined : maxActions);
  return visible.flatMap((action, index) => {
    const [text = '', command] = describeAction(action, object).split(commandSeparator);
    const objection =
      action.opinion?.verdict === 'opposed' ? `. The LLM objects: ${sanitizeLine(action.opinion.reason)}` : '';
    const lines = wrap(`${text}${objection}`, options.width - labelWidth - hangingIndent);
    const execution = describeExecution(action);
    const level = getShownRisk(action.risk, action.needsConfirmation);
    const risk = `${level} risk`;
    const note = `(${execution}, ${colorize(riskStyle[level] ?? 'reset', risk)})`;
    const last = lines.at(-1) ?? '';
    // Append the note to the last line if it fits.
    if (labelWidth + hangingIndent + last.length + execution.length + risk.length + 5 <= options.width)
      lines.splice(-1, 1, `${last} ${note}`);
    else lines.push(note);
    // Never wrap the command, so that it can be copied.
    if (command !== undefined) lines.push(command);
    return lines.map((line, row) => {
      const label = colorize('cyan', (index + row === 0 ? heading : '').padEnd(labelWidth - 3));
      return `   ${label}${row === 0 ? '' : ' '.repeat(hangingIndent)}${line}`;
    });
  });
}

/** Returns the action's resource-specific message, or its generic title and parameters. */
function describeAction({ id, params, message }: SuggestedAction, object: Target): string {
  if (message !== undefined) return sanitizeLine(message);
  const title = Object.hasOwn(recommendedActions, id) ? recommendedActions[id as RecommendedActionId].title : id;
  const values = formatParams(params, object);
  return sanitizeLine(values.length === 0 ? title : `${title}: ${values.map(({ text }) => text).join(', ')}`);
}

function describeExecution({ executable, inputs, opinion, onRequest }: SuggestedAction): string {
  if (onRequest || opinion?.verdict === 'opposed') return 'only if a user selects it';
  if (executable)
    return `${opinion?.verdict === 'recommended' ? 'the LLM recommends it, ' : ''}Mendgate runs this after approval`;
  return inputs === undefined ? 'manual' : 'Mendgate asks an approver for the value';
}

const formatParams = (params: SuggestedAction['params'], object: Target) =>
  Object.entries(params)
    .filter(([name, value]) => !(name === 'container' && value === object.container))
    .map(([name, raw]) => {
      const value = typeof raw === 'string' ? raw : JSON.stringify(raw);
      return { value, text: `${name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)} ${value}` };
    });
