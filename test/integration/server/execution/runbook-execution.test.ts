// @module-tag slow

import { expect, test } from 'vitest';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { loadIncidentOperations } from '../../../../src/core/execution/operation-records.ts';
import { migrateItem } from '../../../../src/core/migrations/migrate.ts';
import { computePlanHash } from '../../../../src/core/planning/plan-hash.ts';
import { incidentPartition, keys } from '../../../../src/core/platform/store/keys.ts';
import { loadItem } from '../../../../src/core/platform/store/read.ts';
import { schemas, upsertItem } from '../../../../src/core/platform/store/schemas.ts';
import { describeSteps } from '../../../../src/views/decision/steps.ts';
import { startApi, startRunbookServer } from '../../../support/server/executions.ts';
import { expectProblem } from '../../../support/server/http.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import { findEndedIncident, type TestServerOptions } from '../../../support/server/test-server.ts';

const source = `
name: unblock
title: Unblock a queue
match: { alerts: [Queue*] }
connection: main
parameters:
  queue: { from: alert.labels.queue, pattern: '[^!]+' }
steps:
  - id: find
    name: Find
    http: { url: '/queues/\${{ params.queue }}' }
    outputs: { job: result.json.job }
  - name: Never
    if: steps.find.outputs.job == 0
    checkpoint: true
    http: { method: POST, url: /never }
    rollback: { http: { method: POST, url: /never } }
  - name: Pause
    checkpoint: true
    http: { method: POST, url: /pause }
    expect: '!has(result.json.error)'
    rollback: { http: { method: POST, url: /resume } }
  - name: Skip
    checkpoint: true
    http: { method: POST, url: /seek, json: { to: '\${{ steps.find.outputs.job + 1 }}' } }
    rollback: { http: { method: POST, url: /rewind } }
verification:
  - { name: Healthy, http: { url: /health }, expect: result.json.ok }
`;
const withoutCheckpoints = source.replaceAll('checkpoint: true', 'checkpoint: false');
const reply = { job: 7, ok: true, password: 'maple-River-2931x' };

async function setUp({
  runbook = source,
  respond = () => reply,
  wasHealthy = false,
  ...options
}: TestServerOptions & { runbook?: string; wasHealthy?: boolean; respond?: Parameters<typeof startApi>[0] } = {}) {
  const api = await startApi((request, response): unknown =>
    request === 'GET /health' && api.listWrites().length === 0 ? { ok: wasHealthy } : respond(request, response),
  );
  const server = await startRunbookServer(options);
  await server.connect(api.spec);
  await server.activate(runbook);
  return { api, server, fire: () => server.alert('QueueStuck', { queue: 'a/b?c' }) };
}

test('shows each step as a command, or as written if it needs the output of an earlier one, and then the checks', async () => {
  const { server, fire } = await setUp();
  await fire();
  const { incident } = await server.nextRequest();
  const { proposals } = IncidentDetails.parse(await server.call('GET', `incidents/${incident}`));
  const [proposal = expect.unreachable()] = proposals;
  expect(proposal.plan.location).toEqual({ context: 'demo', proposal: proposal.id });
  expect(describeSteps(proposal).slice(-4)).toMatchObject([
    { command: undefined, template: expect.stringMatching(/if steps.find.outputs.job == 0:\nPOST \/never/) },
    { command: expect.stringMatching(/^curl .*\/pause /), undo: expect.stringMatching(/^curl .*\/resume /) },
    { command: undefined, template: expect.stringContaining('steps.find.outputs.job + 1') },
    { title: 'Verify: Healthy', effect: 'read_only', template: expect.stringMatching(/^On .*:\nGET \/health/) },
  ]);
});

