import type { ApprovalRequestView } from '../../../contracts/api/incidents.ts';
import { describeDrift } from '../../../contracts/changes/revert.ts';
import { toSentence } from '../../../contracts/common/text.ts';
import { formatUtcMinute } from '../../../contracts/common/time.ts';
import type { IncidentOverview } from '../../../contracts/incidents/overview.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { Remediation } from '../../../contracts/remediation/remediation.ts';
import { getPullRequestUrl } from '../../../contracts/remediation/step.ts';
import { formatSchedule } from '../../../contracts/remediation/timing.ts';
import { isOpen } from '../../approvals/requests.ts';
import { describeRemainingChanges } from '../../execution/run-steps.ts';
import { isTemporary } from '../../planning/mitigation.ts';
import { listControls } from '../controls/list.ts';
import { type CurrentPlan, listCurrentPlans, type OverviewFacts } from './facts.ts';
import { describeHandover, formatCommand } from './handover.ts';

/** Where an incident stands, and what a user should do about it. */
export interface Progress extends Pick<IncidentOverview, 'state' | 'label'> {
  text: string;
  commands?: string[];
}

const noAction = 'No action is needed.';

/** Derives an incident's state and the next step, with anything that a user must know before taking it. */
export function describeProgress(facts: OverviewFacts): Progress {
  let progress = describeState(facts);
  const addNotice = (notice: string, command: string) => {
    progress = { ...progress, text: `${notice} ${progress.text}`, commands: [command, ...(progress.commands ?? [])] };
  };
  // The other texts say that the plan proceeds by itself.
  const isAsking = facts.approvalRequests.some(isOpen);
  if (facts.isKillSwitchOn && !isAsking && progress.state !== 'verifying')
    progress.text = 'Check why it was turned on.';
  const [other] = facts.related;
  if (other)
    addNotice(
      `Incident ${other} is already open for this ${facts.incident.diagnosis?.findings.length ? 'cause' : 'namespace'}.`,
      formatCommand('mendgate incidents show', other),
    );
  if (facts.isKillSwitchOn) {
    const refusal = isAsking ? ' Plans cannot be approved until it is off.' : '';
    addNotice(`The kill switch is on, so Mendgate changes nothing.${refusal}`, 'mendgate kill-switch status');
  }
  return progress;
}

function describeState(facts: OverviewFacts): Progress {
  switch (facts.incident.status) {
    case 'recovered':
      return { state: 'recovered', label: labelRecovery(facts), ...describeFollowUp(facts) };
    case 'closed':
      return describeClosed(facts);
    case 'escalated':
      return describeHandover(facts);
    default:
      return describeActive(facts);
  }
}

