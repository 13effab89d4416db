import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { batchCauses } from '../../../../../../src/core/diagnosis/causes/batch/registry.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import {
  ago,
  clusterRecord,
  terminatedState as endedWith,
  event,
  owner,
  pod,
  running,
  template,
} from '../../../../../support/builders/objects.ts';

const batchCauseIds = new Set(batchCauses.map((item) => item.id));
const listFindings = (objects: KubeObject[]) =>
  diagnose(clusterRecord(objects, { extraKinds: ['Job', 'CronJob'] }), { namespace: 'shop' })
    .findings.filter((item) => batchCauseIds.has(item.cause.id))
    .map((item) => item.cause.id);

type Fields = Record<string, unknown>;
const job = (name: string, status: Fields, age = 600, overrides: Fields = {}): KubeObject => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name, namespace: 'shop', creationTimestamp: ago(age), ...overrides },
  spec: { backoffLimit: 2, template: template('report') },
  status: { startTime: ago(age), ...status },
});
const ended = (type: string, reason = '', since = 300): Fields => ({
  conditions: [{ type, status: 'True', reason, message: reason, lastTransitionTime: ago(since) }],
});
const ownedByCronJob = { ownerReferences: [{ kind: 'CronJob', name: 'report', controller: true }] };
const cron = (spec: Fields, status: Fields = {}, age = 900_000): KubeObject => ({
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  metadata: { name: 'report', namespace: 'shop', uid: 'c1', creationTimestamp: ago(age) },
  spec: {
    schedule: '*/5 * * * *',
    concurrencyPolicy: 'Forbid',
    jobTemplate: { spec: { template: template('report') } },
    ...spec,
  },
  status: { lastScheduleTime: ago(120), ...status },
});

test.each<[string, boolean, Fields, Fields]>([
  ['has succeeded', true, {}, { lastSuccessfulTime: ago(100) }],
  ['has not ended', false, {}, { lastSuccessfulTime: ago(400) }],
  ['has succeeded, but it is suspended', false, { suspend: true }, { lastSuccessfulTime: ago(100) }],
])('whether a CronJob with an alert on missing data is idle, if its last run %s, is %s', (_, isIdle, spec, status) => {
  const record = clusterRecord([cron({ schedule: '@every 1h', ...spec }, status)], { extraKinds: ['Job', 'CronJob'] });
  const resource = { kind: 'CronJob', namespace: 'shop', name: 'report' };
  expect(diagnose(record, { alerts: [{ resource, condition: 'no-data' }] }).idle !== undefined).toBe(isIdle);
});

describe('a Job', () => {
  const cases: [string, KubeObject[], string[]][] = [
    ['detects: backoff limit exceeded', [job('report', ended('Failed', 'BackoffLimitExceeded'))], ['job.failed']],
    ['detects: deadline exceeded', [job('report', ended('Failed', 'DeadlineExceeded'))], ['job.deadline-exceeded']],
    ['ignores: done after failures', [job('report', { failed: 2, ...ended('Complete') })], []],
    [
      'ignores: a failure from days ago',
      [job('report', ended('Failed', 'BackoffLimitExceeded', 200_000), 200_100)],
      [],
    ],
    [
      'ignores: a failure with a successful rerun',
      [job('report', ended('Failed', 'BackoffLimitExceeded')), job('report-2', ended('Complete', '', 200))],
      [],
    ],
    [
      'detects: a failure followed by an unrelated successful Job',
      [job('report', ended('Failed', 'BackoffLimitExceeded')), job('import', ended('Complete', '', 200))],
      ['job.failed'],
    ],
    ['ignores: an active Job', [job('report', { active: 1 })], []],
  ];
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listFindings(objects)).toEqual(expected);
  });
});

