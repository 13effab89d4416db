import type { Finding, SuggestedAction } from '../../contracts/diagnosis/diagnosis.ts';
import type { CitedLine } from '../../contracts/diagnosis/evidence.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { sanitizeLine } from '../../text/text.ts';
import { listDiffLines } from '../../views/changes/report.ts';
import { formatResource } from '../../views/common/resource.ts';
import { describeEstimate, describeMergedRules } from '../../views/diagnosis/diagnosis.ts';
import { formatCitedLine } from '../../views/diagnosis/evidence.ts';
import { describeGap } from '../../views/diagnosis/gaps.ts';
import { isOfKind, refersTo } from '../../views/diagnosis/provenance.ts';
import { type RecommendedActionId, recommendedActions } from '../../views/diagnosis/recommended-actions.ts';
import { opinionLabel } from '../../views/llm/opinion.ts';
import { safetyLevelLabels } from '../../views/remediation/safety.ts';
import { type Block, type FormatOptions, toBlocks, verbatim, withoutWrapping } from './screen.ts';

interface ResourceEvidence {
  evidence: readonly CitedLine[];
  object: Target;
}

const maxEvidenceLength = 220;
/** Cloud APIs end their errors with IDs that only their support can use. */
const requestIdPattern =
  /[,;]? ?\b[\w-]{0,20}(?:request|correlation|trace|operation|host)[ _-]?id"?[ :=]{1,3}"?[\w+/=-]{12,200}"?/gi;
const maxPrintedEvidence = 4;
const maxAffected = 6;

/** Lists what is shown of a finding beside its summary even without `--verbose`. */
export function listFindingBlocks(finding: Finding, options: FormatOptions): Block[] {
  const { object, affected, actions } = finding;
  const visible = affected
    .slice(0, options.verbose ? undefined : maxAffected)
    .map((item) => formatTarget(item, object.namespace));
  const omitted = affected.length > visible.length ? ` and ${affected.length - visible.length} more` : '';
  const objections = actions.flatMap((action) =>
    action.opinion?.verdict === 'opposed'
      ? `The LLM objects to "${describeAction(action, object)}": ${action.opinion.reason}`
      : [],
  );
  return [
    ...toBlocks('Affected', visible.length > 0 ? [visible.join(', ') + omitted] : [], options),
    ...toBlocks('Rules', describeMergedRules(finding), options),
    ...toBlocks('Warning', [...new Set(objections)], options),
  ];
}

/**
 * Lists what `--verbose` adds to the summary of a finding: all of its evidence, and its other fixes.
 *
 * @param next - The next step of the summary. The fixes that it names are left out.
 */
export const listDetailBlocks = (finding: Finding, next: string, options: FormatOptions): Block[] => [
  ...toBlocks('Evidence', formatEvidence(finding, options), verbatim(options)),
  ...toBlocks('Missing', (finding.gaps ?? []).map(describeGap), options),
  ...listLogStoreBlocks(finding, options),
  ...toBlocks('Ruled out', finding.ruledOut ?? [], options),
  ...toBlocks('Options', describeOtherFixes(finding, next), options),
  ...toBlocks(
    'Advice',
    finding.advice && !next.includes(finding.advice) ? [`${opinionLabel}: ${finding.advice}`] : [],
    options,
  ),
  ...toBlocks('Estimate', [describeEstimate(finding) ?? []].flat(), options),
  ...toBlocks('Cause ID', [finding.cause.id], options),
];

/** Names the stores that logs were read from. */
function listLogStoreBlocks({ evidence }: Finding, options: FormatOptions): Block[] {
  const stores = new Map(evidence.flatMap(({ stored }) => (stored ? [[stored.source, stored] as const] : [])));
  return [...stores.values()].flatMap(({ source, link, truncated = '' }) => [
    ...toBlocks('Logs', [`Read from ${source}. ${truncated}`], options),
    ...toBlocks('', link ? [link] : [], withoutWrapping(options)),
  ]);
}

