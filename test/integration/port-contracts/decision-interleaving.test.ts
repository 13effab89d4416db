// @module-tag slow
import { describe, expect, onTestFinished, test } from 'vitest';
import { createDynamoStore } from '../../../src/adapters/store/dynamodb/store.ts';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import type { User } from '../../../src/contracts/auth/user.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import { addSeconds } from '../../../src/contracts/common/time.ts';
import type { ApprovalRequest } from '../../../src/contracts/remediation/remediation.ts';
import { formatApprovalName } from '../../../src/core/approvals/requests.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import type { Item, Store, Write } from '../../../src/core/platform/ports/storage.ts';
import { verifyAuditLog } from '../../../src/core/platform/store/audit-chain.ts';
import { incidentPartition, keys, prefixes } from '../../../src/core/platform/store/keys.ts';
import { loadItem, loadItems, requireItem } from '../../../src/core/platform/store/read.ts';
import { schemas, updateItem, upsertItem } from '../../../src/core/platform/store/schemas.ts';
import { decisionHandlers } from '../../../src/core/routes/approvals.ts';
import { readDecision } from '../../../src/core/steps/read-decision.ts';
import { waitForApproval } from '../../../src/core/steps/wait-for-approval.ts';
import { dynoxideSkipReason, startDynoxide } from '../../support/fakes/dynoxide.ts';
import { createSteppedWorker, interleave, type SteppedWorker } from '../../support/port-contracts/interleave.ts';
import { tenant } from '../../support/server/test-server.ts';
import { setupPendingApproval } from '../../support/step-fixture.ts';

interface Backend {
  readonly missing?: string | undefined;
  open(): Promise<Store>;
  /** The call indexes at which to pause a worker. Slow backends test only those around the write. */
  boundaries(calls: number): number[];
}
const allBoundaries = (calls: number): number[] => Array.from({ length: calls + 1 }, (_, call) => call);
const writeBoundaries = (calls: number): number[] => [0, calls - 1, calls];
/** CI tests every interleaving. Local runs test only those around the writes, which still detects lost updates. */
const isCi = process.env.CI !== undefined;

const backends: Record<string, Backend> = {
  SQLite: {
    boundaries: allBoundaries,
    async open() {
      const database = openDatabase(':memory:');
      onTestFinished(() => database.close());
      return createSqliteStore(database);
    },
  },
  DynamoDB: {
    missing: dynoxideSkipReason,
    boundaries: writeBoundaries,
    async open() {
      const dynamo = await startDynoxide();
      onTestFinished(dynamo.close);
      return createDynamoStore(dynamo);
    },
  },
};

/** Runs the workflow up to a pending approval request and returns a fixture that copies it into `store`. */
async function createFixture(store: Store) {
  const stage = await setupPendingApproval();
  const { initialRequest: pending, ports, incident } = stage;
  const pk = incidentPartition(tenant, incident);
  const initialItems = await readPartition(ports.store, pk);
  const input = { tenant, incident, execution: 'of-the-test', remediation: pending.remediation };
  const buildApprover = (id: string): User => ({ id, tenant, roles: ['approver'], name: id });
  const decide = (id: string, verdict: 'approved' | 'rejected') => (gatedStore: Store) => {
    const user = buildApprover(id);
    const body = Buffer.from(JSON.stringify({ verdict, planHash: pending.planHash }));
    const headers = { 'content-type': 'application/json' };
    const request = { params: { approvalRequest: formatApprovalName(pending) }, query: {}, headers, body, user };
    return decisionHandlers.handle['submit-decision'](
      { ...ports, store: gatedStore, clock: { now: () => pending.openedAt } },
      request,
    );
  };
  return {
    approvalRequest: pending,
    decide,
    /** Demotes a user to viewer in one write. */
    revokeRole: (id: string) => async (gatedStore: Store) => {
      const user = await requireItem(gatedStore, schemas.user, keys.user(tenant, id), id);
      expect(await gatedStore.write([updateItem(schemas.user, user, { ...user.value, roles: ['viewer'] })])).toEqual({
        ok: true,
      });
    },
    /** Runs the step that follows an approval timeout. */
    expire: (gatedStore: Store) =>
      readDecision.run({ ...ports, store: gatedStore } as Ports, {
        ...input,
        now: addSeconds(pending.expiresAt, 1),
      }),
    /** Retries the wait-for-approval step with a new task token. */
    retryWaitStep: (gatedStore: Store) =>
      waitForApproval.run({ ...ports, store: gatedStore } as Ports, {
        ...input,
        now: pending.openedAt,
        token: 'a new token',
      }),
    async reset() {
      const existing = await readPartition(store, pk);
      if (existing.length > 0)
        await store.write(existing.map((item) => ({ remove: { pk, sk: item.sk }, when: item.rev })));
      expect(
        await store.write(initialItems.map((item) => ({ put: { ...item, rev: 1 }, when: 'absent' as const }))),
      ).toEqual({
        ok: true,
      });
      for (const id of ['ada', 'bob']) {
        const key = keys.user(tenant, id);
        await store.write([upsertItem(schemas.user, key, await loadItem(store, schemas.user, key), buildApprover(id))]);
      }
    },
    async outcome() {
      const log = (await loadItems(store, schemas.log, pk, prefixes.log)).map(({ value }) => value);
      const head = (await loadItem(store, schemas.logHead, keys.logHead(tenant, incident)))?.value;
      expect(verifyAuditLog({ tenant, incident, entries: log, head })).toMatchObject({ ok: true });
      return {
        approvalRequest: (
          await requireItem(
            store,
            schemas.approvalRequest,
            keys.approvalRequest(tenant, incident, pending.id),
            'approvalRequest',
          )
        ).value,
        proposal: (
          await requireItem(store, schemas.proposal, keys.proposal(tenant, incident, pending.proposal), 'proposal')
        ).value,
        decisions: (await loadItems(store, schemas.decision, pk, prefixes.decision)).map(({ value }) => value),
        logged: log.filter((entry) => entry.event === 'decision_made').map((entry) => entry.actor.id),
        callbacks: (await loadItems(store, schemas.outbox, pk, prefixes.outbox)).map(({ value }) => value),
      };
    },
  };
}
type Fixture = Awaited<ReturnType<typeof createFixture>>;

