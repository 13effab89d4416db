// The Fix of a screen: the view of a decision as blocks.

import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import { compareOperations, type OperationRecord } from '../../contracts/remediation/remediation.ts';
import type { SafetyLevel } from '../../contracts/remediation/safety.ts';
import { sanitizeLine, sanitizeText } from '../../text/text.ts';
import { formatPlanLocation } from '../../views/decision/change.ts';
import { type Change, type Entry, formatEntry, formatLabel, type PlanContext } from '../../views/decision/section.ts';
import { describeDecision } from '../../views/decision/view.ts';
import { describeWhy, explainPlan, formatContext } from '../../views/incidents/header.ts';
import { stepLabels } from '../../views/incidents/lifecycle.ts';
import { formatCitation } from '../../views/knowledge/citation.ts';
import { safetyLevelLabels } from '../../views/remediation/safety.ts';
import { listAnswerBlocks } from './answers.ts';
import { formatEvidence, formatTarget } from './finding.ts';
import { listHeaderBlocks, listTitleBlocks } from './header.ts';
import {
  type Block,
  type FormatOptions,
  fitToScreen,
  formatSection,
  getFormatOptions,
  joinBlocks,
  maxLabelLength,
  toBlocks,
  verbatim,
} from './screen.ts';
import { listStepBlocks } from './steps.ts';
import { colorize, colorizeDiff } from './terminal.ts';
import { localize } from './time.ts';

/** Formats a request with its header and answers. Only `verbose` adds the details and the whole diff. */
export function formatRequest(request: ApprovalDetails, commandPrefix: string, verbose = false): string {
  const options = getFormatOptions(verbose);
  const blocks = [
    ...listPlanHeaderBlocks(request, options),
    ...listFixBlocks(request, options),
    ...listAnswerBlocks(request, commandPrefix, options),
  ];
  if (verbose) return joinBlocks(blocks);
  return fitToScreen(blocks, ['Evidence'], `${commandPrefix} approvals show ${request.code} --verbose`);
}

/** Formats a plan for a prompt that asks for a decision, so nothing that would be approved is left out. */
export const formatPlan = (context: PlanContext, options = getFormatOptions()): string =>
  joinBlocks([...listPlanHeaderBlocks(context, options), ...listFixBlocks(context, { ...options, isPrompt: true })]);

/** A plan without the header of an incident, such as that of a dry run, has only its own target and reason. */
function listPlanHeaderBlocks(context: PlanContext, options: FormatOptions): Block[] {
  const { header, plan } = context;
  if (header)
    return [...listTitleBlocks(header.title, [formatContext(header)], options), ...listHeaderBlocks(header, options)];
  return [
    ...listTitleBlocks(formatTarget(plan.target), [formatPlanLocation(context)], options),
    ...listHeaderBlocks(describeWhy(explainPlan(plan), plan), options),
  ];
}

/** Lays out the view of a decision. A diff is named `Diff`, other changes `Preview`, and a user's commands `Run`. */
export function listFixBlocks(context: PlanContext, options: FormatOptions & { isPrompt?: true }): Block[] {
  const { background, title, level, changes, steps, inputs, notices, runner, details } = describeDecision(context);
  const toEntries = (entries: readonly Entry[]) => entries.flatMap((entry) => toEntryBlocks(entry, options));
  const stepBlocks = listStepBlocks(steps, options);
  const isByUser = stepBlocks.some(({ name }) => name === 'Run');
  return [
    ...toEntries(background),
    { name: 'Fix', lines: formatSection('Fix', [`${sanitizeLine(title)} [${formatRating(level)}]`], options) },
    ...toBlocks('', inputs, options),
    ...changes.map((change) => toChangeBlock(change, options)),
    ...(isByUser ? [] : stepBlocks),
    ...toEntries(notices),
    ...(options.verbose ? listBackgroundBlocks(context, details, options) : []),
    // Nothing asks before a pasted command runs, so every warning comes before it.
    ...toEntries(runner),
    ...(isByUser ? stepBlocks : []),
  ];
}

function listBackgroundBlocks(context: PlanContext, details: readonly Entry[], options: FormatOptions): Block[] {
  const { plan, dryRun, citations = [] } = context;
  const checks = dryRun ? [dryRun.forward.message, dryRun.rollback.message] : [];
  return [
    ...toBlocks('Details', [`Action: ${plan.action.id}`, ...details.flatMap(formatEntry), ...checks], options),
    ...toBlocks(
      'Evidence',
      formatEvidence({ evidence: plan.evidence, object: plan.target }, options),
      verbatim(options),
    ),
    ...toBlocks('Basis', [plan.basis], options),
    ...toBlocks('Sources', citations.map(formatCitation), options),
  ];
}

/** The label of a teammate's remark is a name, so it never stands in the column of labels, where it could imitate one. */
export function toEntryBlocks(entry: Entry, options: FormatOptions): Block[] {
  if (entry.remark !== undefined) {
    const label = localize(formatLabel(entry), options.at);
    return toBlocks('Team', formatEntry({ label, lines: entry.lines }), verbatim(options));
  }
  if (entry.label.length <= maxLabelLength) return toBlocks(entry.label, entry.lines, options);
  return toBlocks(
    entry.level === 'error' || entry.level === 'warning' ? 'Warning' : 'Note',
    formatEntry(entry),
    options,
  );
}

const indent = ' '.repeat(12);

function toChangeBlock(
  { label, text, isDiff, isOutput, whole }: Change,
  options: FormatOptions & { isPrompt?: true },
): Block {
  if (!isDiff) {
    const quoted = sanitizeText(text).replace(/^/gm, `${indent}${isOutput ? '|' : '>'} `);
    return { name: 'Preview', lines: [`${indent}${label}:`, quoted], isChange: true };
  }
  const isWhole = whole !== undefined && (options.verbose || (options.isPrompt && whole.isCut));
  const lines = colorizeDiff(sanitizeText(isWhole ? whole.text : text), indent).split('\n');
  const note = colorize('yellow', `${indent}A part of the change is left out. To see all of it, add --verbose.`);
  return { name: 'Diff', lines: whole?.isCut && !isWhole ? [...lines, note] : lines };
}

/** Formats the result of each step and rollback so far. */
export function listOperationBlocks(operations: readonly OperationRecord[], options: FormatOptions): Block[] {
  const lines = operations.toSorted(compareOperations).map(({ step, title, direction, outcome, message }) => {
    const prefix = direction === 'rollback' ? 'Rollback of ' : '';
    return `${prefix}${step + 1}. ${title}: ${stepLabels[outcome].name} (${message})`;
  });
  return toBlocks('Progress', lines, options);
}

/** Formats the rating of a plan. Only a danger has a color. */
export const formatRating = (level: SafetyLevel): string =>
  level === 'danger' ? colorize('red', safetyLevelLabels[level]) : safetyLevelLabels[level];
