// @module-tag slow
// The requests of `checkout` wait for a database lock, whose holder differs between these tests.
import { expect, onTestFinished, test } from 'vitest';
import { buildAppTemplate } from '../../../../src/adapters/demo/scenarios.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { ProposedStep } from '../../../../src/contracts/llm/investigation.ts';
import { asRecord } from '../../../../src/core/evidence/state/parse.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import type { EvidenceClient } from '../../../../src/core/platform/ports/evidence-sources.ts';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import { activity } from '../../../support/builders/databases.ts';
import { answerWith, buildFinding, buildStep, scriptAgent } from '../../../support/llm/agent-script.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { startLifecycleServer } from '../../../support/server/lifecycle.ts';
import { getDetails } from '../../../support/server/reasoning.ts';
import { findPendingApproval } from '../../../support/server/test-server.ts';

const alert = { alertname: 'HighErrorRate', cluster: 'demo', namespace: 'shop', deployment: 'checkout' };
const lockTimeout = 'ERROR pq: canceling statement due to lock timeout';
const host = 'orders.db.example.com';
const toWorkload = (name: string) => ({
  name,
  replicas: 1,
  revisions: [{ secondsAgo: 86_400, template: buildAppTemplate(name, {}, { DATABASE_URL: `postgres://${host}/a` }) }],
  requirements: { listensOn: 8080 },
});

interface Outage {
  /** `psql` is a bare pod, and `report` a Deployment. Any other name is a client outside the cluster. */
  holder: string;
  /** The plan of a model. Without one, there is no model. */
  step?: ProposedStep;
  /** The Deployment that the model's finding is about. */
  blamed?: string;
  /** Whether the errors go on after the holder has stopped. */
  persists?: boolean;
  /** Whether the server leaves out who blocks the waiting session. */
  isUnnamed?: boolean;
}

async function startOutage({ holder, step, blamed = 'checkout', persists = false, isUnnamed }: Outage) {
  const psql = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'shop', name: 'psql', uid: 'u-psql', creationTimestamp: '2026-03-01T06:00:00Z' },
    spec: { containers: [{ name: 'app', image: 'tools:1' }] },
    status: { phase: 'Running', podIP: '10.9.9.9', conditions: [{ type: 'Ready', status: 'True' }] },
  };
  let barePods: KubeObject[] = [psql];
  const findAddress = async (name: string) =>
    [...barePods, ...(await server.demo.cluster('reader').list('Pod', 'shop'))]
      .filter(({ metadata }) => metadata.name.startsWith(name))
      .map(({ status }) => String(asRecord(status).podIP))[0];
  let stoppedAt: string | undefined;
  const extend = (cluster: Cluster): Cluster => ({
    ...cluster,
    list: async (kind, ...rest) => [...(await cluster.list(kind, ...rest)), ...(kind === 'Pod' ? barePods : [])],
    get: async (ref) => barePods.find(({ metadata }) => metadata.name === ref.name) ?? cluster.get(ref),
    async evict(_, { dryRun }) {
      if (!dryRun) [barePods, stoppedAt] = [[], server.now()];
      return {};
    },
    patch(ref, ops, options) {
      if (!options.dryRun) stoppedAt = server.now();
      return cluster.patch(ref, ops, options);
    },
    async logs({ pod, period }) {
      if (!pod.startsWith('checkout-')) return '';
      const { sinceSeconds = 600, untilSeconds = 0 } = period ?? {};
      const seconds = Math.min(600, sinceSeconds - untilSeconds);
      return Array.from({ length: Math.ceil(seconds / 5) }, (_, index) => {
        const at = addSeconds(server.now(), index * 5 - seconds - untilSeconds);
        const isFailing = at > '2026-03-01T07:58' && (persists || at < (stoppedAt ?? server.now()));
        const lines = [
          ...(isFailing ? [lockTimeout] : []),
          `10.0.0.1 - - "GET /pay HTTP/1.1" ${isFailing ? 500 : 200} 12`,
        ];
        return lines.map((line) => `${at.replace('Z', '000000Z')} ${line}\n`).join('');
      }).join('');
    },
  });
  const wait = { lock: 'a row of orders', seconds: 20, blockedBy: isUnnamed ? [] : [1] };
  const database: EvidenceClient = {
    name: 'orders',
    type: 'postgres',
    database: { engine: 'postgres', host },
    readDatabase: async () =>
      activity([
        { id: 1, address: await findAddress(holder), state: 'idle in transaction', seconds: 200 },
        { id: 2, address: await findAddress('checkout'), state: 'active', seconds: 20, wait },
      ]),
  };
  const object = { kind: 'Deployment', namespace: 'shop', name: blamed };
  const script = scriptAgent([], (input) =>
    answerWith(buildFinding(input, { object, plan: step ? [step] : [] }, 'lock timeout')),
  );
  const model = step && (await startScriptedServer(script));
  if (model) onTestFinished(model.close);
  const server = await startLifecycleServer({
    scenario: { namespace: 'shop', workloads: ['checkout', 'report'].map(toWorkload) },
    config: (config) => ({ ...config, recovery: { ...config.recovery, checkIntervalSeconds: 60 } }),
    wrapPorts: (ports) => ({
      ...ports,
      ...(model && { llm: createLocalLlm(model.env) }),
      evidence: { open: async () => [database] },
      clusters: { ...ports.clusters, open: async (...args) => extend(await ports.clusters.open(...args)) },
    }),
  });
  await server.fire(alert);
  return {
    ...server,
    psql,
    /** Approves the pending plan, and returns it with its remediation once that has ended. */
    async approve() {
      const request = await server.until('a plan', () => findPendingApproval(server));
      server.advance(1);
      const body = { verdict: 'approved', planHash: request.planHash, confirm: true };
      expect((await server.decide(request, { as: 'ada', body })).status).toBe(200);
      await server.drain();
      if (stoppedAt && !persists) await server.resolve(alert);
      return server.until('the outcome', async () => {
        const { remediations, proposals } = await getDetails(server);
        const ended = remediations.find(({ proposal, status }) => proposal === request.proposal && status === 'ended');
        return ended && { ...ended, plan: proposals.find(({ id }) => id === request.proposal)?.plan };
      });
    },
  };
}

