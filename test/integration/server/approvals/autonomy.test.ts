// @module-tag slow

import { describe, expect, test } from 'vitest';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { Episode } from '../../../../src/contracts/learning/episode.ts';
import type { OperatingMode } from '../../../../src/contracts/learning/settings.ts';
import { loadIncidentDetails } from '../../../../src/core/incidents/details.ts';
import { requireStrategy } from '../../../../src/core/learning/commands.ts';
import { getProblem, getStrategyName } from '../../../../src/core/learning/fixes.ts';
import { listSolutions } from '../../../../src/core/learning/graph.ts';
import { buildEpisodeWrites, loadStrategies } from '../../../../src/core/learning/memory.ts';
import { decideAgain } from '../../../../src/core/learning/track-record.ts';
import { deleteItem, schemas, updateItem } from '../../../../src/core/platform/store/schemas.ts';
import { buildPolicyFacts } from '../../../../src/core/policy/facts.ts';
import { describeReason } from '../../../../src/views/remediation/approval-reasons.ts';
import { letAutonomyWaive } from '../../../support/builders/policy.ts';
import { startApi, startRunbookServer } from '../../../support/server/executions.ts';
import { tenant } from '../../../support/server/test-server.ts';

const start = (mode: OperatingMode = 'autonomous') =>
  startRunbookServer({
    config: (defaults) => ({
      ...defaults,
      learning: { ...defaults.learning, suggestAutonomy: { successRate: 0.5, confidenceLevel: 0.7 } },
      autonomy: { ...defaults.autonomy, mode, minConfidence: 0 },
      policy: letAutonomyWaive(defaults.policy),
    }),
  });
type Server = Awaited<ReturnType<typeof start>>;

/** Returns functions that add history for the pending plan and explain whether it would then need approval. */
async function openHistory(server: Server) {
  const { store, settings } = server.ports;
  const [proposal] = (await loadIncidentDetails(store, await server.incident())).proposals;
  if (proposal === undefined) throw new Error('there is no plan');
  const { plan, dryRun, createdAt } = proposal;
  const problem = getProblem(proposal);
  const at = addSeconds(createdAt, -3 * 86_400);
  const seconds = { diagnosis: null, approval: null, execution: null, verification: null, total: null };
  let count = 0;
  async function record(changes: Partial<Episode> = {}): Promise<Episode> {
    const episode: Episode = {
      ...problem,
      id: `e${++count}`,
      incident: 'earlier',
      attempt: 1,
      openedAt: at,
      at,
      strategy: getStrategyName(plan),
      fix: { title: 'Other values', hash: 'other', call: plan.action },
      confidence: 0.9,
      canEarnAutonomy: true,
      decision: 'approved',
      outcome: 'success',
      observation: { message: '', seconds, resources: null, anomalies: [] },
      ...changes,
    };
    const { writes } = await buildEpisodeWrites(store, episode, (await settings.read(tenant, 'learning')).value);
    if (writes.length > 0) await store.write(writes);
    return episode;
  }
  const facts = buildPolicyFacts({ plan, dryRun, severity: 'high' });
  const explain = async () =>
    describeReason((await decideAgain(server.ports, proposal, { facts, now: createdAt })).policy);
  return { problem, now: createdAt, record, explain };
}

async function addRunbooks(server: Server, names: string[], onUndo?: () => Promise<unknown>) {
  const api = await startApi(async (request) => {
    if (request.includes('/undo')) await onUndo?.();
    return { ok: !request.includes('/fix') };
  });
  await server.connect(api.spec);
  const rollback = { http: { method: 'POST', url: '/undo' } };
  const verification = [{ name: 'Healthy', http: { url: '/health' }, expect: 'result.json.ok' }];
  for (const name of names) {
    const steps = [{ name, http: { method: 'POST', url: `/fix/${name}` }, expect: 'result.json.ok', rollback }];
    await server.activate(
      JSON.stringify({ name, title: name, match: { alerts: ['Kube*'] }, connection: 'main', steps, verification }),
    );
  }
  return api;
}

test('only its own eligible successes make a fix known, and any setback on the resource brings a human back', async () => {
  const server = await start();
  await server.openApprovalRequest();
  const { problem, now, record, explain } = await openHistory(server);
  await record({ tenant: 'other' });
  await record({ dataset: problem.dataset === 'demo' ? 'live' : 'demo' });
  await record({ cluster: 'staging' });
  await record({ resource: { ...problem.resource, namespace: 'staging' } });
  await record({ outcome: 'unknown' });
  await record({ canEarnAutonomy: false });
  expect(await explain()).toContain('novel');
  const success = await record(await record());
  expect(await explain()).toContain('Auto-approved');

  const recurrence = { at: now, incident: 'later', wasFixUndone: false };
  await record();
  await record(await record({ ...success, outcome: 'recurred', recurrence }));
  expect(await explain()).toContain('recurred');
  expect(await listSolutions(server.ports.store, problem)).toMatchObject([{ uses: 5, successes: 4 }]);
  await record();
  await record({ decision: 'rejected', outcome: 'not_run' });
  expect(await explain()).toContain('declined');
  await record();
  await record({ outcome: 'unknown' });
  expect(await explain()).toContain('unknown');
  for (const expected of ['Auto-approved', 'Auto-approved', '3 times in 24 hours']) {
    await record({ at: now });
    expect(await explain()).toContain(expected);
  }
});