async function readPartition(store: Store, pk: string): Promise<Item[]> {
  const { items, cursor } = { cursor: undefined, ...(await store.query({ pk, limit: 1000 })) };
  if (cursor !== undefined) throw new Error('more than a page');
  return items;
}

/** Counts the store calls that an operation makes without contention. */
async function countCalls(
  store: Store,
  fixture: Fixture,
  work: (gatedStore: Store) => Promise<unknown>,
): Promise<number> {
  await fixture.reset();
  const worker = createSteppedWorker(store, work);
  let calls = 0;
  while (await worker.step()) calls++;
  expect(await worker.end()).toHaveProperty('value');
  return calls;
}

/** Runs two operations for every pair of boundaries, resetting the store each time. */
async function runInterleavings<A, B>(
  [backend, store, fixture]: readonly [Backend, Store, Fixture],
  actors: readonly [(gatedStore: Store) => Promise<A>, (gatedStore: Store) => Promise<B>],
  check: (
    outcomes: [Awaited<ReturnType<SteppedWorker<A>['end']>>, Awaited<ReturnType<SteppedWorker<B>['end']>>],
  ) => Promise<string>,
): Promise<Set<string>> {
  const calls = [await countCalls(store, fixture, actors[0]), await countCalls(store, fixture, actors[1])] as const;
  const seen = new Set<string>();
  for (const first of (isCi ? backend.boundaries : writeBoundaries)(calls[0]))
    for (const second of (isCi ? backend.boundaries : writeBoundaries)(calls[1])) {
      await fixture.reset();
      const pair = [createSteppedWorker(store, actors[0]), createSteppedWorker(store, actors[1])] as const;
      const outcomes = await interleave(pair, [first, second]);
      seen.add(
        await check(outcomes).catch((cause) => Promise.reject(new Error(`at ${first} and ${second}`, { cause }))),
      );
    }
  return seen;
}

