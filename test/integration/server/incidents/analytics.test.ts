import { marked } from 'marked';
import { expect, test } from 'vitest';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { addSeconds, secondsBetween } from '../../../../src/contracts/common/time.ts';
import type { Incident } from '../../../../src/contracts/incidents/incident.ts';
import type { Episode } from '../../../../src/contracts/learning/episode.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { buildEpisodeWrites } from '../../../../src/core/learning/memory.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { buildEpisode, now, storeNightlyHistory } from '../../../support/builders/episodes.ts';
import { mendgate } from '../../../support/process/run-cli.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident, tenant, tokenFor } from '../../../support/server/test-server.ts';

async function setUp() {
  const server = await startTestServer();
  const get = async (path: string) => (await server.send('GET', `/api/v1/${path}`, { as: 'vera' })).body;
  const run = async (...args: string[]) =>
    (await mendgate('--server', server.address, '--token', tokenFor('ada'), '--format', 'table', ...args)).stdout;
  return { server, get, run };
}

const reflect = (...cycles: number[]): Episode['reflection'] => ({
  origin: 'llm',
  insights: [],
  suggestions: [],
  cycles,
  quality: Math.max(...cycles),
});

test('metrics match a manual calculation', async () => {
  const { server, get } = await setUp();
  const { store, settings } = server.ports;
  const lastWeek = addSeconds(now, -7 * 86_400);
  const history = [
    buildEpisode('a', { at: lastWeek, reflection: reflect(0.4, 0.9) }),
    buildEpisode('b', { at: lastWeek }),
    buildEpisode('b', {
      at: lastWeek,
      outcome: 'recurred',
      recurrence: { at: now, incident: 'c', wasFixUndone: false },
    }),
    buildEpisode('c', { confidence: 1, reflection: reflect(0.5) }),
    buildEpisode('d', { confidence: 0.6 }),
    buildEpisode('d', { confidence: 0.6 }),
    buildEpisode('e', { outcome: 'unknown' }),
    buildEpisode('f', { outcome: 'not_run', decision: 'rejected' }),
    buildEpisode('g', { decision: 'fixed_another_way', confidence: null }),
    buildEpisode('too-old', { at: addSeconds(now, -30 * 86_400), cause: 'old' }),
    buildEpisode('other-tenant', { tenant: 'other' }),
    buildEpisode('other-dataset', { dataset: 'demo' }),
  ];
  for (const episode of history) {
    const { writes } = await buildEpisodeWrites(store, episode, (await settings.read(tenant, 'learning')).value);
    if (writes.length > 0) await store.write(writes);
  }
  const near = (value: number) => expect.closeTo(value, 4);
  expect(await get('analytics/metrics?dataset=live')).toMatchObject({
    episodes: 7,
    successRate: 3 / 4,
    mttrSeconds: 100,
    phaseSeconds: { diagnosis: 10, approval: 40, execution: 5, verification: 25, other: 20 },
    meanConfidence: near(0.8),
    calibrationError: near((0.4 + 2 * 0.3 + 0) / 4),
    brierScore: near((0.04 + 0.64 + 0 + 0.16) / 4),
    reflectionQuality: near(0.7),
    metaLearningGain: near(0.5),
    selfAwareness: near((0.7 + 0.75) / 2),
    learningVelocity: near(0.5),
    learningVelocityPValue: near(0.2482),
    strategiesLearned: 1,
    calibration: [{ from: 0.6 }, { from: 0.8, attempts: 2, successRate: 0.5 }, { to: 1 }],
    causes: [{ cause: 'cause-0', episodes: 7, recurrences: 1 }],
  });
  expect(await get('analytics/patterns?dataset=live')).toMatchObject({ episodes: 7, patterns: [] });
  expect(await get('episodes?dataset=live&cause=old&namespace=shop')).toMatchObject({ items: [{ id: 'too-old' }] });
  expect(await get('episodes?dataset=live&namespace=other')).toMatchObject({ items: [] });
  expect((await get('strategies?dataset=live')).items).toContainEqual(
    expect.objectContaining({ cause: 'cause-0', name: 'fix-0' }),
  );
  for (const path of ['analytics/metrics?days=0', 'analytics/patterns?dataset=x', 'episodes?cursor=x'])
    expectProblem(await server.send('GET', `/api/v1/${path}`, { as: 'vera' }), 400, 'InvalidInput');
});

