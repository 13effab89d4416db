// @module-tag slow
// An outage fires 100 alerts within 20 seconds. Starting at once must not make it cost more than waiting for all of them.
import { describe, expect, test } from 'vitest';
import { buildAppTemplate, type Scenario, scenarios } from '../../../../src/adapters/demo/index.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { withRedactionKey } from '../../../../src/core/platform/common/evidence-redactor.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { node } from '../../../support/builders/nodes.ts';
import { addChannel, setUpSlack } from '../../../support/server/channels.ts';
import { buildAlertmanagerPayload, startTestServer } from '../../../support/server/http.ts';
import { startServerWithLlm } from '../../../support/server/reasoning.ts';
import type { TestServerOptions } from '../../../support/server/test-server.ts';

const apps = ['a', 'b', 'c', 'd', 'e'].map((name) => `app-${name}`);

/** Builds a shop in which every application calls `cart`. */
const buildShop = ({ workloads }: Scenario): Scenario => ({
  namespace: 'shop',
  workloads: [
    ...workloads.filter(({ name }) => name === 'cart'),
    ...apps.map((name) => ({
      name,
      replicas: 1,
      revisions: [{ secondsAgo: 86_400, template: buildAppTemplate(name, {}, { CART_URL: 'http://cart' }) }],
      requirements: { listensOn: 8080, hasAccessLog: true },
    })),
  ],
});
const [healthyShop, brokenShop] = [buildShop(scenarios['demo-healthy']), buildShop(scenarios['demo-memory'])];

/** Makes the one node of the demo cluster stop reporting, so that its pods are not ready. */
function withDeadNode(ports: Ports): Ports {
  const since = { lastTransitionTime: '2026-03-01T07:59:00Z', lastHeartbeatTime: '2026-03-01T07:58:00Z' };
  const message = 'Kubelet stopped posting node status.';
  const dead = node('demo-node', [
    { type: 'Ready', status: 'Unknown', reason: 'NodeStatusUnknown', message, ...since },
  ]);
  const markUnready = (pod: KubeObject) => ({
    ...pod,
    status: { ...(pod.status as object), conditions: [{ type: 'Ready', status: 'False', ...since }] },
  });
  const wrap = (client: Cluster): Cluster => ({
    ...client,
    listableKinds: [...(client.listableKinds ?? []), 'Node', 'Lease'],
    get: async (ref) => (ref.kind === 'Node' ? dead : client.get(ref)),
    async list(kind, ...rest) {
      if (kind === 'Node' || kind === 'Lease') return kind === 'Node' ? [dead] : [];
      const objects = await client.list(kind, ...rest);
      return kind === 'Pod' ? objects.map(markUnready) : objects;
    },
  });
  const open: Ports['clusters']['open'] = async (...args) => wrap(await ports.clusters.open(...args));
  return { ...ports, clusters: withRedactionKey({ open }, ports.secrets) };
}

interface Outage extends TestServerOptions {
  getLabels(index: number): Record<string, string>;
  /** What it cost when every investigation began after the group wait. `messages` is for each destination. */
  limits: { opened: number; surviving: number; requests: number; messages: number; calls: number };
}
const inCart = () => ({ deployment: 'cart' });
const inTurn = (index: number) => ({ deployment: apps[index % apps.length] ?? '' });
const oneRequest = { opened: 1, surviving: 1, requests: 1, messages: 1, calls: 2 };
const oneEscalation = { opened: 1, surviving: 1, requests: 0, messages: 1, calls: 3 };
const outages: Record<string, Outage> = {
  'one workload': { scenario: brokenShop, getLabels: inCart, limits: oneRequest },
  'one dependency': { scenario: brokenShop, getLabels: inTurn, limits: { ...oneRequest, opened: 5 } },
  'a dead node': {
    scenario: healthyShop,
    wrapPorts: withDeadNode,
    getLabels: inTurn,
    limits: { ...oneEscalation, opened: 5 },
  },
  'no known cause in one workload': { scenario: healthyShop, getLabels: inCart, limits: oneEscalation },
  'no known cause in many': {
    scenario: healthyShop,
    getLabels: inTurn,
    limits: { opened: 5, surviving: 5, requests: 0, messages: 5, calls: 15 },
  },
  'a rising severity': {
    scenario: brokenShop,
    getLabels: (index) => ({ ...inCart(), severity: index === 0 ? 'warning' : 'critical' }),
    limits: oneRequest,
  },
  'a rising severity without a known cause': {
    scenario: healthyShop,
    getLabels: (index) => ({ ...inCart(), severity: index === 0 ? 'warning' : 'critical' }),
    limits: oneEscalation,
  },
};

/** The seconds before each alert but the first. */
const timings = { evenly: () => 0.2, 'after an early one': (index: number) => (index === 1 ? 12 : 0.05) };

async function measure(
  { getLabels, limits: _, ...outage }: Outage,
  getGap: (index: number) => number,
  hasModel: boolean,
) {
  const options = { ...outage, usersWithEmail: ['ada'] as const };
  const { server, requests } = hasModel
    ? await startServerWithLlm({}, options)
    : { server: await startTestServer(options), requests: [] };
  const receiver = await setUpSlack(server);
  await addChannel(server, 'teams', `${receiver.url}/teams`, { type: 'teams' });
  const events = ['approval_requested', 'escalated'];
  await addChannel(server, 'pd', 'key', {
    type: 'pagerduty',
    url: `${receiver.url}/pd`,
    events,
    minSeverity: 'critical',
  });
  const end = addSeconds(server.now(), 150);
  for (let index = 0; index < 100; index++) {
    if (index > 0) server.advance(getGap(index));
    const labels = { alertname: 'HighErrorRate', namespace: 'shop', route: `/${index}`, ...getLabels(index) };
    await server.deliver(buildAlertmanagerPayload(labels));
    await server.drain();
  }
  await server.until('the outage to settle', async () => server.now() >= end || undefined);
  expect(server.errors).toEqual([]);
  const incidents = await server.incidents();
  expect(incidents.reduce((sum, { alerts }) => sum + alerts, 0)).toBe(100);
  return {
    opened: incidents.length,
    surviving: incidents.filter(({ status }) => status !== 'closed').length,
    requests: server.published.filter(({ event }) => event === 'approval_requested').length,
    emails: server.mailbox.length,
    slack: receiver.bodies('/chat.postMessage').length,
    teams: receiver.bodies('/teams').length,
    pages: receiver.bodies('/pd').filter(({ event_action }) => event_action === 'trigger').length,
    calls: requests.length,
  };
}

describe.for(Object.entries(timings))('alerts that arrive %s', ([, getGap]) => {
  test.for(Object.entries(outages))('%s', async ([, outage]) => {
    const { messages, calls, ...limits } = outage.limits;
    // Fewer messages would mean that somebody was not told.
    const expected = { ...limits, emails: messages, slack: messages, teams: messages, pages: messages };
    expect(await measure(outage, getGap, false)).toMatchObject(expected);
    const withModel = await measure(outage, getGap, true);
    expect(withModel).toMatchObject(expected);
    expect(withModel.calls).toBeLessThanOrEqual(calls);
  });
});
