// A server on which many attempts can start from the same state, because none of them reaches a target.
import type { SQLInputValue } from 'node:sqlite';
import { expect } from 'vitest';
import type { Database } from '../../../../src/adapters/store/sqlite/database.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { secondsBetween } from '../../../../src/contracts/common/time.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { listPendingApprovals, type PendingRequest } from '../../../support/server/pending-approvals.ts';
import { reduceScenario } from '../../../support/server/reduce-scenario.ts';
import { withToken } from '../../../support/server/sign-in.ts';
import { addClient, administer, shop } from '../../../support/server/tenancy.ts';
import { findPendingApproval, type TestServerOptions, tenant, tokenFor } from '../../../support/server/test-server.ts';
import { interceptWrites, type WriteHandler } from './target-ports.ts';

/** The `approvals` setting with which every plan needs this many approvers. */
export const toQuorum = (count: number) => ({ low: count, medium: count, high: count, critical: count });

export type GuardedServer = Awaited<ReturnType<typeof startGuardedServer>>;

/**
 * Starts a server on which every plan needs two approvers, and the project FINANCE owns the namespace `shop`. Besides
 * the usual users, it has the owner `rita`, and `mallory`, who owns the tenant `acme`.
 */
export async function startGuardedServer({
  scenario = 'demo-memory',
  config,
  wrapPorts,
  ...options
}: TestServerOptions = {}) {
  const forward: WriteHandler = (_write, send) => send();
  let handleWrite = forward;
  const server = await startTestServer({
    ...options,
    scenario: typeof scenario === 'string' ? reduceScenario(scenario) : scenario,
    config(defaults) {
      defaults.workflow.approvals = toQuorum(2);
      defaults.workflow.groupWaitSeconds = 0;
      defaults.recovery.checkIntervalSeconds = 60;
      for (const task of ['triage', 'reflection'] as const) defaults.llm.tasks[task].enabled = false;
      return config?.(defaults) ?? defaults;
    },
    wrapPorts: (ports) => interceptWrites(wrapPorts?.(ports) ?? ports, (write, send) => handleWrite(write, send)),
  });
  await administer(server, 'POST', '/tenants', { id: 'acme', owner: { id: 'ana' } });
  await administer(server, 'POST', '/projects', { id: 'FINANCE', scopes: [shop] });
  await addClient(server, 'rita', { roles: ['owner'], email: undefined });
  await addClient(server, 'mallory', { tenant: 'acme', roles: ['owner'], email: undefined });

  /** Sends a request that may be refused. Step IDs derive from the time, so it lets a moment pass first. */
  function post(user: string, path: string, body: object) {
    server.advance(0.01);
    return server.send('POST', `/api/v1/${path}`, { ...withToken(tokenFor(user)), body });
  }

  /** Calls `run` and returns whether Mendgate tried to make the write, which does not reach its target. */
  async function catchWrite(expected: string, run: () => Promise<unknown>, handleOthers = forward): Promise<boolean> {
    let isCaught = false;
    handleWrite = async (write, send) => {
      if (write !== expected) return handleOthers(write, send);
      isCaught = true;
      throw new MendgateError('Unavailable', 'the test caught this write', 'Nothing was changed.');
    };
    await run();
    handleWrite = forward;
    return isCaught;
  }

  return {
    ...server,
    post,
    catchWrite,
    /** Saves all of Mendgate's state, and returns a function that restores it. The clock does not go back. */
    save: () => saveTables(server.database),
    nextRequest: () => server.until('an approval request', () => findPendingApproval(server)),
    listRequests: async () => [
      ...(await listPendingApprovals(server.ports.store, tenant)),
      ...(await listPendingApprovals(server.ports.store, 'acme')),
    ],
    async approve(request: PendingRequest, ...users: string[]) {
      const body = { verdict: 'approved', planHash: request.planHash, confirm: true };
      for (const user of users) {
        const response = await post(user, `approvals/${formatApprovalName(request)}/decision`, body);
        expect(response.status, response.bytes.toString()).toBe(200);
      }
    },
    /** Runs the workflows until the next jobs that are due will make this write. */
    async pauseBefore(write: string) {
      for (let wake = 0; wake < 100; wake++) {
        const restore = saveTables(server.database);
        if (await catchWrite(write, server.drain)) return restore();
        server.advance(Math.max(1, secondsBetween(server.now(), server.worker.nextWake() ?? server.now())));
      }
      throw new Error(`timed out waiting for ${write}: ${(await server.incidents())[0]?.reason}`);
    },
  };
}

function saveTables(database: Database): () => void {
  const tables = database
    .all<{ name: string }>("SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%'")
    .map(({ name }) => ({ name, rows: database.all<Record<string, SQLInputValue>>(`SELECT * FROM ${name}`) }));
  return () =>
    database.transaction(() => {
      for (const { name, rows } of tables) {
        database.run(`DELETE FROM ${name}`);
        for (const values of rows.map(Object.values))
          database.run(`INSERT INTO ${name} VALUES (${values.map(() => '?')})`, ...values);
      }
    });
}
