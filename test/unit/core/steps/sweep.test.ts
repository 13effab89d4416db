import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { Incident } from '../../../../src/contracts/incidents/incident.ts';
import type { ApprovalRequest, Remediation } from '../../../../src/contracts/remediation/remediation.ts';
import { recordRestore } from '../../../../src/core/incidents/restore.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import type { Workflows } from '../../../../src/core/platform/ports/workflows.ts';
import { indexes, keys } from '../../../../src/core/platform/store/keys.ts';
import { requireItem } from '../../../../src/core/platform/store/read.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { handleFailedExecution } from '../../../../src/core/steps/handle-failed-execution.ts';
import { sweep } from '../../../../src/core/steps/sweep.ts';
import { toIncidentView } from '../../../../src/views/incidents/status-reason.ts';
import { createTestServer, type TestServer, tenant } from '../../../support/server/test-server.ts';

type Status = Awaited<ReturnType<Workflows['status']>>;
interface Scenario {
  investigation: Status;
  remediation?: { execution: Status; status: Remediation['status'] };
  /** Whether a workflow start is queued. */
  outbox?: boolean;
  /** Seconds since the incident was opened. */
  age?: number;
  ended?: boolean;
}
/** Each row is a title, a scenario and whether the incident is abandoned. */
const table: [string, Scenario, boolean][] = [
  ['investigation is running', { investigation: 'running' }, false],
  ['investigation ended without closing the incident', { investigation: 'ended' }, true],
  ['investigation never started and is not queued', { investigation: 'unknown' }, true],
  ['investigation is queued', { investigation: 'unknown', outbox: true }, false],
  [
    'remediation is running',
    { investigation: 'ended', remediation: { execution: 'running', status: 'waiting' } },
    false,
  ],
  [
    'remediation workflow failed',
    { investigation: 'ended', remediation: { execution: 'ended', status: 'running' } },
    true,
  ],
  [
    'remediation never started',
    { investigation: 'ended', remediation: { execution: 'unknown', status: 'planning' } },
    true,
  ],
  [
    'remediation is queued',
    { investigation: 'ended', remediation: { execution: 'unknown', status: 'planning' }, outbox: true },
    false,
  ],
  ['incident is already closed', { investigation: 'ended', ended: true }, false],
];

async function setup(scenario: Scenario) {
  const statuses = new Map<string, Status>();
  const server = await createTestServer({
    wrapPorts: (ports: Ports): Ports => ({
      ...ports,
      workflows: {
        start: async () => 'started',
        succeed: async () => 'gone',
        status: async (machine, name) => statuses.get(`${machine} ${name}`) ?? 'unknown',
      },
    }),
  });
  const incident = '01KTESTABANDONED';
  const openedAt = addSeconds(server.now(), -(scenario.age ?? 61));
  const storedIncident: Incident = {
    id: incident,
    tenant,
    status: scenario.ended ? 'closed' : 'open',
    reasons: [{ type: 'investigating' }],
    title: 'Test incident',
    source: 'alertmanager',
    webhook: 'alertmanager',
    cluster: 'demo',
    openedAt,
    updatedAt: openedAt,
    alerts: 1,
    dirty: false,
    remediations: scenario.remediation ? ['r'] : [],
  };
  const writes = [createItem(schemas.incident, keys.incident(tenant, incident), storedIncident)];
  if (!scenario.ended)
    writes.push(createItem(schemas.active, keys.active(tenant, incident), { tenant, incident, since: openedAt }));
  statuses.set(`investigation ${incident}`, scenario.investigation);
  if (scenario.remediation) {
    statuses.set('remediation r', scenario.remediation.execution);
    writes.push(
      createItem(schemas.remediation, keys.remediation(tenant, incident, 'r'), {
        id: 'r',
        incident,
        tenant,
        source: { type: 'finding', finding: 'f' },
        status: scenario.remediation.status,
        outcome: 'pending',
        reason: 'in progress',
        attempt: 1,
        proposal: 'p',
        openedAt,
      }),
    );
  }
  if (scenario.outbox) writes.push(buildStartRow(incident, 'row', server.now()));
  await server.ports.store.write(writes);
  return { server, incident };
}
const buildStartRow = (incident: string, id: string, at: string) =>
  createItem(schemas.outbox, keys.outbox(tenant, incident, id), {
    kind: 'start',
    id,
    tenant,
    incident,
    at,
    machine: 'remediation',
    name: 'r',
    input: {},
  });
const buildCallbackRow = (incident: string, id: string, at: string) =>
  createItem(schemas.outbox, keys.outbox(tenant, incident, id), {
    kind: 'callback',
    id,
    tenant,
    incident,
    at,
    approvalRequest: 'h',
  });
