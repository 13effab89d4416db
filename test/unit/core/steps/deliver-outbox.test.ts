import { describe, expect, test } from 'vitest';
import type { OutboxRow } from '../../../../src/contracts/store/items.ts';
import type { Workflows } from '../../../../src/core/platform/ports/workflows.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, deleteItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { deliverOutbox } from '../../../../src/core/steps/deliver-outbox.ts';
import { readDecision } from '../../../../src/core/steps/read-decision.ts';
import { tenant } from '../../../support/server/test-server.ts';
import { type ApprovalFixture, setupPendingApproval } from '../../../support/step-fixture.ts';

/** Records workflow calls. `respond` determines the result for a task token. */
function createFakeWorkflows(respond: (token: string) => Promise<'accepted' | 'gone'> = async () => 'accepted') {
  const started = new Map<string, number>();
  const tokens: string[] = [];
  const workflows: Workflows = {
    async start(machine, name) {
      const key = `${machine} ${name}`;
      const known = started.has(key);
      started.set(key, (started.get(key) ?? 0) + 1);
      return known ? 'exists' : 'started';
    },
    async succeed(token) {
      tokens.push(token);
      return respond(token);
    },
    status: async () => 'running',
  };
  return { started, tokens, workflows };
}
const deliver = (fixture: ApprovalFixture, workflows: Workflows, id: string) =>
  deliverOutbox.run({ ...fixture.ports, workflows }, { tenant, incident: fixture.incident, id });

describe('start rows', () => {
  const row = (fixture: ApprovalFixture): OutboxRow => ({
    kind: 'start',
    id: 'start-of-the-test',
    tenant,
    incident: fixture.incident,
    at: fixture.server.now(),
    machine: 'remediation',
    name: 'another',
    input: { tenant, incident: fixture.incident, remediation: 'another' },
  });
  const put = async (fixture: ApprovalFixture) => {
    const start = row(fixture);
    await fixture.ports.store.write([
      createItem(schemas.outbox, keys.outbox(tenant, fixture.incident, start.id), start),
    ]);
    return start.id;
  };

  test('starts the execution and deletes the row', async () => {
    const fixture = await setupPendingApproval();
    const fake = createFakeWorkflows();
    const id = await put(fixture);
    expect(await deliver(fixture, fake.workflows, id)).toEqual({ result: 'started' });
    expect(await fixture.outbox()).toEqual([]);
    expect(await deliver(fixture, fake.workflows, id)).toEqual({ result: 'gone' });
    expect([...fake.started]).toEqual([['remediation another', 1]]);
  });

  test('does not start a second execution after a crash', async () => {
    const fixture = await setupPendingApproval();
    const fake = createFakeWorkflows();
    await fake.workflows.start('remediation', 'another', {});
    expect(await deliver(fixture, fake.workflows, await put(fixture))).toEqual({ result: 'exists' });
    expect(await fixture.outbox()).toEqual([]);
  });

  test('keeps the row if the start fails', async () => {
    const fixture = await setupPendingApproval();
    const id = await put(fixture);
    const down: Workflows = { ...createFakeWorkflows().workflows, start: () => Promise.reject(new Error('down')) };
    await expect(deliver(fixture, down, id)).rejects.toThrow('down');
    expect((await fixture.outbox()).map((item) => item.id)).toEqual([id]);
  });

  test('starts one real execution however often the row is delivered', async () => {
    const fixture = await setupPendingApproval();
    const before = fixture.server.rowCounts().executions ?? 0;
    for (let time = 0; time < 3; time++) await deliver(fixture, fixture.ports.workflows, await put(fixture));
    expect(fixture.server.rowCounts().executions).toBe(before + 1);
  });
});

describe('callback rows', () => {
  /** Sets up an approved plan with an undelivered callback row. */
  const setupApproved = async () => {
    const fixture = await setupPendingApproval();
    await fixture.approve();
    const [row] = await fixture.outbox();
    if (row?.kind !== 'callback') throw new Error('expected the decision to queue a callback');
    return { stage: fixture, id: row.id };
  };
  const replaceToken = async (fixture: ApprovalFixture, token: string) => {
    const { value } = await fixture.storedRequest();
    const encryptedToken = await fixture.ports.encryptor.encrypt(token, `approval:${value.id}`);
    await fixture.updateRequest({ generation: value.generation + 1, encryptedToken });
  };

  test('resumes the workflow and keeps the row until the decision is read', async () => {
    const { stage: fixture, id } = await setupApproved();
    const fake = createFakeWorkflows();
    for (const _ of [1, 2]) expect(await deliver(fixture, fake.workflows, id)).toEqual({ result: 'accepted' });
    expect((await fixture.outbox()).map((item) => item.id)).toEqual([id]);
    await readDecision.run(fixture.ports, fixture.input());
    expect(await fixture.outbox()).toEqual([]);
    expect(await deliver(fixture, fake.workflows, id)).toEqual({ result: 'gone' });
  });

  test('retries with a replaced token', async () => {
    const { stage: fixture, id } = await setupApproved();
    const fake = createFakeWorkflows(async (token) => {
      if (token === 'second-token') return 'accepted';
      await replaceToken(fixture, 'second-token');
      return 'gone';
    });
    expect(await deliver(fixture, fake.workflows, id)).toEqual({ result: 'accepted' });
    expect(fake.tokens.at(-1)).toBe('second-token');
    expect(fake.tokens.length).toBe(2);
  });

  test('leaves the row for the sweep if the token keeps changing', async () => {
    const { stage: fixture, id } = await setupApproved();
    const fake = createFakeWorkflows(async () => {
      await replaceToken(fixture, `token ${fake.tokens.length}`);
      return 'gone';
    });
    expect(await deliver(fixture, fake.workflows, id)).toEqual({ result: 'waiting' });
    expect(fake.tokens.length).toBe(3);
    expect((await fixture.outbox()).map((item) => item.id)).toEqual([id]);
  });

  test('tries once and keeps the row if the token is invalid and unchanged', async () => {
    const { stage: fixture, id } = await setupApproved();
    const fake = createFakeWorkflows(async () => 'gone');
    expect(await deliver(fixture, fake.workflows, id)).toEqual({ result: 'waiting' });
    expect(fake.tokens.length).toBe(1);
    expect((await fixture.outbox()).map((item) => item.id)).toEqual([id]);
  });

  test.for<[string, (fixture: ApprovalFixture) => Promise<unknown>]>([
    ['already processed', (fixture) => fixture.updateRequest({ acknowledged: true })],
    ['deleted', async (fixture) => fixture.ports.store.write([deleteItem(await fixture.storedRequest())])],
  ])('deletes the row without a callback if the request is %s', async ([, arrange]) => {
    const { stage: fixture, id } = await setupApproved();
    await arrange(fixture);
    const fake = createFakeWorkflows();
    expect(await deliver(fixture, fake.workflows, id)).toEqual({ result: 'acknowledged' });
    expect(fake.tokens).toEqual([]);
    expect(await fixture.outbox()).toEqual([]);
  });

  test('sends an empty payload', async () => {
    const { stage: fixture, id } = await setupApproved();
    const payloads: unknown[] = [];
    const workflows: Workflows = {
      ...createFakeWorkflows().workflows,
      async succeed(_token, output) {
        payloads.push(output);
        return 'accepted';
      },
    };
    await deliver(fixture, workflows, id);
    expect(payloads).toEqual([{}]);
  });
});
