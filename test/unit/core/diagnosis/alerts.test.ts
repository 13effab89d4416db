import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Resource } from '../../../../src/contracts/common/resource.ts';
import type { RecordedQuery } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { collectClusterState } from '../../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { buildPlan } from '../../../../src/core/planning/build-plan.ts';
import { collectOfflineState } from '../../../../src/runtime/local/offline-diagnosis.ts';
import { collectIncident, collectionSettings, incidentsFolder } from '../../../../tools/score/diagnosis/dataset.ts';
import { loadIncident } from '../../../../tools/score/diagnosis/replay.ts';
import { listTrialAlerts } from '../../../../tools/score/faults/replay.ts';
import { Trial } from '../../../../tools/score/faults/trial.ts';
import { guardrails } from '../../../support/builders/actions.ts';
import { appLog, cluster, object } from '../../../support/builders/network.ts';
import {
  ago,
  clusterRecord,
  collectedAt,
  crashLoopStatus,
  owner,
  pod,
  template,
} from '../../../support/builders/objects.ts';
import { workerNode } from '../../../support/builders/scheduling.ts';
import { appWithService, crashingApp } from '../../../support/builders/signals.ts';
import { createFakeCluster } from './scenarios/fake-cluster.ts';

const lostNode = await collectIncident(loadIncident(incidentsFolder, '337-database-node-lost'));

test.for<[Resource, boolean]>([
  [{ kind: 'Node', name: 'kis-db-1' }, true],
  [{ kind: 'Host', name: 'kis-db-1' }, true],
  [{ kind: 'Pod', namespace: 'praxis-daten', name: 'oracle-0' }, true],
  [{ kind: 'Service', namespace: 'praxis', name: 'patienten' }, true],
  [{ kind: 'Application', name: 'patienten' }, true],
  [{ kind: 'Workload', namespace: 'praxis', name: 'oracle' }, false],
  [{ kind: 'Deployment', namespace: 'praxis-daten', name: 'oracle' }, false],
  [{ kind: 'Workload', name: 'kis-db-1' }, false],
  [{ kind: 'Host', name: 'oracle' }, false],
  [{ kind: 'AWS::RDS::DBInstance', name: 'oracle' }, false],
])('a lost node explains %j: %s', ([resource, isExplained]) => {
  const { findings, evidenceGaps } = diagnose(lostNode, { alerts: [{ resource }] });
  expect(findings.map(({ object }) => object.name)).toEqual(isExplained ? ['kis-db-1'] : []);
  expect(evidenceGaps.some(({ reason }) => reason.includes('was not examined'))).toBe(!isExplained);
});

test('each of many failing workloads gets its own finding', () => {
  const names = Array.from({ length: 30 }, (_, index) => `app${index}`);
  const pods = names.map((name) =>
    pod(name, { metadata: { ownerReferences: [] }, statuses: [crashLoopStatus('app', 137, 'OOMKilled')] }),
  );
  const record = clusterRecord(pods);
  for (const name of names)
    expect(diagnose(record, { alerts: [{ resource: { kind: 'Pod', namespace: 'shop', name } }] })).toMatchObject({
      findings: [{ rank: 1, object: { name } }],
      unrelated: { count: 29 },
    });
});

