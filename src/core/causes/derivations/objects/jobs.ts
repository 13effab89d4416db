import { parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Job } from '../../../../contracts/kubernetes/workloads.ts';
import type { Derivation, DerivationContext } from '../../../actions/action.ts';
import { listKnown } from '../../../actions/edit.ts';
import { listJobRuns } from '../../../model/batch/runs.ts';
import { asRecord, parsePods } from '../../../model/cluster-state/parse.ts';
import { toTarget } from '../../../model/finding.ts';
import { findCondition } from '../../../model/pods/pod-state.ts';
import { listFailedPodsByOwner } from '../../../model/workloads/ownership.ts';
import { askInteger, askText, defineFix, findSubject, pickOnly } from './define.ts';

/** Lists the runs of the Job or CronJob that a finding is about, newest first. */
function listRuns(context: DerivationContext): readonly Job[] {
  const object = findSubject(context);
  const listed = object && listJobRuns(context.cluster, object);
  return listed?.is === 'found' ? listed.runs : [];
}

const resume = defineFix(['cron.suspended'], 'cron.resume', () => ({
  params: {},
  reason: 'The CronJob ran until recently and has missed several runs since.',
}));

/** Long enough for a slow controller, and shorter than the 100 missed starts at which it warns. */
const STARTING_DEADLINE_SECONDS = 300;

const restoreSchedule = defineFix(['cron.runs-missed'], 'job.set-fields', ({ analysis: { facts, evidence } }) => {
  if (facts.reason === 'deadline')
    return {
      params: { startingDeadlineSeconds: STARTING_DEADLINE_SECONDS },
      reason: 'The controller then has time to start each run, and ignores older missed runs.',
    };
  if (facts.reason !== 'schedule') return undefined;
  const input = evidence.some(({ message }) => message.startsWith('UnknownTimeZone'))
    ? askText('timeZone', 'An IANA time zone, such as Europe/Berlin')
    : askText('schedule', 'The schedule in cron syntax');
  return { params: {}, inputs: [input], reason: 'The controller rejects the current value.' };
});

const forbidOverlap = defineFix(['cron.runs-replaced'], 'job.set-fields', () => ({
  params: { concurrencyPolicy: 'Forbid' },
  reason: 'Runs take longer than the schedule interval. With Forbid, the next run waits for them to finish.',
}));

const deleteHungRun = defineFix(['cron.run-hangs'], 'job.delete', (context) => {
  const runs = listRuns(context);
  const hung = pickOnly(runs.filter(({ status }) => status?.active));
  const hasSucceeded =
    runs.some(({ status }) => status?.completionTime) || asRecord(findSubject(context)?.status).lastSuccessfulTime;
  // If no run has ever completed, the next one would hang too.
  if (hung === undefined || !hasSucceeded) return undefined;
  return { target: toTarget(hung), params: {}, reason: 'Earlier runs completed, and this one blocks all later runs.' };
});

function getDurationSeconds({ status }: Job): number {
  const [start, end] = [parseInstant(status?.startTime), parseInstant(status?.completionTime)];
  return start === undefined || end === undefined ? 0 : secondsBetween(start, end);
}

const extendDeadline: Derivation = {
  causes: ['job.deadline-exceeded'],
  actions: ['job.set-fields', 'job.recreate'],
  derive(context) {
    const { facts, object } = context.analysis;
    const deadline = facts.activeDeadlineSeconds;
    if (typeof deadline !== 'number') return [];
    const id = object.kind === 'CronJob' ? 'job.set-fields' : 'job.recreate';
    const longest = Math.max(0, ...listRuns(context).map(getDurationSeconds));
    // A run that takes far longer than earlier ones may hang, in which case no deadline is enough.
    if (longest < deadline / 2)
      return [
        {
          id,
          params: {},
          inputs: [askInteger('activeDeadlineSeconds', `The time that a run needs, above ${deadline} seconds`)],
          reason: 'No earlier run shows how much time is needed.',
        },
      ];
    return [
      {
        id,
        params: { activeDeadlineSeconds: Math.ceil(2 * Math.max(longest, deadline)) },
        reason: `A successful run took ${longest} s, and the deadline is ${deadline} s.`,
      },
    ];
  },
};

/** Excludes kubelet evictions, which the pod's own resource use can cause. */
function wasInterrupted({ status }: Pod): boolean {
  const disruption = findCondition(status?.conditions, 'DisruptionTarget');
  return (
    status?.reason !== 'Evicted' &&
    (disruption?.status === 'True' ||
      /^(?:NodeShutdown|Shutdown|Terminated|NodeLost|Preempting)$/.test(status?.reason ?? ''))
  );
}

const retryInterruptedRun = defineFix(['job.failed'], 'job.recreate', (context) => {
  const [job] = listRuns(context);
  if (job === undefined) return undefined;
  const pods = parsePods(listKnown(context.cluster, 'Pod', job.metadata.namespace)).valid;
  const failed = listFailedPodsByOwner(pods, 'Job', job.metadata.name);
  if (failed.length === 0 || !failed.every(wasInterrupted)) return undefined;
  return {
    target: toTarget(job),
    params: {},
    reason: 'Every attempt was interrupted by the cluster. None failed on its own.',
  };
});

/** Derives fixes for findings on Jobs and CronJobs. */
export const jobDerivations: readonly Derivation[] = [
  resume,
  restoreSchedule,
  forbidOverlap,
  deleteHungRun,
  extendDeadline,
  retryInterruptedRun,
];
