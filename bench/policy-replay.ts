import assert from 'node:assert/strict';
import { join } from 'node:path';
import { readLayerConfig } from '../src/adapters/filesystem/default-config.ts';
import { openDatabase } from '../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../src/adapters/store/sqlite/store.ts';
import { replayPageSize } from '../src/contracts/api/policy.ts';
import { addSeconds } from '../src/contracts/common/time.ts';
import type { Incident } from '../src/contracts/incidents/incident.ts';
import type { Policy } from '../src/contracts/remediation/policy.ts';
import { replayPolicy } from '../src/core/incidents/proposals/preview.ts';
import type { Store } from '../src/core/platform/ports/storage.ts';
import { deriveId } from '../src/core/platform/store/hash.ts';
import { indexes, keys, prefixes } from '../src/core/platform/store/keys.ts';
import { iterateIndex, loadItems, requireItem } from '../src/core/platform/store/read.ts';
import { createItem, parseItem, schemas } from '../src/core/platform/store/schemas.ts';
import { createSettingsReader } from '../src/core/platform/store/settings.ts';
import { evaluatePolicy } from '../src/core/policy/evaluate.ts';
import { buildPolicyFacts } from '../src/core/policy/facts.ts';
import { runReplay } from '../src/views/policy/replay.ts';
import { seedApprovalRequest } from '../test/support/port-contracts/decisions-contract.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';

const size = 10_000;
const runs = 5;
const tenant = 'bench';
const defaults = readLayerConfig(join(import.meta.dirname, '../layers/default-config'));
const draft: Policy = {
  ...defaults.policy,
  conditions: defaults.policy.conditions.map((condition) => ({ ...condition, band: 'AUTO' })),
  defaultBand: 'AUTO',
  freezes: [{ name: 'weekend', timeZone: 'Europe/Berlin', weekly: { days: [0, 6], from: '00:00', to: '24:00' } }],
  limits: [{ name: 'prod', when: "target.cluster == 'prod'", maxExecutionsPerHour: 5, maxReplicas: 50 }],
};

/** Compares a replay that changes every decision with reading the same incidents and plans. Neither uses HTTP. */
export async function benchmarkPolicyReplay(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const store = await createHistory();
  const pairs = [];
  for (let run = 0; run < runs; run++) pairs.push({ baseline: await timeRead(store), value: await timeReplay(store) });
  return [
    createMeasurement({
      id: 'policy-replay',
      description: 'policy replay of 10,000 incidents',
      unit: 'ms',
      values: pairs.map(({ value }) => value),
      baseline: { description: 'reading them and their plans', values: pairs.map(({ baseline }) => baseline) },
      target: { maxRatio: 3 },
      load,
    }),
  ];
}

async function timeRead(store: Store): Promise<number> {
  const start = performance.now();
  for await (const item of iterateIndex(store, { list: indexes.incidents(tenant), limit: replayPageSize })) {
    parseItem(schemas.incident, item);
    await loadItems(store, schemas.proposal, item.pk, prefixes.proposal);
  }
  return performance.now() - start;
}

async function timeReplay(store: Store): Promise<number> {
  const ports = {
    store,
    settings: createSettingsReader(store, defaults),
    clock: { now: () => new Date().toISOString() },
    inventory: { clusters: [], isMultiTenant: false },
  };
  const progress: number[] = [];
  const start = performance.now();
  const { changes } = await runReplay(
    { policy: draft },
    {
      maxIncidents: size,
      fetchPage: (request) => replayPolicy(ports, tenant, request),
      onProgress: (done) => progress.push(done),
    },
  );
  assert.equal(changes.length, size);
  assert.ok(progress.length >= size / replayPageSize);
  return performance.now() - start;
}

async function createHistory(): Promise<Store> {
  const store = createSqliteStore(openDatabase(':memory:'));
  const seed = await seedApprovalRequest(store, 0);
  const { value } = await requireItem(
    store,
    schemas.proposal,
    keys.proposal(seed.tenant, seed.incident, seed.proposal),
    'plan',
  );
  const passed = { ok: true, message: '' };
  const dryRun = {
    at: value.createdAt,
    ok: true,
    methods: [],
    forward: passed,
    rollback: passed,
    warnings: [],
    limitations: [],
  };
  const facts = buildPolicyFacts({ plan: value.plan, severity: 'high', dryRun });
  const policy = evaluatePolicy(defaults.policy, facts, { document: 'policy', version: 0, sha256: '' });
  for (let index = 0; index < size; index++) {
    const incident = deriveId('incident', index);
    const createdAt = addSeconds(value.createdAt, index * 600);
    const proposal = { ...value, tenant, incident, cluster: 'prod', createdAt, dryRun, policy };
    await store.write([
      createItem(schemas.incident, keys.incident(tenant, incident), buildIncident(incident, createdAt)),
      createItem(schemas.proposal, keys.proposal(tenant, incident, value.id), proposal),
    ]);
  }
  return store;
}

/** Has no diagnosis, so it is faster to read than a real incident. */
const buildIncident = (id: string, at: string): Incident => ({
  id,
  tenant,
  status: 'recovered',
  reasons: [],
  title: 'KubePodCrashLooping',
  source: 'alertmanager',
  webhook: 'prod',
  cluster: 'prod',
  openedAt: at,
  updatedAt: at,
  alerts: 1,
  dirty: false,
  remediations: [],
});
