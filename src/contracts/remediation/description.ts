import type { Severity } from '../alerts/alert.ts';
import type { ReversedChange } from '../changes/revert.ts';
import { formatAwsLocation, formatResource } from '../common/resource.ts';
import { addPeriod, formatCount, toSentence } from '../common/text.ts';
import { formatUtcMinute } from '../common/time.ts';
import { formatEffect } from '../gitops/source.ts';
import { type DryRunResult, describeSteps, listAllSteps, needsManualCommit, type Plan, type Risk } from './plan.ts';
import type { PolicyDecision } from './policy.ts';
import type { ApprovalRequest, Confirmation } from './remediation.ts';
import { hasRollback, isIrreversible, type PlanStep } from './step.ts';
import { describeSubmitter } from './submission.ts';
import { describeSources } from './value-source.ts';

/** A plan with what is known about it. `ApprovalDetails` has every field, and a `Proposal` has some. */
export interface PlanContext {
  plan: Plan;
  cluster?: string | undefined;
  severity?: Severity | undefined;
  dryRun?: DryRunResult | null | undefined;
  policy?: PolicyDecision | null | undefined;
  /** Only a request has a `kind`. The `confirmation` of a proposal may have been answered long ago. */
  kind?: ApprovalRequest['kind'];
  confirmation?: Confirmation | undefined;
  submittedBy?: string | undefined;
  submitterToken?: string | undefined;
  askedBy?: string[] | undefined;
  singleApprover?: string | undefined;
  blocker?: string | undefined;
  earlierAttempts?: string[] | undefined;
  previousOutput?: { step: number; text: string } | undefined;
}

/** Something that an approver must read before deciding. A routine fact has the level `info`. */
export interface Notice {
  level: 'error' | 'warning' | 'info';
  title: string;
  text: string;
}

/** A block of preformatted text that shows what a plan does. */
export interface Change {
  label: string;
  text: string;
  isDiff?: boolean;
  /** Set on what a step has printed, which must not be taken for what is approved. */
  isOutput?: boolean;
  /** Whether it names every step that the decision is about. */
  hasSteps?: boolean;
}

type FactLabel =
  | 'Cluster'
  | 'Account'
  | 'Host'
  | 'Severity'
  | 'Target'
  | 'Cause'
  | 'Origin'
  | 'Values'
  | 'Impact'
  | 'Approval';

/** What every place that offers an approval shows. All of its text is untrusted. */
export interface PlanDescription {
  /** The cluster or AWS account and the hosts, in one line. Empty if none is known. */
  location: string;
  /** In the order in which they are shown. */
  facts: { label: FactLabel; text: string }[];
  /** Absent if the number says nothing: every runbook starts with the same one, and a submitter may give none. */
  confidence: string | undefined;
  /** Most urgent first. */
  notices: Notice[];
  /** The numbered steps, or the values that the plan still needs. */
  steps: string[];
  changes: Change[];
}

/** Describes a plan for an approver. The console, email, chat and the CLI only lay this out. */
export function describePlan(context: PlanContext): PlanDescription {
  const { plan, severity, singleApprover, previousOutput } = context;
  const { target } = plan;
  const account = formatAwsLocation(target);
  const cluster = account === undefined || plan.steps.some(isInCluster) ? context.cluster : undefined;
  const hosts = listHosts(plan).join(', ');
  const container = target.container === undefined ? '' : `, container ${target.container}`;
  const hasConfidence = plan.confidence > 0 && !plan.runbook && !plan.inputs;
  const facts: [FactLabel, string | undefined][] = [
    ['Cluster', cluster],
    ['Account', account],
    ['Host', hosts],
    ['Severity', severity],
    ['Target', target.kind === 'Runbook' ? undefined : `${formatResource(target)}${container}`],
    ['Cause', plan.opinion?.verdict === 'recommended' ? plan.opinion.reason : plan.rootCause],
    ['Origin', describeOrigin(context)],
    ['Values', plan.inputs ? undefined : describeSources(plan.sources)],
    ['Impact', describeImpact(plan)],
    ['Approval', singleApprover && `Single-approver mode: ${singleApprover} approves alone`],
  ];
  return {
    location: [cluster, account, hosts].filter(Boolean).join(', '),
    facts: facts.flatMap(([label, text]) => (text ? { label, text } : [])),
    confidence: hasConfidence ? `${Math.round(plan.confidence * 100)}% confidence` : undefined,
    notices:
      context.kind === 'confirmation' && !context.confirmation?.needsQuorum
        ? foldNotices(listNotices(context))
        : listNotices(context),
    steps: describeSteps(plan),
    changes: [
      ...(previousOutput
        ? [{ label: `Output of step ${previousOutput.step}`, text: previousOutput.text, isOutput: true }]
        : []),
      ...listChanges(context),
    ],
  };
}