const getIncident = async (server: TestServer, incident: string) =>
  toIncidentView(
    (await requireItem(server.ports.store, schemas.incident, keys.incident(tenant, incident), 'incident')).value,
  );
const listActiveIncidents = async (server: TestServer) =>
  (await server.ports.store.queryIndex({ list: indexes.active(tenant) })).items.map((item) => item.body.incident);

describe.for([
  [
    'sweep',
    async (server: TestServer) => {
      await sweep.run(server.ports, { tenant });
    },
    /workflow ended without a result/,
    'sweep',
  ],
  [
    'handleFailedExecution',
    async (server: TestServer, incident: string) => {
      const failed = { tenant, incident, now: server.now(), error: 'States.Runtime', cause: 'output too large' };
      await handleFailedExecution.run(server.ports, failed);
    },
    /States\.Runtime: output too large/,
    'handle-failed-execution',
  ],
] as const)('%s escalates only abandoned incidents', ([, act, reason, by]) => {
  test.for(table)('%s', async ([, scenario, abandoned]) => {
    const { server, incident } = await setup(scenario);
    const before = await getIncident(server, incident);
    await act(server, incident);
    const after = await getIncident(server, incident);
    const log = await server.log(incident);
    if (!abandoned) {
      expect(after).toEqual(before);
      expect(log).toEqual([]);
      return;
    }
    expect(after).toMatchObject({ status: 'escalated', reason: expect.stringMatching(reason) });
    expect(log).toMatchObject([{ event: 'incident_escalated', actor: { kind: 'system', id: by } }]);
    expect(await listActiveIncidents(server)).toEqual([]);
    // A second call has no effect.
    await act(server, incident);
    expect(await server.log(incident)).toEqual(log);
  });
});

describe('sweep', () => {
  test.for([
    [59, false],
    [60, true],
    [61, true],
  ] as const)('applies the grace period to an incident that is %i s old', async ([age, escalated]) => {
    const { server } = await setup({ investigation: 'ended', age });
    expect(await sweep.run(server.ports, { tenant })).toEqual({ delivered: 0, escalated: escalated ? 1 : 0 });
  });

  test('delivers only outbox rows older than the grace period', async () => {
    const { server, incident } = await setup({ investigation: 'running' });
    await server.ports.store.write([
      buildCallbackRow(incident, 'old', addSeconds(server.now(), -61)),
      buildCallbackRow(incident, 'new', addSeconds(server.now(), -59)),
    ]);
    expect(await sweep.run(server.ports, { tenant })).toEqual({ delivered: 1, escalated: 0 });
  });

  test('continues after a row fails', async () => {
    const { server, incident } = await setup({ investigation: 'ended' });
    // The first row refers to a task token that cannot be decrypted.
    const broken = '01KBROKEN';
    const old = addSeconds(server.now(), -600);
    await server.ports.store.write([
      buildCallbackRow(broken, 'row', old),
      createItem(schemas.approvalRequest, keys.approvalRequest(tenant, broken, 'h'), {
        id: 'h',
        kind: 'plan_approval',
        tenant,
        incident: broken,
        remediation: 'r',
        proposal: 'p',
        planHash: '0'.repeat(64),
        code: 'bcdfg',
        status: 'approved',
        requiredApprovals: 1,
        approvals: ['ada'],
        openedAt: old,
        expiresAt: server.now(),
        generation: 1,
        risk: 'medium',
        encryptedToken: 'encrypted with another key',
        acknowledged: false,
      }),
    ]);
    await expect(sweep.run(server.ports, { tenant })).rejects.toThrow();
    expect((await getIncident(server, incident)).status).toBe('escalated');
  });

  test('reports an unparsable row and delivers the others', async () => {
    const { server, incident } = await setup({ investigation: 'ended' });
    const old = addSeconds(server.now(), -600);
    const row = buildStartRow('01KOTHER', 'row', old);
    if (!('put' in row)) throw new Error('expected a put');
    const list = indexes.outbox(tenant);
    // The first row has a future schema version.
    const unreadable = { ...row.put, pk: `${tenant}#INC#01KNEWER`, v: 99, list, order: '0' };
    await server.ports.store.write([row, { put: unreadable, when: 'absent' }]);
    await expect(sweep.run(server.ports, { tenant })).rejects.toThrow(/format 99/);
    expect((await getIncident(server, incident)).status).toBe('escalated');
    expect((await server.ports.store.queryIndex({ list })).items).toMatchObject([
      { v: 99 },
      { body: { kind: 'announce' } },
    ]);
  });

  test('does not affect other tenants', async () => {
    const { server, incident } = await setup({ investigation: 'ended' });
    expect(await sweep.run(server.ports, { tenant: 'another' })).toEqual({ delivered: 0, escalated: 0 });
    expect((await getIncident(server, incident)).status).toBe('open');
  });
});