test('every incident counts once, and a suggested plan that a user ran counts as help', async () => {
  const { server, get, run } = await setUp();
  const { store } = server.ports;
  const { incident: waiting, proposal: planId } = await server.openApprovalRequest();
  const { incident, proposals } = IncidentDetails.parse(await get(`incidents/${waiting}`));
  const { reason: _, ...template } = incident;
  const [proposal = expect.unreachable()] = proposals;
  const history: [Partial<Incident>, ...Partial<Episode>[]][] = [
    [{ status: 'recovered', openedAt: addSeconds(now, -30 * 86_400) }, {}],
    [{ status: 'recovered' }, { outcome: 'failure' }, {}],
    [{ status: 'looks_healthy' }, { outcome: 'looks_healthy', decision: 'run_by_user', isByUser: true }],
    [{ status: 'recovered', isMitigated: true }, { outcome: 'mitigated' }],
    [{ status: 'recovered' }, { outcome: 'failure' }, { decision: 'fixed_another_way', isByUser: true }],
    [{ status: 'recovered' }, { outcome: 'recurred' }],
    [{ status: 'closed' }, { outcome: 'not_run', decision: 'rejected' }],
    [{ status: 'escalated' }],
    [{ status: 'closed', mergedInto: waiting }],
    [{ status: 'escalated', cluster: 'prod' }],
  ];
  for (const [index, [fields, ...attempts]] of history.entries()) {
    const id = `0-${index}`;
    await store.write([
      createItem(schemas.incident, keys.incident(tenant, id), { ...template, ...fields, id }),
      ...attempts.flatMap((attempt, number) => {
        const plan = `${planId}-${number}`;
        return [
          createItem(schemas.proposal, keys.proposal(tenant, id, plan), { ...proposal, id: plan, incident: id }),
          createItem(schemas.episode, keys.episode(tenant, id, plan), buildEpisode(plan, { ...attempt, incident: id })),
        ];
      }),
    ]);
  }
  expect(await get('analytics/incidents?dataset=demo')).toMatchObject({
    incidents: 8,
    helped: 3,
    runByUser: 1,
    results: { recovered: 1, looksHealthy: 1, mitigated: 1, fixedAnotherWay: 1, notFixed: 2, noPlan: 1, inProgress: 1 },
  });
  expect(await run('incidents', 'analytics')).toMatch(
    /Helped with +3 of 8 incidents +1 recovered, 1 looked healthy, 1 mitigated\. A user ran the plan in 1/,
  );
});

test('the demo history is labelled and stays out of the live dataset', async () => {
  const { server, get } = await setUp();
  await storeNightlyHistory(server.ports.store, server.now());
  expect(JSON.stringify(await get('analytics/patterns?dataset=demo'))).toContain('between 02:00');
  for (const list of ['strategies', 'episodes']) {
    expect((await get(`${list}?dataset=demo`)).items).toContainEqual(expect.objectContaining({ dataset: 'demo' }));
    expect((await get(`${list}?dataset=live`)).items).toEqual([]);
  }
  expect(await get('analytics/metrics?dataset=live')).toMatchObject({
    episodes: 0,
    successRate: null,
    mttrSeconds: null,
  });
});

test('a postmortem has the cause, fix and durations, and quoted text cannot add markup', async () => {
  const { server, get, run } = await setUp();
  const request = await server.openApprovalRequest();
  const path = `incidents/${request.incident}`;
  expect((await get(`${path}/postmortem`)).markdown).toContain('not resolved');
  expect(await get(`${path}/durations`)).toMatchObject({ acceptanceSeconds: null, recoverySeconds: null });

  server.advance(90);
  const approvedAt = server.now();
  const body = { verdict: 'approved', planHash: request.planHash, reason: '![x](//evil.test/x) <script> | last' };
  await server.send('POST', `/api/v1/approvals/${formatApprovalName(request)}/decision`, { as: 'ada', body });
  const { openedAt, closedAt = '' } = await server.until('the incident to end', () => findEndedIncident(server));
  expect(await get(`${path}/durations`)).toMatchObject({
    acceptanceSeconds: secondsBetween(openedAt, approvedAt),
    recoverySeconds: secondsBetween(openedAt, closedAt),
  });
  const html = await marked(await run('incidents', 'postmortem', request.incident));
  expect(html).toMatch(/Root cause.*OOMKilled.*Outcome: recovered.*language-diff.*Approved \(ada\).*\| last<\/td>/s);
  expect(html).toMatch(/Impact.*before the first fix: \d+ % of .* (failed|unhealthy).*Root cause/s);
  expect(html.split(await marked.parseInline((await server.incident()).reason))).toHaveLength(2);
  expect(html).not.toMatch(/<img|<script|not resolved/);
  expect(html).not.toMatch(/workload\.set-resources|pod\.memory-limit-exceeded/);
  expect((await get('analytics/patterns?dataset=demo')).library).toMatchObject([
    {
      bestFix: { title: 'Update container requests or limits' },
      latestIncidents: [{ id: request.incident, title: expect.stringContaining('OOMKilled') }],
    },
  ]);
});

test('the CLI says who has acknowledged an incident that is assigned to someone else', async () => {
  const { server, run } = await setUp();
  const { incident } = await server.openApprovalRequest();
  for (const body of [{ command: 'acknowledge' }, { command: 'assign', user: 'bob' }])
    await server.send('POST', `/api/v1/incidents/${incident}/commands`, { as: 'ada', body });
  expect(await run('incidents', 'show', incident)).toContain('bob (acknowledged by ada)');
});