/** Of several plans, the one that needs a user decides the state. */
function describeActive(facts: OverviewFacts): Progress {
  const plans = listCurrentPlans(facts).filter(({ remediation }) => remediation.status !== 'ended');
  const requests = facts.approvalRequests.filter(isOpen);
  const [request] = requests;
  const asked = facts.proposals.find(({ id }) => id === request?.proposal);
  if (request && asked) {
    const { label, text } = describeRequest(request, asked.plan);
    const others = requests.length > 1 ? ` ${requests.length} requests are waiting in total.` : '';
    const commands = requests.slice(0, 3).map(({ code }) => formatCommand('mendgate approvals show', code));
    const blocker = requests.find((item) => item.blocker)?.blocker;
    return { state: 'pending', label, text: (blocker ?? text) + others, commands };
  }
  if (facts.incident.review)
    return { state: 'pending', label: 'Needs a triage review', text: 'Confirm or correct the triage to continue.' };
  const find = (status: CurrentPlan['remediation']['status']) =>
    plans.find(({ remediation }) => remediation.status === status);
  const [running, verifying, waiting] = [find('running'), find('verifying'), find('waiting') ?? find('planning')];
  if (running) return describeRunning(facts, running);
  if (verifying) {
    if (verifying.proposal.stopRequest?.type === 'roll_back') return describeRunning(facts, verifying);
    const check = facts.verifications.get(verifying.proposal.id);
    // The remediation keeps its status until the next attempt starts or it ends.
    if (check?.verdict === 'not_recovered')
      return {
        state: 'investigating',
        label: check.effect === 'better' ? 'Fix was not enough' : 'Fix did not help',
        text: 'Mendgate is deciding what to do next. No action is needed yet.',
      };
    const text = facts.canQuote && check?.checks ? check.message : 'Mendgate is checking whether the fix worked.';
    return { state: 'verifying', label: 'Verifying recovery', text: `${text} No action is needed yet.` };
  }
  const approved = facts.approvalRequests.find(
    (item) =>
      item.proposal === waiting?.proposal.id && item.status === 'approved' && waiting.remediation.status === 'waiting',
  );
  if (approved?.schedule) {
    const text = `The plan starts ${formatSchedule(approved.schedule)}. Until then, it can be canceled.`;
    return { state: 'pending', label: 'Scheduled', text };
  }
  if (waiting?.remediation.quietSince) {
    const text = `The target is healthy at the moment. The plan starts if the problem shows again. ${noAction}`;
    return { state: 'pending', label: 'Queued', text };
  }
  if (waiting?.remediation.blockedSince)
    return {
      state: 'pending',
      label: 'Queued',
      text: `The plan starts when another change to the same resource has ended. ${noAction}`,
    };
  if (
    waiting &&
    (approved || (waiting.proposal.policy?.verdict === 'allow' && !facts.verifications.has(waiting.proposal.id)))
  )
    return {
      state: 'pending',
      label: 'Approved',
      text: `"${waiting.proposal.plan.title}" starts as soon as maintenance windows and freezes allow. ${noAction}`,
    };
  return plans.length > 0
    ? {
        state: 'investigating',
        label: 'Preparing a fix',
        text: 'Mendgate is checking a plan. No action is needed yet.',
      }
    : { state: 'investigating', label: 'Investigating', text: 'Mendgate is investigating. No action is needed yet.' };
}

function describeRequest(request: ApprovalRequestView, plan: Plan): Pick<Progress, 'label' | 'text'> {
  const { confirmation, approvals, requiredApprovals, expiresAt } = request;
  const name = `"${plan.title}"`;
  if (confirmation) {
    const fallback = `Without an answer by ${formatUtcMinute(expiresAt)}, the default applies: "${confirmation.expired.label}".`;
    return { label: 'Needs a decision', text: `Decide how ${name} continues. ${fallback}` };
  }
  if (plan.inputs) return { label: 'Needs input', text: `Enter the values that ${name} needs.` };
  if (request.status === 'info_needed')
    return { label: 'Needs an answer', text: `Approve or reject ${name}, or wait for the answer to the question.` };
  const votes = requiredApprovals > 1 ? ` It has ${approvals.length} of ${requiredApprovals} approvals.` : '';
  return { label: 'Needs approval', text: `Approve or reject ${name}.${votes}` };
}

function describeRunning({ operations }: OverviewFacts, { proposal }: CurrentPlan): Progress {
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
    ? { state: 'running', label: 'Rolling back', text: 'Mendgate is undoing the change. No action is needed yet.' }
    : { state: 'running', label: 'Applying the fix', text: 'Mendgate is running the plan. No action is needed yet.' };
}

function describeClosed(facts: OverviewFacts): Progress {
  const { mergedInto, closedAs } = facts.incident;
  if (mergedInto === undefined)
    return {
      state: 'closed',
      label:
        closedAs === 'false_positive'
          ? 'False positive'
          : closedAs === 'resolved' && listUnprovenFixes(facts).length > 0
            ? unrelatedLabel
            : 'Closed',
      ...describeFollowUp(facts),
    };
  const text = `Follow incident ${mergedInto}, which has taken over the alerts.`;
  return { state: 'closed', label: 'Merged', text, commands: [formatCommand('mendgate incidents show', mergedInto)] };
}