/** The risk that users are shown. The policy, the quorum and JSON use only the action's `Risk`. */
export type ShownRisk = Risk | 'elevated';

/** Returns the risk to show. An action's risk does not include effects that need confirmation, so it is then never `low`. */
export const getShownRisk = (risk: Risk, needsConfirmation = false): ShownRisk =>
  risk === 'low' && needsConfirmation ? 'elevated' : risk;

/** Returns the risk to show for a plan. */
export const getPlanRisk = ({ action, toConfirm }: Plan): ShownRisk =>
  getShownRisk(action.risk, toConfirm !== undefined);

/** Returns where a step outside Kubernetes and AWS runs, such as `root@db-1:22`. */
export function getHost(step: PlanStep, direction: 'forward' | 'rollback' = 'forward'): string | undefined {
  if (step.type === 'docker.change') return "the Mendgate server's Docker Engine";
  if (step.type !== 'runbook.step') return undefined;
  return (direction === 'forward' ? step.connection : step.rollbackConnection)?.address;
}

function listHosts(plan: Plan): string[] {
  const steps = listAllSteps(plan);
  const list = (direction: 'forward' | 'rollback') => new Set(steps.flatMap((step) => getHost(step, direction) ?? []));
  const hosts = list('forward');
  return [...hosts, ...[...list('rollback')].flatMap((host) => (hosts.has(host) ? [] : `${host} (rollback)`))];
}

const isInCluster = ({ type }: PlanStep): boolean => type.startsWith('kubernetes.') || type === 'git.change';

function describeOrigin({ plan, submittedBy, submitterToken: token, askedBy }: PlanContext): string | undefined {
  if (submittedBy !== undefined) return `submitted by ${describeSubmitter({ by: submittedBy, token })}`;
  if (askedBy !== undefined) return `LLM-generated, asked for by ${askedBy.join(', ')}`;
  if (plan.opinion?.verdict === 'recommended') return 'from the rules, recommended by the LLM';
  return { rules: undefined, llm: 'LLM-generated', external: 'submitted through the API' }[plan.origin ?? 'rules'];
}

function describeImpact({ blastRadius: { workloads, replicas, services }, steps, runbook }: Plan): string {
  // Other plans count connections or instances in these fields.
  const counts = runbook === undefined && steps.some(isInCluster) ? { workload: workloads, replica: replicas } : {};
  return [
    ...Object.entries(counts).flatMap(([noun, count]) => (count > 0 ? formatCount(count, noun) : [])),
    ...(services.length > 0 ? [`service ${services.join(', ')}`] : []),
  ].join(', ');
}

/** Whether anything checks the result of a plan. Only a runbook can be without checks. */
export const hasVerification = ({ verification, steps }: Plan): boolean =>
  verification.type !== 'runbook' ||
  verification.checks.length > 0 ||
  Boolean(verification.probes?.length) ||
  steps.some(({ type }) => type.startsWith('kubernetes.'));

const reversalTitle = 'Reverses a change';

/**
 * Divides notices for a terminal. The author and reason of a reversed change come before the plan. The others come after
 * it, so that they are still on the screen at the prompt.
 */
