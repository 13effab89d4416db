// @module-tag slow
// What a request says about its approval is derived from the present state, and a rejection outlasts its investigation.

import { expect, test } from 'vitest';
import { formatIncident } from '../../../../src/cli/output/incident.ts';
import type { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { readReport } from '../../../support/aws-reports.ts';
import { findCandidate } from '../../../support/llm/agent-script.ts';
import { startWithModel } from '../../../support/llm/model-server.ts';
import { startReportServer } from '../../../support/server/aws-report.ts';
import { startDemoServer, startOutage } from '../../../support/server/demo.ts';
import { expectProblem, type HttpTestServer } from '../../../support/server/http.ts';
import { cart, startLifecycleServer, unexplained } from '../../../support/server/lifecycle.ts';
import { getDetails } from '../../../support/server/reasoning.ts';
import { findPendingApproval, tenant } from '../../../support/server/test-server.ts';

const freezes = [{ name: 'Sale', timeZone: 'UTC', start: '2000-01-01T00:00', end: '2099-01-01T00:00' }];

async function save(server: HttpTestServer, name: 'policy' | 'workflow', changes: object): Promise<void> {
  const { value, stamp } = await server.ports.settings.read(tenant, name);
  const init = { as: 'owner', body: { ...value, ...changes }, headers: { 'if-match': `"${stamp.version}"` } } as const;
  expect((await server.send('PUT', `/api/v1/settings/${name}`, init)).status).toBe(200);
}

const get = async <T>(server: HttpTestServer, path: string) =>
  (await server.send('GET', `/api/v1/${path}`, { as: 'ada' })).body as T;

async function openRequest() {
  const server = await startLifecycleServer();
  const request = await server.openApprovalRequest();
  return {
    server,
    incident: request.incident,
    show: () => get<ApprovalDetails>(server, `approvals/${request.incident}.${request.id}`),
    approve: (fields: object = {}) =>
      server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash, ...fields } }),
  };
}

test('an approval is refused if a freeze has begun or ended since its review', async () => {
  const { server, show, approve } = await openRequest();
  await save(server, 'policy', { freezes });
  expect((await show()).hold).toMatchObject({ type: 'freeze', freeze: { name: 'Sale' } });
  expect(expectProblem(await approve({ expectedStart: 'now' }), 412, 'PreconditionFailed').detail).toContain('"Sale"');
  await save(server, 'policy', { freezes: [] });
  expect((await show()).hold).toBeUndefined();
  expectProblem(await approve({ expectedStart: 'later' }), 412, 'PreconditionFailed');
  expect((await approve({ expectedStart: 'now' })).status).toBe(200);
});

test('a scheduled plan shows a freeze that is added for its time', async () => {
  const { server, incident, approve } = await openRequest();
  await approve({ runAt: addSeconds(server.now(), 7200) });
  await server.drain();
  const start = addSeconds(server.now(), 3600).slice(0, 16);
  await save(server, 'policy', { freezes: [{ ...freezes[0], start }] });
  const { overview } = await get<IncidentDetails>(server, `incidents/${incident}`);
  expect(overview.next.text).toMatch(/scheduled to start .* will have to wait, because freeze "Sale"/);
});

test('a request has the present quorum, and says why an approval would be refused', async () => {
  const { server, show, approve } = await openRequest();
  await save(server, 'workflow', { approvals: { low: 2, medium: 2, high: 2, critical: 2 } });
  expect(await show()).toMatchObject({ requiredApprovals: 2 });
  await approve();
  expect((await show()).refusals?.approved).toContain('You have already approved');
  await save(server, 'policy', { limits: [{ name: 'Sale', maxWorkloads: 0 }] });
  expect((await show()).refusals?.approved).toContain('the current policy does not allow it');
});

