import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import { hasRawParams } from '../../contracts/changes/revert.ts';
import { sanitizeLine, sanitizeText } from '../../contracts/common/text.ts';
import { stepLabels } from '../../contracts/incidents/lifecycle.ts';
import { type Citation, formatCitation } from '../../contracts/knowledge/citation.ts';
import {
  describePlan,
  getPlanRisk,
  getShownRisk,
  type Notice,
  type PlanContext,
  placeNotices,
} from '../../contracts/remediation/description.ts';
import { describeDryRun } from '../../contracts/remediation/dry-run.ts';
import type { DryRunResult, Plan } from '../../contracts/remediation/plan.ts';
import {
  compareOperations,
  getKeepChoice,
  type OperationRecord,
  skipChoice,
} from '../../contracts/remediation/remediation.ts';
import { isIrreversible, isRestartPlan } from '../../contracts/remediation/step.ts';
import { describeTiming } from '../../contracts/remediation/timing.ts';
import { type FormatOptions, formatEvidence, formatSection, getFormatOptions } from './finding.ts';
import { type Block, fitToScreen, joinBlocks, toBlocks } from './screen.ts';
import { colorize, colorizeDiff, riskStyle } from './terminal.ts';

/** Formats what an approver can do besides approving the plan: answer a question, supply values or pick an alternative. */
export function formatChoices(
  request: Pick<
    ApprovalDetails,
    | 'alternatives'
    | 'approvalsToSkip'
    | 'code'
    | 'confirmation'
    | 'plan'
    | 'inputError'
    | 'edit'
    | 'schedule'
    | 'followUps'
  >,
  commandPrefix: string,
): string {
  const { confirmation, plan, inputError, code } = request;
  const keep = getKeepChoice(confirmation);
  if (confirmation !== undefined)
    return [
      `   ${colorize('yellow', sanitizeLine(confirmation.message))}`,
      `   ${confirmation.approved.label}: ${commandPrefix} approve ${code}`,
      ...(request.approvalsToSkip ? [`   ${skipChoice.label}: ${commandPrefix} approve ${code} --skip-step`] : []),
      `   ${confirmation.rejected.label}: ${commandPrefix} reject ${code}`,
      ...(keep ? [`   ${keep.label}: ${commandPrefix} reject ${code} --keep-changes`] : []),
      `   Without an answer: ${confirmation.expired.label}`,
    ].join('\n');
  const values = plan.inputs?.map(({ name }) => `${name}=VALUE`).join(' ');
  return [
    ...(inputError === undefined ? [] : [`   ${colorize('red', 'Not accepted')}: ${sanitizeLine(inputError)}`]),
    ...(values === undefined ? [] : [`   To complete the plan: ${commandPrefix} approvals supply ${code} ${values}`]),
    ...(plan.toConfirm ? [`   To confirm the effects and approve: ${commandPrefix} approve ${code} --confirm`] : []),
    ...[...describeEdit(request, commandPrefix), ...describeTiming(request)].map((line) => `   ${sanitizeLine(line)}`),
    formatAlternatives(request, commandPrefix),
  ].join('\n');
}

function describeEdit(
  { edit, plan, code }: Pick<ApprovalDetails, 'edit' | 'plan' | 'code'>,
  commandPrefix: string,
): string[] {
  const names = Object.keys(plan.action.params).join(', ');
  const isEditable = names !== '' && !plan.inputs && !hasRawParams(plan.action.id);
  const hint = isEditable ? [`To change ${names}: ${commandPrefix} approvals edit ${code} NAME=VALUE`] : [];
  const changes = Object.keys({ ...edit?.before, ...edit?.after }).flatMap((name) => {
    const [before, after] = [edit?.before[name], edit?.after[name]].map((value) => JSON.stringify(value) ?? 'not set');
    return before === after ? [] : `Edited by ${edit?.by}: ${name} ${before} -> ${after}`;
  });
  return [...changes, ...hint];
}

/** Asks for the confirmation of an effect that is not known to be safe. The caller adds the question mark. */
export const toConfirmQuestion = (text: string): string => `${sanitizeLine(text)} Confirm this change`;

/** Formats the result of each step and rollback so far. */
export function listOperationBlocks(operations: readonly OperationRecord[], options: FormatOptions): Block[] {
  const lines = operations.toSorted(compareOperations).map(({ step, title, direction, outcome, message }) => {
    const prefix = direction === 'rollback' ? 'Rollback of ' : '';
    return `${prefix}${step + 1}. ${title}: ${stepLabels[outcome].name} (${message})`;
  });
  return toBlocks('Progress', lines, options);
}

