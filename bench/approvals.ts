import assert from 'node:assert/strict';
import { openDatabase } from '../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../src/adapters/store/sqlite/store.ts';
import type { User } from '../src/contracts/auth/user.ts';
import { Risk } from '../src/contracts/remediation/plan.ts';
import type { Site } from '../src/core/platform/ports/configuration.ts';
import type { Store, Write } from '../src/core/platform/ports/storage.ts';
import { deriveId } from '../src/core/platform/store/hash.ts';
import { keys } from '../src/core/platform/store/keys.ts';
import { requireItem } from '../src/core/platform/store/read.ts';
import { createItem, schemas } from '../src/core/platform/store/schemas.ts';
import { createSettingsReader } from '../src/core/platform/store/settings.ts';
import { approvalHandlers } from '../src/core/routes/approvals.ts';
import { loadConfig } from '../src/runtime/local/offline-diagnosis.ts';
import { seedApprovalRequest } from '../test/support/port-contracts/decisions-contract.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';

const runs = 101;
const pageSize = 50;
const queries = { all: {}, project: { project: 'FINANCE' } };

/** Compares the first page of 10,000 pending approvals with that of 100. In both, the selected project has only 50. */
export async function benchmarkApprovals(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const [timeSmall, timeLarge] = [await createQueue(100), await createQueue(10_000)];
  const measurements: Measurement[] = [];
  for (const [name, query] of Object.entries(queries)) {
    const pairs = [];
    for (let run = 0; run < runs; run++)
      pairs.push({ baseline: await timeSmall(query), value: await timeLarge(query) });
    measurements.push(
      createMeasurement({
        id: `approvals-${name}`,
        description: `first page of 10,000 pending approvals (${name})`,
        unit: 'ms',
        values: pairs.map(({ value }) => value),
        baseline: { description: '100 pending approvals', values: pairs.map(({ baseline }) => baseline) },
        target: { maxRatio: 2 },
        load,
      }),
    );
  }
  return measurements;
}

const createStore = (): Store => createSqliteStore(openDatabase(':memory:'));

/** Stores the requests, and returns a function that times the route's handler. */
async function createQueue(size: number): Promise<(query: Record<string, string>) => Promise<number>> {
  const { tenant, now, copy } = await createTemplate();
  const store = createStore();
  const items = [{ id: 'FINANCE', description: '', scopes: [], connections: [] }];
  await store.write([createItem(schemas.projects, keys.projects(tenant), { items })]);
  for (let index = 0; index < size; index++) await store.write(copy(index));
  const user: User = { id: 'ada', tenant, name: 'Ada', roles: ['approver'] };
  const site: Site = {
    getConfig: () => ({ mode: 'local', demo: false, signIn: { kind: 'link' }, webSocketPath: '/live' }),
  };
  const ports = {
    store,
    site,
    clock: { now: () => now },
    settings: createSettingsReader(store, loadConfig(undefined)),
  };
  return async (query) => {
    const request = { user, query, params: {}, headers: {}, body: new Uint8Array() };
    const start = performance.now();
    const { body } = await approvalHandlers.handle['list-approvals'](ports, request);
    assert.equal(body.items.length, pageSize);
    return performance.now() - start;
  };
}

async function createTemplate() {
  const store = createStore();
  const request = await seedApprovalRequest(store, 0);
  const { tenant, id, proposal } = request;
  const { value } = await requireItem(
    store,
    schemas.proposal,
    keys.proposal(tenant, request.incident, proposal),
    'plan',
  );
  const parent = await requireItem(store, schemas.incident, keys.incident(tenant, request.incident), 'incident');
  function copy(index: number): Write[] {
    const incident = deriveId('incident', index);
    const project = index < pageSize ? 'FINANCE' : `TEAM-${index % 20}`;
    const risk = Risk.options[index % Risk.options.length] ?? 'low';
    return [
      createItem(schemas.incident, keys.incident(tenant, incident), { ...parent.value, id: incident, project }),
      createItem(schemas.proposal, keys.proposal(tenant, incident, proposal), { ...value, incident, project }),
      createItem(schemas.approvalRequest, keys.approvalRequest(tenant, incident, id), {
        ...request,
        incident,
        project,
        risk,
      }),
    ];
  }
  return { tenant, now: request.openedAt, copy };
}