test('only an owner lifts a revocation, whatever a wider grant and later results say', async () => {
  const server = await start();
  await server.openApprovalRequest();
  const { problem, record, explain } = await openHistory(server);
  await record();
  await record();
  const [, namespace, resource] = await loadStrategies(server.ports.store, problem);
  await server.call('POST', `strategies/${namespace?.id}/autonomy`, { granted: true });
  await server.call('POST', `strategies/${resource?.id}/autonomy`, { granted: false });
  for (const outcome of ['success', 'success', 'failure', 'success', 'success'] as const) {
    await record({ outcome });
    expect(await explain()).toContain('revoked for Deployment');
  }
  await server.call('POST', `strategies/${resource?.id}/autonomy`, { granted: true });
  expect(await explain()).toContain('Auto-approved');
});

describe('a function that can write the track record', () => {
  async function setUp() {
    const server = await start('supervised');
    await server.openApprovalRequest();
    const { problem, now, record, explain } = await openHistory(server);
    await record();
    await record();
    const { store } = server.ports;
    const [, namespace = '', resource = ''] = (await loadStrategies(store, problem)).map(({ id }) => id);
    const load = (id: string) => requireStrategy(store, tenant, id);
    const writeGrant = async (id: string) => {
      const stored = await load(id);
      const autonomy = { status: 'granted', by: 'owner', at: now, reason: '' } as const;
      await store.write([updateItem(schemas.strategy, stored, { ...stored.value, autonomy })]);
    };
    const remove = async (id: string) => store.write([deleteItem(await load(id))]);
    const decide = (id: string, granted: boolean) => server.call('POST', `strategies/${id}/autonomy`, { granted });
    return { server, namespace, resource, record, explain, writeGrant, remove, decide };
  }

  test('cannot grant autonomy', async () => {
    const { namespace, explain, writeGrant, decide } = await setUp();
    await writeGrant(namespace);
    expect(await explain()).not.toContain('Auto-approved');
    await decide(namespace, true);
    expect(await explain()).toContain('Auto-approved');
  });

  test('cannot restore a grant that a failure has ended, although an owner can', async () => {
    const { server, namespace, record, explain, writeGrant, decide } = await setUp();
    await decide(namespace, true);
    for (const outcome of ['failure', 'success', 'success'] as const) await record({ outcome });
    await writeGrant(namespace);
    expect(await explain()).not.toContain('Auto-approved');
    server.advance(1);
    await decide(namespace, true);
    expect(await explain()).toContain('Auto-approved');
  });

  test.for(['writeGrant', 'remove'] as const)("cannot lift an owner's revocation with %s", async (move) => {
    const history = await setUp();
    await history.decide(history.namespace, true);
    await history.decide(history.resource, false);
    await history[move](history.resource);
    expect(await history.explain()).toContain('revoked for Deployment');
  });
});

test("a runbook's record does not cover another connection", async () => {
  const server = await start();
  await addRunbooks(server, ['alpha']);
  await server.openApprovalRequest();
  const { record, explain } = await openHistory(server);
  await record({ connections: ['staging'] });
  expect(await explain()).toContain('not yet worked on connection main');
  await record({ connections: ['main'] });
  expect(await explain()).toContain('Auto-approved');
});

test('after every matching runbook has failed once, the built-in fix is proposed for approval', async () => {
  const server = await start();
  const api = await addRunbooks(server, ['alpha', 'beta']);
  await server.openApprovalRequest();
  await server.finish('rolled_back');
  expect(api.listWrites()).toEqual(['POST /fix/alpha', 'POST /undo', 'POST /fix/beta', 'POST /undo']);
  const { incident, episodes } = await loadIncidentDetails(server.ports.store, await server.incident());
  expect(incident.status).toBe('recovered');
  expect(episodes?.at(-1)).toMatchObject({ strategy: 'workload.set-resources', decision: 'approved' });
});

test('autonomy is suspended before the rollback of a failed plan starts', async () => {
  const server = await start();
  const duringRollback: string[] = [];
  await addRunbooks(server, ['alpha'], async () => duringRollback.push(await explain()));
  const request = await server.openApprovalRequest();
  const { record, explain } = await openHistory(server);
  await record({ connections: ['main'] });
  expect(await explain()).toContain('Auto-approved');
  await server.answer(request);
  await server.nextRequest();
  expect(duringRollback).toEqual([expect.stringContaining('has just failed')]);
  // Functions that learn can write the track record, so a good one must not end the suspension.
  await record({ connections: ['main'] });
  expect(await explain()).not.toContain('Auto-approved');
});
