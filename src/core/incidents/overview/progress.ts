import type { ApprovalRequestView } from '../../../contracts/api/incidents.ts';
import type { IncidentOverview } from '../../../contracts/incidents/overview.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import { isHealthyAgain, type Remediation } from '../../../contracts/remediation/remediation.ts';
import { getPullRequestUrl, isRestartPlan, isSuggested } from '../../../contracts/remediation/step.ts';
import { hasFixFailed, isUseless } from '../../../contracts/remediation/verification.ts';
import { capitalize, toSentence } from '../../../text/text.ts';
import { formatUtcMinute } from '../../../views/common/time.ts';
import { getUserTask, userStepHeadings } from '../../../views/decision/request.ts';
import { getStatusName, incidentLabels, verdictLabels } from '../../../views/incidents/lifecycle.ts';
import { describeObjection } from '../../../views/incidents/overview.ts';
import { formatSchedule } from '../../../views/remediation/timing.ts';
import { isOpen } from '../../approvals/requests.ts';
import { describeRemainingChanges } from '../../execution/run-steps.ts';
import { listControls, listRequestableCalls } from '../controls/list.ts';
import { listUselessFixes } from '../useless-fixes.ts';
import { type CurrentPlan, listCurrentPlans, type OverviewFacts } from './facts.ts';
import { describeHandover, formatCommand } from './handover.ts';
import { describeNoAction, idleAdvice } from './no-action.ts';
import { namePlan } from './problem.ts';
import { describeWait } from './verdicts.ts';

/** Where an incident stands, and what a user should do about it. */
export interface Progress extends Pick<IncidentOverview, 'state' | 'label' | 'awaitsUserSteps'> {
  text: string;
  commands?: string[];
}

const killSwitchText = 'The kill switch is on, so no plan can be approved or run. Find out why before you turn it off.';

/** Derives an incident's state and the next step. */
export function describeProgress(facts: OverviewFacts): Progress {
  const progress = describeState(facts);
  const { objection } = facts.incident.resolution ?? {};
  if (objection !== undefined) progress.text = `${describeObjection(objection)} ${progress.text}`;
  // Every other text assumes that a plan can be approved and run. The switch cannot stop a user.
  if (facts.isKillSwitchOn && !progress.awaitsUserSteps) {
    return {
      ...progress,
      text: killSwitchText,
      commands: ['mendgate kill-switch status', ...(progress.commands ?? [])],
    };
  }
  const [other] = facts.related;
  if (other === undefined) return progress;
  return {
    ...progress,
    text: `${describeRelated(facts)} ${progress.text}`,
    commands: [formatCommand('mendgate incidents show', other), ...(progress.commands ?? [])],
  };
}

const describeRelated = ({ incident }: OverviewFacts): string =>
  `First check the other incident that is open for this ${incident.diagnosis?.findings.length ? 'cause' : 'namespace'}.`;

/** Returns the sentences of the next step that could change a decision about any plan. */
export function describeCaution(facts: OverviewFacts): string | undefined {
  const { objection } = facts.incident.resolution ?? {};
  const sentences = [objection && describeObjection(objection), facts.related.length > 0 && describeRelated(facts)];
  return sentences.filter(Boolean).join(' ') || undefined;
}

function describeState(facts: OverviewFacts): Progress {
  switch (facts.incident.status) {
    case 'recovered':
    case 'looks_healthy':
      return { state: facts.incident.status, label: labelRecovery(facts), ...describeFollowUp(facts) };
    case 'closed':
      return describeClosed(facts);
    case 'escalated':
      return facts.incident.needsNoAction ? describeLeftAlone(facts) : describeHandover(facts);
    default:
      return describeActive(facts);
  }
}

