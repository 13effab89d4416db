import { shortenRevision } from '../changes/commits.ts';
import { formatAwsLocation, formatResource } from '../common/resource.ts';
import { formatCount } from '../common/text.ts';
import { formatUtcMinute } from '../common/time.ts';
import { formatEffect } from '../gitops/source.ts';
import { opinionLabel } from '../llm/opinion.ts';
import { getHost, getPlanRisk, type ShownRisk } from '../remediation/description.ts';
import { describeSteps, listAllSteps, needsManualCommit, type Plan } from '../remediation/plan.ts';
import { type SafetyLevel, summarizeSafety } from '../remediation/safety.ts';
import type { PlanStep } from '../remediation/step.ts';
import { describeSubmitter } from '../remediation/submission.ts';
import { describeTiming } from '../remediation/timing.ts';
import { describeSources } from '../remediation/value-source.ts';
import { listRemarks } from './remarks.ts';
import { listRisks } from './risks.ts';
import { type Change, type Entry, type PlanContext, type Readers, type Section, toEntries } from './section.ts';

/** What every place that offers an approval shows before its buttons. All of its text is untrusted. */
export interface DecisionView {
  /** The cluster or AWS account and the hosts, in one line. Empty if none is known. */
  location: string;
  level: SafetyLevel;
  risk: ShownRisk;
  /** Absent if the number says nothing: every runbook starts with the same one, and a submitter may give none. */
  confidence: string | undefined;
  /** In the order in which they are shown, without the empty ones. */
  sections: Section[];
}

/**
 * Builds the view of a decision. The console, the emailed page, email, chat and the CLI only lay it out.
 *
 * @param getName - Returns the name to show for a teammate's user ID.
 */
export function describeDecision(
  context: PlanContext,
  readers: Readers = 'users',
  getName?: (id: string) => string,
): DecisionView {
  const { plan } = context;
  const hasConfidence = plan.confidence > 0 && !plan.runbook && !plan.inputs;
  const sections: Section[] = [
    { id: 'reason', heading: 'Why this plan', entries: listReasons(context, readers) },
    { id: 'change', heading: 'What it changes', ...describeChange(context, readers) },
    { id: 'safety', heading: 'What can go wrong', entries: listRisks(context) },
    { id: 'reversal', heading: 'What it undoes', entries: describeReversal(context) },
    { id: 'team', heading: 'What teammates said', entries: listRemarks(context, readers, getName) },
    {
      id: 'request',
      heading: context.kind ? 'Why you are asked' : 'Approval',
      entries: describeRequest(context, readers),
    },
  ];
  return {
    location: listLocations(context)
      .flatMap(({ lines }) => lines)
      .join(', '),
    level: summarizeSafety(plan).level,
    risk: getPlanRisk(plan),
    confidence: hasConfidence ? `${Math.round(plan.confidence * 100)}% confidence` : undefined,
    sections: sections.filter(({ id, entries }) => id === 'change' || entries.length > 0),
  };
}

/** Takes the reason from the plan and never from its incident, whose other plans can have other reasons. */
function listReasons(context: PlanContext, readers: Readers): Entry[] {
  const { plan, severity, earlierAttempts } = context;
  // A channel gets no solution, because a solution can quote evidence. The solution of an undo is listed with the risks.
  const showsSolution = readers !== 'channel' && plan.verification.type !== 'none';
  return [
    ...toEntries('Cause', describeCause(plan)),
    ...toEntries('Fix', showsSolution && plan.solution, { isBackground: true }),
    ...toEntries('Severity', severity),
    ...toEntries('Origin', describeOrigin(context)),
    ...toEntries('Earlier attempts', earlierAttempts && summarizeAttempts(earlierAttempts), { level: 'info' }),
  ];
}

function describeCause({ opinion, origin, rootCause }: Plan): string {
  if (opinion?.verdict === 'recommended') return `${opinion.reason} (${opinionLabel})`;
  return origin === 'llm' ? `${rootCause} (${opinionLabel})` : rootCause;
}

function describeOrigin({ plan, submittedBy, submitterToken: token, askedBy }: PlanContext): string | undefined {
  if (submittedBy !== undefined) return `submitted by ${describeSubmitter({ by: submittedBy, token })}`;
  if (askedBy !== undefined) return `LLM-generated, asked for by ${askedBy.join(', ')}`;
  if (plan.opinion?.verdict === 'recommended') return 'from the rules, recommended by the LLM';
  return { rules: undefined, llm: 'LLM-generated', external: 'submitted through the API' }[plan.origin ?? 'rules'];
}

const maxAttempts = 3;

function summarizeAttempts(attempts: readonly string[]): string {
  const omitted = attempts.length - maxAttempts;
  return [...attempts.slice(-maxAttempts), ...(omitted > 0 ? [`The incident lists ${omitted} more.`] : [])].join(' ');
}

function describeChange(context: PlanContext, readers: Readers): Omit<Section, 'id' | 'heading'> {
  const { plan } = context;
  const { target } = plan;
  const container = target.container === undefined ? '' : `, container ${target.container}`;
  // The output of a command can have a customer's data.
  const output = readers === 'users' ? context.previousOutput : undefined;
  return {
    entries: [
      ...listLocations(context),
      ...toEntries('Target', target.kind !== 'Runbook' && `${formatResource(target)}${container}`),
      ...toEntries('Values', !plan.inputs && describeSources(plan.sources)),
      ...toEntries('Impact', describeImpact(plan)),
    ],
    steps: describeSteps(plan),
    changes: [
      ...(output ? [{ label: `Output of step ${output.step}`, text: output.text, isOutput: true }] : []),
      ...listChanges(context),
    ],
  };
}