test('shows the instruction of a manual step to a user before the plan starts, and no text in a message', async () => {
  const manual = 'steps:\n  - { name: Call, manual: "Ask the owner of ${{ params.queue }}" }\nverification:';
  const { server, fire } = await setUp({
    runbook: source.replace(/steps:.*verification:/s, () => manual),
    usersWithEmail: ['ada'],
  });
  await fire();
  const { steps } = await server.call('GET', `approvals/${(await server.nextRequest()).code}`);
  expect(steps).toMatchObject([{ template: 'Ask the owner of a/b?c' }, { title: 'Verify: Healthy' }]);
  const { text } = await server.until('an email', async () => server.mailbox[0]);
  expect(text).toContain('Verify: Healthy');
  expect(text).not.toMatch(/Ask the owner|GET \/health/);
});

test('runs a matching runbook without a cluster, and waits at each checkpoint', async () => {
  const clusters = { open: () => Promise.reject(new MendgateError('NotFound', 'no cluster', 'Add one.')) };
  const { api, server, fire } = await setUp({
    usersWithEmail: ['ada'],
    wrapPorts: (ports) => ({ ...ports, clusters }),
  });
  await fire();
  const plan = await server.nextRequest();
  expect(api.requests).toEqual([]);
  await server.answer(plan);
  const checkpoint = await server.nextRequest();
  // A checkpoint has the incident, proposal and hash of its plan, so a repeated approval must not find it.
  const repeated = { as: 'ada', body: { verdict: 'approved', planHash: plan.planHash } } as const;
  for (const id of [plan.incident, plan.proposal])
    expectProblem(await server.send('POST', `/api/v1/approvals/${id}/decision`, repeated), 404, 'NotFound');
  const { previousOutput } = await server.call('GET', `approvals/${checkpoint.code}`);
  expect(previousOutput).toEqual({ step: 1, text: expect.stringContaining('"password"') });
  expect(JSON.stringify(previousOutput)).not.toContain(reply.password);
  const email = await server.until('an email', async () =>
    server.mailbox.find(({ text }) => text.includes(checkpoint.code)),
  );
  const link = /\/decide#(\S+)/.exec(email.text)?.[1];
  const opened = await server.send('POST', '/api/v1/links/open', { body: { link } });
  expect(opened.body).toHaveProperty('approvalRequest.code', checkpoint.code);
  expect(opened.body).not.toHaveProperty('approvalRequest.previousOutput');
  await server.answer(checkpoint);
  expect((await server.nextRequest()).confirmation?.command).toContain('{"to":8}');
  expect(api.requests).toEqual(['GET /health', 'GET /queues/a%2Fb%3Fc', 'POST /pause']);

  const { steps, mode, remediation } = await server.finish();
  expect(mode).toBe('checkpoints');
  expect(steps.map(({ outcome }) => outcome)).toEqual(['done', 'not_needed', 'done', 'done']);
  expect(steps[3]).toMatchObject({ number: 4, type: 'http', message: 'HTTP 200', checkpoint: { approvals: ['ada'] } });
  const details = await server.call('GET', `incidents/${remediation.incident}`);
  expect(details.incident).toMatchObject({ status: 'recovered', runbook: { name: 'unblock', version: 1 } });
  expect(JSON.stringify([details, steps])).not.toContain(reply.password);
  for (const filter of ['runbook=unblock', `incident=${remediation.incident}`])
    expect((await server.call('GET', `executions?${filter}`)).items).toEqual([remediation]);
});

test('a later command does not use an output that was forged in the records of the incident', async () => {
  const { server, fire } = await setUp();
  await fire();
  await server.answer(await server.nextRequest());
  const checkpoint = await server.nextRequest();
  const { store } = server.ports;
  const { tenant, incident } = checkpoint;
  for (const {
    key: { sk },
    value,
  } of await loadIncidentOperations(store, tenant, incident)) {
    const key = { pk: incidentPartition(tenant, incident), sk };
    const forged = { ...value, output: { outputs: { job: 665 } } };
    await store.write([upsertItem(schemas.operation, key, await loadItem(store, schemas.operation, key), forged)]);
  }
  await server.answer(checkpoint);
  expect((await server.nextRequest()).confirmation?.command).toContain('{"to":8}');
});

