// Incidents from public reports, each in three applications. They are model-written, and diagnosed without a model.
import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { object } from '../../../support/builders/network.ts';
import { node } from '../../../support/builders/nodes.ts';
import {
  ago,
  container,
  crashLoopStatus,
  deployment,
  event,
  log,
  pod,
  replicaSetName,
  running,
  template,
  waiting,
} from '../../../support/builders/objects.ts';
import { showFirstScreen } from '../../../support/first-screen.ts';
import { fromCluster } from './causes/examples/example.ts';
import { type Fixture, workloadFixtures } from './scenarios/fixtures.ts';

const show = async (fixtures: Fixture[]) => showFirstScreen((await fromCluster({ fixtures })()).record, {});

describe('a recovery that outlasts the startup probe, after a harmless change', () => {
  const startupProbe = { httpGet: { path: '/ready', port: 'http' }, periodSeconds: 10, failureThreshold: 30 };

  function recover(name: string, format: (step: number) => string): Fixture[] {
    const [before, after] = ['2m', '3m'].map((time) => container({ startupProbe, args: [`--query-timeout=${time}`] }));
    const lastState = { terminated: { exitCode: 143, reason: 'Error', startedAt: ago(360), finishedAt: ago(60) } };
    const state = { running: { startedAt: ago(55) } };
    const instance = pod(`${name}-a`, {
      set: replicaSetName(name, 2),
      containers: [after ?? {}],
      statuses: [running('app', { ready: false, started: false, restartCount: 2, lastState, state })],
    });
    const revisions = [before, after].map((item, index) => ({
      ...{ number: index + 1, replicas: index },
      template: template(name, [item ?? {}]),
    }));
    return [
      ...deployment(name, revisions, { spec: { replicas: 1 } }),
      instance,
      event(instance, 'Unhealthy', 'Startup probe failed: HTTP probe failed with statuscode: 503'),
      log(instance, Array.from({ length: 15 }, (_, step) => `${ago(360 - 20 * step)} ${format(step)}\n`).join('')),
    ];
  }
  const toHex = (value: number) => value.toString(16).toUpperCase();

  test.for<[string, (step: number) => string]>([
    [
      'tsdb',
      (step) => `LOG:  redo in progress, elapsed time: ${20 * step}.01 s, current LSN: 4A/${toHex(1e8 * (step + 2))}`,
    ],
    ['ledger', (step) => `INFO replayed the journal up to offset ${81_922 * step}`],
    ['search', (step) => `INFO [warmup] ${(731_000 * (step + 1)).toLocaleString('en-US')} documents indexed so far`],
  ])('gets more time for %s, and its progress is shown', async ([name, format]) => {
    const { text, fixes } = await show(recover(name, format));
    expect(text).toMatch(/making progress/);
    expect(fixes).toEqual([expect.stringMatching(/^workload.set-probe: .*failureThreshold 90/)]);
  });

  test.for<[string, (step: number) => string]>([
    [
      'only the time advances',
      (step) => `LOG:  redo in progress, elapsed time: ${20 * step}.01 s, current LSN: 4A/17C2`,
    ],
    ['the number is not about work', (step) => `INFO sent heartbeat ${step}`],
  ])('gets no more time if %s', async ([, format]) => {
    expect((await show(recover('tsdb', format))).fixes.join()).not.toContain('set-probe');
  });
});

describe('pods that fail only on nodes of one kind', () => {
  const oomKilled = crashLoopStatus('app', 137, 'OOMKilled', 7);
  const old = { osImage: 'Linux 1.38', kernelVersion: '6.1', kubeletVersion: 'v1.32' };

  /** The nodes `new-1` and `new-2` differ from the others. Each workload has a pod on each of `nodes`. */
  function build(names: string[], nodes: string[], info: object, status = oomKilled, failing = /new/): Fixture[] {
    const unhealthy = Object.fromEntries(nodes.flatMap((name, index) => (failing.test(name) ? [[index, status]] : [])));
    return [
      ...[...new Set(nodes)].map((name) => {
        const item = node(name);
        return { ...item, status: { ...(item.status as object), nodeInfo: { ...old, ...(/new/.test(name) && info) } } };
      }),
      ...names.flatMap((name) => workloadFixtures(`shop/${name}`, { nodes, unhealthy, logs: 'FATAL no cgroup v1' })),
    ];
  }
  const three = ['new-1', 'new-2', 'old-1'];
  const image = { osImage: 'Linux 1.39', kernelVersion: '6.12', kubeletVersion: 'v1.33' };

  test.for<[string, Fixture[], RegExp]>([
    ['an image', build(['ledger', 'pricing', 'stock'], three, image), /Linux 1\.39.*6\.12.*v1\.33.*OOMKilled/s],
    [
      'a kernel',
      build(['mail', 'video'], [...three, 'old-2'], { kernelVersion: '6.12' }, crashLoopStatus('app', 1, 'Error')),
      /kernel 6\.12/,
    ],
    ['a kubelet', build(['render'], [...three, 'new-1', 'old-2', 'old-2'], { kubeletVersion: 'v1.33' }), /v1\.33/],
  ])('are one finding without a plan, if the nodes share %s', async ([, fixtures, evidence]) => {
    const { text, fixes, result } = await show(fixtures);
    expect(result.findings).toMatchObject([{ object: { kind: 'Node', name: 'new-1' } }]);
    expect(text).toMatch(evidence);
    expect(text).toContain('Stop adding nodes like new-1, new-2');
    expect(fixes).toEqual([]);
  });

  test.for<[string, Fixture[]]>([
    ['they may be a coincidence', build(['ledger'], ['new-1', 'old-1'], image)],
    ['a pod on an old node fails too', build(['ledger', 'pricing', 'stock'], three, image, oomKilled, /-1/)],
  ])('get more memory if %s', async ([, fixtures]) => {
    expect((await show(fixtures)).fixes[0]).toMatch(/^workload.set-resources/);
  });
});

