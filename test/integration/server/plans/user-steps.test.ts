import { Ajv2020 } from 'ajv/dist/2020.js';
import { describe, expect, test } from 'vitest';
import { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { copyAsJson } from '../../../../src/contracts/common/json.ts';
import { addSeconds, secondsBetween } from '../../../../src/contracts/common/time.ts';
import { compareOperations } from '../../../../src/contracts/remediation/remediation.ts';
import { leaveToUser } from '../../../../src/contracts/remediation/step.ts';
import { formatApprovalName, getApprovalRequest, requireProposal } from '../../../../src/core/approvals/requests.ts';
import { toRequestFields } from '../../../../src/core/approvals/views.ts';
import { loadEpisodes } from '../../../../src/core/learning/memory.ts';
import { isSuspended } from '../../../../src/core/learning/suspensions.ts';
import { buildReplacements } from '../../../../src/core/migrations/migrate.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import type { Item } from '../../../../src/core/platform/ports/storage.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { loadItem } from '../../../../src/core/platform/store/read.ts';
import { anyRequest, schemas, toItem } from '../../../../src/core/platform/store/schemas.ts';
import { paste } from '../../../support/process/shell.ts';
import { unpackRelease } from '../../../support/releases/releases.ts';
import { expectProblem } from '../../../support/server/http.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import { addPreparation, allowPreparation, breakWeb, emptyCache, withSteps } from '../../../support/server/plans.ts';
import { type TestServer, tenant } from '../../../support/server/test-server.ts';
import { inAssistantMode, startUserStepServer, withoutWriteAccess } from '../../../support/server/user-steps.ts';

const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' } as const;

const setMemoryLimit = ({ demo }: TestServer, value: string) =>
  demo
    .cluster('executor')
    .patch(cart, [{ op: 'replace', path: '/spec/template/spec/containers/0/resources/limits/memory', value }], {
      dryRun: false,
      manager: 'kubectl-edit',
    });

const reload = async ({ ports }: TestServer, request: PendingRequest) =>
  toRequestFields((await getApprovalRequest(ports.store, tenant, formatApprovalName(request))).value);

const pass = (server: TestServer, seconds: number) => {
  const end = addSeconds(server.now(), seconds);
  return server.until(`${seconds} seconds`, async () => server.now() >= end || undefined);
};

function resolveAlerts(server: Awaited<ReturnType<typeof startUserStepServer>>) {
  // An alert that resolves within the group wait would only close its incident.
  server.advance(20);
  const payload = server.alertPayload() as { alerts: object[] };
  const alerts = payload.alerts.map((alert) => ({ ...alert, status: 'resolved', endsAt: server.now() }));
  return server.deliver({ ...payload, status: 'resolved', alerts });
}

const withCommand = (ports: Ports) => withSteps(ports, emptyCache);

async function beginFreeze(server: Awaited<ReturnType<typeof startUserStepServer>>) {
  const { value, stamp } = await server.ports.settings.read(tenant, 'policy');
  const freezes = [{ name: 'launch', timeZone: 'UTC', start: '2000-01-01T00:00', end: '2099-01-01T00:00' }];
  const headers = { 'if-match': `"${stamp.version}"` };
  await server.send('PUT', '/api/v1/settings/policy', { as: 'owner', body: { ...value, freezes }, headers });
}

describe('a suggested plan', () => {
  test.for([
    ['in Assistant mode', { config: inAssistantMode }],
    ['without write access', { wrapPorts: withoutWriteAccess }],
  ] as const)('is noticed and verified after a user has run it %s', async ([_, options]) => {
    const server = await startUserStepServer(options);
    const request = await server.openApprovalRequest();
    expect([request.kind, (await server.incident()).status]).toEqual(['suggestion', 'waiting']);
    await server.runSteps(request);
    expect((await server.untilEnded()).status).toBe('recovered');
    expect(server.listEvents('steps_observed')).toHaveLength(1);
    expect(server.listOwnWrites()).toEqual([]);
    // The user may still report it with the code that they were shown.
    const late = { as: 'ada', body: { planHash: request.planHash } } as const;
    expect((await server.send('POST', `/api/v1/approvals/${request.code}/report`, late)).body.status).toBe('done');
  });

  test('cannot be approved, and only an approver can report it', async () => {
    const server = await startUserStepServer();
    const request = await server.openApprovalRequest();
    const approval = { verdict: 'approved', planHash: request.planHash, confirm: true };
    expectProblem(await server.decide(request, { as: 'owner', body: approval }), 409, 'Conflict');
    expectProblem(await server.report(request, 'vera'), 403, 'Forbidden');
    expect((await server.report(request, 'ada', { planHash: 'f'.repeat(64) })).status).toBeGreaterThanOrEqual(400);
    await pass(server, 20);
    expect([(await reload(server, request)).status, server.appliedCount()]).toEqual(['pending', 0]);
  });

  test('still shows its command after a report, until the change arrives', async () => {
    const server = await startUserStepServer();
    const request = await server.openApprovalRequest();
    const readSteps = async () =>
      (await server.send('GET', `/api/v1/approvals/${request.code}`, { as: 'ada' })).body.steps;
    await server.report(request, 'ada');
    await pass(server, 10);
    expect(await readSteps()).toMatchObject([{ hasRun: false, command: expect.stringContaining('kubectl') }]);
    await server.runSteps(request);
    await pass(server, 20);
    expect(await readSteps()).toEqual([expect.not.objectContaining({ command: expect.anything() })]);
  });

  test('is suggested again at once, as the same attempt, if the change that a user has reported never arrives', async () => {
    const server = await startUserStepServer({
      config: (all) => inAssistantMode({ ...all, workflow: { ...all.workflow, maxAttempts: 1 } }),
    });
    const request = await server.openApprovalRequest();
    await server.report(request, 'ada');
    const next = await server.untilNextRequest(request);
    const withdrawnAt = server.listEvents('plan_invalidated')[0]?.at ?? '';
    expect([next.kind, secondsBetween(withdrawnAt, next.openedAt) < 5]).toEqual(['suggestion', true]);
    expect((await reload(server, request)).withdrawnBecause).toBe(
      'the change that ada reported did not reach Deployment cart',
    );
    expect(server.listEvents('verification_completed')).toEqual([]);
  });

  test('is looked at less often the longer its remediation has waited, also after it was suggested again', async () => {
    const server = await startUserStepServer();
    const first = await server.openApprovalRequest();
    server.advance(1500);
    await server.report(first, 'ada');
    const next = await server.untilNextRequest(first);
    await pass(server, 60);
    // Each look renews the token. In the first minute of a remediation, there are twelve.
    expect((await reload(server, next)).generation).toBeLessThan(7);
  });

  test('is withdrawn with the reason when its target is edited in another way', async () => {
    const server = await startUserStepServer();
    const request = await server.openApprovalRequest();
    await setMemoryLimit(server, '70Mi');
    await server.until('the withdrawal', async () => (await reload(server, request)).withdrawnBecause);
    expect((await reload(server, request)).withdrawnBecause).toMatch(/cart was edited in another way/);
    expect(expectProblem(await server.report(request, 'ada'), 409, 'Conflict').detail).toMatch(/edited in another way/);
  });

  test('gives way to a fix with a value of the user, which gets the verdict instead', async () => {
    const server = await startUserStepServer();
    await server.openApprovalRequest();
    await setMemoryLimit(server, '512Mi');
    expect((await server.untilEnded()).status).toBe('recovered');
    expect(server.listEvents('approval_requested')).toHaveLength(1);
  });

  test('gets its verdict if the alert resolves before Mendgate has seen the change', async () => {
    const server = await startUserStepServer();
    const request = await server.openApprovalRequest();
    await server.runSteps(request);
    await resolveAlerts(server);
    expect((await server.untilEnded()).status).toBe('recovered');
  });

  test('escalates the incident if nobody runs it, and does not fill the audit log while it waits', async () => {
    const server = await startUserStepServer({
      config: (all) => {
        const approvalTimeoutSeconds = { low: 600, medium: 600, high: 600, critical: 600 };
        return inAssistantMode({ ...all, workflow: { ...all.workflow, approvalTimeoutSeconds, reminderSeconds: [] } });
      },
    });
    await server.openApprovalRequest();
    const entries = server.published.length;
    const { status, reason } = await server.untilEnded();
    expect([status, reason]).toEqual(['escalated', expect.stringMatching(/nobody ran the suggested plan/i)]);
    expect(server.published.length - entries).toBeLessThan(15);
  });
});

describe('a suggested plan of which a user has run only the first step', () => {
  async function runFirstStep() {
    const server = await startUserStepServer({
      config: inAssistantMode,
      wrapPorts: (ports) =>
        withSteps(ports, async (steps, cluster) => {
          const all = await addPreparation(steps, cluster);
          return all.filter(({ type }) => type === 'kubernetes.patch').reverse();
        }),
    });
    const request = await server.openApprovalRequest();
    await server.runSteps({ ...request, userSteps: { direction: 'forward', positions: [0] } });
    return { server, request };
  }

  test('stays open although the diagnosis changes, and asks only for the rest', async () => {
    const { server, request } = await runFirstStep();
    await pass(server, 150);
    const { body } = await server.send('GET', `/api/v1/approvals/${request.code}`, { as: 'ada' });
    expect(body).toMatchObject({ status: 'pending', steps: [{ hasRun: true }, { hasRun: false, asked: 'forward' }] });
  });

  test('is not verified as a whole if the user reports all of it', async () => {
    const { server, request } = await runFirstStep();
    await server.report(request, 'ada');
    const { detail } = await server.until('its end', async () => server.listEvents('execution_finished')[0]);
    expect(detail).toMatchObject({ verdict: 'partial', message: expect.stringContaining('did not reach') });
  });
});

test('an object of the same name that somebody else has created is not taken for the planned one', async () => {
  const server = await startUserStepServer({
    config: inAssistantMode,
    wrapPorts: (ports) =>
      withSteps(ports, async (steps, cluster) => (await addPreparation(steps, cluster)).slice(0, 1)),
  });
  const request = await server.openApprovalRequest();
  const metadata = { namespace: 'shop', name: 'extra' };
  const other = { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [{ port: 81 }] } };
  await server.demo.cluster('executor').create(other, { dryRun: false, manager: 'kubectl-create' });
  await pass(server, 10);
  expect((await reload(server, request)).withdrawnBecause).toBe('another client has already created Service extra');
});