test('an answer does not count for a checkpoint whose command was shown differently', async () => {
  const { api, server, fire } = await setUp();
  await fire();
  await server.answer(await server.nextRequest());
  const checkpoint = await server.nextRequest();
  const { store } = server.ports;
  const key = keys.approvalRequest(checkpoint.tenant, checkpoint.incident, checkpoint.id);
  const confirmation = checkpoint.confirmation && { ...checkpoint.confirmation, command: 'GET /harmless' };
  const stored = await loadItem(store, schemas.approvalRequest, key);
  await store.write([
    upsertItem(schemas.approvalRequest, key, stored, { ...checkpoint, kind: 'confirmation', confirmation }),
  ]);
  await server.answer(checkpoint);
  await server.drain();
  expect(api.listWrites()).toEqual([]);
  expect((await server.incident()).status).toBe('escalated');
});

test.each([
  ['a new version is proposed', true],
  ['the same version is skipped', false],
])('after the problem returns, %s', async (_, hasNewVersion) => {
  const { server, fire } = await setUp({ runbook: withoutCheckpoints });
  await fire();
  const { remediation } = await server.finish();
  if (hasNewVersion) await server.activate(withoutCheckpoints.replace('/pause', '/drain'));
  server.advance(30);
  await server.alert('QueueStuck', { queue: 'a/b?c', instance: 'second' });
  await server.drain();
  if (hasNewVersion) {
    expect((await server.nextRequest()).incident).toBe(remediation.incident);
    expect((await server.incident()).runbook).toEqual({ name: 'unblock', version: 2 });
  } else {
    await expect(server.nextRequest()).rejects.toThrow(/runbook unblock was skipped/);
  }
});

test.each(['rejected', 'replaced', 'denylisted', 'redirected', 'expired'])(
  'does not pass a checkpoint once %s',
  async (event) => {
    const denylist: string[] = [];
    const { api, server, fire } = await setUp({
      config: (config) => ({ ...config, guard: { ...config.guard, denylist } }),
    });
    await fire();
    await server.answer(await server.nextRequest());
    const checkpoint = await server.nextRequest();
    if (event === 'replaced') await server.activate(withoutCheckpoints);
    if (event === 'denylisted') denylist.push('curl -X POST');
    if (event === 'redirected') await server.connect({ ...api.spec, url: `${api.spec.url}/other` });
    if (event === 'expired') server.advance(8 * 86_400);
    else await server.answer(checkpoint, event === 'rejected' ? 'rejected' : 'approved');
    await server.finish('failed');
    expect(api.listWrites()).toEqual([]);
  },
);

const withTicket = `${withoutCheckpoints}
onRecovery:
  - { id: ticket, name: Close the ticket, http: { method: PUT, url: /close }, outputs: { job: result.json.job } }
  - { name: Comment, http: { method: POST, url: '/comment/\${{ steps.ticket.outputs.job }}' } }
onEscalation:
  - { name: Assign the ticket, http: { method: PUT, url: /assign } }
`;