export const placeNotices = (notices: readonly Notice[]): Record<'before' | 'after', Notice[]> => ({
  before: notices.filter(({ title }) => title === reversalTitle),
  after: notices.filter(({ title }) => title !== reversalTitle),
});

function listNotices({ plan, policy, dryRun, blocker, kind, earlierAttempts }: PlanContext): Notice[] {
  const { reverses, remainingCause, opinion, toConfirm } = plan;
  // In a confirmation, rejecting is an answer to its question.
  const advice = kind === 'confirmation' ? '' : ' Reject this plan if the change must stay.';
  const irreversible = plan.steps.filter(isIrreversible);
  const rollbackLevel = irreversible.every(isPodRemoval) ? 'info' : 'warning';
  const isRollbackInDoubt = dryRun?.rollback.ok === false && plan.steps.some(hasRollback);
  const isUnverified = plan.steps.length > 0 && !hasVerification(plan);
  const notices: [Notice['level'], title: string, text: string | false | undefined][] = [
    ['error', 'Approval is blocked', blocker],
    ['info', 'Earlier attempts', earlierAttempts && summarizeAttempts(earlierAttempts)],
    ['warning', 'The LLM objects', opinion?.verdict === 'opposed' && opinion.reason],
    ['warning', 'Not restored', reverses?.omitted?.map(toSentence).join(' ')],
    ['warning', 'Before you approve', policy?.warning],
    ['warning', 'Confirm separately', toConfirm?.join(' ')],
    ['warning', 'The dry run warns', dryRun?.warnings.join('; ')],
    [rollbackLevel, 'Cannot be rolled back', irreversible.map(({ title }) => title).join('; ')],
    ['warning', 'No verified rollback', isRollbackInDoubt && dryRun.rollback.message],
    ['info', 'Undoes a fix', plan.verification.type === 'none' && plan.solution],
    ['warning', 'No verification', isUnverified && 'The runbook has no checks, so check the result yourself.'],
    ['info', reversalTitle, reverses && describeAuthor(reverses) + advice],
    ['info', 'Not checked', plan.unchecked?.join(' ')],
    ['info', 'Planned without the LLM', opinion?.verdict === 'missing' && opinion.reason],
    // A plan without a precondition, such as a routine restart, has no known cause to leave in place.
    ['info', 'Only a mitigation', remainingCause && plan.preconditions.length > 0 && toSentence(remainingCause)],
  ];
  return notices.flatMap(([level, title, text]) => (text ? { level, title, text } : []));
}

/** Joins what is known about a plan that has started, so that its question stands out. */
function foldNotices(notices: Notice[]): Notice[] {
  const { errors = [], others = [] } = Object.groupBy(notices, ({ level }) =>
    level === 'error' ? 'errors' : 'others',
  );
  const text = others.map((notice) => addPeriod(`${notice.title}: ${notice.text}`)).join(' ');
  return others.length > 1 ? [...errors, { level: 'info', title: 'About this plan', text }] : notices;
}

/** Whether a step only removes pods, which are then replaced. Draining a node does more. */
function isPodRemoval(step: PlanStep): boolean {
  if (step.type === 'kubernetes.evict') return step.ref.kind !== 'Node';
  return step.type === 'kubernetes.delete' && step.ref.kind === 'Pod';
}

const maxAttempts = 3;

function summarizeAttempts(attempts: readonly string[]): string {
  const omitted = attempts.length - maxAttempts;
  return [...attempts.slice(-maxAttempts), ...(omitted > 0 ? [`The incident lists ${omitted} more.`] : [])].join(' ');
}

function describeAuthor({ by = 'an unknown author', at, revision, reason }: ReversedChange): string {
  const made = `Made by ${by}${revision ? ` (${revision})` : ''}${at ? `, and recorded at ${formatUtcMinute(at)}` : ''}.`;
  return `${reason ? `Stated reason: "${reason}". ` : ''}${made}`;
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