describe('what a workload runs on', () => {
  const front = appWithService('front', { env: { PRICES_URL: 'http://prices' } });
  const healthy = [...front, ...appWithService('prices'), workerNode('node-1'), workerNode('node-2')];
  const stopped = (name: string, service: string): RecordedQuery => ({
    query: { verb: 'signals', of: 'checks' },
    result: { is: 'checks', items: [{ type: 'node-service', target: { kind: 'Node', name, service }, ok: false }] },
  });
  function crashingDaemon(nodeName: string, spec: object): KubeObject[] {
    const crashing = pod('agent-x', {
      namespace: 'kube-system',
      owner: owner('DaemonSet', 'agent', 'kube-system'),
      statuses: [crashLoopStatus('app', 137, 'OOMKilled')],
    });
    const daemonSet = {
      metadata: { creationTimestamp: ago(9000) },
      status: { desiredNumberScheduled: 1, numberReady: 0 },
      spec: {
        selector: { matchLabels: { app: 'agent' } },
        template: { ...template('agent'), spec: { ...(crashing.spec as object), ...spec } },
      },
    };
    return [
      object('DaemonSet', 'agent', daemonSet, 'kube-system'),
      { ...crashing, spec: { ...(crashing.spec as object), nodeName, ...spec } },
    ];
  }
  const critical = { priorityClassName: 'system-node-critical' };
  function explainAlert(objects: KubeObject[], reads: RecordedQuery[] = []) {
    const resource = { kind: 'Service', namespace: 'shop', name: 'front' };
    const { findings, unrelated } = diagnose(cluster(objects, { reads }), { alerts: [{ resource }] });
    return { findings: findings.map((finding) => finding.object.name), unrelated: unrelated?.count ?? 0 };
  }

  test.for<[string, KubeObject[], RecordedQuery[], string[]]>([
    ['a stopped proxy on its node', [], [stopped('node-1', 'kube-proxy')], ['node-1']],
    ['a stopped proxy on another node', [], [stopped('node-2', 'kube-proxy')], []],
    ['a stopped scheduler on another node', [], [stopped('node-2', 'kube-scheduler')], ['node-2']],
    ['a critical daemon on its node', crashingDaemon('node-1', critical), [], ['agent']],
    ['a critical daemon on another node', crashingDaemon('node-2', critical), [], []],
    ['a log collector on its node', crashingDaemon('node-1', {}), [], []],
  ])('%s', ([, objects, reads, findings]) => {
    expect(explainAlert([...healthy, ...objects], reads)).toEqual({ findings, unrelated: 1 - findings.length });
  });

  test('gets a plan only with a confirmation that no error leads to it', () => {
    const record = cluster([...healthy, ...crashingDaemon('node-1', critical)]);
    const resource = { kind: 'Service', namespace: 'shop', name: 'front' };
    const [{ analysis } = expect.unreachable()] = diagnose(record, { alerts: [{ resource }] }).findings;
    const action = {
      id: 'workload.set-resources',
      params: { container: 'app', memoryLimit: '384Mi' },
      source: 'calculation',
      risk: 'low',
    } as const;
    const context = { cluster: createClusterState(record), guardrails: { ...guardrails, protectedNamespaces: [] } };
    expect(buildPlan({ ...context, analysis, action })).toMatchObject({
      plan: { toConfirm: [expect.stringContaining('no error shows that its fault causes their failure')] },
    });
  });

  test('explains an alert about the whole namespace', () => {
    const record = cluster(healthy, { reads: [stopped('node-1', 'kube-proxy')] });
    expect(diagnose(record, { alerts: [{ namespace: 'shop' }] }).findings).toMatchObject([
      { object: { name: 'node-1' } },
    ]);
  });

  test.for([
    ['a likely change', 'with-history-011.1', 'worker-config'],
    ['a failure of its own pods', 'fault-026.1', 'worker'],
  ] as const)('follows %s', async ([, name, first]) => {
    const folder = join(incidentsFolder, '../faults');
    const record = await collectOfflineState({ snapshot: join(folder, `${name}.tar.gz`) }, {});
    const trial = Trial.parse(JSON.parse(readFileSync(join(folder, `${name}.json`), 'utf8')));
    const reads = [stopped('node-1', 'kube-scheduler'), ...record.reads];
    const { findings } = diagnose({ ...record, reads }, { alerts: listTrialAlerts(trial, record.at) });
    expect(findings.map(({ object }) => object.name)).toEqual([first, 'node-1']);
  });

  test.for([
    ['on its node', 'node-1'],
    ['elsewhere', 'node-2'],
  ] as const)('precedes, but does not hide, the unexplained errors of a dependency with a fault %s', ([, node]) => {
    const errors = Array.from(
      { length: 12 },
      (_, index) => `2026-03-03T09:59:${10 + 4 * index}Z ERROR tariff is stale\n`,
    );
    const log = appLog('prices', `2026-03-03T09:40:00Z INFO started\n${errors.join('')}`);
    const reads = [stopped(node, 'kube-proxy'), log];
    const { findings } = diagnose(cluster(healthy, { reads }), { alerts: [{ namespace: 'shop', workload: 'front' }] });
    expect(findings.map(({ object }) => object.name)).toEqual(node === 'node-1' ? [node, 'prices'] : ['prices']);
  });

  test('is found if only its namespace was read', () => {
    const { query, result } = stopped('node-1', 'kube-proxy');
    const record = clusterRecord(healthy, { reads: [{ query: { ...query, namespace: 'shop' }, result }] });
    const { findings } = diagnose(record, { alerts: [{ namespace: 'shop', workload: 'front' }] });
    expect(findings).toMatchObject([{ object: { name: 'node-1' }, cause: { id: 'node.daemon-stopped' } }]);
  });

  const staleLease = object(
    'Lease',
    'kube-scheduler',
    { spec: { holderIdentity: 'a', renewTime: ago(300) } },
    'kube-system',
  );
  test.for<[string, KubeObject[], boolean, string[], string[] | undefined]>([
    ['finds a critical daemon on its node', crashingDaemon('node-1', critical), true, ['agent'], ['kube-system']],
    ['finds a stopped scheduler', [staleLease], true, ['kube-scheduler'], ['kube-system']],
    ['ignores a daemon on another node', crashingDaemon('node-2', critical), true, [], ['kube-system']],
    ['does not read kube-system for a log collector', crashingDaemon('node-1', {}), true, [], undefined],
    ['does not read a healthy kube-system', [], true, [], undefined],
    ['does not read the kube-system of another project', crashingDaemon('node-1', critical), false, [], undefined],
  ])('an incident in one namespace %s', async ([, objects, isVisible, names, read]) => {
    const record = await collectClusterState({
      cluster: createFakeCluster({ fixtures: [...healthy, ...objects] }),
      source: 'test',
      at: collectedAt,
      settings: collectionSettings,
      scope: { namespace: 'shop' },
      mayFollow: () => isVisible,
    });
    const { findings, unrelated } = diagnose(record, { alerts: [{ namespace: 'shop', workload: 'front' }] });
    expect(findings.map((finding) => finding.object.name)).toEqual(names);
    expect(unrelated).toBeUndefined();
    expect(record.calledNamespaces).toEqual(read);
  });

  test.for([
    [600, ['node-1']],
    [12 * 3600, []],
  ] as const)('a fault of its node that is %i s older than the alert gives %j', ([seconds, findings]) => {
    const conditions = [
      { type: 'Ready', status: 'True', lastTransitionTime: ago(900_000) },
      { type: 'KernelDeadlock', status: 'True', reason: 'DockerHung', lastTransitionTime: ago(seconds) },
    ];
    const objects = [...front, ...appWithService('prices'), { ...workerNode('node-1'), status: { conditions } }];
    expect(explainAlert(objects)).toEqual({ findings, unrelated: 1 - findings.length });
  });

  test('is unrelated if a dependency has a cause', () => {
    const prices = crashingApp('prices', 'FATAL: listen tcp :8080: bind: address already in use');
    const objects = [...front, ...prices.objects, workerNode('node-1'), ...crashingDaemon('node-1', critical)];
    expect(explainAlert(objects, prices.reads)).toEqual({ findings: ['prices'], unrelated: 1 });
  });
});

test('an alert that is explained does not end the search for the cause of another', () => {
  const broken = ['mailer', 'stock'].map((name) =>
    crashingApp(name, 'FATAL: listen tcp :8080: bind: address already in use'),
  );
  const objects = [
    ...appWithService('front', { env: { CART_URL: 'http://cart' } }),
    ...appWithService('cart', { env: { STOCK_URL: 'http://stock' } }),
    ...broken.flatMap((app) => app.objects),
  ];
  const alerts = ['mailer', 'front'].map((workload) => ({ namespace: 'shop', workload }));
  const { findings } = diagnose(cluster(objects, { reads: broken.flatMap(({ reads }) => reads) }), { alerts });
  expect(findings.map((finding) => finding.object.name).sort()).toEqual(['mailer', 'stock']);
});