const unrelatedLabel = 'Ended for another reason';

function labelRecovery(facts: OverviewFacts): string {
  const recoveries = listCurrentPlans(facts).flatMap(({ remediation }) => remediation.recovery ?? []);
  if (recoveries.includes('mitigated')) return 'Mitigated';
  return recoveries.includes('unrelated') && !recoveries.includes('fixed') ? unrelatedLabel : 'Recovered';
}

const listPlans = (
  { remediations, proposals }: OverviewFacts,
  isListed: (remediation: Remediation) => boolean,
): Plan[] =>
  proposals
    .filter(({ id }) => remediations.some((item) => item.proposal === id && isListed(item)))
    .map(({ plan }) => plan);

/** Lists the plans that are in effect although nothing showed that they helped. */
const listUnprovenFixes = (facts: OverviewFacts): Plan[] =>
  listPlans(
    facts,
    ({ outcome, recovery, proposal }) =>
      recovery === 'unrelated' || (outcome === 'kept' && facts.verifications.get(proposal)?.effect === 'same'),
  );

/** A patch of a live object lasts only until its manifest is applied again. A restart leaves nothing to keep. */
function describeFollowUp(facts: OverviewFacts): Pick<Progress, 'text' | 'commands'> {
  const unproven = listUnprovenFixes(facts);
  const fixes = listPlans(
    facts,
    ({ id, outcome }) => outcome === 'kept' || (outcome === 'recovered' && facts.incident.remediations.includes(id)),
  ).filter((plan) => !unproven.includes(plan));
  // A mitigation does not belong in the manifests. The fix for its cause does.
  const lasting = fixes.filter(({ remainingCause }) => remainingCause === undefined);
  const commands = lasting.flatMap(({ reverses }) => reverses?.command ?? []);
  const temporary = listControls(facts).filter(
    ({ type, id }) =>
      type === 'undo' &&
      facts.remediations.some((item) => item.proposal === id && item.outcome === 'recovered') &&
      facts.proposals.some((item) => item.id === id && isTemporary(item.plan)),
  );
  const isOnlyInCluster = lasting
    .flatMap(({ steps }) => steps)
    .some(
      (step) =>
        step.type === 'kubernetes.patch' &&
        step.ref.namespace !== undefined &&
        step.changes.some(({ path }) => !/template.metadata.annotations/.test(path)),
    );
  const advice = [
    ...fixes.map(({ remainingCause }) => remainingCause && `The problem can return, because ${remainingCause}.`),
    ...temporary.map(({ title }) => `"${title}" is temporary: undo it when it is no longer needed.`),
    isOnlyInCluster &&
      `${commands.length > 0 ? `Undo the release at its source too: ${commands.join('; ')}` : 'Make the same change in your manifests'}. It was made in the cluster, so the next deployment can undo it.`,
    ...new Set(lasting.map(({ reverses }) => reverses?.stack && describeDrift(reverses.stack))),
    ...unproven.map(({ title }) => `Nothing shows that "${title}" was needed. If it was not, undo it.`),
    hasLeftovers(facts) && 'Check the changes that are still in effect from a plan that failed or was stopped.',
  ];
  const undos = temporary.map(({ id }) => `${formatCommand('mendgate incidents undo', facts.incident.id)} ${id}`);
  return { text: advice.filter(Boolean).join(' ') || noAction, ...(undos.length > 0 && { commands: undos }) };
}

function hasLeftovers({ proposals, remediations, operations }: OverviewFacts): boolean {
  const kept = remediations.filter(({ outcome }) => ['recovered', 'recurred', 'unverified', 'kept'].includes(outcome));
  return proposals.some(({ id, plan }) => {
    const own = operations.filter(({ proposal }) => proposal === id);
    return !kept.some(({ proposal }) => proposal === id) && describeRemainingChanges(plan, own).length > 0;
  });
}
