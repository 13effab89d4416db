import { compareByTime } from '../../../contracts/common/time.ts';
import { hasEnded } from '../../../contracts/incidents/lifecycle.ts';
import {
  awaitsOtherFault,
  compareOperations,
  getAnswer,
  isFailedCommand,
  isHealthyAgain,
  type OperationRecord,
  type Proposal,
  type Remediation,
} from '../../../contracts/remediation/remediation.ts';
import { findRunner, isReadPlan, isRestartPlan } from '../../../contracts/remediation/step.ts';
import { getRollbackId, hasFixFailed } from '../../../contracts/remediation/verification.ts';
import { shortenAround } from '../../../text/excerpt.ts';
import { capitalize, toSentence, truncateText } from '../../../text/text.ts';
import { formatUtcMinute } from '../../../views/common/time.ts';
import { describeRunners } from '../../../views/decision/runners.ts';
import { describeStopRequest } from '../../../views/incidents/control.ts';
import { getFixNote, isReportedFix } from '../../../views/incidents/fix-report.ts';
import { getPlanLabel, stepLabels, verdictLabels } from '../../../views/incidents/lifecycle.ts';
import { shortenIncidentId } from '../../../views/incidents/overview.ts';
import { describeReason } from '../../../views/remediation/approval-reasons.ts';
import { hasSucceeded, mayHaveChanged } from '../../execution/operations.ts';
import { describeRemainingChanges } from '../../execution/run-steps.ts';
import { describeRollbackResult } from '../../execution/verification/rollback.ts';
import { getDryRunRefusal } from '../../learning/spent-fixes.ts';
import { isUndone } from '../controls/list.ts';
import type { OverviewFacts } from './facts.ts';
import { describeConfirmation } from './verdicts.ts';

const maxDetailLength = 300;

/** One plan with its records. `remediation` is set if this is its latest plan. */
interface Attempt {
  facts: OverviewFacts;
  proposal: Proposal;
  remediation: Remediation | undefined;
  operations: OperationRecord[];
  /** Usually the plan's title in quotes. */
  name: string;
}

/**
 * Describes the attempts before a plan that waits for a decision, or returns undefined if there are none. Rejections are
 * left out, because they are shown with what the team has said.
 */
export function listEarlierAttempts(facts: OverviewFacts, proposal: string): string[] | undefined {
  const current = facts.proposals.find(({ id }) => id === proposal);
  const own = facts.remediations.find(({ id }) => id === current?.remediation);
  // Plans that were opened together, as by one submission, are not earlier attempts of each other.
  const siblings = facts.remediations.filter((item) => item !== own && item.openedAt === own?.openedAt);
  const proposals = facts.proposals.filter(
    ({ status, remediation }) => status !== 'rejected' && !siblings.some(({ id }) => id === remediation),
  );
  const attempts = describeAttempts({ ...facts, proposals }, current?.plan.title);
  return attempts.length > 0 ? attempts : undefined;
}

/** Describes the rejections that a merge or a split has brought from other incidents. */
export const describeCarriedRejections = ({ rejections = [] }: OverviewFacts): string[] =>
  rejections.flatMap(({ title, by, reason, incident }) =>
    incident
      ? toSentence(
          `"${title}" was rejected on incident ${shortenIncidentId(incident)} by ${by}${reason ? `: ${reason}` : ''}`,
        )
      : [],
  );

/** Names a plan without repeating the title of the fix that is shown beside it. */
function namePlan(
  { proposals, remediations }: OverviewFacts,
  { plan, remediation }: Proposal,
  shownTitle?: string,
): string {
  if (plan.title === shownTitle) return 'this fix';
  const source = remediations.find(({ id }) => id === remediation)?.source;
  const undone = source?.type === 'undo' ? proposals.find(({ id }) => id === source.proposal) : undefined;
  return undone && undone.plan.title === shownTitle ? 'the undo of this fix' : `"${plan.title}"`;
}

/**
 * Describes what became of each plan, oldest first. Consecutive fixes that did not help share an entry, and what confirmed
 * a recovery follows its fix. Plans that are waiting or were replaced are left out.
 *
 * @param shownTitle - The title of the fix that the reader sees beside them.
 */