/** Formats a plan's alternatives and the commands that select them. Returns an empty string if there are none. */
function formatAlternatives(
  { alternatives, code }: Pick<ApprovalDetails, 'alternatives' | 'code'>,
  commandPrefix: string,
): string {
  const options = getFormatOptions();
  const lines = alternatives.map(({ action, title, confidence, opinion, needsConfirmation }) => {
    const objection = opinion?.verdict === 'opposed' ? `. The LLM objects: ${opinion.reason}` : '';
    const risk = getShownRisk(action.risk, needsConfirmation);
    return sanitizeLine(`${title} (${risk} risk, ${Math.round(confidence * 100)}% confidence)${objection}`);
  });
  const commands = alternatives.map(({ id }) => `             ${commandPrefix} approvals alternative ${code} ${id}`);
  return lines.length === 0 ? '' : [...formatSection('Options', lines, options), ...commands].join('\n');
}

type CitedPlan = PlanContext & { citations?: readonly Citation[] | undefined };

/** Formats a plan in full: its description, evidence, policy decision, dry-run result, and diff or commands. */
export const formatPlan = (context: CitedPlan, options = getFormatOptions()): string =>
  joinBlocks(listPlanBlocks(context, options));

/** Formats an approval request with its plan and choices. Unless `verbose` is set, background is left out to fit a screen. */
export function formatRequest(request: ApprovalDetails, commandPrefix: string, verbose = false): string {
  const options = getFormatOptions(verbose);
  const { question, response, code } = request;
  const answer = response === undefined ? '(none yet)' : `${response.by}: ${response.message}`;
  const blocks = [
    ...listPlanBlocks(request, options),
    { name: 'Choices', lines: formatChoices(request, commandPrefix).split('\n').filter(Boolean) },
    ...(question === undefined
      ? []
      : [...toBlocks('Question', [question], options), ...toBlocks('Answer', [answer], options)]),
  ];
  if (verbose) return joinBlocks(blocks);
  const optional = ['Evidence', 'Basis', 'Policy', 'Sources'];
  return fitToScreen(blocks, optional, `${commandPrefix} approvals show ${code} --verbose`);
}

/** Lists the sections of a plan. The title is named `Title`, and a diff or commands `Diff`. */
export function listPlanBlocks(context: CitedPlan, options: FormatOptions): Block[] {
  const { plan, dryRun, policy, citations = [] } = context;
  const { facts, notices, confidence, steps, changes } = describePlan(context);
  const section = (label: string, ...texts: readonly string[]) => toBlocks(label, texts, options);
  const { before, after } = placeNotices(notices);
  const formatNotice = ({ level, title, text }: Notice) =>
    section(level === 'info' ? 'Note' : 'Warning', `${title}: ${text}`);
  const { action, target } = plan;
  const risk = colorize(riskStyle[getPlanRisk(plan)] ?? 'reset', `${getPlanRisk(plan)} risk`);
  const summary = [sanitizeLine(action.id), risk, confidence].filter(Boolean).join(', ');
  return [
    { name: 'Title', lines: [`   ${colorize('bold', sanitizeLine(plan.title))}`] },
    ...before.flatMap(formatNotice),
    ...facts.flatMap(({ label, text }) => section(label, text)),
    ...section('Fix', plan.solution),
    ...section('Evidence', ...formatEvidence({ evidence: plan.evidence, object: target }, options)),
    { name: 'Change', lines: [`   ${colorize('cyan', 'Change   ')}${summary}`] },
    ...section('Steps', ...steps),
    ...section('Basis', plan.basis),
    ...section('Sources', ...citations.map(formatCitation)),
    ...(policy ? section('Policy', policy.reason) : []),
    ...(dryRun ? listDryRunBlocks(plan, dryRun, options) : []),
    ...changes.map(({ label, text, isDiff, isOutput }) => ({
      name: 'Diff',
      lines: isDiff
        ? ['', colorizeDiff(sanitizeText(text), '   ')]
        : ['', `   ${label}:`, sanitizeText(text).replace(/^/gm, isOutput ? '     | ' : '     > ')],
      isChange: true,
    })),
    ...after.flatMap(formatNotice),
  ];
}

/** The message of a check that passed repeats the steps, so it is shown only with `verbose`. */
function listDryRunBlocks(plan: Plan, dryRun: DryRunResult, options: FormatOptions) {
  const { ok, forward, rollback, limitations } = dryRun;
  const { summary, isServerSide } = describeDryRun(dryRun);
  const assurance = isServerSide ? 'verified' : 'untested';
  const complete = isRestartPlan(plan) ? 'not needed' : assurance;
  const coverage = plan.steps.some(isIrreversible) ? 'incomplete' : complete;
  const result = rollback.ok ? coverage : 'none';
  return [
    ...toBlocks('Dry run', [ok && !options.verbose ? summary : `${summary} Details: ${forward.message}`], options),
    ...toBlocks('Rollback', [rollback.ok && !options.verbose ? result : `${result}: ${rollback.message}`], options),
    ...toBlocks('Untested', limitations, options),
  ];
}