describe.for(Object.entries(backends))('concurrent decisions on %s', ([, backend]) => {
  describe.skipIf(backend.missing !== undefined)(backend.missing ?? 'interleaved at every boundary', () => {
    test.for(['rejected', 'approved'] as const)(
      'records one decision when an approval races with: %s',
      { timeout: 120_000 },
      async (second) => {
        const store = await backend.open();
        const fixture = await createFixture(store);
        const actors = [fixture.decide('ada', 'approved'), fixture.decide('bob', second)] as const;
        const winners = await runInterleavings([backend, store, fixture], actors, async (outcomes) => {
          const won = outcomes.map((outcome) => 'value' in outcome);
          expect(won.filter(Boolean)).toHaveLength(1);
          const [winner, verdict] = won[0] ? (['ada', 'approved'] as const) : (['bob', second] as const);
          const loser = outcomes.find((outcome) => 'thrown' in outcome);
          expect(loser).toMatchObject({ thrown: expect.any(MendgateError) });
          expect(loser).toMatchObject({
            thrown: { code: 'Conflict', message: expect.stringContaining('already decided') },
          });
          await expectSingleDecision(fixture, winner, verdict);
          return winner;
        });
        expect([...winners].sort(), 'both orders must occur').toEqual(['ada', 'bob']);
      },
    );

    test('returns the stored branch when an approval races with expiry', { timeout: 120_000 }, async () => {
      const store = await backend.open();
      const fixture = await createFixture(store);
      const actors = [fixture.decide('ada', 'approved'), fixture.expire] as const;
      const branches = await runInterleavings([backend, store, fixture], actors, async ([approval, settled]) => {
        if (!('value' in settled)) throw settled.thrown;
        const { branch } = settled.value;
        const { approvalRequest, decisions: recorded, callbacks } = await fixture.outcome();
        expect(approvalRequest).toMatchObject({ status: branch, acknowledged: true });
        expect('value' in approval).toBe(branch === 'approved');
        expect(recorded).toHaveLength(branch === 'approved' ? 1 : 0);
        expect(callbacks, 'no callback remains').toEqual([]);
        return branch;
      });
      expect([...branches].sort()).toEqual(['approved', 'expired']);
    });

    test('never commits an approval after the role is revoked', {
      timeout: 120_000,
    }, async () => {
      const baseStore = await backend.open();
      const committed: string[] = [];
      const store: Store = {
        ...baseStore,
        async write(writes) {
          const result = await baseStore.write(writes);
          if (result.ok) committed.push(...writes.flatMap((write) => ('put' in write ? [write.put.type] : [])));
          return result;
        },
      };
      const fixture = await createFixture(store);
      const actors = [fixture.decide('ada', 'approved'), fixture.revokeRole('ada')] as const;
      const outcomes = await runInterleavings([backend, store, fixture], actors, async ([approval, revocation]) => {
        expect(revocation).toHaveProperty('value');
        const order = committed.splice(0).filter((type) => type === 'DECISION' || type === 'USER');
        const decided = 'value' in approval;
        expect(order.slice(-2)).toEqual(decided ? ['DECISION', 'USER'] : expect.not.arrayContaining(['DECISION']));
        if (!decided) expect(approval).toMatchObject({ thrown: { code: 'Forbidden' } });
        return decided ? 'decided' : 'refused';
      });
      expect([...outcomes].sort(), 'both orders must occur').toEqual(['decided', 'refused']);
    });

    test('calls back with the new token when an approval races with a step retry', { timeout: 120_000 }, async () => {
      const store = await backend.open();
      const fixture = await createFixture(store);
      await runInterleavings(
        [backend, store, fixture],
        [fixture.decide('ada', 'approved'), fixture.retryWaitStep],
        async ([approval, retry]) => {
          expect(approval).toHaveProperty('value');
          expect(retry).toHaveProperty('value');
          const { approvalRequest } = await expectSingleDecision(fixture, 'ada', 'approved');
          expect(approvalRequest).toMatchObject({ generation: 2, acknowledged: false });
          expect(approvalRequest.encryptedToken).not.toBe(fixture.approvalRequest.encryptedToken);
          return 'called';
        },
      );
    });
  });
});

test('detects a store that ignores write conditions', async () => {
  const backend = backends.SQLite as Backend;
  const strict = await backend.open();
  const lastWriteWins: Store = {
    ...strict,
    async write(writes) {
      const forced: Write[] = [];
      for (const write of writes) {
        const key = 'put' in write ? write.put : 'remove' in write ? write.remove : write.check;
        const found = await strict.get(key);
        if ('put' in write) {
          const rev = (found?.rev ?? 0) + 1;
          forced.push({ put: { ...write.put, rev }, when: found?.rev ?? 'absent' });
        } else if ('remove' in write && found !== undefined) forced.push({ remove: write.remove, when: found.rev });
      }
      return strict.write(forced);
    },
  };
  const fixture = await createFixture(lastWriteWins);
  const actors = [fixture.decide('ada', 'approved'), fixture.decide('bob', 'rejected')] as const;
  const result = runInterleavings([backend, lastWriteWins, fixture], actors, async (outcomes) => {
    expect(outcomes.filter((outcome) => 'value' in outcome)).toHaveLength(1);
    return 'one';
  });
  await expect(result).rejects.toThrow(/^at \d+ and \d+$/);
});

async function expectSingleDecision(
  fixture: Fixture,
  winner: string,
  verdict: 'approved' | 'rejected',
): Promise<{ approvalRequest: ApprovalRequest }> {
  const { approvalRequest, proposal, decisions: recorded, logged, callbacks } = await fixture.outcome();
  expect(approvalRequest.status).toBe(verdict);
  expect(approvalRequest.approvals).toEqual(verdict === 'approved' ? [winner] : []);
  expect(proposal.status).toBe(verdict);
  expect(recorded).toMatchObject([{ by: winner, verdict }]);
  expect(logged).toEqual([winner]);
  expect(callbacks).toMatchObject([{ kind: 'callback', approvalRequest: approvalRequest.id }]);
  return { approvalRequest };
}