export function describeAttempts(facts: OverviewFacts, shownTitle?: string): string[] {
  const attempts = facts.proposals.map((proposal) => {
    const own = facts.operations.filter((item) => item.proposal === proposal.id).sort(compareOperations);
    const isFinal = ({ step }: OperationRecord) => step >= proposal.plan.steps.length;
    const attempt: Attempt = {
      facts,
      proposal,
      remediation: facts.remediations.find((item) => item.proposal === proposal.id),
      operations: own.filter((item) => !isFinal(item)),
      name: namePlan(facts, proposal, shownTitle),
    };
    const hasRun = attempt.operations.some((record) => mayHaveChanged(record) || isFailedCommand(record));
    const sentences = hasRun ? describeRun(attempt) : describeNotRun(attempt);
    sentences.push(describeRollback(attempt), describeMeasurements(attempt));
    const note = getFixNote(proposal.plan);
    if (note !== proposal.plan.title) sentences.push(quote(attempt, note && `Their note: ${note}`));
    sentences.push(...own.filter(isFinal).flatMap((record) => describeFinalStep(attempt, record)));
    const present = sentences.filter(Boolean);
    const text = present.join(' ');
    const isPlainMiss = present.at(-1) === staysInEffect;
    return {
      id: proposal.id,
      at: proposal.createdAt,
      text: text.startsWith(attempt.name) ? capitalize(text) : text,
      miss: isPlainMiss ? attempt : undefined,
    };
  });
  const groups: (typeof attempts)[] = [];
  for (const item of attempts.sort(compareByTime).filter(({ text }) => text !== '')) {
    const last = groups.at(-1);
    const previous = last?.at(-1)?.miss;
    if (last && previous && item.miss && describeActors(previous) === describeActors(item.miss)) last.push(item);
    else groups.push([item]);
  }
  const entries = groups.flatMap((group) =>
    group.length > 1 ? describeMisses(group.flatMap(({ miss }) => miss ?? [])) : group.map(({ text }) => text),
  );
  const confirmation = describeConfirmation(facts);
  if (confirmation === undefined) return entries;
  const fix = groups.findIndex((group) => group.some(({ id }) => id === confirmation.proposal));
  return entries.toSpliced(fix === -1 ? entries.length : fix + 1, 0, confirmation.text);
}

const staysInEffect = 'It stays in effect.';

/** Says who approved a plan and who ran it. */
const describeActors = (attempt: Attempt): string =>
  [describeApprovers(attempt), describeRunners(attempt.proposal.plan, attempt.operations)].filter(Boolean).join(', ');

/** Describes in one entry the consecutive fixes that did not help and were kept. */
function describeMisses(misses: readonly Attempt[]): string[] {
  const earlier = misses.slice(0, -1).map(({ name }) => name);
  return misses.slice(-1).map((last) => {
    const at = last.operations.at(-1)?.completedAt ?? last.proposal.createdAt;
    const origin = [describeActors(last), `the last at ${formatUtcMinute(at)}`].filter(Boolean).join(', ');
    return `Applied ${earlier.join(', ')} and ${last.name}, ${origin}. ${formatResult('still_failing')} None was rolled back.`;
  });
}

type Sentences = (string | false | undefined)[];

/** Returns a record's own message as a sentence. It can quote logs and command output. */
const quote = ({ facts }: Attempt, message: string | undefined): string | undefined =>
  facts.canQuote && message ? toSentence(shortenAround(message, maxDetailLength)) : undefined;

/** A verdict lists its problems in order of importance, so its start is what matters. */
const shortenVerdict = (message: string): string => truncateText(message, maxDetailLength);

const formatResult = (verdict: keyof typeof verdictLabels): string => `Result: ${verdictLabels[verdict].name}.`;

const listVoters = ({ facts }: Attempt, request: string | undefined, verdict: 'approved' | 'rejected') =>
  facts.decisions.filter((decision) => decision.approvalRequest === request && decision.verdict === verdict);

/** Returns the request that asked to approve the plan, or to run it. */
const findRequest = ({ facts, proposal }: Attempt) =>
  facts.approvalRequests.find((request) => request.proposal === proposal.id && request.kind !== 'confirmation');

/** Returns undefined if no record says who approved the plan. */
function describeApprovers(attempt: Attempt): string | undefined {
  const request = findRequest(attempt);
  if (request?.status === 'approved')
    return `approved by ${request.approvals.join(' and ')}${request.approvedAlone ? ' in single-approver mode' : ''}`;
  const { policy } = attempt.proposal;
  if (policy?.verdict !== 'allow') return undefined;
  const isByRule =
    policy.autonomyVersion === undefined && policy.overriddenBy === undefined && policy.matched !== 'defaultBand';
  return isByRule ? `approved by the rule "${policy.matched}"` : 'approved by policy';
}