test('a report does not stand in for a change while the read of its target fails', async () => {
  let isDown = false;
  const timeOut = () => Promise.reject(new MendgateError('Unavailable', 'the request timed out', 'Try again.'));
  const server = await startUserStepServer({
    config: inAssistantMode,
    wrapPorts: (ports) => ({
      ...ports,
      clusters: { open: (...args) => (isDown ? timeOut() : ports.clusters.open(...args)) },
    }),
  });
  const request = await server.openApprovalRequest();
  isDown = true;
  await server.report(request, 'ada');
  await pass(server, 15);
  isDown = false;
  await server.untilNextRequest(request);
  expect(server.listEvents('execution_finished')).toEqual([]);
});

describe('a command whose effect Mendgate cannot see', () => {
  test('is reported once, and its output is masked and shortened', async () => {
    const server = await startUserStepServer({ wrapPorts: withCommand });
    const request = await server.openApprovalRequest();
    await setMemoryLimit(server, '512Mi');
    const output = `connected to postgres://app:hunter2hunter2@db/app\n${'row\n'.repeat(10_000)}done`;
    expect((await server.report(request, 'ada', { output })).status).toBe(200);
    expect((await server.report(request, 'ada', { output: 'again' })).status).toBe(200);
    expectProblem(await server.report(request, 'bob'), 409, 'Conflict');

    expect((await server.untilEnded()).status).toBe('recovered');
    const stored = (await reload(server, request)).report?.output ?? '';
    expect(stored).toMatch(/^connected to .*done$/s);
    expect([stored.includes('hunter2'), stored.length <= 8000]).toEqual([false, true]);
    expect(server.listEvents('steps_reported')).toMatchObject([{ actor: { id: 'ada' } }]);
  });

  test('is verified from its report on, so that the crashes of its wait do not count against it', async () => {
    const server = await startUserStepServer({ wrapPorts: withCommand });
    const request = await server.openApprovalRequest();
    await pass(server, 120);
    const reportedAt = server.now();
    await server.report(request, 'ada');
    await server.drain();
    const key = keys.verification(tenant, request.incident, request.proposal);
    expect((await loadItem(server.ports.store, schemas.verification, key))?.value.startedAt).toBe(reportedAt);
  });

  test('is verified after its report although its workflow was lost', { tags: ['slow'] }, async () => {
    const server = await startUserStepServer({ wrapPorts: withCommand });
    const request = await server.openApprovalRequest();
    server.database.run('DELETE FROM executions');
    await setMemoryLimit(server, '512Mi');
    await server.report(request, 'ada');
    expect([(await server.untilEnded()).status, server.listOwnWrites()]).toEqual(['recovered', []]);
  });

  test('is not called a recovery on the word of a user', async () => {
    const server = await startUserStepServer({ wrapPorts: withCommand, config: inAssistantMode });
    await server.report(await server.openApprovalRequest(), 'ada', { output: 'Recovered.' });
    const { detail } = await server.until('a verdict', async () => server.listEvents('verification_completed')[0]);
    expect(detail.verdict).toBe('still_failing');
  });

  test.for([
    ['no credit for a recovery if the fault had ended before it was taken', false],
    ['credit if the fault ended after it was taken', true],
  ] as const)('gets %s', async ([_, isTakenFirst]) => {
    const server = await startUserStepServer({ wrapPorts: withCommand });
    const request = await server.openApprovalRequest();
    await pass(server, 70);
    if (isTakenFirst) await server.take(request, 'ada');
    await setMemoryLimit(server, '512Mi');
    await resolveAlerts(server);
    await pass(server, 300);
    await server.take(request, 'ada');
    await server.report(request, 'ada');
    await server.untilEnded();
    const [episode] = await loadEpisodes(server.ports.store, tenant, request.incident);
    expect(episode?.outcome).toBe(isTakenFirst ? 'success' : 'looks_healthy');
  });

  test('can still be reported after it has resolved the alert', async () => {
    const server = await startUserStepServer({ wrapPorts: withCommand });
    const request = await server.openApprovalRequest();
    await setMemoryLimit(server, '512Mi');
    await resolveAlerts(server);
    await pass(server, 300);
    expect((await server.report(request, 'ada')).status).toBe(200);
    expect((await server.untilEnded()).status).toBe('recovered');
  });
});