/** Of several plans, the one that needs a user decides the state. */
function describeActive(facts: OverviewFacts): Progress {
  const requests = facts.approvalRequests.filter(isOpen);
  const [request] = requests;
  const asked = facts.proposals.find(({ id }) => id === request?.proposal);
  if (request && asked) {
    const { label, text, note } = describeRequest(request, asked.plan);
    const others = requests.length > 1 && `${requests.length} requests are waiting in total.`;
    const commands = requests.slice(0, 3).map(({ code }) => formatCommand('mendgate approvals show', code));
    const blocker = requests.find((item) => item.blocker)?.blocker;
    return {
      state: 'pending',
      label,
      ...(request.userSteps && { awaitsUserSteps: true }),
      text: blocker ?? [text, note || others].filter(Boolean).join(' '),
      commands,
    };
  }
  if (facts.incident.review)
    return { state: 'pending', label: 'Needs a triage review', text: 'Confirm or correct the triage to continue.' };
  const plans = listCurrentPlans(facts);
  const find = (status: Remediation['status']) => plans.find(({ remediation }) => remediation.status === status);
  const [running, verifying, waiting] = [find('running'), find('verifying'), find('waiting') ?? find('planning')];
  if (running) return describeRunning(facts, running);
  if (verifying) return describeVerifying(facts, verifying);
  if (waiting) return describeWaiting(facts, waiting);
  return { state: 'investigating', label: 'Investigating', text: 'Wait while Mendgate looks for the cause.' };
}

function describeVerifying(facts: OverviewFacts, plan: CurrentPlan): Progress {
  if (plan.remediation.outcome === 'rolled_back' || plan.remediation.source.type === 'undo') {
    const text = 'Wait while Mendgate checks whether the rollback has restored the service.';
    return { state: 'verifying', label: 'Verifying the rollback', text };
  }
  if (plan.proposal.stopRequest?.type === 'roll_back') return describeRunning(facts, plan);
  const check = facts.verifications.get(plan.proposal.id);
  // The remediation keeps its status until the next attempt starts or it ends.
  if (check && hasFixFailed(check)) {
    const label = capitalize(verdictLabels[check.verdict].name);
    return { state: 'investigating', label, text: 'Wait while Mendgate decides what to try next.' };
  }
  const wait = check?.checks ? describeWait(facts, check) : '';
  if (check?.verdict === 'looks_healthy')
    return { state: 'verifying', label: 'Looks healthy', text: `No action is needed. ${wait}` };
  const text = `Wait while Mendgate verifies the fix. ${wait}`.trim();
  return { state: 'verifying', label: 'Verifying recovery', text };
}

function describeWaiting(facts: OverviewFacts, { remediation, proposal }: CurrentPlan): Progress {
  const pending = (label: string, text: string): Progress => ({ state: 'pending', label, text });
  const approved = facts.approvalRequests.find(
    (item) => item.proposal === proposal.id && item.status === 'approved' && remediation.status === 'waiting',
  );
  const delay = facts.delays.get(proposal.id);
  if (approved?.schedule && !remediation.blockedSince) {
    const period = formatSchedule(approved.schedule);
    return pending(
      'Scheduled',
      delay
        ? `The plan is scheduled to start ${period}, but will have to wait, because ${delay}.`
        : `Wait for the plan to start ${period}, or cancel it.`,
    );
  }
  if (delay) return pending('Queued', `The plan is waiting, because ${delay}.`);
  if (remediation.quietSince)
    return pending('Queued', 'Wait: the target is healthy at the moment, and the plan starts if it fails again.');
  if (approved || (proposal.policy?.verdict === 'allow' && !facts.verifications.has(proposal.id)))
    return pending('Approved', 'Wait for the plan, which is about to start.');
  return { state: 'investigating', label: 'Preparing a fix', text: 'Wait while Mendgate checks a plan.' };
}

