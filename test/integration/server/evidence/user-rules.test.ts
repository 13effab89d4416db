// @module-tag slow

import { expect, test } from 'vitest';
import type { DefaultConfig } from '../../../../src/contracts/config/settings.ts';
import { startApi, startRunbookServer } from '../../../support/server/executions.ts';
import { expectProblem } from '../../../support/server/http.ts';
import { expectExportToMatch } from '../../../support/server/snapshot.ts';
import { findEndedIncident } from '../../../support/server/test-server.ts';

const rule = {
  id: 'cold-cache',
  title: 'The cache is still warming',
  advice: 'Load it from the peer.',
  runbook: 'warm',
  log: 'warming cache: \\d+% loaded',
  examples: ['INFO warming cache: 80% loaded'],
  counterexamples: ['INFO cache is warm'],
};
const runbook = {
  name: 'warm',
  title: 'Warm the cache',
  risk: 'low',
  connection: 'main',
  steps: [
    { name: 'Warm', http: { method: 'POST', url: '/warm' }, rollback: { http: { method: 'POST', url: '/undo' } } },
  ],
  verification: [{ name: 'Warm', http: { url: '/health' }, expect: 'result.json.ok' }],
};

type Configure = (defaults: DefaultConfig) => DefaultConfig;
async function setUp(fields: object = {}, config: Configure = (defaults) => defaults, rules: object[] = [rule]) {
  const api = await startApi(() => ({ ok: true }));
  const server = await startRunbookServer({ config });
  await server.connect(api.spec);
  await server.activate(JSON.stringify({ ...runbook, ...fields }));
  const save = (next: object[], version: number) =>
    server.send('PUT', '/api/v1/settings/rules', {
      as: 'owner',
      body: { rules: next },
      headers: { 'if-match': `"${version}"` },
    });
  expect((await save(rules, 0)).status).toBe(200);
  await server.deliver(server.alertPayload());
  return { api, server, save };
}

test('a rule opens a finding and proposes its runbook, and an invalid rule is not saved', async () => {
  const { api, server, save } = await setUp();
  const problem = expectProblem(await save([{ ...rule, log: 'cache' }], 1), 400, 'InvalidInput');
  expect(problem.detail).toContain('rule cold-cache: counterexamples.0 matches');
  await server.nextRequest();
  const finding = (await server.incident()).diagnosis?.findings.find(({ cause }) => cause.id === 'rule.cold-cache');
  expect(finding?.actions[0]?.message).toContain('Follow runbook warm');
  await expectExportToMatch(server);
  const request = await server.nextRequest();
  expect(JSON.stringify(await server.call('GET', `incidents/${request.incident}`))).toMatch(
    /% loaded\)\. There is also a fix for .*OOMKilled/,
  );
  await server.answer(request);
  await server.until('the write', async () => api.listWrites()[0]);
  expect(api.listWrites()).toEqual(['POST /warm']);
  const { body } = await save([rule, { ...rule, id: 'typo', runbook: 'wram' }], 1);
  expect(body.warnings).toEqual(['Rule typo names the runbook wram, which does not exist.']);
});

test('a rule on a ready workload escalates with its advice and runbook', async () => {
  const busy = { ...rule, runbook: 'https://wiki.test/busy', log: 'requests in', examples: ['9 requests in 15 s'] };
  const server = await startRunbookServer({
    scenario: 'demo-healthy',
    config: (defaults) => ({ ...defaults, rules: { rules: [busy] } }),
  });
  await server.call('POST', 'incidents', { title: 'Slow', cluster: 'demo', namespace: 'shop', workload: 'search' });
  const { reason } = await server.until('the end', () => findEndedIncident(server));
  expect(reason).toContain('Follow runbook https://wiki.test/busy - Load it from the peer.');
});

test.each([
  ['only in the old pods', { kind: 'Pod', condition: 'object.metadata.?annotations.orValue({}).size() == 0' }, true],
  ['in the new pods too', { log: 'requests' }, false],
] as const)('after its runbook restarts a workload, a rule that matches %s', async (_, test, isRecovered) => {
  const server = await startRunbookServer({
    scenario: 'demo-healthy',
    config: (defaults) => ({
      ...defaults,
      recovery: { ...defaults.recovery, alertResolveSeconds: 0 },
      rules: { rules: [{ ...rule, log: undefined, ...test }] },
    }),
  });
  await server.activate('{ name: warm, title: Restart, steps: [{ name: Restart, uses: workload.restart }] }');
  await server.call('POST', 'incidents', { title: 'Slow', cluster: 'demo', namespace: 'shop', workload: 'search' });
  await server.answer(await server.nextRequest());
  if (isRecovered) await server.finish();
  else expect(JSON.stringify(await server.nextRequest())).toContain('the original problem is still present');
});

const autoApprovals: Record<string, Configure> = {
  'the policy': (defaults) => {
    const flags = {
      can_auto_apply: true,
      requires_approval: false,
      notification_required: false,
      rollback_required: false,
    };
    const policy = { ...defaults.policy, conditions: [], order: [], resolution_requires_approval: false };
    const bands = { ...policy.bands, [policy.defaultBand]: flags };
    return { ...defaults, policy: { ...policy, bands }, autonomy: { ...defaults.autonomy, minConfidence: 0 } };
  },
  autonomy: (defaults) => ({
    ...defaults,
    autonomy: {
      ...defaults.autonomy,
      minConfidence: 0,
      bands: Object.keys(defaults.policy.bands),
      alwaysSafe: [{ action: 'runbook.warm' }],
    },
  }),
};

test.each(Object.entries(autoApprovals))('%s approves a runbook, but not if a rule selected it', async (_, config) => {
  const match = { alerts: ['Kube*'] };
  const byAlert = await setUp({ match }, config, []);
  await byAlert.server.until('the write', async () => byAlert.api.listWrites()[0]);

  const { api, server } = await setUp({ match }, config);
  await server.nextRequest();
  expect((await server.incident()).runbook?.name).toBe('warm');
  expect(api.listWrites()).toEqual([]);
});

test("a runbook's own conditions cannot select it by a rule's cause", async () => {
  const { server } = await setUp({ match: { causes: ['rule.cold-cache'] } }, undefined, [
    { ...rule, runbook: 'other' },
  ]);
  await server.nextRequest();
  expect((await server.incident()).runbook).toBeUndefined();
});

test.each([
  ['deleted', []],
  ['changed', [{ ...rule, log: 'warming cache' }]],
])('nothing runs if the rule was %s while its plan waited', async (change, rules) => {
  const { api, server, save } = await setUp();
  const request = await server.nextRequest();
  await save(rules, 1);
  await server.answer(request);
  const incident = await server.until('the end', () => findEndedIncident(server));
  expect(incident).toMatchObject({ status: 'escalated', reason: expect.stringContaining(`was ${change}`) });
  expect(api.listWrites()).toEqual([]);
});