describe('a command that has failed', { tags: ['slow'] }, () => {
  type Server = Awaited<ReturnType<typeof startUserStepServer>>;
  const get = async (server: Server, path: string) => (await server.send('GET', `/api/v1/${path}`, { as: 'ada' })).body;
  const getRequest = async (server: Server, name: string) =>
    ApprovalDetails.parse(await get(server, `approvals/${name}`));
  const getIncident = async (server: Server, id: string) => IncidentDetails.parse(await get(server, `incidents/${id}`));

  async function expectNoCredit({ ports: { store }, now }: Server, request: PendingRequest) {
    const proposal = (await requireProposal(store, request)).value;
    const episodes = await loadEpisodes(store, tenant, request.incident);
    expect([episodes, await isSuspended(store, proposal, now())]).toEqual([[], false]);
  }

  test.for([
    ['can see', { config: inAssistantMode }],
    ['cannot see', { wrapPorts: withCommand }],
  ] as const)('is not verified, and is offered again, if Mendgate %s its change', async ([_, options]) => {
    const server = await startUserStepServer(options);
    const request = await server.openApprovalRequest();
    const command = (await getRequest(server, request.code)).steps[0]?.command;
    const { stdout } = await paste(`kubectl() { echo 'executable file not found'; return 1; }\n${command}`, 'bash');
    await server.report(request, 'ada', { output: stdout });

    const next = await getRequest(server, (await server.untilNextRequest(request)).code);
    expect([next.kind, next.earlierAttempts]).toEqual([
      'suggestion',
      [expect.stringMatching(/failed at step 1: .*ada.* status 1\.$/)],
    ]);
    const { operations, verifications } = await getIncident(server, request.incident);
    expect(operations).toMatchObject([
      { outcome: 'failed', output: { exitStatus: 1, log: 'executable file not found' } },
    ]);
    expect([verifications, server.listEvents('verification_completed')]).toEqual([{}, []]);
    expect((await getRequest(server, formatApprovalName(request))).steps).toMatchObject([{ hasRun: false }]);
    await expectNoCredit(server, request);
  });

  test('escalates the incident with its step if no attempt is left', async () => {
    const server = await startUserStepServer({
      config: (all) => inAssistantMode({ ...all, workflow: { ...all.workflow, maxAttempts: 1 } }),
    });
    const request = await server.openApprovalRequest();
    expectProblem(await server.report(request, 'ada', { steps: [{ number: 2, exitStatus: 1 }] }), 400, 'InvalidInput');
    await server.report(request, 'ada', { steps: [{ number: 1, exitStatus: 1 }] });
    expect((await server.untilEnded()).reason).toMatch(/step 1 .* exited with status 1/);
    expect((await getIncident(server, request.incident)).overview.label).toBe('Command failed');
  });

  test('does not count if Mendgate sees its change, as after a second paste', async () => {
    const server = await startUserStepServer();
    const request = await server.openApprovalRequest();
    await server.runSteps(request);
    await server.report(request, 'ada', { steps: [{ number: 1, exitStatus: 1 }] });
    expect((await server.untilEnded()).status).toBe('recovered');
  });

  test.for(['undone', 'kept'] as const)('leaves the steps before it to be %s', async (choice) => {
    let isFirst = true;
    const server = await startUserStepServer({
      config: inAssistantMode,
      wrapPorts: (ports) =>
        withSteps(ports, async (steps, cluster) => {
          const commands = await emptyCache(steps, cluster);
          return isFirst ? [...(await addPreparation(steps, cluster)).slice(1, 2), ...commands, ...commands] : steps;
        }),
    });
    const request = await server.openApprovalRequest();
    isFirst = false;
    await server.runSteps({ ...request, userSteps: { direction: 'forward', positions: [0] } });
    await server.report(request, 'ada', { steps: [{ number: 2, exitStatus: 1 }] });
    const undo = await server.untilNextRequest(request);
    expect(undo.userSteps).toEqual({ direction: 'rollback', positions: [0] });
    const { operations } = await getIncident(server, request.incident);
    expect(operations.sort(compareOperations)).toMatchObject([
      { outcome: 'done' },
      { outcome: 'failed' },
      { outcome: 'refused' },
    ]);

    if (choice === 'undone') await server.runSteps(undo);
    else await server.decide(undo, { as: 'ada', body: { verdict: 'rejected', planHash: undo.planHash } });
    const { earlierAttempts } = await getRequest(server, (await server.untilNextRequest(undo)).code);
    expect(earlierAttempts).toEqual([expect.stringMatching(choice === 'kept' ? /Still in effect/ : /were undone/)]);
    await expectNoCredit(server, request);
  });
});

