import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { object } from '../../../../support/builders/network.ts';
import {
  ago,
  crashLoopStatus,
  log,
  owner,
  pod,
  replicaSetName,
  running,
  template,
} from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import { type Fixture, isObject, workloadFixtures } from './fixtures.ts';

const crashing = crashLoopStatus('app', 1, 'Error', 12);
const database = (logs: string): Fixture[] =>
  workloadFixtures('shop/db', { kind: 'StatefulSet', unhealthy: { 0: crashing }, logs });

/** A crashing new revision while the old revision's pod is still running. */
function duringRollingUpdate(logs: string): Fixture[] {
  const fixtures = workloadFixtures('shop/web', { releaseAge: 1200, unhealthy: { 0: crashing }, logs });
  const name = replicaSetName('web', 1);
  const old = pod(`${name}-xa2kp`, {
    owner: owner('ReplicaSet', name),
    ready: true,
    readySince: 80_000,
    metadata: { creationTimestamp: ago(90_000) },
  });
  const counts = { replicas: 1, availableReplicas: 1, readyReplicas: 1 };
  return [
    old,
    ...fixtures.map(
      (fixture): Fixture =>
        isObject(fixture) && fixture.kind === 'ReplicaSet' && fixture.metadata.name === name
          ? { ...fixture, status: counts }
          : fixture,
    ),
  ];
}

describeScenarios('data directory is locked by another process', {
  'a rolling update starts the new pod before the old one terminates': {
    expected: ['Deployment/web pod.data-locked'],
    fixtures: duringRollingUpdate(
      'ts=2026-03-03T09:59:00.000Z level=error err="opening storage failed: lock DB directory: resource temporarily unavailable"',
    ),
  },
  PostgreSQL: {
    expected: ['StatefulSet/db pod.data-locked'],
    fixtures: database('2026-03-03 09:59:00.000 UTC [1] FATAL:  lock file "postmaster.pid" already exists'),
  },
  MySQL: {
    expected: ['StatefulSet/db pod.data-locked'],
    fixtures: database('2026-03-03T09:59:00.000000Z 1 [ERROR] [MY-012574] [InnoDB] Unable to lock ./ibdata1 error: 11'),
  },
  Kafka: {
    expected: ['StatefulSet/db pod.data-locked'],
    fixtures: database(
      'org.apache.kafka.common.KafkaException: Failed to acquire lock on file .lock in /var/lib/kafka/data. A Kafka instance in another process or thread is using this directory.',
    ),
  },
});

/** A CronJob that runs every minute and last succeeded `lastSuccessAge` seconds ago. */
function replacingCronJob(lastSuccessAge: number): Fixture[] {
  const cron: KubeObject = object('CronJob', 'report', {
    metadata: { uid: 'report', creationTimestamp: ago(900_000) },
    spec: { schedule: '* * * * *', concurrencyPolicy: 'Replace', jobTemplate: { spec: { template: template('a') } } },
    status: { lastScheduleTime: ago(30), lastSuccessfulTime: ago(lastSuccessAge), active: [{ name: 'report-1' }] },
  });
  const creationTimestamp = ago(30);
  const job = object('Job', 'report-1', {
    metadata: {
      uid: 'report-1',
      creationTimestamp,
      ownerReferences: [{ ...owner('CronJob', 'report'), uid: 'report' }],
    },
    spec: { template: template('a') },
    status: { active: 1, startTime: creationTimestamp },
  });
  const jobOwner = { ...owner('Job', 'report-1'), uid: 'report-1' };
  const jobPod = pod('report-1-x', { owner: jobOwner, statuses: [running('app')], metadata: { creationTimestamp } });
  return [cron, job, jobPod, log(jobPod, 'working', false)];
}

describeScenarios('CronJob with concurrencyPolicy Replace', {
  'no run has succeeded for a day': {
    expected: ['CronJob/report cron.runs-replaced'],
    fixtures: replacingCronJob(90_000),
  },
  'healthy: a run succeeded recently': { expected: [], fixtures: replacingCronJob(130) },
});
