import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasFailed } from '../../contracts/learning/episode.ts';
import {
  awaitsOtherFault,
  isFailedCommand,
  isHealthyAgain,
  type Proposal,
  type Remediation,
} from '../../contracts/remediation/remediation.ts';
import { hasRollback } from '../../contracts/remediation/step.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { findFailedWebhook } from '../evidence/cluster/admission/refused-writes.ts';
import { hasFailedCommand, loadProposalOperations } from '../execution/operation-records.ts';
import { hasSucceeded } from '../execution/operations.ts';
import { listRemainingChanges } from '../execution/run-steps.ts';
import { getDryRunRefusal } from '../learning/spent-fixes.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { canInvestigate, type FollowUp, type LlmHandover } from './llm-state.ts';
import { loadRefusedWrites } from './refused-writes.ts';

/** The state of an execution is limited in size, and a reason can quote many objects. */
const maxReasonLength = 4000;

/** `spent`: another fix may help, and `attempt` is the last one that was used up. `blocked`: only a human can continue. `neutral`: it calls for neither. */
type Ending = { is: 'neutral' | 'blocked' } | { is: 'spent'; attempt: number };

/**
 * Decides whether an incident that would otherwise be escalated is investigated again. That is so if a fix has left a
 * new state behind, a user's command has failed or an error has revealed another fault. With a model, it is also so if
 * its plans were rolled back, were rejected, did not pass the dry run or only read something.
 *
 * @param remediations - Those of the current investigation. All have ended.
 * @returns The input of the next investigation, or undefined if there is none.
 */
export async function planFollowUp(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  incident: Incident,
  { remediations, reason }: { remediations: readonly Remediation[]; reason: string },
  llm: LlmHandover | undefined,
): Promise<FollowUp | undefined> {
  const isUnfinished = (await Promise.all(remediations.map((item) => isUnfinishedFix(store, item)))).includes(true);
  const hasObstacle = (await loadRefusedWrites(store, incident)).some(
    ({ at, message }) =>
      remediations.some(({ openedAt }) => openedAt <= at) && findFailedWebhook(message) !== undefined,
  );
  if (
    !isUnfinished &&
    !hasObstacle &&
    !(llm && canInvestigate(incident, (await settings.read(incident.tenant, 'llm')).value))
  )
    return undefined;
  const endings = await Promise.all(remediations.map((remediation) => classifyEnding(store, remediation)));
  const spent = endings.filter((ending) => ending.is === 'spent');
  if (spent.length === 0 || endings.some(({ is }) => is === 'blocked')) return undefined;
  const attempt = Math.max(...spent.map((ending) => ending.attempt)) + 1;
  if (attempt > (await settings.read(incident.tenant, 'workflow')).value.maxAttempts) return undefined;
  return { attempt, reason: shortenAround(reason, maxReasonLength) };
}

/** Whether a fix is still failing or its command has failed, and the incident is Mendgate's to fix. */
async function isUnfinishedFix(store: Store, remediation: Remediation): Promise<boolean> {
  const { tenant, incident, source, outcome } = remediation;
  const isTakenBack = await wasTakenBack(store, remediation);
  if (!(isTakenBack || ['kept', 'failed', 'rolled_back'].includes(outcome)) || awaitsOtherFault(remediation))
    return false;
  const proposal = (await loadItem(store, schemas.proposal, keys.proposal(tenant, incident, remediation.proposal)))
    ?.value;
  if (proposal === undefined || !isOwnFix(source, proposal)) return false;
  return outcome === 'kept' || isTakenBack || hasFailedCommand(store, proposal);
}

/** Whether a later release has overwritten a fix before its verdict. */
export async function wasTakenBack(
  store: Store,
  { tenant, incident, proposal, outcome }: Remediation,
): Promise<boolean> {
  const key = keys.verification(tenant, incident, proposal);
  return (
    outcome === 'unverified' && (await loadItem(store, schemas.verification, key))?.value.reason === 'reintroduced'
  );
}

/** A user who asks for a runbook or an undo, or who submits a plan, wants only that. */
const isOwnFix = ({ type }: Remediation['source'], { plan }: Proposal): boolean =>
  type === 'runbook' ? plan.strategy !== undefined : type === 'finding' || type === 'report';

async function classifyEnding(store: Store, remediation: Remediation): Promise<Ending> {
  const { tenant, incident, outcome, attempt } = remediation;
  const proposal = (await loadItem(store, schemas.proposal, keys.proposal(tenant, incident, remediation.proposal)))
    ?.value;
  if (proposal === undefined || isHealthyAgain(outcome) || outcome === 'withdrawn') return { is: 'neutral' };
  if (awaitsOtherFault(remediation)) return { is: 'neutral' };
  if (outcome === 'read') return { is: 'spent', attempt: attempt - 1 };
  if (outcome === 'rejected' || outcome === 'kept' || (await wasTakenBack(store, remediation)))
    return { is: 'spent', attempt };
  if (outcome === 'rolled_back' || outcome === 'failed') {
    const isSpent =
      (await hasFailedCleanly(store, proposal, outcome)) ||
      (isOwnFix(remediation.source, proposal) && (await canCorrectCommand(store, proposal)));
    return isSpent ? { is: 'spent', attempt } : { is: 'blocked' };
  }
  if (outcome !== 'refused') return { is: 'blocked' };
  // A policy is an operator's choice, which the model must not be asked to work around.
  return getDryRunRefusal(proposal) === undefined ? { is: 'neutral' } : { is: 'spent', attempt };
}

/** Whether a user's command has failed, and no undo has. The next plan starts from the steps that the user has kept. */
async function canCorrectCommand(store: Store, proposal: Proposal): Promise<boolean> {
  const operations = await loadProposalOperations(store, proposal);
  const undos = operations.filter(({ direction }) => direction === 'rollback');
  return operations.some(isFailedCommand) && undos.every(hasSucceeded);
}

/** Whether a plan did not help, and left nothing behind but what can never be undone, such as a deleted pod. */
async function hasFailedCleanly(store: Store, proposal: Proposal, outcome: 'rolled_back' | 'failed'): Promise<boolean> {
  const { tenant, incident, id, plan } = proposal;
  const episode = (await loadItem(store, schemas.episode, keys.episode(tenant, incident, id)))?.value;
  if (episode === undefined || !hasFailed(episode)) return false;
  if ((await listRemainingChanges(store, proposal)).length === 0) return true;
  if (episode.observation.failureMode === 'step_failed') return false;
  return outcome === 'rolled_back' || !plan.steps.some(hasRollback);
}
