import { setImmediate } from 'node:timers/promises';
import { createAws } from '../../src/adapters/aws-resources/accounts.ts';
import { readDefaultConfig } from '../../src/adapters/filesystem/default-config.ts';
import { openDatabase } from '../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../src/adapters/store/sqlite/store.ts';
import { MendgateError } from '../../src/contracts/common/errors.ts';
import { addSeconds } from '../../src/contracts/common/time.ts';
import type { KubeObject } from '../../src/contracts/kubernetes/core.ts';
import { collectClusterState } from '../../src/core/diagnosis/collect/collect.ts';
import { attachHistory, createRefresh } from '../../src/core/evidence/history/evidence.ts';
import { listChanges } from '../../src/core/evidence/history/list-changes.ts';
import type { ProjectAccess } from '../../src/core/platform/access/tenancy/project-access.ts';
import { limitCluster } from '../../src/core/platform/access/tenancy/project-cluster.ts';
import type { Cluster } from '../../src/core/platform/ports/cluster.ts';
import { createSettingsReader } from '../../src/core/platform/store/settings.ts';
import { recordChanges } from '../../src/core/steps/record-changes.ts';
import { defaultConfigDir } from './server/test-server.ts';

const defaults = readDefaultConfig(defaultConfigDir, defaultConfigDir).config;
export const start = '2026-03-01T09:00:00.000Z';
export const ref = { tenant: 'default', cluster: 'prod' };

/** A cluster in memory, with a store and a clock. `record` advances the clock and runs the scheduled step. */
export function createRecorder(namespaces?: string[]) {
  const objects = new Map<string, KubeObject>();
  const state = { now: start, version: 0, key: 'key', failing: new Map<string, MendgateError['code']>() };
  const requests: { kind: string; namespace?: string; name?: string; metadataOnly?: boolean }[] = [];
  const select = (kind: string, namespace?: string, name?: string) =>
    [...objects.values()].filter(
      (object) =>
        object.kind === kind &&
        (namespace ?? object.metadata.namespace) === object.metadata.namespace &&
        (name ?? object.metadata.name) === object.metadata.name,
    );
  const refuse = async (): Promise<never> => {
    throw new MendgateError('Forbidden', 'read-only', '');
  };
  const client: Cluster = {
    ...{ patch: refuse, create: refuse, delete: refuse, evict: refuse },
    getRedactionKey: async () => state.key,
    list: async (kind, namespace) => select(kind, namespace),
    get: async ({ kind, namespace, name }) => select(kind, namespace, name)[0],
    logs: async () => undefined,
    async listByType({ kind }, query) {
      requests.push({ kind, ...query });
      const code = state.failing.get(kind) ?? state.failing.get('*');
      if (code !== undefined) throw new MendgateError(code, `list ${kind} failed`, '');
      const found = select(kind, query.namespace, query.name);
      await setImmediate();
      return query.metadataOnly ? found.map(({ apiVersion, metadata }) => ({ apiVersion, kind, metadata })) : found;
    },
  };
  const database = openDatabase(':memory:');
  const store = createSqliteStore(database);
  const config = structuredClone(defaults);
  const ports = {
    store,
    clock: { now: () => state.now },
    // A request takes one turn of the event loop, which stands for ten milliseconds.
    timer: {
      async sleep(seconds: number) {
        for (let turn = 0; turn < seconds * 100; turn++) await setImmediate();
      },
    },
    settings: createSettingsReader(store, config),
    inventory: { clusters: [{ id: ref.cluster, namespaces }], isMultiTenant: false },
    clusters: { open: async () => client },
    aws: createAws(),
    evidence: { open: async () => [] },
    ids: { next: () => 'id', secret: () => 'secret' },
    alerts: { send: async () => undefined },
  };
  const advance = (seconds: number) => {
    state.now = addSeconds(state.now, seconds);
  };
  return {
    ...{ ports, client, config, state, requests, advance },
    /** Creates or replaces `NAMESPACE/NAME`, or `/NAME` for a cluster-scoped object. */
    put(kind: string, path: string, body: object, metadata: object = {}) {
      const [namespace, name = ''] = path.split('/');
      const { creationTimestamp = state.version === 0 ? addSeconds(start, -9) : addSeconds(state.now, -9) } =
        objects.get(`${kind} ${path}`)?.metadata ?? {};
      const assigned = { uid: path, creationTimestamp, resourceVersion: String(++state.version) };
      const identity = { name, ...(namespace && { namespace }) };
      objects.set(`${kind} ${path}`, {
        apiVersion: 'v1',
        kind,
        ...body,
        metadata: { ...identity, ...assigned, ...metadata },
      });
    },
    remove: (kind: string, path: string) => objects.delete(`${kind} ${path}`),
    record(afterSeconds = 60) {
      advance(afterSeconds);
      return recordChanges.run(ports, { tenant: ref.tenant, periodSeconds: 60 });
    },
    /** Lists the history since the first read. */
    list: (namespace?: string, limit = 500) =>
      listChanges(store, { ...ref, namespace, from: addSeconds(start, 60), to: state.now, limit }),
    /** Returns a client as an investigation that begins now gets it. */
    openForIncident: (access?: ProjectAccess) =>
      attachHistory(
        store,
        { ...ref, client: access ? limitCluster(client, access) : client },
        { at: state.now, refresh: createRefresh(ports, { ...ref, client }, state.now) },
      ),
    async collectChanges(cluster: Parameters<typeof collectClusterState>[0]['cluster'], namespace: string) {
      const options = { cluster, source: 'prod', at: state.now, scope: { namespace }, settings: config.diagnosis };
      const { reads } = await collectClusterState(options);
      return reads.flatMap(({ result }) => (result.is === 'changes' ? [result] : []))[0];
    },
    dump: () => JSON.stringify(database.all('SELECT sk, body FROM records')),
  };
}
