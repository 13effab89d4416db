import { listChangedValues } from '../../contracts/aws/changes.ts';
import { compareByTime, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasFailed } from '../../contracts/learning/episode.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { isReadPlan, listOwnSteps, listPatches } from '../../contracts/remediation/step.ts';
import { findFailedWebhook } from '../evidence/cluster/admission/refused-writes.ts';
import { toTargetKey } from '../evidence/format.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { loadItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { hashFix } from './fixes.ts';
import { loadEpisodes } from './memory.ts';

/**
 * A plan that must not be proposed again. A `useless` one was left in effect like a `kept` one, but nothing speaks for
 * it. `read` is one that asked for a command's output.
 */
export interface SpentFix {
  plan: Plan;
  result: 'kept' | 'useless' | 'failed' | 'rejected' | 'refused' | 'read';
  /** The webhook that could not be called, if that is why the plan was refused. */
  failedWebhook?: string | undefined;
  rejectedAt?: Instant;
}

/** Returns why a proposal's dry run failed, if it did. */
export const getDryRunRefusal = ({ dryRun }: Proposal): string | undefined =>
  dryRun?.ok === false ? (dryRun.forward.ok ? dryRun.rollback : dryRun.forward).message : undefined;

/** Lists the plans that have run or were refused since a user last restarted the incident, oldest first. */
export async function listSpentFixes(store: Store, { tenant, id, restartedAt = '' }: Incident): Promise<SpentFix[]> {
  const [proposals, remediations, episodes] = await Promise.all([
    loadItems(store, schemas.proposal, incidentPartition(tenant, id), prefixes.proposal),
    loadItems(store, schemas.remediation, incidentPartition(tenant, id), prefixes.remediation),
    loadEpisodes(store, tenant, id),
  ]);
  const all = proposals.map(({ value }) => value);
  return all
    .filter(({ createdAt }) => createdAt >= restartedAt)
    .sort((a, b) => compareByTime({ at: a.createdAt }, { at: b.createdAt }))
    .flatMap((proposal): SpentFix[] => {
      const { plan } = proposal;
      if (isReadPlan(plan) && proposal.status === 'executed') return [{ plan, result: 'read' }];
      const episode = episodes.find((item) => item.id === proposal.id);
      if (remediations.some(({ value }) => value.proposal === proposal.id && value.outcome === 'kept'))
        return [{ plan, result: episode && hasFailed(episode) && !plan.isRestore ? 'useless' : 'kept' }];
      if (episode && hasFailed(episode)) return [{ plan, result: 'failed' }];
      // A later plan may have removed what refused this one.
      const isOutdated = all.some(({ status, createdAt }) => status === 'executed' && createdAt > proposal.createdAt);
      const refusal = getDryRunRefusal(proposal);
      if (refusal === undefined || isOutdated) return [];
      return [{ plan, result: 'refused', failedWebhook: findFailedWebhook(refusal) }];
    });
}

const outcomes: Record<SpentFix['result'], string> = {
  kept: 'is already in effect',
  useless: 'did not help',
  failed: 'has already failed',
  rejected: 'has already been rejected',
  refused: 'did not pass the dry run',
  read: 'has already been run',
};

/** Returns a clause if a plan makes the same change as a spent one, whatever its action, or undoes one that was kept. */
export function findRepeat(plan: Plan, spent: readonly SpentFix[]): string | undefined {
  const undone = spent.find((fix) => fix.result === 'kept' && undoes(plan, fix.plan));
  if (undone) return `"${plan.title}" would undo "${undone.plan.title}", which stays`;
  const useless = spent.find((fix) => fix.result === 'useless' && onlyUndoes(plan, fix.plan));
  if (useless) return `"${plan.title}" would only return to the state that failed before "${useless.plan.title}"`;
  // A second diagnosis can know the author and exact time of the same change, so its parameters differ.
  const written = listAwsValues(plan, 'after');
  const same = spent.find(
    ({ plan: earlier, rejectedAt }) =>
      !reversesLaterChange(plan, rejectedAt) &&
      toTargetKey(earlier.target) === toTargetKey(plan.target) &&
      (hashFix(earlier) === hashFix(plan) ||
        isJsonEqual(earlier.action, plan.action) ||
        (written.length > 0 && isJsonEqual(listAwsValues(earlier, 'after'), written))),
  );
  return same && `"${same.plan.title}" ${outcomes[same.result]}`;
}

/** An approver cannot have rejected the revert of a change that was made afterward, even if it restores the same values. */
const reversesLaterChange = ({ reverses }: Plan, rejectedAt: Instant | undefined): boolean =>
  rejectedAt !== undefined && reverses?.at !== undefined && secondsBetween(rejectedAt, reverses.at) > 0;

/**
 * Returns a clause if a plan asks for values although an unreachable webhook refuses changes to its target, whatever
 * they are. Any other plan learns that from its own dry run, before a user sees it.
 */
export function findInputObstacle(plan: Plan, spent: readonly SpentFix[]): string | undefined {
  if (plan.inputs === undefined) return undefined;
  const blocked = spent.find(
    (fix) => fix.failedWebhook !== undefined && toTargetKey(fix.plan.target) === toTargetKey(plan.target),
  );
  return blocked && `"${plan.title}" would be refused while webhook ${blocked.failedWebhook} is unreachable`;
}

/** A read does not count as an attempt, so it needs a limit of its own. */
const maxReads = 3;

/**
 * Returns a clause if a plan asks for a read that the model cannot have.
 *
 * @param sendLogs - The value of the setting `llm.sendLogs`.
 */
export function findReadObstacle(plan: Plan, spent: readonly SpentFix[], sendLogs: boolean): string | undefined {
  if (!isReadPlan(plan)) return undefined;
  if (!sendLogs) return "a command's output is not sent to a model, because the setting llm.sendLogs is off";
  const reads = spent.filter(({ result }) => result === 'read');
  return reads.length < maxReads ? undefined : `the LLM has reached the limit of ${maxReads} reads by command`;
}

const listAwsValues = (plan: Plan, side: 'before' | 'after') =>
  listOwnSteps(plan).flatMap((step) =>
    step.type === 'aws.change'
      ? listChangedValues(step.change).map((value) => [step.arn, value.path, value[side] ?? null])
      : [],
  );

/**
 * Whether a plan restores a value that a fix replaced. Without a change history, the revision that a fix made looks
 * like any other release.
 */
export const undoes = (plan: Plan, fix: Plan): boolean => compareWrites(plan, fix).includes(true);

/** Whether a plan changes nothing but the values that a fix replaced. */
const onlyUndoes = (plan: Plan, fix: Plan): boolean => undoes(plan, fix) && !compareWrites(plan, fix).includes(false);

/** Says for each value that a plan writes whether a fix had replaced it. */
function compareWrites(plan: Plan, fix: Plan): boolean[] {
  const listValues = (item: Plan, side: 'before' | 'after') => [
    ...listPatches({ steps: listOwnSteps(item) }).flatMap(({ ref, changes }) =>
      changes
        .filter(({ path }) => !path.includes('/annotations'))
        .map((change) => [toTargetKey(ref), change.path, change[side]]),
    ),
    ...listAwsValues(item, side),
  ];
  const replaced = listValues(fix, 'before');
  return listValues(plan, 'after').map((value) => replaced.some((other) => isJsonEqual(value, other)));
}