test.each<[string, number[], number]>([
  ['detects: one failed attempt and no retry', [3000], 0],
  ['ignores: one failed attempt with an active retry', [300], 1],
  ['detects: an active retry after repeated recent failures', [900, 30], 1],
  ['ignores: a long-running third attempt', [9000, 3000], 1],
])('a Job whose pods fail. %s', (name, failureAges, activeCount) => {
  const ownership = { owner: owner('Job', 'report') };
  const failedPods = failureAges.map((age) =>
    pod(`report-${age}`, {
      ...ownership,
      phase: 'Failed',
      statuses: [running('app', { ready: false, state: endedWith(137, 'Error', age) })],
    }),
  );
  const activePods = activeCount === 0 ? [] : [pod('report-z', { ...ownership, ready: true })];
  const { findings } = diagnose(
    clusterRecord([job('report', { active: activeCount }, 9900), ...failedPods, ...activePods]),
    {
      namespace: 'shop',
    },
  );
  const unknown = findings.filter(({ cause }) => cause.id === 'workload.cause-unknown');
  expect(unknown.map(({ object }) => object.name)).toEqual(name.startsWith('detects') ? ['report'] : []);
});

describe('a CronJob', () => {
  const active = (count: number) =>
    Array.from({ length: count }, (_, index) =>
      job(`report-${index}`, { active: 1 }, 300 * (index + 1), ownedByCronJob),
    );
  const failedJob = job('report-2', ended('Failed', 'BackoffLimitExceeded'), 600, ownedByCronJob);
  const cases: [string, KubeObject[], string[]][] = [
    ['healthy', [cron({}), job('report-1', ended('Complete'), 120, ownedByCronJob)], []],
    [
      'detects: the newest run failed',
      [cron({}), job('report-1', ended('Complete'), 900, ownedByCronJob), failedJob],
      ['job.failed'],
    ],
    [
      'ignores: a newer run succeeded',
      [cron({}), failedJob, job('report-3', ended('Complete'), 100, ownedByCronJob)],
      [],
    ],
    ['ignores: a newer successful run was deleted', [cron({}, { lastSuccessfulTime: ago(60) }), failedJob], []],
    [
      'detects: suspended with missed runs',
      [cron({ suspend: true }, { lastScheduleTime: ago(7200) })],
      ['cron.suspended'],
    ],
    [
      'ignores: suspended, next run not yet missed',
      [cron({ suspend: true, schedule: '@daily' }, { lastScheduleTime: ago(7200) })],
      [],
    ],
    ['ignores: suspended and never scheduled', [cron({ suspend: true }, { lastScheduleTime: undefined })], []],
    ['ignores: suspended long ago', [cron({ suspend: true }, { lastScheduleTime: ago(5_000_000) })], []],
    ['detects: due and not started', [cron({}, { lastScheduleTime: ago(3600) })], ['cron.runs-missed']],
    [
      'detects: an invalid time zone',
      [cron({ timeZone: 'Mars/Base' }), event(cron({}), 'UnknownTimeZone', 'invalid timeZone: "Mars/Base"')],
      ['cron.runs-missed'],
    ],
    ['ignores: new, and due tonight', [cron({ schedule: '0 3 * * *' }, { lastScheduleTime: undefined }, 7200)], []],
    [
      'detects: a hung run that blocks later runs',
      [
        cron({}, { lastScheduleTime: ago(7200), active: [{ name: 'report-1' }] }),
        job('report-1', { active: 1 }, 7200, ownedByCronJob),
      ],
      ['cron.run-hangs'],
    ],
    ['detects: runs pile up', [cron({ concurrencyPolicy: 'Allow' }), ...active(6)], ['cron.runs-pile-up']],
    [
      'ignores: overlapping runs that complete',
      [
        cron({ concurrencyPolicy: 'Allow' }),
        ...active(6),
        job('report-z', { ...ended('Complete'), completionTime: ago(60) }, 2000, ownedByCronJob),
      ],
      [],
    ],
    ['ignores: two runs overlap', [cron({ concurrencyPolicy: 'Allow' }), ...active(2)], []],
    [
      'ignores: a long run of a nightly job',
      [
        cron({ schedule: '0 3 * * *' }, { active: [{ name: 'report-1' }] }),
        job('report-1', { active: 1 }, 7200, ownedByCronJob),
      ],
      [],
    ],
  ];
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listFindings(objects)).toEqual(expected);
  });
});
