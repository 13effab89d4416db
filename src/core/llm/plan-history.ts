// Tells a model what became of the plans of an incident, whichever task it is asked for.

import type { IncidentDetails } from '../../contracts/api/incidents.ts';
import { compareByTime } from '../../contracts/common/time.ts';
import type { Episode } from '../../contracts/learning/episode.ts';
import { compareOperations, type OperationRecord, type Proposal } from '../../contracts/remediation/remediation.ts';
import { isUserStep } from '../../contracts/remediation/step.ts';
import type { VerificationView } from '../../contracts/remediation/verification.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { addPeriod, truncateText } from '../../text/text.ts';
import { formatResource } from '../../views/common/resource.ts';
import { getPlanLabel, stepLabels } from '../../views/incidents/lifecycle.ts';
import { describeReason } from '../../views/remediation/approval-reasons.ts';
import { maskText } from '../platform/common/masking.ts';

/** The records that say what became of an incident's plans. */
export type PlanHistory = Pick<
  IncidentDetails,
  | 'proposals'
  | 'remediations'
  | 'approvalRequests'
  | 'decisions'
  | 'operations'
  | 'episodes'
  | 'verifications'
  | 'rejections'
>;

/** A text for a model, and the label that users see above a quote from it. */
interface Passage {
  from: string;
  text: string;
}

/** The label of the passage about each plan. */
export const earlierPlanLabel = 'earlier plan';

const maxPlans = 10;
const maxOutputs = 3;
const maxPartLength = 500;

/** Lists the latest plans, and every earlier one that was rejected or has run, oldest first. */
const listProposals = (history: PlanHistory): Proposal[] =>
  history.proposals
    .toSorted(
      (a, b) =>
        compareByTime({ at: a.createdAt }, { at: b.createdAt }) ||
        a.attempt - b.attempt ||
        a.alternative - b.alternative,
    )
    .filter(
      (proposal, index, all) =>
        index >= all.length - maxPlans ||
        proposal.status === 'rejected' ||
        listOperations(proposal, history).length > 0,
    );

/** Lists what was recorded about the steps of a plan. Its final steps only report how the incident has ended. */
const listOperations = ({ id, plan }: Proposal, { operations }: PlanHistory): OperationRecord[] =>
  operations.filter(({ proposal, step }) => proposal === id && step < plan.steps.length).sort(compareOperations);

/**
 * Says for each plan whether it is still open, who ran it, why it did not run, and with which verdict.
 *
 * @param sendLogs - The value of the setting `llm.sendLogs`. A result, and a reflection on it, can quote a log.
 */
export function describePlans(history: PlanHistory, sendLogs: boolean): Passage[] {
  const carried = (history.rejections ?? [])
    .filter(({ incident }) => incident !== undefined)
    .map(({ title, action, target, reason }) => {
      const text = `${title} (${action} on ${formatResource(target)})\n${explain('It did not run. An approver rejected it', reason)}`;
      return { from: earlierPlanLabel, text: maskText(text) };
    });
  const own = listProposals(history).map((proposal) => {
    const { title, action, target } = proposal.plan;
    const call = `${action.id} on ${formatResource(target)} ${JSON.stringify(action.params)}`;
    const operations = listOperations(proposal, history);
    const lines = [
      `${title} (${truncateText(call, maxPartLength)})`,
      ...(operations.length > 0
        ? describeRun(proposal, history, sendLogs)
        : [describeWait(proposal, history, sendLogs)]),
    ];
    return { from: earlierPlanLabel, text: maskText(lines.join('\n')) };
  });
  return [...carried, ...own];
}

/**
 * Lists what the latest commands printed. A user can paste any text, so its label says where it comes from.
 *
 * @param maxLength - The limit for each output. Its middle is left out, because a result or an error is usually at its end.
 */
export function describeOutputs(history: PlanHistory, sendLogs: boolean, maxLength: number): Passage[] {
  // A command can print a log.
  if (!sendLogs) return [];
  return listProposals(history)
    .flatMap((proposal) =>
      listOperations(proposal, history).flatMap((record) => {
        const { log } = record.output;
        if (typeof log !== 'string' || log === '') return [];
        return { from: labelOutput(proposal, record), text: shortenAround(maskText(log), maxLength) };
      }),
    )
    .slice(-maxOutputs);
}

/** `logSteps` has the positions of the steps that share an output. */
function labelOutput({ plan }: Proposal, { step, direction, output: { ranBy, logSteps } }: OperationRecord): string {
  const titles = (Array.isArray(logSteps) ? logSteps : [step]).map(
    (position) => `"${truncateText(plan.steps[Number(position)]?.title ?? '', 200)}"`,
  );
  const subject = `${direction === 'rollback' ? 'the undo of ' : ''}${titles.join(' and ')}`;
  return `untrusted output of ${subject}${ranBy === undefined ? '' : ', pasted by a user'}`;
}