test.each<[string, Outage]>([
  ['rules', { holder: 'psql' }],
  ['llm', { holder: 'psql', step: buildStep('pod.evict', 'Pod/psql', { pods: ['psql'] }) }],
])('a bare pod that holds the lock is evicted after a confirmation (origin: %s)', async (origin, outage) => {
  const { outcome, reason, plan } = await (await startOutage(outage)).approve();
  expect(outcome, reason).toBe('recovered');
  expect(plan).toMatchObject({
    origin,
    toConfirm: [expect.stringMatching(/^Nothing will recreate pod \S+\/psql,/)],
    warnings: [{ rule: 'not-recreated', needsConfirmation: true }],
    verification: { affected: expect.arrayContaining([expect.objectContaining({ name: 'checkout' })]) },
  });
});

test('an eviction that does not end the errors is no recovery', async () => {
  const server = await startOutage({ holder: 'psql', persists: true });
  expect((await server.approve()).reason).toContain('Still failing');
});

test('a pod that has ended before the approval is not evicted', async () => {
  const server = await startOutage({ holder: 'psql' });
  await server.until('a plan', () => findPendingApproval(server));
  server.psql.status.phase = 'Succeeded';
  expect((await server.approve()).reason).toContain('is no longer running');
});

test('a pod that only probably holds the lock is evicted on request', async () => {
  const server = await startOutage({ holder: 'psql', isUnnamed: true });
  const { id, diagnosis } = await server.reach('escalated');
  expect(diagnosis?.findings[0]?.cause.title).toMatch(/^Pod psql probably holds a lock/);
  const offer = (await getDetails(server)).controls?.find(({ action }) => action?.id === 'pod.evict');
  await server.send('POST', `/api/v1/proposals/incidents/${id}`, { as: 'bob', body: { type: 'plan', id: offer?.id } });
  expect((await server.approve()).outcome).toBe('recovered');
});

test('a Deployment that holds the lock is scaled to zero on request', async () => {
  const server = await startOutage({ holder: 'report' });
  const { id } = await server.reach('escalated');
  const offer = (await getDetails(server)).controls?.find(({ type }) => type === 'plan');
  expect(offer?.title).toContain('Scale report to 0 replicas');
  await server.send('POST', `/api/v1/proposals/incidents/${id}`, { as: 'bob', body: { type: 'plan', id: offer?.id } });
  expect(await server.approve()).toMatchObject({ outcome: 'recovered', recovery: 'mitigated' });
});

test('scaling the workload of the alert to zero is no recovery, although the alert resolves', async () => {
  const step = buildStep('workload.scale', 'Deployment/checkout', { replicas: 0 });
  const server = await startOutage({ holder: 'checkout', step, blamed: 'report' });
  expect((await server.approve()).reason).toMatch(/Still failing: .*checkout: the workload is scaled to zero/);
});

test.each(['checkout', 'unknown'])('nothing is stopped if the holder is %s', async (holder) => {
  const server = await startOutage({ holder });
  const { diagnosis } = await server.reach('escalated');
  expect(diagnosis?.findings).toMatchObject([
    { cause: { id: 'client.blocks-dependency' }, actions: [{ id: 'escalate' }] },
  ]);
});