function listLocations({ plan, cluster }: PlanContext): Entry[] {
  const account = formatAwsLocation(plan.target);
  return [
    ...toEntries('Cluster', (account === undefined || plan.steps.some(isInCluster)) && cluster),
    ...toEntries('Account', account),
    ...toEntries('Host', listHosts(plan).join(', ')),
  ];
}

function listHosts(plan: Plan): string[] {
  const steps = listAllSteps(plan);
  const list = (direction: 'forward' | 'rollback') => new Set(steps.flatMap((step) => getHost(step, direction) ?? []));
  const hosts = list('forward');
  return [...hosts, ...[...list('rollback')].flatMap((host) => (hosts.has(host) ? [] : `${host} (rollback)`))];
}

const isInCluster = ({ type }: PlanStep): boolean => type.startsWith('kubernetes.') || type === 'git.change';

function describeImpact({ blastRadius: { workloads, replicas, services }, steps, runbook }: Plan): string {
  // Other plans count connections or instances in these fields.
  const counts = runbook === undefined && steps.some(isInCluster) ? { workload: workloads, replica: replicas } : {};
  return [
    ...Object.entries(counts).flatMap(([noun, count]) => (count > 0 ? formatCount(count, noun) : [])),
    ...(services.length > 0 ? [`service ${services.join(', ')}`] : []),
  ].join(', ');
}

function listChanges({ plan, kind, confirmation }: PlanContext): Change[] {
  if (kind === 'confirmation' && confirmation?.command !== undefined)
    return [{ label: 'Command', text: confirmation.command, hasSteps: true }];
  const effects = plan.steps.flatMap((step) => (step.type === 'git.change' && step.effects) || []);
  const listEffects = (isIncidental: boolean) =>
    effects
      .filter((effect) => Boolean(effect.isIncidental) === isIncidental)
      .map(formatEffect)
      .join('\n');
  return [
    // An email shows only the first lines, and the diff does not reveal these effects.
    { label: 'Other effects', text: listEffects(false) },
    { label: 'Diff', text: plan.diff, isDiff: true },
    { label: 'Follows from the change', text: listEffects(true) },
    { label: 'Commands', text: plan.runbook ? plan.preview : '', hasSteps: true },
    { label: 'To undo it at the source', text: plan.reverses?.command ?? '' },
    { label: 'Patch to commit', text: !plan.runbook && needsManualCommit(plan) ? plan.preview : '' },
  ].filter(({ text }) => text !== '');
}

function describeReversal({ plan: { reverses }, kind }: PlanContext): Entry[] {
  if (reverses === undefined) return [];
  const { by = 'an unknown author', at, revision, reason, commits = [] } = reverses;
  const messages = commits.map(({ sha, author, subject }) => `"${subject}" (${shortenRevision(sha)} by ${author})`);
  const made = `Made by ${by}${revision ? ` (${revision})` : ''}${at ? `, and recorded at ${formatUtcMinute(at)}` : ''}.`;
  // In a confirmation, rejecting is an answer to its question.
  const advice = kind === 'confirmation' ? '' : ' Reject this plan if the change must stay.';
  return [
    ...toEntries('Reverses a change', made + advice, { level: 'info' }),
    ...toEntries('Stated reason', reason && `"${reason}"`, { level: 'info' }),
    ...toEntries('Commit message', messages, { level: 'info', isBackground: true }),
  ];
}

function describeRequest(context: PlanContext, readers: Readers): Entry[] {
  const isOpen = ['pending', 'info_needed'].includes(context.status ?? 'pending');
  const reason = describeWhyAsked(context, readers, isOpen);
  if (!isOpen) return reason;
  return [
    ...describeRefusedEdit(context, readers),
    ...reason,
    ...describeQuorum(context),
    ...toEntries('Timing', describeTiming(context).join(' '), { isBackground: true }),
    ...toEntries('Approval is blocked', context.blocker, { level: 'error' }),
  ];
}

/** Returns the question of a plan that has started, or else the reason that the policy gives. */
function describeWhyAsked({ kind, confirmation, policy }: PlanContext, readers: Readers, isOpen: boolean): Entry[] {
  if (kind !== 'confirmation' || !confirmation) return toEntries('Policy', policy?.reason, { isBackground: true });
  const question = (readers === 'channel' && confirmation.chatMessage) || confirmation.message;
  if (!isOpen) return toEntries('Question', question);
  return [
    ...toEntries('This plan has started and needs a decision', question, { level: 'warning' }),
    ...toEntries('Without an answer', confirmation.expired.label, { level: 'info' }),
  ];
}

/** The reason can quote the refused value. A plan that asks for values shows it where they are entered. */
function describeRefusedEdit({ plan, kind, inputError }: PlanContext, readers: Readers): Entry[] {
  if (readers !== 'users' || kind !== 'plan_approval' || plan.inputs) return [];
  return toEntries('An edit was refused, so this is the previous plan', inputError, { level: 'warning' });
}

function describeQuorum({ approvals = [], requiredApprovals = 1, skipsStep, singleApprover }: PlanContext): Entry[] {
  const purpose = skipsStep ? ' to skip the step' : '';
  return toEntries('Approval', [
    requiredApprovals > 1 && `${approvals.length} of ${requiredApprovals} approvals${purpose}`,
    singleApprover && `Single-approver mode: ${singleApprover} approves alone`,
  ]);
}