function describeRequest(request: ApprovalRequestView, plan: Plan) {
  const { confirmation, approvals, requiredApprovals, expiresAt } = request;
  const name = `"${plan.title}"`;
  const task = getUserTask(request);
  if (task !== undefined) {
    const texts = {
      suggestion: `Review ${namePlan(plan)}, and run it yourself.`,
      read: `Run ${name}, which only reads, and paste its output.`,
      step: `Run your part of ${name}, so that the plan can continue.`,
      undo: `${confirmation?.chatMessage ?? ''} The request has the undo of ${name}.`.trim(),
    };
    const takers = request.takenBy?.map(({ by }) => by).join(' and ');
    return { label: userStepHeadings[task], text: texts[task], note: takers && `It is taken by ${takers}.` };
  }
  if (confirmation) {
    const note = `Without an answer by ${formatUtcMinute(expiresAt)}, the default applies: "${confirmation.expired.label}".`;
    return { label: 'Needs a decision', text: `Decide how ${name} continues.`, note };
  }
  if (plan.inputs)
    return {
      label: 'Needs input',
      text: `Enter ${plan.inputs.length === 1 ? 'the value' : 'the values'} for ${name}, and then approve or reject it.`,
    };
  if (request.status === 'info_needed')
    return { label: 'Needs an answer', text: `Approve or reject ${name}, or wait for the answer to the question.` };
  const note = requiredApprovals > 1 && `It has ${approvals.length} of ${requiredApprovals} approvals.`;
  return { label: 'Needs approval', text: `Approve or reject ${namePlan(plan)}.`, note };
}

function describeRunning({ operations, approvalRequests }: OverviewFacts, { proposal }: CurrentPlan): Progress {
  const report = approvalRequests.find((item) => item.proposal === proposal.id && !item.acknowledged)?.report;
  if (report || isSuggested(proposal.plan)) {
    const text = `Wait while Mendgate checks what ${report?.by ?? 'a user'} has run.`;
    return { state: 'running', label: 'Run by a user', text };
  }
  const own = operations.filter((operation) => operation.proposal === proposal.id);
  // A change in Git waits for a human to commit or merge it.
  const waiting = own.find(
    ({ outcome, step }) => outcome === 'pending' && proposal.plan.steps[step]?.type === 'git.change',
  );
  if (waiting) {
    const isMerged = waiting.output.stage === 'sync' || waiting.output.stage === 'revert sync';
    const awaited = getPullRequestUrl(waiting.output) ? 'merge' : 'commit';
    const label = `Needs a ${isMerged ? 'sync' : awaited}`;
    const text = /^https?:/.test(waiting.message) ? `The pull request ${waiting.message}` : waiting.message;
    return { state: 'running', label, text: toSentence(text) };
  }
  return proposal.stopRequest || own.some(({ direction }) => direction === 'rollback')
    ? { state: 'running', label: 'Rolling back', text: 'Wait while Mendgate undoes the change.' }
    : { state: 'running', label: 'Applying the fix', text: 'Wait while Mendgate applies the fix.' };
}

/** A user who disagrees can still have the plan of the rules. */
function describeLeftAlone(facts: OverviewFacts): Progress {
  const { id, diagnosis } = facts.incident;
  const [finding] = diagnosis?.findings ?? [];
  const [option] = listRequestableCalls(facts);
  const advice = finding ? describeNoAction(finding) : idleAdvice;
  return {
    state: 'no_action',
    label: capitalize(incidentLabels.no_action.name),
    text: option ? `${advice} If you disagree, ask for the plan "${option.title}".` : advice,
    commands: option ? [formatCommand('mendgate incidents plan', id, option.id)] : [],
  };
}

function describeClosed(facts: OverviewFacts): Progress {
  const { mergedInto, closedAs } = facts.incident;
  if (mergedInto !== undefined) {
    const text = 'Follow the incident that has taken over the alerts.';
    return { state: 'closed', label: 'Merged', text, commands: [formatCommand('mendgate incidents show', mergedInto)] };
  }
  const isUnrelated = closedAs === 'resolved' && listUnprovenFixes(facts).length > 0;
  const label = closedAs === 'false_positive' ? 'False positive' : isUnrelated ? unrelatedLabel : 'Closed';
  return { state: 'closed', label, ...describeFollowUp(facts) };
}

const unrelatedLabel = 'Ended for another reason';