test('after a new investigation, a rejected fix is planned only on request, and is shown with the reason', async () => {
  const server = await startDemoServer();
  await startOutage(server, 'revision');
  const first = await server.until('a request', () => findPendingApproval(server));
  await server.decide(first, {
    as: 'ada',
    body: { verdict: 'rejected', planHash: first.planHash, reason: 'Fixing forward' },
  });
  const settle = () =>
    server.until('an escalation', async () => (await server.incidents()).find(({ status }) => status === 'escalated'));
  await settle();
  server.advance(1);
  await server.send('POST', `/api/v1/incidents/${first.incident}/commands`, {
    as: 'bob',
    body: { command: 'investigate' },
  });
  await settle();
  const { overview, proposals, controls = [] } = await get<IncidentDetails>(server, `incidents/${first.incident}`);
  expect([proposals.length, overview.next.text]).toEqual([1, expect.not.stringContaining('To fix it yourself')]);

  const body = { type: 'plan', id: controls[0]?.id };
  await server.send('POST', `/api/v1/proposals/incidents/${first.incident}`, { as: 'bob', body });
  await server.until('a request', () => findPendingApproval(server));
  const screen = formatIncident(await get(server, `incidents/${first.incident}`), 'mendgate');
  expect(screen.replace(/\s+/g, ' ')).toMatch(/ada rejected this fix before \(.*\): Fixing forward/);
});

test.for(['before', 'after'])('a fix that was rejected %s its value was entered can be asked for', async (when) => {
  const server = await startDemoServer();
  await startOutage(server, 'input');
  const next = () => server.until('a request', () => findPendingApproval(server));
  async function enterValue() {
    const { code, planHash } = await next();
    const body = { action: 'workload.set-env', planHash, inputs: { value: 'eu' } };
    expect((await server.send('POST', `/api/v1/approvals/${code}/alternative`, { as: 'ada', body })).status).toBe(200);
    return next();
  }
  const first = when === 'after' ? await enterValue() : await next();
  await server.decide(first, { as: 'ada', body: { verdict: 'rejected', planHash: first.planHash } });
  await server.until('an escalation', async () =>
    (await server.incidents()).find(({ status }) => status === 'escalated'),
  );

  const { controls = [] } = await get<IncidentDetails>(server, `incidents/${first.incident}`);
  const body = { type: 'plan', id: controls[0]?.id };
  await server.send('POST', `/api/v1/proposals/incidents/${first.incident}`, { as: 'bob', body });
  const { plan } = await get<ApprovalDetails>(server, `approvals/${(await enterValue()).code}`);
  expect([plan.inputs, plan.action.params.value]).toEqual([undefined, 'eu']);
});

test('the incident that takes over the alerts of a merge does not offer their rejected fix', async () => {
  const server = await startLifecycleServer();
  await server.fire(unexplained);
  const target = await server.reach('escalated');
  await server.fire(cart);
  const first = await server.until('a request', () => findPendingApproval(server));
  await server.decide(first, {
    as: 'ada',
    body: { verdict: 'rejected', planHash: first.planHash, reason: 'It leaks' },
  });
  const [rejected] = (await get<IncidentDetails>(server, `incidents/${first.incident}`)).proposals;
  await server.command(first.incident, 'merge', { into: target.id });
  await server.until('its result', async () =>
    (await server.incidents()).find(
      ({ id, investigation, status }) => id === target.id && investigation && status !== 'open',
    ),
  );
  const { incident, overview, proposals } = await get<IncidentDetails>(server, `incidents/${target.id}`);
  expect(incident.diagnosis?.findings[0]?.object.name).toBe('cart');
  expect(proposals.map(({ plan }) => plan.title)).not.toContain(rejected?.plan.title);
  expect(overview.done[0]).toMatch(/was rejected on incident .* by ada: It leaks/);
});

/** Splits an incident into two that ask for the same fix, and rejects that of the first. */
async function rejectOneOfTwo() {
  const server = await startLifecycleServer();
  await server.fire(cart);
  await server.fire({ ...cart, alertname: 'ReplicasMismatch' });
  const first = await server.until('a request', () => findPendingApproval(server));
  const show = (id: string) => get<IncidentDetails>(server, `incidents/${id}`);
  const { body } = await server.command(first.incident, 'split', {
    alerts: [(await show(first.incident)).alerts[0]?.id],
  });
  const target = String(body.id);
  const second = await server.until('a second request', async () => (await show(target)).approvalRequests[0]);
  await server.decide(first, { as: 'ada', body: { verdict: 'rejected', planHash: first.planHash } });
  await server.drain();
  const merge = async () => expect((await server.command(first.incident, 'merge', { into: target })).status).toBe(200);
  return { server, second, merge, show: () => show(target) };
}

