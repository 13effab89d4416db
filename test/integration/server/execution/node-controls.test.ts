// @module-tag slow
// Requests fail after the right fix for the demo's `cart`. These tests vary what a system pod on its node shows.

import { expect, test } from 'vitest';
import { resolvePayload } from '../../../../src/adapters/demo/alerts.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { addSeconds, secondsBetween, toMillis } from '../../../../src/contracts/common/time.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import type { EvidenceClient } from '../../../../src/core/platform/ports/evidence-sources.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { requireItem } from '../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { event, pod } from '../../../support/builders/objects.ts';
import { countSeconds, createRequestCounter } from '../../../support/builders/request-counter.ts';
import { buildAlertmanagerPayload, startTestServer } from '../../../support/server/http.ts';
import { administer } from '../../../support/server/tenancy.ts';
import { tenant } from '../../../support/server/test-server.ts';

/** Times are seconds since the approval. */
interface SystemPod {
  node?: string;
  createdAt?: number;
  readiness?: { status: 'True' | 'False'; since: number };
  probe?: { message: string; count: number; since: number; at: number };
  error?: 'Forbidden' | 'Unavailable';
  /** Whether the incident belongs to a project that owns only its namespace. */
  isOutsideProject?: boolean;
}

const timeouts = {
  message: 'Readiness probe failed: Get "http://10.244.0.2:8181/ready": context deadline exceeded',
  count: 3,
  since: -60,
  at: 10,
};

async function applyFix(system: SystemPod, outageSeconds = 200) {
  const { node, createdAt = -3600, readiness = { status: 'True', since: -3000 }, probe, error } = system;
  let approvedAt: string | undefined;
  const toTime = (seconds: number) => addSeconds(approvedAt ?? server.now(), seconds);
  async function listSystemObjects(cluster: Cluster): Promise<KubeObject[]> {
    if (error) throw new MendgateError(error, 'The list failed', 'Try again.');
    const cart = (await cluster.list('Pod', 'shop')).find(({ metadata }) => metadata.name.startsWith('cart'));
    const dns = pod('coredns-1', {
      namespace: 'kube-system',
      metadata: { creationTimestamp: toTime(createdAt) },
      conditions: [{ type: 'Ready', status: readiness.status, lastTransitionTime: toTime(readiness.since) }],
    });
    const failure =
      probe &&
      event(dns, 'Unhealthy', probe.message, {
        count: probe.count,
        firstTimestamp: toTime(probe.since),
        lastTimestamp: toTime(probe.at),
      });
    return [
      { ...dns, spec: { ...(cart?.spec as object), ...(node && { nodeName: node }) } },
      ...(failure ? [failure] : []),
    ];
  }
  const addSystemPod = (cluster: Cluster): Cluster => ({
    ...cluster,
    async list(kind, namespace, options) {
      if (namespace !== 'kube-system' || approvedAt === undefined) return cluster.list(kind, namespace, options);
      return (await listSystemObjects(cluster)).filter((object) => object.kind === kind);
    },
  });
  const counter: EvidenceClient = {
    name: 'metrics',
    type: 'prometheus',
    countRequests: createRequestCounter((from, to, workload) => {
      const start = toMillis(toTime(0)) / 1000;
      const isDown = (second: number) => second >= start && second < start + outageSeconds;
      return workload === 'web' ? countSeconds(from, to, (second) => [1, Number(isDown(second))]) : undefined;
    }),
  };
  const server = await startTestServer({
    wrapPorts: (ports) => ({
      ...ports,
      evidence: { open: async () => [counter] },
      clusters: { ...ports.clusters, open: async (...args) => addSystemPod(await ports.clusters.open(...args)) },
    }),
  });
  if (system.isOutsideProject)
    await administer(server, 'POST', '/projects', { id: 'SHOP', scopes: [{ cluster: 'demo', namespace: 'shop' }] });
  const request = await server.openApprovalRequest();
  approvedAt = server.now();
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  const key = keys.verification(tenant, request.incident, request.proposal);
  async function waitForVerdict(position: number) {
    const listVerdicts = async () =>
      (await server.log(request.incident)).filter((entry) => entry.event === 'verification_completed');
    await server.until('a verdict', async () => (await listVerdicts())[position]);
    return (await requireItem(server.ports.store, schemas.verification, key, 'verification')).value;
  }
  return { server, request, waitForVerdict };
}

