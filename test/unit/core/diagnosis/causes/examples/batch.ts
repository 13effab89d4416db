import { object } from '../../../../../support/builders/network.ts';
import { condition } from '../../../../../support/builders/nodes.ts';
import {
  ago,
  collectedAt,
  container,
  owner,
  type PodOptions,
  pod,
  running,
  template,
  terminatedState,
} from '../../../../../support/builders/objects.ts';
import type { Fixture, UnknownRecord } from '../../scenarios/fixtures.ts';
import type { Example } from './example.ts';

const podTemplate = template('report', [container({ readinessProbe: undefined, ports: undefined })], {
  restartPolicy: 'Never',
});

const toRunName = (age: number) => `report-${Math.floor((Date.parse(collectedAt) / 1000 - age) / 60)}`;

/** A CronJob that runs every ten minutes and last succeeded two hours ago. */
const cronJob = (concurrencyPolicy: string, lastScheduled: number) =>
  object('CronJob', 'report', {
    metadata: { uid: owner('CronJob', 'report').uid, creationTimestamp: ago(900_000) },
    spec: { schedule: '*/10 * * * *', concurrencyPolicy, jobTemplate: { spec: { template: podTemplate } } },
    status: {
      active: [{ kind: 'Job', namespace: 'shop', name: toRunName(lastScheduled) }],
      lastScheduleTime: ago(lastScheduled),
      lastSuccessfulTime: ago(7100),
    },
  });

function job(name: string, age: number, status: UnknownRecord, spec = {}, ownerReferences?: UnknownRecord[]) {
  const metadata = { uid: owner('Job', name).uid, creationTimestamp: ago(age), ownerReferences };
  return object('Job', name, {
    metadata,
    spec: { template: podTemplate, ...spec },
    status: { startTime: ago(age), ...status },
  });
}

const jobPod = (name: string, age: number, options: PodOptions) =>
  pod(`${name}-x7k2p`, {
    owner: owner('Job', name),
    containers: [container({ readinessProbe: undefined, ports: undefined })],
    metadata: { creationTimestamp: ago(age) },
    ...options,
  });

/** A Job of the CronJob that started this many seconds ago and is still running. */
function activeRun(age: number): Fixture[] {
  const name = toRunName(age);
  return [
    job(name, age, { active: 1, ready: 1 }, {}, [owner('CronJob', 'report')]),
    jobPod(name, age, { ready: true }),
  ];
}

const failed = (reason: string, message: string) => ({
  failed: 1,
  conditions: [{ type: 'Failed', status: 'True', reason, message, lastTransitionTime: ago(300) }],
});

export const batchExamples: Example[] = [
  {
    cause: 'cron.run-hangs',
    evidence: [cronJob('Forbid', 6600), ...activeRun(6600)],
    action: 'job.delete',
    target: `Job ${toRunName(6600)}`,
  },
  {
    cause: 'cron.runs-replaced',
    evidence: [cronJob('Replace', 0), ...activeRun(0)],
    action: 'job.set-fields',
    params: { concurrencyPolicy: 'Forbid' },
  },
  {
    cause: 'cron.runs-pile-up',
    evidence: [cronJob('Allow', 0), ...Array.from({ length: 12 }, (_, index) => activeRun(600 * index)).flat()],
  },
  {
    cause: 'job.deadline-exceeded',
    evidence: [
      job('report', 900, failed('DeadlineExceeded', 'Job was active longer than specified deadline'), {
        activeDeadlineSeconds: 600,
      }),
    ],
    action: 'job.recreate',
    answers: { activeDeadlineSeconds: 1800 },
  },
  {
    cause: 'job.failed',
    evidence: [
      job('report', 900, failed('BackoffLimitExceeded', 'Job has reached the specified backoff limit'), {
        backoffLimit: 0,
      }),
      jobPod('report', 900, {
        phase: 'Failed',
        status: { reason: 'Terminated', message: 'Pod was terminated in response to imminent node shutdown.' },
        conditions: [condition('DisruptionTarget', 'True', 'TerminationByKubelet', '', 310)],
        statuses: [running('app', { ready: false, state: terminatedState(143, 'Error', 305) })],
      }),
    ],
    action: 'job.recreate',
    target: 'Job report',
  },
  {
    cause: 'job.sidecar-blocks-completion',
    evidence: [
      job('report', 3000, { active: 1 }),
      jobPod('report', 3000, {
        containers: [
          container({ readinessProbe: undefined }),
          { name: 'istio-proxy', image: 'docker.io/istio/proxyv2:1.24.0' },
        ],
        readySince: 2400,
        statuses: [
          running('app', { ready: false, state: terminatedState(0, 'Completed', 2400) }),
          running('istio-proxy'),
        ],
      }),
    ],
  },
];