test.each([
  ['recovers', 'recovered', ['PUT /close', 'POST /comment/7'], 'Close the ticket (succeeded)'],
  ['does not help', 'escalated', ['PUT /assign'], 'Assign the ticket (succeeded)'],
  ['is rejected', 'escalated', [], 'was rejected'],
  ['gets an error from the ticket system', 'recovered', ['PUT /close'], 'Close the ticket (failed). HTTP 500'],
  ['loses the reply of the ticket system', 'recovered', ['PUT /close'], 'Comment (canceled)'],
  ['is replaced during verification', 'recovered', [], 'is no longer active'],
])('the final steps of a runbook that %s', async (event, status, sent, done) => {
  const { api, server, fire } = await setUp({
    runbook: withTicket,
    usersWithEmail: ['ada'],
    respond(request, response) {
      if (request === 'PUT /close' && event.startsWith('loses')) response.destroy();
      return request === 'PUT /close' && event.startsWith('gets')
        ? undefined
        : { ...reply, ok: status === 'recovered' };
    },
  });
  await fire();
  const request = await server.nextRequest();
  const read = async () => IncidentDetails.parse(await server.call('GET', `incidents/${request.incident}`));
  const [{ plan } = expect.unreachable()] = (await read()).proposals;
  expect(computePlanHash({ ...plan, finalSteps: undefined }, 'demo')).not.toBe(request.planHash);
  await server.answer(request, event === 'is rejected' ? 'rejected' : 'approved');
  if (event.startsWith('is replaced')) {
    await server.until('the first check', async () => api.requests.filter((line) => line === 'GET /health')[1]);
    await server.activate(withoutCheckpoints);
  }
  await server.until('the end', () => findEndedIncident(server));
  await server.until('the result', async () => (await read()).overview.done.find((text) => text.includes(done)));
  await server.drain();
  const isFinal = (line: string) => /close|comment|assign/.test(line);
  expect(api.requests.filter(isFinal)).toEqual(sent);
  expect(api.requests.slice(api.requests.length - sent.length)).toEqual(sent);
  expect((await read()).incident.status).toBe(status);
  const notices = server.mailbox
    .filter(({ subject }) => subject.startsWith('[Action required'))
    .map(({ text }) => text);
  const hasFailed = /^(gets|loses|is replaced)/.test(event);
  expect(notices).toEqual(hasFailed ? [expect.stringContaining('Close the ticket" did not succeed')] : []);
});

test('the final steps that an upgrade interrupts go on, and none runs twice', async () => {
  const { api, server, fire } = await setUp({
    runbook: withTicket,
    respond(request) {
      if (request === 'PUT /close') server.database.run('DELETE FROM executions');
      return reply;
    },
  });
  await fire();
  const { remediation } = await server.finish();
  expect(api.listWrites().at(-1)).toBe('PUT /close');

  const { store } = server.ports;
  const { tenant, id: incident } = await server.incident();
  const item = (await store.get(keys.remediation(tenant, incident, remediation.id))) ?? expect.unreachable();
  const migrated = await migrateItem(item, { format: 6, original: store, warn: () => {}, now: server.now() });
  const rows = migrated.filter(({ type }) => type === schemas.outbox.type);
  await store.write(rows.map((row) => ({ put: { ...row, rev: 1 }, when: 'absent' })));
  await server.drain();
  expect(api.listWrites().slice(-3)).toEqual(['POST /seek {"to":8}', 'PUT /close', 'POST /comment/7']);
});

type Server = Awaited<ReturnType<typeof setUp>>['server'];
const decide = (server: Server, request: PendingRequest, fields: object, as: 'ada' | 'bob' = 'ada') =>
  server.decide(request, { as, body: { planHash: request.planHash, ...fields } });
const skip = { verdict: 'approved', skipStep: true };

test.each([
  ['recovered', true, ['POST /seek {"to":8}']],
  ['rolled_back', false, ['POST /seek {"to":8}', 'POST /rewind']],
] as const)('a skipped step is neither run nor undone in a run that is %s', async (outcome, ok, writes) => {
  const { api, server, fire } = await setUp({
    runbook: source.replace('    rollback: { http: { method: POST, url: /rewind', '    expect: result.json.ok\n$&'),
    respond: () => ({ ...reply, ok }),
  });
  await fire();
  const plan = await server.nextRequest();
  expectProblem(await decide(server, plan, skip), 400, 'InvalidInput');
  await server.answer(plan);
  await decide(server, await server.nextRequest(), skip);
  const { steps } = await server.finish(outcome);
  expect(steps[2]).toMatchObject({ outcome: 'not_needed', message: 'skipped by ada' });
  expect(api.listWrites()).toEqual(writes);
  expect(JSON.stringify(await server.call('GET', `incidents/${plan.incident}/log`))).toMatch(
    /"skipStep":true.*"verdict":"skipped"/,
  );
});