/** Completes a sentence with its reason, if there is one. */
const explain = (sentence: string, reason: string | false | undefined): string =>
  addPeriod(reason ? `${sentence}: ${shortenAround(reason, maxPartLength)}` : sentence);

/** Says why no step of a plan has run. */
function describeWait(proposal: Proposal, history: PlanHistory, sendLogs: boolean): string {
  const { id, dryRun, policy, lapse } = proposal;
  const request = history.approvalRequests.find((item) => item.proposal === id && item.kind !== 'confirmation');
  const remediation = history.remediations.find((item) => item.proposal === id);
  const failure = dryRun && [dryRun.forward, dryRun.rollback].find(({ ok }) => !ok);
  if (request?.status === 'rejected') {
    const vote = history.decisions.find((item) => item.approvalRequest === request.id && item.verdict === 'rejected');
    return explain('It did not run. An approver rejected it', vote?.reason);
  }
  if (request?.status === 'expired') return 'It did not run, because nobody answered in time.';
  if (request?.replacedBy) return explain('It did not run. An approver edited it', request.replacedBy.notes);
  if (request?.selectedAlternative) return 'It did not run. An approver chose the next plan in its place.';
  if (request === undefined && failure) return explain('It did not run. The dry run refused it', failure.message);
  if (policy?.verdict === 'refuse') return explain('It did not run. The policy refused it', describeReason(policy));
  if (remediation === undefined || remediation.status === 'ended')
    return explain('It was withdrawn before it ran', sendLogs && (lapse ?? remediation?.reason));
  if (request?.status === 'done') return 'A user says that they ran it. Mendgate has not checked that yet.';
  if (request?.status === 'approved') return 'It is approved, and has not started yet.';
  if (request?.kind !== 'suggestion') return 'It is pending, and has not run.';
  return request.takenBy
    ? 'A user has taken it to run it themselves, and is not known to have run it.'
    : 'It is suggested to a user, who has to run it. Nobody has taken it yet.';
}

const verdicts: Record<VerificationView['verdict'], string> = {
  pending: 'Its effect is being measured',
  recovered: 'It ran, and the symptoms ended',
  looks_healthy: 'It ran and nothing fails now, but no measurement confirms a recovery',
  still_failing: 'It ran, and the service is still failing',
  worse: 'It ran and made things worse',
  unverified: 'It ran, and nothing shows whether it helped',
  stopped: 'It ran, and an approver stopped its checks',
};

function describeRun(proposal: Proposal, history: PlanHistory, sendLogs: boolean): string[] {
  const { id, plan } = proposal;
  const operations = listOperations(proposal, history);
  const steps = operations.map(({ step, direction, outcome, message, output: { exitStatus } }) => {
    const name = `${direction === 'rollback' ? 'The undo of step' : 'Step'} ${step + 1} of ${plan.steps.length}`;
    const runner = isUserStep(plan.steps[step]) ? 'by a user' : 'by Mendgate';
    const result = `${name} (${runner}): ${stepLabels[outcome].name}`;
    if (outcome === 'failed' && typeof exitStatus === 'number')
      return `${result} with exit status ${exitStatus}. It may have done a part of its work.`;
    return explain(result, sendLogs && outcome !== 'done' && message);
  });
  const verification = history.verifications?.[id];
  const remediation = history.remediations.find((item) => item.proposal === id);
  // The baseline is measured before the plan runs, and is no verdict.
  // A verdict lists its problems in order of importance, so its start is what matters.
  const verdict = verification?.checks
    ? explain(verdicts[verification.verdict], sendLogs && truncateText(verification.message, maxPartLength))
    : [];
  return [
    steps,
    verdict,
    remediation ? `Status: ${addPeriod(getPlanLabel(remediation, undefined, history.remediations).meaning)}` : [],
    describeReflection(history.episodes?.find((episode) => episode.id === id)?.reflection, sendLogs),
  ].flat();
}

/** The reflection of the rules only restates the result, so only an LLM's is described. */
function describeReflection(reflection: Episode['reflection'], sendLogs: boolean): string[] {
  if (reflection?.origin !== 'llm') return [];
  const advice = reflection.suggestions.map(
    ({ kind, strategy, reason }) => `${kind} ${strategy}${sendLogs ? `: ${reason}` : '.'}`,
  );
  const text = [...(sendLogs ? reflection.insights : []), ...advice].join(' ');
  return [`Unverified reflection on this attempt: ${truncateText(text, 4 * maxPartLength)}`];
}
