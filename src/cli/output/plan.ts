import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import { hasRawParams } from '../../contracts/changes/revert.ts';
import { sanitizeLine, sanitizeText } from '../../contracts/common/text.ts';
import { type Citation, formatCitation } from '../../contracts/knowledge/citation.ts';
import { describePlan, type Notice, type PlanContext, placeNotices } from '../../contracts/remediation/description.ts';
import {
  compareOperations,
  getKeepChoice,
  type OperationRecord,
  skipChoice,
} from '../../contracts/remediation/remediation.ts';
import { isIrreversible } from '../../contracts/remediation/step.ts';
import { describeTiming } from '../../contracts/remediation/timing.ts';
import { formatEvidence, formatSection } from './finding.ts';
import { colorize, colorizeDiff, getTerminalWidth, riskStyle } from './terminal.ts';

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

/** Asks for the confirmation of something that an LLM chose. The caller adds the question mark. */
export const toConfirmQuestion = (text: string): string => `${sanitizeLine(text)} Confirm this change`;

/** Formats the result of each step and rollback so far. */
export function formatOperations(operations: readonly OperationRecord[]): string[] {
  const lines = operations.toSorted(compareOperations).map(({ step, title, direction, outcome, message }) => {
    const prefix = direction === 'rollback' ? 'Rollback of ' : '';
    return sanitizeLine(`${prefix}${step + 1}. ${title}: ${outcome.replace('_', ' ')} (${message})`);
  });
  return formatSection('Progress', lines, { at: new Date().toISOString(), width: getTerminalWidth(), verbose: false });
}

/** Formats a plan's alternatives and the commands that select them. Returns an empty string if there are none. */
function formatAlternatives(
  { alternatives, code }: Pick<ApprovalDetails, 'alternatives' | 'code'>,
  commandPrefix: string,
): string {
  const options = { at: new Date().toISOString(), width: getTerminalWidth(), verbose: false };
  const lines = alternatives.map(({ action, title, confidence, opinion }) => {
    const objection = opinion?.verdict === 'opposed' ? `. The LLM objects: ${opinion.reason}` : '';
    return sanitizeLine(`${title} (${action.risk} risk, ${Math.round(confidence * 100)}% confidence)${objection}`);
  });
  const commands = alternatives.map(({ id }) => `             ${commandPrefix} approvals alternative ${code} ${id}`);
  return lines.length === 0 ? '' : [...formatSection('Options', lines, options), ...commands].join('\n');
}

/** Formats a plan for review: its description, evidence, policy decision, dry-run result, and diff or commands. */
export function formatPlan(
  context: PlanContext & { citations?: readonly Citation[] | undefined },
  at = new Date().toISOString(),
): string {
  const { plan, dryRun, policy, citations = [] } = context;
  const { facts, notices, confidence, steps, changes } = describePlan(context);
  const options = { at, width: getTerminalWidth(), verbose: false };
  const section = (label: string, ...texts: readonly string[]) =>
    formatSection(label, texts.map(sanitizeLine), options);
  const { before, after } = placeNotices(notices);
  const formatNotice = ({ level, title, text }: Notice) =>
    section(level === 'info' ? 'Note' : 'Warning', `${title}: ${text}`);
  const { action, target } = plan;
  const assurance = plan.runbook ? 'untested' : 'verified';
  const coverage = plan.steps.some(isIrreversible) ? 'incomplete' : assurance;
  const risk = colorize(riskStyle[action.risk] ?? 'reset', `${action.risk} risk`);
  return [
    `   ${colorize('bold', sanitizeLine(plan.title))}`,
    ...before.flatMap(formatNotice),
    ...facts.flatMap(({ label, text }) => section(label, text)),
    ...section('Fix', plan.solution),
    ...formatSection('Evidence', formatEvidence({ evidence: plan.evidence, object: target }, options), options),
    `   ${colorize('cyan', 'Change   ')}${[sanitizeLine(action.id), risk, confidence].filter(Boolean).join(', ')}`,
    ...section('Steps', ...steps),
    ...section('Basis', plan.basis),
    ...section('Sources', ...citations.map(formatCitation)),
    ...(policy ? section('Policy', `${policy.band}: ${policy.reason}`) : []),
    ...(dryRun
      ? [
          ...section('Dry run', `${dryRun.ok ? '' : 'failed: '}${dryRun.forward.message}`),
          ...section('Rollback', `${dryRun.rollback.ok ? coverage : 'none'}: ${dryRun.rollback.message}`),
          ...section('Untested', ...dryRun.limitations),
        ]
      : []),
    ...changes.flatMap(({ label, text, isDiff }) =>
      isDiff
        ? ['', colorizeDiff(sanitizeText(text), '   ')]
        : ['', `   ${label}:`, sanitizeText(text).replace(/^/gm, '     > ')],
    ),
    ...after.flatMap(formatNotice),
  ].join('\n');
}