test('a merge withdraws the pending plan whose fix was rejected on the other incident', async () => {
  const { merge, show } = await rejectOneOfTwo();
  await merge();
  const { proposals, rejections } = await show();
  expect(proposals[0]).toMatchObject({ status: 'withdrawn', plan: { title: rejections?.[0]?.title } });
});

test('a merge stops such a plan if it has started, but has not written yet', async () => {
  const { server, second, merge, show } = await rejectOneOfTwo();
  await server.decide(second, { as: 'bob', body: { verdict: 'approved', planHash: second.planHash } });
  while ((await show()).incident.status !== 'running') await server.worker.due()[0]?.run();
  await merge();
  await server.drain();
  const { remediations } = await show();
  expect(remediations.find(({ proposal }) => proposal === second.proposal)).toMatchObject({
    outcome: 'refused',
    reason: expect.stringContaining('the same fix was rejected on the merged incident'),
  });
  expect(server.appliedCount()).toBe(0);
});

test('an approver must have seen a rejection that a merge has brought', async () => {
  const { server, merge, show } = await rejectOneOfTwo();
  await merge();
  await server.until('the next investigation', async () => (await show()).incident.status === 'escalated');
  const { incident, controls = [] } = await show();
  const body = { type: 'plan', id: controls[0]?.id };
  await server.send('POST', `/api/v1/proposals/incidents/${incident.id}`, { as: 'bob', body });
  const request = await server.until('a request', () => findPendingApproval(server));
  const approve = (seenComments: number) =>
    server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash, seenComments } });
  expect(formatIncident(await show(), 'mendgate')).not.toContain('may be missing');
  expectProblem(await approve(0), 412, 'PreconditionFailed');
  expect((await approve(incident.comments?.count ?? 0)).status).toBe(200);
});

test('a split keeps a rejection', async () => {
  const server = await startLifecycleServer();
  await server.fire(cart);
  await server.fire({ ...cart, alertname: 'ReplicasMismatch' });
  const first = await server.until('a request', () => findPendingApproval(server));
  await server.decide(first, {
    as: 'ada',
    body: { verdict: 'rejected', planHash: first.planHash, reason: 'It leaks' },
  });
  const { alerts, proposals } = await get<IncidentDetails>(server, `incidents/${first.incident}`);
  await server.command(first.incident, 'split', { alerts: [alerts[0]?.id] });
  const { id } = await server.until('its result', async () =>
    (await server.incidents()).find(({ splitFrom, status }) => splitFrom && status !== 'open'),
  );
  const split = await get<IncidentDetails>(server, `incidents/${id}`);
  expect(split.rejections).toMatchObject([{ by: 'ada', reason: 'It leaks', incident: first.incident }]);
  expect(split.proposals.map(({ plan }) => plan.title)).not.toContain(proposals[0]?.plan.title);
});

test('no title or advice repeats a fix that the model has opposed, or its finding', async () => {
  const reason = 'The node has no memory left.';
  const server = await startWithModel({
    isKnown: true,
    answers: [
      (input) => ({
        title: 'The node is overcommitted',
        plan: [],
        objections: ['128Mi', '256Mi'].map((size) => ({ candidate: findCandidate(input, size), reason })),
      }),
    ],
  });
  await server.finish();
  const { incident, overview } = await getDetails(server);
  const { title, next, also } = overview;
  expect([title, also]).toEqual(['cart: The node is overcommitted', []]);
  expect(next.text).not.toMatch(/yourself|128Mi|256Mi/);
  const postmortem = JSON.stringify(await get(server, `incidents/${incident.id}/postmortem`));
  expect(postmortem).toMatch(/### The node is overcommitted.*No fix was proposed/);
  expect(postmortem).not.toMatch(/### OOMKilled|(?<!objects to ..)Raise the memory limit/);
});

test.for([
  ['release-needs-a-new-secret', /Why .*HOOK_ENCRYPTION_KEY.* Fix /],
  ['dead-letters-after-an-outage', /Why .*503.*until 07:51.* Fix /],
] as const)('the request for %s has the decisive evidence %s', async ([name, expected]) => {
  const server = await startReportServer(readReport(name), { env: {} });
  const screen = formatIncident(await server.investigate(), 'mendgate');
  expect(screen.replace(/\s+/g, ' ')).toMatch(expected);
});