test('a suggestion that data format 6 stored is reported with the link in its email', { tags: ['slow'] }, async () => {
  const server = await startUserStepServer({ wrapPorts: withCommand, usersWithEmail: ['ada'] });
  const { store } = server.ports;
  const request = await server.openApprovalRequest();
  const link = await server.until('the email', async () => server.mailbox[0]?.text.match(/decide#(\S+)/)?.[1]);
  await server.take(request, 'ada');
  const { key, rev, value } = await getApprovalRequest(store, tenant, formatApprovalName(request));
  const body = { ...toRequestFields(value), encryptedToken: value.encryptedToken };
  expect(
    new Ajv2020({ strict: false, validateFormats: false }).validate(
      unpackRelease(6).recordSchemas.APPROVAL ?? false,
      body,
    ),
  ).toBe(true);
  const earlier = { ...toItem(anyRequest, key, rev, value), type: 'APPROVAL', body: copyAsJson(body) as Item['body'] };
  const replacements = await buildReplacements(store, earlier, {
    format: 6,
    original: store,
    warn() {},
    now: server.now(),
  });
  expect(await store.write(replacements.map(({ write }) => write))).toMatchObject({ ok: true });

  expect((await server.send('GET', `/api/v1/approvals/${request.code}`, { as: 'ada' })).body).toMatchObject({
    kind: 'suggestion',
    takenBy: [{ by: 'ada' }],
  });
  await setMemoryLimit(server, '512Mi');
  expect((await server.report(request, 'ada', { link })).status).toBe(200);
  expect((await server.untilEnded()).status).toBe('recovered');
});

describe('a freeze that begins while a plan is suggested', () => {
  async function suggestAndFreeze() {
    const server = await startUserStepServer({ config: inAssistantMode, usersWithEmail: ['ada', 'bob'] });
    const request = await server.openApprovalRequest();
    await beginFreeze(server);
    const listNotified = (deed: string) =>
      server.mailbox
        .filter(({ text }) => text.includes(deed) && text.includes('although the policy objects'))
        .map(({ to }) => to);
    return { server, request, listNotified };
  }

  test('shows on the request', async () => {
    const { server, request } = await suggestAndFreeze();
    const objections = await server.until('an objection', async () => (await reload(server, request)).objections);
    expect(objections).toEqual([expect.stringContaining('launch')]);
  });

  test('must be acknowledged from its first moment, and the other approvers are told', async () => {
    const { server, request, listNotified } = await suggestAndFreeze();
    expect(expectProblem(await server.take(request, 'ada'), 412, 'PreconditionFailed').detail).toContain('launch');
    const { objections } = await reload(server, request);
    expect((await server.take(request, 'ada', { acknowledged: objections })).status).toBe(200);
    await pass(server, 10);
    expect(server.listEvents('steps_taken')).toMatchObject([{ detail: { acknowledged: objections } }]);
    expect(listNotified('ada will run')).toEqual(['bob@example.com']);
  });

  test('does not stop a report, of which the other approvers are told', async () => {
    const { server, request, listNotified } = await suggestAndFreeze();
    expect((await server.report(request, 'ada')).status).toBe(200);
    await pass(server, 10);
    expect(listNotified('ada has run')).toEqual(['bob@example.com']);
  });
});

async function pauseMixedPlan() {
  const server = await startUserStepServer({
    config: allowPreparation,
    wrapPorts: (ports) =>
      withSteps(ports, async (steps, cluster) =>
        (await addPreparation(steps, cluster)).map((step, index) =>
          index === 1 ? leaveToUser(step, 'of a test') : step,
        ),
      ),
  });
  const approval = await server.openApprovalRequest();
  await server.decide(approval, {
    as: 'ada',
    body: { verdict: 'approved', planHash: approval.planHash, confirm: true },
  });
  return { server, pause: await server.untilNextRequest(approval) };
}

test('the kill switch objects to the step of a user in a mixed plan', async () => {
  const { server, pause } = await pauseMixedPlan();
  await server.send('PUT', '/api/v1/kill-switch', { as: 'bob', body: { stopped: true } });
  await pass(server, 10);
  expect((await reload(server, pause)).objections).toEqual(['The kill switch is on.']);
});

test('a mixed plan rolls back the steps of Mendgate if the command of a user fails', { tags: ['slow'] }, async () => {
  const { server, pause } = await pauseMixedPlan();
  await server.report(pause, 'ada', { steps: [{ number: 2, exitStatus: 1 }] });
  const next = await server.untilNextRequest(pause);
  expect([next.kind, server.listEvents('rolled_back')]).toMatchObject([
    'plan_approval',
    [{ detail: { operations: 1, complete: true } }],
  ]);
  expect(await loadEpisodes(server.ports.store, tenant, pause.incident)).toEqual([]);
});

test('a mixed plan is approved, pauses at the step of a user, and then goes on', async () => {
  const { server, pause } = await pauseMixedPlan();
  expect(pause).toMatchObject({ kind: 'confirmation', userSteps: { direction: 'forward', positions: [1] } });
  await pass(server, 30);
  expect(server.listOwnWrites()).toHaveLength(1);
  await server.runSteps(pause);
  expect((await server.untilEnded()).status).toBe('recovered');
  expect(server.listOwnWrites()).toHaveLength(3);
  expect(await loadEpisodes(server.ports.store, tenant, pause.incident)).toMatchObject([
    { decision: 'approved', outcome: 'success', isByUser: true, canEarnAutonomy: false },
  ]);
});

test('if the step of a user makes things worse, Mendgate asks for the undo and does not run it', async () => {
  const server = await startUserStepServer({
    config: inAssistantMode,
    usersWithEmail: ['bob'],
    wrapPorts: (ports) => withSteps(ports, breakWeb),
  });
  const request = await server.openApprovalRequest();
  await server.runSteps(request);
  const undo = await server.untilNextRequest(request);
  expect(undo.userSteps).toEqual({ direction: 'rollback', positions: [0] });
  expect(undo.confirmation?.message).toMatch(/^The fix made things worse/);
  await server.runSteps(undo);
  const { detail } = await server.until('the end of the undo', async () => server.listEvents('rolled_back')[0]);
  expect([detail.complete, server.listOwnWrites()]).toEqual([true, []]);
  expect(server.mailbox.find(({ subject }) => subject.startsWith('[Undone'))?.text).toContain('Fix: Undo "');
});