function labelRecovery(facts: OverviewFacts): string {
  const recoveries = listCurrentPlans(facts).flatMap(({ remediation }) => remediation.recovery ?? []);
  const isUnrelated = recoveries.length > 0 && recoveries.every((recovery) => recovery === 'unrelated');
  return isUnrelated ? unrelatedLabel : capitalize(incidentLabels[getStatusName(facts.incident)].name);
}

const listPlans = (
  { remediations, proposals }: OverviewFacts,
  isListed: (remediation: Remediation) => boolean,
): Plan[] =>
  proposals
    .filter(({ id }) => remediations.some((item) => item.proposal === id && isListed(item)))
    .map(({ plan }) => plan);

/** Lists the plans that are in effect although nothing showed that they helped. */
const listUnprovenFixes = (facts: OverviewFacts): Plan[] => [
  ...listPlans(facts, ({ recovery }) => recovery === 'unrelated'),
  ...listUselessFixes(facts).map(({ plan }) => plan),
];

/** Returns the two most important things that are left to do after an incident has ended. */
function describeFollowUp(facts: OverviewFacts): Pick<Progress, 'text' | 'commands'> {
  const unproven = listUnprovenFixes(facts);
  // This includes those that have been undone.
  const useless = facts.proposals.flatMap(({ id, plan }) => (isUseless(plan, facts.verifications.get(id)) ? plan : []));
  const fixes = listPlans(
    facts,
    ({ id, outcome, completedBy }) =>
      outcome === 'kept' || (isHealthyAgain(outcome) && facts.incident.remediations.includes(completedBy ?? id)),
  ).filter((plan) => !unproven.includes(plan) && !useless.includes(plan));
  const temporary = listControls(facts).filter(
    ({ type, id }) =>
      type === 'undo' &&
      facts.remediations.some((item) => item.proposal === id && isHealthyAgain(item.outcome)) &&
      facts.temporaryChanges?.some(({ proposal, stopgap, end }) => proposal === id && stopgap && !end),
  );
  const needless = unproven.filter((plan) => !isRestartPlan(plan));
  const { remainingCause: cause, lastingFix } = fixes.findLast(({ remainingCause }) => remainingCause) ?? {};
  const lastingPlan = listRequestableCalls(facts).find(({ isLastingFix }) => isLastingFix);
  const advice = [
    hasLeftovers(facts) && 'Check the changes that are still in effect from a plan that failed or was stopped.',
    lastingFix
      ? `The fix was a stopgap, and the cause remains. Lasting fix, according to the LLM: ${toSentence(lastingFix)}`
      : cause && `Fix the cause, or the problem can return: ${cause}.`,
    facts.temporaryChanges?.some(({ stopgap, end }) => !stopgap && !end) &&
      'The fix is temporary until its source has it.',
    temporary.length > 0 && `Undo ${quoteTitles(temporary)} when you no longer need the change.`,
    needless.length > 0 && `Consider undoing ${quoteTitles(needless)}, because nothing shows that the change helped.`,
  ].filter(Boolean);
  const commands = [
    ...(lastingPlan ? [formatCommand('mendgate incidents plan', facts.incident.id, lastingPlan.id)] : []),
    ...temporary.map(({ id }) => formatCommand('mendgate incidents undo', facts.incident.id, id)),
  ];
  return { text: advice.slice(0, 2).join(' ') || 'No action is needed.', commands };
}

const quoteTitles = (plans: readonly { title: string }[]): string =>
  plans.map(({ title }) => `"${title}"`).join(' and ');

function hasLeftovers({ proposals, remediations, operations }: OverviewFacts): boolean {
  const kept = remediations.filter(({ outcome }) =>
    ['recovered', 'looks_healthy', 'recurred', 'unverified', 'kept', 'undone'].includes(outcome),
  );
  return proposals.some(({ id, plan }) => {
    const own = operations.filter(({ proposal }) => proposal === id);
    return !kept.some(({ proposal }) => proposal === id) && describeRemainingChanges(plan, own).length > 0;
  });
}
