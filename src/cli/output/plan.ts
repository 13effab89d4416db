import { sanitizeLine, sanitizeText } from '../../contracts/common/text.ts';
import { type Citation, formatCitation } from '../../contracts/knowledge/citation.ts';
import type { DryRunResult, Plan } from '../../contracts/remediation/plan.ts';
import type { PolicyDecision } from '../../contracts/remediation/policy.ts';
import type { ApprovalDetails } from '../client/api-client.ts';
import { formatEvidence, formatSection, formatTarget } from './finding.ts';
import { colorize, colorizeDiff, getTerminalWidth, riskStyle } from './terminal.ts';

/** Formats a plan's alternatives and the commands that select them. Returns an empty string if there are none. */
export function formatAlternatives(
  { alternatives, code }: Pick<ApprovalDetails, 'alternatives' | 'code'>,
  commandPrefix: string,
): string {
  const options = { at: new Date().toISOString(), width: getTerminalWidth(), verbose: false };
  const lines = alternatives.map(({ action, title, confidence }) =>
    sanitizeLine(`${title} (${action.risk} risk, ${Math.round(confidence * 100)}% confidence)`),
  );
  const commands = alternatives.map(
    ({ action }) => `             ${commandPrefix} approvals alternative ${code} ${action.id}`,
  );
  return lines.length === 0 ? '' : [...formatSection('Options', lines, options), ...commands].join('\n');
}

/** Formats a plan for review: cause, evidence, impact, policy decision, dry-run result and diff. */
export function formatPlan(
  plan: Plan,
  dryRun: DryRunResult | null,
  policy: PolicyDecision | null,
  citations: readonly Citation[] = [],
): string {
  const options = { at: new Date().toISOString(), width: getTerminalWidth(), verbose: false };
  const section = (label: string, ...texts: readonly string[]) =>
    formatSection(label, texts.map(sanitizeLine), options);
  const { action, target, blastRadius } = plan;
  const container = target.container === undefined ? '' : `, container ${target.container}`;
  const replicas = `${blastRadius.replicas} replica${blastRadius.replicas === 1 ? '' : 's'}`;
  const services = blastRadius.services.length > 0 ? `, service ${blastRadius.services.join(', ')}` : '';
  const lines = [
    `   ${colorize('bold', sanitizeLine(plan.title))}`,
    ...section('Target', `${formatTarget(target)}${container}`),
    ...section('Cause', plan.rootCause),
    ...formatSection('Evidence', formatEvidence({ evidence: plan.evidence, object: target }, options), options),
    `   ${colorize('cyan', 'Change   ')}${sanitizeLine(action.id)}, ${colorize(riskStyle[action.risk] ?? 'reset', `${action.risk} risk`)}, ${Math.round(plan.confidence * 100)}% confidence`,
    ...section('Basis', plan.basis),
    ...section('Sources', ...citations.map(formatCitation)),
    ...section('Impact', `${blastRadius.workloads} workload, ${replicas}${services}`),
    ...(policy === null ? [] : section('Policy', `${policy.band}: ${policy.reason}`)),
    ...(dryRun === null
      ? []
      : [
          ...section('Dry run', `${dryRun.ok ? '' : 'failed: '}${dryRun.forward.message}`, ...dryRun.warnings),
          ...section('Rollback', `${dryRun.rollback.ok ? 'verified' : 'none'}: ${dryRun.rollback.message}`),
          ...section('Untested', ...dryRun.limitations),
        ]),
  ];
  return [...lines, '', colorizeDiff(sanitizeText(plan.diff), '   ')].join('\n');
}