describe('an event counts while its state lasts', () => {
  const longAgo = { first: 1680, last: 1680, count: 1 };

  /** A rolling update of one replica, whose new pod has waited on another node for half an hour. */
  function rollOut(name: string, listEvents: (waiter: KubeObject) => KubeObject[], accessMode = 'ReadWriteOnce') {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: name } }];
    const containers = [1, 2].map((number) => container({ image: `registry.example/${name}:8.${number}` }));
    const [holder, waiter] = containers.map((item, index): KubeObject => {
      const instance = pod(`${name}-${index}`, {
        ...{ set: replicaSetName(name, index + 1), containers: [item], ready: index === 0, readySince: 1700 },
        ...(index === 1 && { phase: 'Pending', statuses: [waiting('app', 'ContainerCreating', '')] }),
        metadata: { creationTimestamp: ago(index === 0 ? 90_000 : 1700) },
      });
      return { ...instance, spec: { ...(instance.spec as object), volumes, nodeName: `node-${index + 1}` } };
    }) as [KubeObject, KubeObject];
    const revisions = containers.map((item, index) => ({
      ...{ number: index + 1, replicas: 1, available: 1 - index, age: index === 0 ? 90_000 : 1700 },
      template: template(name, [item], { volumes }),
    }));
    const claim = { spec: { accessModes: [accessMode], volumeName: 'pvc-4f17' }, status: { phase: 'Bound' } };
    return [
      ...deployment(name, revisions, { spec: { replicas: 1 } }),
      ...[holder, waiter, object('PersistentVolumeClaim', name, claim), ...listEvents(waiter)],
    ];
  }
  const reporting =
    (reason: string, message: string, ...later: [reason: string, message: string, type: string][]) =>
    (waiter: KubeObject) => [
      event(waiter, reason, message, longAgo),
      ...later.map(([next, text, type]) => event(waiter, next, text, { type })),
    ];
  const multiAttach = 'Multi-Attach error for volume "pvc-4f17" Volume is already used by pod(s) console-0';

  test.for<[string, (waiter: KubeObject) => KubeObject[], string]>([
    ['console', reporting('FailedAttachVolume', multiAttach), 'Multi-Attach'],
    [
      'wiki',
      reporting('FailedAttachVolume', 'Volume "pvc-4f17" is already exclusively attached to one node', [
        'FailedMount',
        'Unable to attach or mount volumes: timed out waiting for the condition',
        'Warning',
      ]),
      'exclusively attached',
    ],
    ['registry', () => [], 'ReadWriteOnce'],
  ])('%s waits for its own volume, and gets the Recreate strategy', async ([name, listEvents, evidence]) => {
    const { text, fixes } = await show(rollOut(name, listEvents));
    expect(text).toContain(evidence);
    expect(text).not.toMatch(/roll back/i);
    expect(fixes).toEqual([expect.stringContaining('Recreate')]);
  });

  test.for([
    [
      'FailedMount',
      'MountVolume.SetUp failed for volume "data": mount failed: exit status 32',
      'pod.volume-not-mounted',
    ],
    ['FailedCreatePodSandBox', 'Failed to create pod sandbox: failed to assign an IP address', 'pod.sandbox-failed'],
  ] as const)('%s explains a pod until it gets further', async ([reason, message, cause]) => {
    const findCause = async (...later: [string, string, string][]) =>
      (await show(rollOut('cart', reporting(reason, message, ...later), 'ReadWriteMany'))).result.findings[0]?.cause.id;
    expect(await findCause()).toBe(cause);
    expect(await findCause(['Pulling', 'Pulling image "cart:8.2"', 'Normal'])).not.toBe(cause);
  });
});
