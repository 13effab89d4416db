// @module-tag slow

import type { ServerResponse } from 'node:http';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { Backlog } from '../../../../src/contracts/api/backlog.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { awsBulkheadLimits } from '../../../../src/runtime/aws/ports/factory.ts';
import { createJobQueues } from '../../../../src/runtime/local/job-queues.ts';
import { startScheduler } from '../../../../src/runtime/local/scheduler.ts';
import type { ScriptedReply } from '../../../support/llm/scripted-server.ts';
import { addChannel, startReceiver } from '../../../support/server/channels.ts';
import { startApi, startRunbookServer } from '../../../support/server/executions.ts';
import { connectToCluster, startHangingServer } from '../../../support/server/hanging.ts';
import { buildAlertmanagerPayload, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { listPendingApprovals } from '../../../support/server/pending-approvals.ts';
import { getDetails, startServerWithLlm, submitAlert, validTriage } from '../../../support/server/reasoning.ts';
import {
  findEndedIncident,
  findPendingApproval,
  type TestServerOptions,
  tenant,
} from '../../../support/server/test-server.ts';

const config: NonNullable<TestServerOptions['config']> = (defaults) => ({
  ...defaults,
  workflow: { ...defaults.workflow, groupWaitSeconds: 0 },
});

/** Runs the real scheduler. The clock stands still, so nothing that hangs can time out. */
function runScheduler(server: HttpTestServer) {
  const scheduler = startScheduler(server.worker, server.ports.clock, 0);
  onTestFinished(scheduler.stop);
  return <T>(probe: () => T | Promise<T>) =>
    vi.waitUntil(
      () => {
        scheduler.wake();
        return probe();
      },
      { timeout: 3_600_000, interval: 10 },
    );
}

const withClusters =
  (ids: string[], open: (id: string) => Cluster | undefined) =>
  (ports: Ports): Ports => ({
    ...ports,
    inventory: { ...ports.inventory, clusters: [...ports.inventory.clusters, ...ids.map((id) => ({ id }))] },
    clusters: { open: async (id, ...rest) => open(id) ?? ports.clusters.open(id, ...rest) },
  });

const getBacklog = async (server: HttpTestServer) =>
  Backlog.parse((await server.send('GET', '/api/v1/backlog', { as: 'vera' })).body);

const pause = `
name: pause
title: Pause a queue
match: { alerts: [QueueStuck] }
connection: main
steps:
  - { name: Pause, http: { method: POST, url: /pause }, rollback: { http: { method: POST, url: /resume } } }
verification:
  - { name: Healthy, http: { url: /health }, expect: result.json.ok }
`;

const sendOneByte = (_: unknown, response: ServerResponse) => void response.writeHead(200).write('{');

test.each([
  { problem: 'one cluster hangs in 24 namespaces', clusters: 1, namespaces: 24, answer: undefined, reads: 16 },
  { problem: '30 clusters hang', clusters: 30, namespaces: 1, answer: undefined, reads: 240 },
  { problem: 'a cluster never finishes its responses', clusters: 1, namespaces: 12, answer: sendOneByte, reads: 16 },
])(
  'runs an approved plan and plans another incident while $problem',
  async ({ clusters, namespaces, answer, reads }) => {
    const hanging = await startHangingServer(answer);
    const stuck = new Map(Array.from({ length: clusters }, (_, n) => [`stuck-${n}`, connectToCluster(hanging.url)]));
    const api = await startApi(() => ({ ok: true }));
    const wrapPorts = withClusters([...stuck.keys()], (id) => stuck.get(id));
    const server = await startRunbookServer({ config, wrapPorts });
    await server.connect(api.spec);
    await server.activate(pause);
    await server.alert('QueueStuck');
    const plan = await server.nextRequest();

    const until = runScheduler(server);
    const alerts = [...stuck.keys()].flatMap((cluster) =>
      Array.from({ length: namespaces }, (_, n) => ({ cluster, namespace: `team-${n}`, deployment: 'web' })),
    );
    await server.deliver(buildAlertmanagerPayload(...alerts));
    await until(() => hanging.waiting.size >= reads);
    await server.answer(plan);
    await until(() => api.listWrites().length > 0);
    await server.deliver(server.alertPayload());
    await until(() => findPendingApproval(server));
    expect([hanging.requests.length, hanging.waiting.size]).toEqual([reads, reads]);
  },
);

test('keeps at most 16 steps, and so 16 Lambda instances, waiting for one cluster', async () => {
  const stuck = connectToCluster((await startHangingServer()).url);
  const open = vi.fn(() => stuck);
  const server = await startTestServer({ config, wrapPorts: withClusters([], open) });
  const until = runScheduler(server);
  const alerts = Array.from({ length: 24 }, (_, n) => ({ namespace: `team-${n}`, deployment: 'web' }));
  await server.deliver(buildAlertmanagerPayload(...alerts));
  await until(async () => (await server.incidents()).filter(({ triage }) => triage).length === alerts.length);
  // An investigation that loses the race for a lease tries again a second later.
  for (let second = 0; second < alerts.length; second++) {
    server.advance(1);
    await until(() => server.worker.due().length === 0);
  }
  expect(open).toHaveBeenCalledTimes(16);
});

test('notifies one channel about every incident while another channel hangs', async () => {
  const [hanging, receiver] = await Promise.all([startHangingServer(), startReceiver()]);
  const server = await startTestServer({ config, scenario: 'demo-healthy' });
  await addChannel(server, 'stuck', `${hanging.url}/hook`, { type: 'teams', events: ['escalated'] });
  await addChannel(server, 'working', `${receiver.url}/hook`, { type: 'teams', events: ['escalated'] });
  const until = runScheduler(server);
  for (let index = 0; index < 3; index++) {
    await submitAlert(server, { workload: `app-${index}` });
    await until(() => receiver.received.length > index && hanging.requests.length > index);
  }
  expect(hanging.waiting.size).toBe(3);
});

test('with the limits of AWS, a hanging channel occupies only four workers, and gets its other messages later', async () => {
  const [hanging, receiver] = await Promise.all([startHangingServer(), startReceiver()]);
  const server = await startTestServer({ config, scenario: 'demo-healthy', bulkheadLimits: awsBulkheadLimits });
  await addChannel(server, 'stuck', `${hanging.url}/hook`, { type: 'teams', events: ['escalated'] });
  await addChannel(server, 'working', `${receiver.url}/hook`, { type: 'teams', events: ['escalated'] });
  const until = runScheduler(server);
  const incidents = 7;
  for (let index = 0; index < incidents; index++) {
    await submitAlert(server, { workload: `app-${index}` });
    await until(() => receiver.received.length > index);
  }
  expect(hanging.waiting.size).toBe(4);

  await until(() => {
    for (const response of hanging.waiting) response.end('{}');
    server.advance(1);
    return hanging.requests.length >= incidents;
  });
});

test('keeps sweeping while the mail server hangs', async () => {
  const email = vi.fn(() => new Promise<never>(() => {}));
  const server = await startTestServer({ config, usersWithEmail: ['ada'], email });
  const until = runScheduler(server);
  await server.deliver(server.alertPayload());
  await until(() => email.mock.calls.length === 1);
  server.advance(600);
  await until(() => email.mock.calls.length === 2);
  // The sweep that found the email may still be running, and the next is due only after it.
  await vi.waitFor(
    () => {
      server.advance(60);
      expect(server.worker.due().map(({ name }) => name)).toContain('sweep');
    },
    { timeout: 60_000, interval: 10 },
  );
});

test('emails about another incident while one email hangs', async () => {
  const email = vi.fn(() => new Promise<never>(() => {}));
  const server = await startTestServer({ config, scenario: 'demo-healthy', usersWithEmail: ['ada'], email });
  for (const namespace of ['first', 'second']) await submitAlert(server, { namespace });
  const hanging: Promise<void>[] = [];
  for (let [job] = server.worker.due(); job !== undefined; [job] = server.worker.due())
    if (job.name.startsWith('notify')) hanging.push(job.run());
    else await job.run();
  expect(hanging).toHaveLength(2);
});

test("runs a tenant's model jobs while those of another tenant hang", async () => {
  const server = await startTestServer();
  const { queues, ports } = createJobQueues(server.database, server.ports.clock);
  const started: string[] = [];
  const read = (tenant: string) => {
    started.push(tenant);
    return new Promise<never>(() => {});
  };
  for (const tenant of [...Array(6).fill('stuck'), 'other'])
    await ports.llmJobs.send(JSON.stringify({ kind: 'summary', tenant, incident: 'a' }));
  while (queues.llm.hasVisibleMessages(server.now()))
    void queues.llm.processNext({ ...server.ports, settings: { ...server.ports.settings, read } });
  await setImmediate();
  expect(started.sort()).toEqual(['other', 'stuck', 'stuck', 'stuck', 'stuck']);
});

describe('an incident in a cluster whose circuit is open', () => {
  async function setUp() {
    const hanging = await startHangingServer();
    const state = { cluster: connectToCluster(hanging.url, 1) as Cluster | undefined };
    const server = await startTestServer({ config, wrapPorts: withClusters([], () => state.cluster) });
    await submitAlert(server, { namespace: 'other' });
    const first = await server.until('the escalation', () => findEndedIncident(server));
    expect(first.reason).toContain('could not collect evidence');
    await server.deliver(server.alertPayload());
    await server.drain();
    const getIncident = async () => (await server.incidents()).find(({ id }) => id !== first.id);
    return { server, state, getIncident };
  }

  test('says so, and is investigated when the cluster is back', async () => {
    const { server, state, getIncident } = await setUp();
    expect(await getIncident()).toMatchObject({ status: 'open', reason: expect.stringContaining('is not responding') });
    server.advance(121);
    await server.drain();
    expect(await getBacklog(server)).toMatchObject({
      openCircuits: [{ target: 'cluster demo' }],
      delayedInvestigations: 1,
    });
    state.cluster = undefined;
    await server.until('the plan', () => findPendingApproval(server));
    expect(await getBacklog(server)).toMatchObject({
      openCircuits: [],
      unreadableTargets: [],
      delayedInvestigations: 0,
    });
  });

  test('is escalated if the cluster stays away', async () => {
    const { server, getIncident } = await setUp();
    await server.until('the escalation', async () => (await getIncident())?.status === 'escalated' || undefined);
    expect((await getIncident())?.reason).toContain('cluster demo has not responded since');
  });
});

test('does not report a recovery when the cluster stops responding after the fix', async () => {
  const stuck = connectToCluster((await startHangingServer()).url, 1);
  const server: HttpTestServer = await startTestServer({
    wrapPorts: withClusters([], () => (server.appliedCount() > 0 ? stuck : undefined)),
  });
  const request = await server.openApprovalRequest();
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  expect((await server.until('the end', () => findEndedIncident(server))).status).toBe('escalated');
  expect(server.appliedCount()).toBe(1);
});

test('reports a step that an open circuit refused as not run, and asks nobody for its result', async () => {
  const hanging = await startHangingServer();
  const server = await startRunbookServer({ config, bulkheadLimits: { pingSeconds: 0.001 } });
  await server.connect({ type: 'http', url: hanging.url });
  await server.activate(pause);
  await server.alert('QueueStuck');
  const plan = await server.nextRequest();
  await server.activate(`
name: look
title: Look at a queue
match: { alerts: [QueueSlow] }
connection: main
steps: [{ name: Look, http: { url: /queue }, timeoutSeconds: 1 }]
verification: [{ name: Healthy, http: { url: /health }, expect: result.json.ok, timeoutSeconds: 1 }]
`);
  await server.alert('QueueSlow');
  await server.drain();
  const look = (await listPendingApprovals(server.ports.store, tenant)).find(({ id }) => id !== plan.id);
  await server.answer(look ?? plan);
  await server.drain();
  expect((await getBacklog(server)).openCircuits).toMatchObject([{ target: 'connection main' }]);

  await server.answer(plan);
  await server.drain();
  const { incident } = await server.call('GET', `incidents/${plan.incident}`);
  expect(incident).toMatchObject({ status: 'escalated', reason: expect.stringContaining('the request was not sent') });
  expect(hanging.requests).not.toContain('POST /pause');
});

describe('a model that does not answer', () => {
  test('does not delay the plan of the rules, and its advice changes nothing under approval', async () => {
    const reply = Promise.withResolvers<ScriptedReply>();
    const asAdviser: typeof config = (defaults) => {
      const { llm, ...rest } = config(defaults);
      return { ...rest, llm: { ...llm, agent: { ...llm.agent, role: 'advise' } } };
    };
    const { server, requests } = await startServerWithLlm({ likelyCause: () => reply.promise }, { config: asAdviser });
    const until = runScheduler(server);
    await server.deliver(server.alertPayload());
    const request = await until(async () => requests.length > 0 && findPendingApproval(server));
    const before = await getDetails(server);
    expect(before.reasoning?.triage).toBeUndefined();
    reply.resolve({ json: validTriage });
    await until(async () => (await getDetails(server)).reasoning?.triage);
    expect((await getDetails(server)).proposals).toEqual(before.proposals);
    expect(await findPendingApproval(server)).toEqual(request);
  });

  test('does not delay a runbook that matches the alert', async () => {
    const complete = vi.fn(() => new Promise<never>(() => {}));
    const llm = { models: { cheap: ['small'], strong: ['large'] }, isSelfHosted: true, complete };
    const server = await startRunbookServer({ config, wrapPorts: (ports) => ({ ...ports, llm }) });
    await server.connect((await startApi(() => ({}))).spec);
    await server.activate(pause);
    await server.alert('QueueStuck');
    await runScheduler(server)(async () => complete.mock.calls.length > 0 && findPendingApproval(server));
    expect((await server.incident()).runbook?.name).toBe('pause');
  });

  test('is still asked to investigate if the matching runbook cannot run', async () => {
    const { server } = await startServerWithLlm({}, { scenario: 'demo-healthy' });
    const source = pause.replace('QueueStuck', 'KubePodCrashLooping');
    const { body } = await server.send('POST', '/api/v1/runbooks', { as: 'owner', body: { source } });
    await server.send('POST', '/api/v1/runbooks/pause/active', { as: 'owner', body: { version: body.version } });
    await submitAlert(server);
    expect((await server.until('the escalation', () => findEndedIncident(server))).reason).toContain('main');
    expect((await getDetails(server)).reasoning?.investigation?.status).toBe('answered');
  });
});
