import { toMendgateError } from '../../../../contracts/common/errors.ts';
import { type Instant, parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { EvictStep } from '../../../../contracts/remediation/step.ts';
import { type Executor, isResultUnknown, type StepResult } from '../executor.ts';
import { type ClusterWriter, openForDryRun, openForExecution, readObject } from './client.ts';

/** An unreachable kubelet never confirms that a pod has stopped. Compare `kubectl drain --skip-wait-for-delete-timeout`. */
const maxOverdueSeconds = 60;

type PodState = { is: 'gone' | 'terminating' | 'overdue' } | { is: 'blocked'; message: string };

/** Evicts pods through the Eviction API, and keeps trying those that a PodDisruptionBudget protects. */
export const evictExecutor: Executor<EvictStep> = {
  async dryRun({ pods }, context) {
    const writer = await openForDryRun(context);
    const warnings: string[] = [];
    for (const pod of pods) {
      const state = await evictPod(writer, pod, context.now);
      if (state.is === 'blocked') warnings.push(`the step will wait, because ${state.message}`);
    }
    return {
      forward: { ok: true, message: `dry run allowed ${pods.length - warnings.length} of ${pods.length} evictions` },
      warnings,
      limitations: ['whether any replacement pods can be scheduled and become ready'],
    };
  },

  async observe({ pods }, context) {
    for (const { namespace, name, uid } of pods) {
      const live = await readObject(context, { kind: 'Pod', namespace, name });
      if (live?.metadata.uid === uid && !live.metadata.deletionTimestamp) return { is: 'waiting' };
    }
    return { is: 'applied' };
  },

  async execute({ pods }, context) {
    const writer = await openForExecution(context);
    const states: PodState[] = [];
    try {
      // Concurrent evictions would conflict when they update the same PodDisruptionBudget.
      for (const pod of pods) states.push(await evictPod(writer, pod, context.now));
    } catch (thrown) {
      const error = toMendgateError(thrown);
      if (isResultUnknown(error) || states.length === 0) throw error;
      return { outcome: 'failed', message: `${summarize(states, pods.length).message}; ${error.message}` };
    }
    return summarize(states, pods.length);
  },
};

async function evictPod(
  { cluster, options }: ClusterWriter,
  pod: EvictStep['pods'][number],
  now: Instant,
): Promise<PodState> {
  const { namespace, name, uid } = pod;
  const live = await cluster.get({ kind: 'Pod', namespace, name });
  if (live?.metadata.uid !== uid) return { is: 'gone' };
  const dueAt = parseInstant(live.metadata.deletionTimestamp);
  if (dueAt !== undefined) return { is: secondsBetween(dueAt, now) > maxOverdueSeconds ? 'overdue' : 'terminating' };
  const { blocked } = await cluster.evict(pod, options);
  if (blocked === undefined) return { is: 'terminating' };
  return { is: 'blocked', message: `the eviction of pod ${namespace}/${name} is blocked: ${blocked}` };
}

function summarize(states: readonly PodState[], total: number): StepResult {
  const count = (is: PodState['is']): number => states.filter((state) => state.is === is).length;
  const blocked = states.find((state) => state.is === 'blocked');
  const parts = [`evicted ${states.length - count('blocked')} of ${total} pods`];
  if (count('terminating') > 0) parts.push(`${count('terminating')} still terminating`);
  if (count('overdue') > 0) parts.push(`${count('overdue')} not confirmed as stopped after the grace period`);
  if (blocked !== undefined) parts.push(blocked.message);
  return {
    outcome: blocked === undefined && count('terminating') === 0 ? 'done' : 'pending',
    message: parts.join('; '),
  };
}