function describeNotRun(attempt: Attempt): Sentences {
  const { proposal, remediation, name } = attempt;
  const request = findRequest(attempt);
  const [rejection] = listVoters(attempt, request?.id, 'rejected');
  if (rejection)
    return [toSentence(`${name} was rejected by ${[rejection.by, rejection.reason].filter(Boolean).join(': ')}`)];
  const isSuggestion = request?.kind === 'suggestion';
  if (request?.status === 'expired')
    return [
      isSuggestion
        ? `${name} was suggested, and nobody ran it in time.`
        : `${name} did not run, because its approval request expired.`,
    ];
  // Somebody may have copied its command.
  if (isSuggestion && request.withdrawnBecause !== undefined)
    return [`${name} was suggested, and then withdrawn.`, quote(attempt, request.withdrawnBecause)];
  const refusal = getDryRunRefusal(proposal);
  if (refusal !== undefined) return [`${name} did not pass the dry run.`, quote(attempt, refusal)];
  if (remediation?.status !== 'ended')
    return [remediation && request?.status === 'approved' && `${name} was ${describeApprovers(attempt)}.`];
  // The incident says why it was closed or investigated again.
  if (proposal.status === 'withdrawn' && remediation.outcome === 'withdrawn') return [];
  // Unlike the reason of a remediation, these two never quote evidence.
  const ruling =
    proposal.policy?.verdict === 'refuse' ? describeReason(proposal.policy) : getPlanLabel(remediation).meaning;
  return [`${name} did not run.`, describeStop(attempt) ?? quote(attempt, remediation.reason) ?? toSentence(ruling)];
}

function describeRun(attempt: Attempt): Sentences {
  const { facts, proposal, remediation, operations, name } = attempt;
  const { plan } = proposal;
  const forward = operations.filter(({ direction }) => direction === 'forward');
  const completed = forward.filter(hasSucceeded);
  const isComplete = completed.length === plan.steps.length;
  const at = (isComplete ? forward.at(-1)?.completedAt : forward[0]?.startedAt) ?? proposal.createdAt;
  const command = forward.find(isFailedCommand);
  if (command) return describeFailedCommand(attempt, command);
  if (isReadPlan(plan) && isComplete) return [`Ran ${name} for the LLM, at ${formatUtcMinute(at)}.`];
  const origin = [describeActors(attempt), `at ${formatUtcMinute(at)}`].filter(Boolean).join(', ');
  const progress =
    plan.steps.length > 1 && !isComplete && `${completed.length} of ${plan.steps.length} steps completed.`;
  const skipped = describeSkips(attempt);
  // A report is only a claim, so nothing says that it was applied or is in effect.
  const reporter = isReportedFix(plan) ? findRunner(operations) : undefined;
  const applied = reporter
    ? `${reporter} reported a fix at ${formatUtcMinute(at)}.`
    : `${isComplete ? 'Applied' : 'Started'} ${name}, ${origin}.`;
  if (isHealthyAgain(remediation?.outcome)) {
    if (remediation.recovery === 'unrelated') return [applied, skipped, 'The failure did not end when it took effect.'];
    // The incident has been opened again since.
    if (!hasEnded(facts.incident.status) && !facts.incident.remediations.includes(remediation.id))
      return [applied, skipped, 'Its checks passed at the time.'];
    if (remediation.completedBy) return [applied, skipped, 'It ended the problem together with a later fix.'];
    const preposition = remediation.recovery === 'mitigated' ? 'by' : 'after';
    return [`${capitalize(getPlanLabel(remediation).name)} ${preposition} ${name}, ${origin}.`, skipped];
  }
  if (remediation && awaitsOtherFault(remediation)) return [applied, 'The symptoms that it was for have ended.'];
  if (remediation?.outcome === 'kept') {
    const stays = !reporter && !isRestartPlan(plan) && !isUndone(facts, proposal);
    return [applied, formatResult('still_failing'), stays && staysInEffect];
  }
  if (remediation?.outcome === 'undone') return [applied];
  if (remediation?.outcome === 'recurred') return [applied, 'Its checks passed, but the problem returned.'];
  if (remediation?.outcome === 'unverified')
    return [applied, skipped, describeStop(attempt), formatResult('unverified')];
  if (remediation?.outcome === 'pending' && remediation.status !== 'ended') return [applied, progress, skipped];

  const verification = facts.verifications.get(proposal.id);
  const rollbacks = operations.filter(({ direction }) => direction === 'rollback');
  const failedRollback = rollbacks.find((operation) => !hasSucceeded(operation));
  const remaining = describeRemainingChanges(plan, operations);
  const isRolledBack = rollbacks.length > 0 && remaining.length === 0;
  const leftovers = [
    failedRollback && 'The rollback failed.',
    quote(attempt, failedRollback?.message),
    remaining.length > 0 && `Still in effect: ${remaining.join(', ')}.`,
  ];
  if (verification && hasFixFailed(verification))
    return [
      applied,
      // The measurements of a fix whose rollback has started follow the result of that.
      (rollbacks.length === 0 && quoteVerdict(attempt)) || formatResult(verification.verdict),
      isRolledBack && 'It was rolled back.',
      ...leftovers,
    ];
  const stop = describeStop(attempt);
  const failed = forward.find(({ outcome }) => outcome === 'failed' || outcome === 'refused');
  const ending = [isRolledBack && 'It was rolled back.', ...leftovers];
  if (stop !== undefined) return [applied, progress, skipped, stop, ...ending];
  if (failed) return [`${name} failed at step ${failed.step + 1}.`, quote(attempt, failed.message), ...ending];
  // No record says why, as after an error in the workflow.
  const reason = quote(attempt, remediation?.reason);
  return [applied, progress, ...(reason === undefined || isRolledBack ? ending : [reason])];
}