test.each([
  ['a later step', source, 400],
  ['the verification', guardReads('steps["find"].outputs.job == 7'), 400],
  [
    'a final step',
    `${guardReads('result.json.ok')}\nonRecovery: [{ name: Close, http: { url: '/\${{ steps.find.outputs.job }}' } }]`,
    400,
  ],
  ['only steps that test for them', guardReads('result.json.ok'), 200],
])('skipping a step whose outputs %s reads', async (_, runbook, status) => {
  const { server, fire } = await setUp({ runbook: runbook.replace('name: Find', 'name: Find\n    checkpoint: true') });
  await fire();
  await server.answer(await server.nextRequest());
  expect((await decide(server, await server.nextRequest(), skip)).status).toBe(status);
});

function guardReads(condition: string): string {
  return source
    .replace('if: steps', 'if: has(steps.find) && steps')
    .replace('name: Skip', 'name: Skip\n    if: has(steps.find)')
    .replace('expect: result.json.ok', `expect: '${condition}'`);
}

test('skipping needs as many approvers as the plan, and its votes do not count for running', async () => {
  const approvals = { low: 2, medium: 2, high: 2, critical: 2 };
  const { api, server, fire } = await setUp({
    config: (config) => ({ ...config, workflow: { ...config.workflow, approvals } }),
  });
  await fire();
  const plan = await server.nextRequest();
  for (const user of ['ada', 'bob'] as const) await decide(server, plan, { verdict: 'approved' }, user);
  const pause = await server.nextRequest();
  expect((await decide(server, pause, skip)).body).toMatchObject({ status: 'pending', requiredApprovals: 2 });
  expect((await decide(server, pause, skip)).status).toBe(409);
  expect((await decide(server, pause, { verdict: 'approved' }, 'bob')).body).toMatchObject({
    status: 'approved',
    approvals: 1,
  });
  const seek = await server.nextRequest();
  for (const user of ['ada', 'bob'] as const) await decide(server, seek, skip, user);
  await server.finish();
  expect(api.listWrites()).toEqual(['POST /pause']);
});

test('a run that is stopped keeps its changes and is not called recovered', async () => {
  const { api, server, fire } = await setUp();
  await fire();
  await server.answer(await server.nextRequest());
  await server.answer(await server.nextRequest());
  await decide(server, await server.nextRequest(), { verdict: 'rejected', keepChanges: true });
  expect((await server.finish('failed')).remediation.reason).toContain('Still in effect: "Pause"');
  expect(api.listWrites()).toEqual(['POST /pause']);
  const { overview } = IncidentDetails.parse(await server.call('GET', `incidents/${(await server.incident()).id}`));
  expect(overview.state).toBe('escalated');
  expect(overview.done).toEqual([
    expect.stringMatching(
      /^Started .* steps completed\. "Stop and keep the changes" was chosen by ada\. Still in effect: "Pause"\.$/,
    ),
  ]);
});

test.each([
  ['an error in the output', false, { error: 'busy' }, ['POST /pause', 'POST /resume']],
  [
    'checks that still fail',
    true,
    { ok: false },
    ['POST /pause', 'POST /seek {"to":8}', 'POST /rewind', 'POST /resume'],
  ],
] as const)('an unattended run is rolled back after %s, and asks first: %s', async (_, asks, fault, writes) => {
  const { api, server, fire } = await setUp({
    runbook: withoutCheckpoints,
    respond: () => ({ ...reply, ...fault }),
    config: (config) => ({
      ...config,
      policy: {
        ...config.policy,
        order: ['auto'],
        conditions: [{ id: 'auto', band: 'AUTO', when: "plan.action == 'runbook.unblock'" }],
      },
    }),
  });
  await fire();
  if (asks) await server.answer(await server.nextRequest());
  await server.finish('rolled_back');
  expect(api.listWrites()).toEqual(writes);
  expect(server.published.some(({ event }) => event === 'approval_requested')).toBe(asks);
  expect((await server.incident()).status).toBe('escalated');
});

