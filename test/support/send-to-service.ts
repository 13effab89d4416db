// A process that sends requests to a service as one of Mendgate's functions does. It prints its result as JSON.
// Usage: node send-to-service.ts DATABASE probes|verification URL
import { createConnectors } from '../../src/adapters/connectors/connectors.ts';
import { restrictedProber } from '../../src/adapters/probes/network.ts';
import { systemClock as clock } from '../../src/adapters/shared/system-clock.ts';
import { openDatabase } from '../../src/adapters/store/sqlite/database.ts';
import { withLockRetries } from '../../src/adapters/store/sqlite/retry.ts';
import { createSqliteStore } from '../../src/adapters/store/sqlite/store.ts';
import { ConnectionSpec } from '../../src/contracts/connectors/connection.ts';
import type { Proposal } from '../../src/contracts/remediation/remediation.ts';
import type { RunbookCommand } from '../../src/contracts/runbooks/definition.ts';
import { prepareCommand } from '../../src/core/planning/runbooks/commands/prepare.ts';
import type { Variables } from '../../src/core/planning/runbooks/template.ts';
import { bindBulkheads } from '../../src/core/platform/access/tenancy/scoped-ports.ts';
import { createSettingsReader } from '../../src/core/platform/store/settings.ts';
import { loadBatches, sendDueRequests } from '../../src/core/probes/own-requests/send.ts';
import { runProbes } from '../../src/core/probes/run-probes.ts';
import { withBulkheads } from '../../src/runtime/bulkheads/ports.ts';
import { loadConfig } from '../../src/runtime/local/offline-diagnosis.ts';

const [path = '', role, url = ''] = process.argv.slice(2);
const tenant = 'default';
const store = withLockRetries(createSqliteStore(openDatabase(path)), () => undefined);
const settings = createSettingsReader(store, loadConfig(undefined));
const connectors = createConnectors({
  findConnection: async () => ConnectionSpec.parse({ type: 'http', url }),
  readSecret: () => Promise.reject(new Error('The connection has no credential.')),
});
const guarded = withBulkheads({ store, clock, settings, connectors, prober: restrictedProber });
const ports = bindBulkheads(guarded, { tenant, step: 'test' });

async function probe() {
  // A probe that counted its wait of 15 seconds or more would be degraded.
  const probes = [{ type: 'http' as const, url, maxLatencyMs: 14_000 }];
  const services = ['cart', 'search'].map((name) => ({ name, probes }));
  const { report } = await runProbes(ports, { tenant, id: 'r'.repeat(26), manifest: { name: 'shop', services } });
  return report.services.map(({ status }) => status);
}

async function sendOwnRequests() {
  const address = { url, source: 'probe' as const };
  await sendDueRequests(ports, tenant, address, clock.now(), 90);
  return (await loadBatches(store, tenant, address)).flatMap(({ results }) => results.map(([status]) => status));
}

async function runCheck() {
  const proposal = { tenant, plan: { target: { kind: 'Application', name: 'shop' } } } as Proposal;
  const connection = await connectors.describe({ tenant, projects: 'all' }, 'shop');
  if (connection === undefined) throw new Error('The connection is missing.');
  const definition = { connection: 'shop', http: { method: 'GET', url: '/cart' } } as RunbookCommand;
  const { send } = await prepareCommand(ports, proposal, { definition, connection, isReadOnly: true }, {} as Variables);
  return (await send('check')).is;
}

console.log(JSON.stringify(await (role === 'probes' ? probe() : Promise.all([sendOwnRequests(), runCheck()]))));