test.each<[string, SystemPod]>([
  ['has probes that time out', { probe: timeouts }],
  ['becomes unready', { readiness: { status: 'False', since: 10 } }],
  ['was unready between two checks', { readiness: { status: 'True', since: 10 } }],
])('keeps the fix, and reports its recovery later, if a system pod %s', async (_, system) => {
  const { server, waitForVerdict } = await applyFix(system);
  expect(await waitForVerdict(0)).toMatchObject({
    verdict: 'unverified',
    reason: 'disturbed',
    message: expect.stringContaining('kube-system/coredns-1'),
  });
  expect(await waitForVerdict(1)).toMatchObject({ verdict: 'recovered' });
  expect(server.appliedCount()).toBe(1);
});

const laterAlert = buildAlertmanagerPayload({
  alertname: 'Unhealthy',
  cluster: 'demo',
  namespace: 'shop',
  deployment: 'cart',
});

test('goes on measuring if the disturbance raises another alert', async () => {
  const { server, request, waitForVerdict } = await applyFix({ probe: timeouts });
  await waitForVerdict(0);
  const { alerts } = await server.incident();
  await server.deliver(laterAlert);
  await server.drain();
  expect(await server.incidents()).toMatchObject([{ id: request.incident, alerts: alerts + 1, status: 'escalated' }]);
  await server.deliver(resolvePayload(laterAlert, server.now()));
  expect(await waitForVerdict(1)).toMatchObject({ verdict: 'recovered' });
  expect(await server.incident()).toMatchObject({ status: 'recovered' });
});

test('investigates that alert if the disturbance lasts for 15 minutes', async () => {
  const { server, waitForVerdict } = await applyFix({ readiness: { status: 'False', since: 10 } }, Infinity);
  const { startedAt } = await waitForVerdict(0);
  await server.deliver(laterAlert);
  const next = await server.until('an investigation', async () => (await server.incident()).investigation);
  expect(secondsBetween(startedAt, next.startedAt)).toBeGreaterThanOrEqual(900);
  expect(secondsBetween(startedAt, next.startedAt)).toBeLessThan(1100);
});

test.each<[string, SystemPod, string[]]>([
  ['had one timeout', { probe: { ...timeouts, count: 1 } }, ['good']],
  ['had single timeouts over an hour', { probe: { ...timeouts, since: -3500 } }, ['good']],
  ['had timeouts before the fix', { probe: { ...timeouts, at: -30 } }, ['good']],
  ['answers its probes with an error', { probe: { ...timeouts, message: 'Readiness probe failed: 503' } }, ['good']],
  ['was unready before the fix', { readiness: { status: 'False', since: -30 } }, []],
  ['is starting', { createdAt: 5, probe: timeouts }, []],
  ['is on another node', { node: 'elsewhere', probe: timeouts }, []],
  ['is outside the project', { isOutsideProject: true, probe: timeouts }, []],
  ['may not be read', { error: 'Forbidden' }, []],
  ['cannot be read', { error: 'Unavailable' }, ['unknown']],
])('sees no disturbance if a system pod %s', async (_, system, states) => {
  const { reason, indicators } = await (await applyFix(system)).waitForVerdict(0);
  const measurements = indicators.filter(({ reader }) => reader === 'nodes').flatMap((item) => item.measurements);
  expect([...new Set(measurements.map(({ is }) => is))]).toEqual(states);
  expect(reason).not.toBe('disturbed');
});