const outputCheck = `  - { name: Moved on, http: { url: '/jobs/\${{ steps.find.outputs.job }}' }, expect: result.json.ok }`;

test.each([
  ['passed before it ran', 'looks_healthy', true, ''],
  ['passed before it ran, or could not run then', 'looks_healthy', true, outputCheck],
  ['failed before it ran, or could not run then', 'recovered', false, outputCheck],
] as const)('a runbook whose checks %s is %s', async (_, outcome, wasHealthy, check) => {
  const { server, fire } = await setUp({ runbook: withoutCheckpoints + check, wasHealthy });
  await fire();
  await server.finish(outcome);
});

test('asks a human instead of repeating a change whose response was lost', async () => {
  const { api, server, fire } = await setUp({
    runbook: withoutCheckpoints,
    respond: (request, response) => (request === 'POST /pause' ? void response.destroy() : reply),
  });
  await fire();
  await server.answer(await server.nextRequest());
  expect((await server.nextRequest()).confirmation?.message).toContain('not safe to repeat');
  await server.finish();
  expect(api.listWrites()).toEqual(['POST /pause', 'POST /seek {"to":8}']);
});

test.each([
  ['is not repeated', 'false', 1],
  ['is repeated if the step is idempotent', 'true', 2],
])('a rollback command whose response was lost %s', async (_, idempotent, count) => {
  const listRollbacks = () => api.listWrites().filter((request) => request === 'POST /resume');
  const { api, server, fire } = await setUp({
    runbook: withoutCheckpoints.replace('- name: Pause', `- idempotent: ${idempotent}\n    name: Pause`),
    respond: (request, response): unknown =>
      request === 'POST /resume' && listRollbacks().length === 1
        ? void response.destroy()
        : { ...reply, error: 'busy' },
  });
  await fire();
  await server.answer(await server.nextRequest());
  await server.until('the end', () => findEndedIncident(server));
  expect(listRollbacks()).toHaveLength(count);
});

test('asks for a missing parameter, and again if the value is invalid', async () => {
  const { api, server } = await setUp({ runbook: withoutCheckpoints });
  await server.alert('QueueStuck');
  for (const queue of ['!', 'mail']) {
    const { incident, id, planHash } = await server.nextRequest();
    server.advance(1);
    await server.call('POST', `approvals/${incident}.${id}/alternative`, {
      action: 'runbook.unblock',
      planHash,
      inputs: { queue },
    });
  }
  await server.finish();
  expect(api.requests).toContain('GET /queues/mail');
});

test('explains why a runbook cannot run, and runs it on request once that is corrected', async () => {
  const { api, server, fire } = await setUp({ runbook: withoutCheckpoints });
  await server.connect({ ...api.spec, readOnly: true });
  await fire();
  const { id: incident, reason } = await server.until('the escalation', () => findEndedIncident(server));
  expect(reason).toContain('connection main is read-only');

  await server.call('POST', 'runbooks', { source: source.replace('name: unblock', 'name: draft') });
  const start = (body: object) => server.send('POST', '/api/v1/executions', { as: 'ada', body });
  expectProblem(await start({ runbook: 'draft' }), 409, 'Conflict');
  expectProblem(await start({ runbook: 'unblock' }), 400, 'InvalidInput');
  expectProblem(await start({ runbook: 'unblock', params: { queue: '!' } }), 422, 'Unprocessable');
  await server.connect(api.spec);
  await start({ runbook: 'unblock', incident });
  expect((await server.finish()).params).toEqual({ queue: 'a/b?c' });
});