describe('sweep with many incidents', () => {
  /** Stores incidents that wait for approval and whose diagnosis is due for a check. Calls to other ports are listed. */
  async function setupWaiting(count: number, getStatus: (server: TestServer) => Status = () => 'running') {
    const calls = { workflows: [] as string[], checked: [] as string[] };
    const call = (name: string) => void calls.workflows.push(name);
    const server: TestServer = await createTestServer({
      wrapPorts: (ports) => ({
        ...ports,
        checkJobs: { send: async (body) => void calls.checked.push(...JSON.parse(body).incidents) },
        workflows: {
          start: async (_, name) => call(name) ?? 'started',
          succeed: async (token) => call(token) ?? 'gone',
          status: async (_, name) => call(name) ?? getStatus(server),
        },
      }),
    });
    const at = addSeconds(server.now(), -120);
    for (let index = 0; index < count; index++) await server.ports.store.write(buildWaiting(`01K${index}`, at));
    return { server, calls, run: () => sweep.run(server.ports, { tenant }) };
  }

  function buildWaiting(incident: string, at: string) {
    const scope = { tenant, incident };
    const request: ApprovalRequest = {
      ...{ ...scope, id: 'h', kind: 'plan_approval', remediation: 'r', proposal: 'p', planHash: '0'.repeat(64) },
      ...{ code: 'bcdfg', status: 'pending', requiredApprovals: 1, approvals: [], risk: 'medium', generation: 1 },
      ...{ encryptedToken: 't', acknowledged: false, openedAt: at, expiresAt: addSeconds(at, 14_400) },
      followUps: [{ at: addSeconds(at, 1800) }],
    };
    return [
      createItem(schemas.incident, keys.incident(tenant, incident), {
        ...{ id: incident, tenant, status: 'waiting', reasons: [], title: 'Test incident' },
        ...{ source: 'alertmanager', webhook: 'alertmanager', openedAt: at, updatedAt: at },
        ...{ alerts: 1, dirty: false, remediations: [] },
      }),
      createItem(schemas.active, keys.active(tenant, incident), { ...scope, since: at }),
      createItem(schemas.approvalRequest, keys.approvalRequest(tenant, incident, 'h'), request),
      createItem(schemas.rediagnosis, keys.rediagnosis(tenant, incident), {
        ...{ ...scope, namespace: incident, lastAt: at, nextAt: at, changesUntil: at },
        ...{ answer: { findings: [], isTooEarly: false, unread: [] }, knownFindings: [], evidence: [] },
        ...{ round: 0, checks: 0, changeChecks: 0, restarts: 0 },
      }),
    ];
  }

  test.for([100, 1000])('%i waiting incidents cause no call to Step Functions, and 50 once overdue', async (count) => {
    const { server, calls, run } = await setupWaiting(count);
    await run();
    expect(calls.workflows).toEqual([]);
    expect(calls.checked).toHaveLength(100);
    server.advance(1800);
    await run();
    expect(calls.workflows).toHaveLength(50);
  });

  test('every overdue incident and every due check gets its turn', async () => {
    const { server, calls, run } = await setupWaiting(120);
    for (const seconds of [1800, 60, 60]) {
      server.advance(seconds);
      await run();
    }
    expect(new Set(calls.workflows).size).toBe(120);
    expect(new Set(calls.checked).size).toBe(120);
  });

  test('after a restore, a waiting incident whose workflow has ended is escalated at once', async () => {
    const { server, run } = await setupWaiting(1, () => 'ended');
    await recordRestore(server.ports.store, { tenant, backupAt: server.now(), at: server.now() });
    expect(await run()).toMatchObject({ escalated: 1 });
  });

  test('slow and throttled calls end one part, which the next sweep continues, and the later parts run', async () => {
    const { server, calls, run } = await setupWaiting(10, (server) => {
      server.advance(10);
      throw new MendgateError('Throttled', 'rate exceeded', 'Retry.');
    });
    server.advance(1800);
    await expect(run()).rejects.toThrow('rate exceeded');
    expect(calls.checked).toHaveLength(10);
    await expect(run()).rejects.toThrow('rate exceeded');
    expect(calls.workflows).toEqual(['01K0', '01K1', '01K2', '01K3']);
  });
});
