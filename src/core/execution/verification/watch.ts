import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { RecoverySettings } from '../../../contracts/config/settings.ts';
import type { Plan, Target } from '../../../contracts/remediation/plan.ts';
import type { Symptom, SymptomRecord } from '../../../contracts/remediation/symptom.ts';
import { suspectChange } from '../../diagnosis/causes/changes/suspect-change.ts';
import { getCause, needsSymptom } from '../../diagnosis/causes/registry.ts';
import { failsAgain } from '../../diagnosis/changes/revalidate-change.ts';
import { findSubject, revalidatePrecondition } from '../../diagnosis/revalidate.ts';
import { getWorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { isSameObject } from '../executors/kubernetes/client.ts';
import { getPlanScope } from './kubernetes/plan-scope.ts';
import { createSymptomReader } from './symptoms/evidence.ts';
import { observeSymptoms } from './symptoms/observe.ts';
import type { CheckContext } from './verifier.ts';

/** After an undo or a rollback, this leaves time for pods to be replaced and to fail, and for a metric to show it. */
export const settleSeconds = 120;
const defaultWatchSeconds = 1800;
/** A problem that returns usually does so soon. The interval grows with the elapsed time, which makes about 10 checks. */
const intervalSeconds = { min: 30, max: 300 };

/** Only the rules can be run again without side effects, and only the version that made the finding can be compared. */
const listWatched = ({ verification, preconditions }: Plan) =>
  verification.type === 'kubernetes'
    ? preconditions.filter(({ analyzer, version }) => getCause(analyzer)?.version === version)
    : [];

/** Whether a symptom shows in the latest requests or log lines. */
const isPrompt = ({ type }: Symptom): boolean =>
  type === 'failed_requests' || type === 'log_error' || type === 'metric';

/** Returns the whole seconds until a recovered target is checked again, or undefined if the watch is over. */
export function getWatchInterval(
  plan: Plan,
  record: SymptomRecord | undefined,
  { watchSeconds = defaultWatchSeconds }: RecoverySettings,
  recoveredAt: Instant,
  now: Instant,
): number | undefined {
  const elapsed = secondsBetween(recoveredAt, now);
  const isWatched =
    listWatched(plan).length > 0 || (plan.verification.type === 'kubernetes' && record?.symptoms.some(isPrompt));
  if (elapsed >= watchSeconds || !isWatched) return undefined;
  return Math.ceil(Math.min(Math.max(intervalSeconds.min, elapsed), intervalSeconds.max, watchSeconds - elapsed));
}

/**
 * Whether a fixed object has its cause again, or the pods that the fix left are failing. A rollout, a scale-down, missing
 * evidence or another fault in a later release is neither.
 */
export const hasProblemAgain = async (
  context: CheckContext,
  withAllLogs = false,
  recoveredAt = context.now,
): Promise<boolean> =>
  context.cluster.evaluate({ ...getPlanScope(context), withAllLogs }, (cluster) =>
    listWatched(context.proposal.plan).some((precondition) => {
      if (precondition.analyzer === suspectChange.id) return failsAgain(precondition, cluster);
      // The alerts show such a failure again.
      if (needsSymptom(precondition)) return false;
      const result = revalidatePrecondition(precondition, cluster, { skipOtherCauses: true });
      if (result.is !== 'changed') return result.is === 'valid';
      return result.signal ? result.signal === 'present' : !hasReleaseAfter(cluster, precondition.object, recoveredAt);
    }),
  );

/** Whether requests fail, or an error is logged, as much as before the fix. After a later release, that is another fault. */
export async function hasSymptomAgain(
  context: CheckContext,
  record: SymptomRecord | undefined,
  { stabilityWindowSeconds: windowSeconds, gapFactor }: RecoverySettings,
  recoveredAt: Instant,
): Promise<boolean> {
  const symptoms = record?.symptoms.filter(isPrompt) ?? [];
  if (record === undefined || symptoms.length === 0) return false;
  const watched = record.watched.filter(({ object }) => symptoms.some((item) => isSameObject(item.object, object)));
  const reader = createSymptomReader(context);
  const stableSeconds = Math.min(2 * windowSeconds, windowSeconds + secondsBetween(recoveredAt, context.now));
  const timing = { stableSeconds, windowSeconds, gapFactor };
  const statuses = await observeSymptoms(reader, { ...record, symptoms, watched }, { timing, isMonitored: true });
  if (!statuses.some((status) => status.is !== 'ended' && status.is !== 'open' && status.shownBy)) return false;
  const releases = [context.proposal.plan.target, ...record.watched.map(({ object }) => object)].map((object) =>
    reader.evaluate(object.namespace, (cluster) => hasReleaseAfter(cluster, object, recoveredAt)),
  );
  return !(await Promise.all(releases)).includes(true);
}

function hasReleaseAfter(cluster: ClusterState, target: Target, at: Instant): boolean {
  const subject = findSubject(cluster, target);
  const result = subject.is === 'found' ? getWorkloadView(cluster, subject.object) : undefined;
  return result?.is === 'found' && (result.view.current?.createdAt ?? at) > at;
}