/** Formats a resource as `Kind namespace/name`, omitting the namespace if it equals `currentNamespace`. */
export const formatTarget = ({ kind, namespace, name }: Target, currentNamespace?: string): string =>
  sanitizeLine(formatResource({ kind, name, ...(namespace !== currentNamespace && { namespace }) }));

/** Formats evidence lines. Unless `verbose` is set, drops redundant lines and shortens the rest. */
export function formatEvidence({ evidence, object }: ResourceEvidence, { verbose }: FormatOptions): string[] {
  if (verbose)
    return evidence.flatMap((line) => [`${sanitizeLine(line.from)}: ${formatMessage(line)}`, ...formatDiff(line)]);
  const distinct = evidence.filter(
    ({ ref, message }, index) =>
      !redundantEventPattern.test(message) &&
      !(isOfKind(ref, 'Event') && evidence.slice(0, index).some((item) => hasOverlap(message, item.message))),
  );
  // An LLM's quotes come first, and must leave room for the evidence of the rules.
  const limit = maxPrintedEvidence + evidence.filter((line) => 'quotation' in line).length;
  const visible = (distinct.length > 0 ? distinct : evidence).slice(0, limit).map((line) => {
    const source = sanitizeLine(shortenSource(line, object));
    const text = formatMessage(line).replace(ownerPrefixPattern, (match, name: string) =>
      source.includes(` ${name}-`) ? '' : match,
    );
    return line.change ? [text, ...formatDiff(line)] : [`${source === '' ? '' : `${source}: `}${shortenMessage(text)}`];
  });
  const omitted = distinct.length - visible.length;
  return [...visible.flat(), ...(omitted > 0 ? [`(${omitted} more with --verbose)`] : [])];
}

const formatDiff = ({ change }: CitedLine): string[] => (change ? listDiffLines(change).map(sanitizeLine) : []);

const shortenMessage = (message: string): string =>
  message.length <= maxEvidenceLength
    ? message
    : shortenAround(message.replace(requestIdPattern, '').replace(/ ?\(\)/g, ''), maxEvidenceLength);

const minOverlap = 40;
/** Whether a message shares a long substring with an earlier line. */
function hasOverlap(message: string, earlier: string): boolean {
  for (let offset = 0; offset + minOverlap <= message.length; offset += minOverlap / 2)
    if (earlier.includes(message.slice(offset, offset + minOverlap))) return true;
  return false;
}

const formatMessage = (line: CitedLine): string => sanitizeLine(formatCitedLine(line));

/** Events that repeat the container status. */
const redundantEventPattern =
  /: (?:Back-off restarting failed container|Error: (?:ImagePullBackOff|ErrImagePull|CrashLoopBackOff))/;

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

/** Lists the reasons for a finding's rank and confidence, which it has only with `--explain`. */
export const listExplanationBlocks = ({ explanation = [] }: Finding, options: FormatOptions): Block[] =>
  [...Map.groupBy(explanation, ({ stage }) => stage)].flatMap(([stage, lines]) =>
    toBlocks(
      stageLabels[stage],
      lines.map(({ message }) => message),
      options,
    ),
  );

function describeOtherFixes({ actions, object }: Finding, next: string): string[] {
  // The revert of a release and that of its faulty part can have the same title.
  const byText = Map.groupBy(actions, (action) => describeAction(action, object));
  return [...byText].flatMap(([text, [action]]) => {
    if (action === undefined || next.toLowerCase().includes(text.toLowerCase())) return [];
    return `${text} (${describeExecution(action)})${action.level ? ` [${safetyLevelLabels[action.level]}]` : ''}`;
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
  if (executable) return `${opinion?.verdict === 'recommended' ? 'the LLM recommends it, ' : ''}Mendgate can plan this`;
  return inputs === undefined ? 'manual' : 'Mendgate asks an approver for the value';
}

const formatParams = (params: SuggestedAction['params'], object: Target) =>
  Object.entries(params)
    .filter(([name, value]) => !(name === 'container' && value === object.container))
    .map(([name, raw]) => {
      const value = typeof raw === 'string' ? raw : JSON.stringify(raw);
      return { value, text: `${name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)} ${value}` };
    });