/** The output is not quoted, because an email and the page of its link show earlier attempts too. */
function describeFailedCommand(attempt: Attempt, { step, output, startedAt }: OperationRecord): Sentences {
  const { proposal, operations, name } = attempt;
  const rollbacks = operations.filter(({ direction }) => direction === 'rollback');
  const remaining = describeRemainingChanges(proposal.plan, operations);
  return [
    `${name} failed at step ${step + 1}: the command that ${output.ranBy} ran at ${formatUtcMinute(startedAt)} exited with status ${output.exitStatus}.`,
    rollbacks.length > 0 && (rollbacks.every(hasSucceeded) ? 'Other steps were undone.' : 'The rollback failed.'),
    remaining.length > 0 && `Still in effect: ${remaining.join(', ')}.`,
  ];
}

/** Quotes the verdict on a failed fix, unless a later attempt has one. Those of every attempt would not fit on a phone. */
function quoteVerdict(attempt: Attempt): string | undefined {
  const { facts, proposal } = attempt;
  const verification = facts.verifications.get(proposal.id);
  const isSuperseded = facts.proposals.some(
    (other) =>
      other.remediation === proposal.remediation &&
      other.attempt > proposal.attempt &&
      facts.verifications.has(other.id),
  );
  return verification && hasFixFailed(verification) && !isSuperseded
    ? quote(attempt, shortenVerdict(verification.message))
    : undefined;
}

/** Says what was measured of a fix before its rollback. */
function describeMeasurements(attempt: Attempt): string | undefined {
  const verdict = attempt.operations.some(({ direction }) => direction === 'rollback') && quoteVerdict(attempt);
  return verdict ? `Before the rollback, the verdict was: "${verdict}"` : undefined;
}

/** Says whether the rollback of a plan, or a plan that is an undo, has restored the service. */
function describeRollback({ facts, proposal, remediation }: Attempt): string | undefined {
  const { verifications, canQuote } = facts;
  const fix =
    remediation?.outcome === 'undone' && remediation.source.type === 'undo' ? remediation.source.proposal : proposal.id;
  const rollback = verifications.get(fix === proposal.id ? getRollbackId(fix) : proposal.id);
  if (rollback === undefined || (rollback.verdict === 'pending' && remediation?.status === 'verifying'))
    return undefined;
  const message = shortenVerdict(rollback.message);
  return describeRollbackResult({ ...rollback, message }, verifications.get(fix), canQuote);
}

function describeFinalStep(attempt: Attempt, record: OperationRecord): Sentences {
  const { title, outcome, message } = record;
  if (outcome === 'not_needed') return [];
  const hasProblem = record.completedAt !== undefined && !hasSucceeded(record);
  return [`${title} (${stepLabels[outcome].name}).`, hasProblem && quote(attempt, message)];
}

/** Says which answer ended a running plan. */
function describeStop(attempt: Attempt): string | undefined {
  const { facts, proposal } = attempt;
  for (const request of facts.approvalRequests) {
    const { id, confirmation, status } = request;
    if (request.proposal !== proposal.id || confirmation === undefined || !request.acknowledged) continue;
    if (request.userSteps && request.withdrawnBecause !== undefined)
      return `The steps for a user were withdrawn. ${quote(attempt, request.withdrawnBecause) ?? ''}`.trim();
    const { label, next } = getAnswer(confirmation, request);
    if (next !== 'close' && next !== 'roll_back') continue;
    const [decision] = status === 'approved' || status === 'rejected' ? listVoters(attempt, id, status) : [];
    return decision
      ? `"${label}" was chosen by ${decision.by}.`
      : `Nobody answered, so the default applied: "${label}".`;
  }
  return proposal.stopRequest && describeStopRequest(proposal.stopRequest);
}

function describeSkips({ facts, proposal }: Attempt): string | undefined {
  const skips = facts.approvalRequests.filter(
    (request) => request.proposal === proposal.id && request.status === 'approved' && request.skipsStep,
  );
  if (skips.length === 0) return undefined;
  const users = [...new Set(skips.flatMap(({ approvals }) => approvals))].join(' and ');
  return `${skips.length === 1 ? 'One step was' : `${skips.length} steps were`} skipped by ${users}.`;
}
