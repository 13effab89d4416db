// @module-tag slow
import { readFileSync, writeFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { formatIncident } from '../../../../src/cli/output/incident.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { loadOverview } from '../../../../src/core/incidents/details.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { requireItem } from '../../../../src/core/platform/store/read.ts';
import { schemas, updateItem } from '../../../../src/core/platform/store/schemas.ts';
import { expectCliError, mendgate } from '../../../support/process/run-cli.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { exportIncident } from '../../../support/server/snapshot.ts';
import { administer } from '../../../support/server/tenancy.ts';
import { findEndedIncident, tenant } from '../../../support/server/test-server.ts';

async function recover() {
  const server = await startTestServer({
    config: (config) => ({ ...config, recovery: { ...config.recovery, watchSeconds: 1800 } }),
  });
  const request = await server.openApprovalRequest();
  server.advance(1);
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  await server.until('the recovery', () => findEndedIncident(server));
  const { incident, proposal } = request;
  const readDetails = async () => IncidentDetails.parse(await administer(server, 'GET', `/incidents/${incident}`));
  return { server, store: server.ports.store, incident, proposal, readDetails };
}
const readExport = (file: string) => gunzipSync(readFileSync(file)).toString();

test('an incident shows its measurements until it is erased, which also deletes those of the watch', async () => {
  const { server, store, incident, proposal, readDetails } = await recover();
  expect(formatIncident(await readDetails(), 'mendgate')).toMatch(
    /Health of Deployment shop\/cart: .*unhealthy\s+→\s+healthy/s,
  );
  const readWatch = () => store.get(keys.recoveryWatch(tenant, incident, proposal));
  await server.until('the watch', readWatch);

  await server.send('POST', `/api/v1/incidents/${incident}/erase`, { as: 'owner', body: {} });
  await server.until('the erasure', async () => ((await readWatch()) ? undefined : true));
  expect(await store.get(keys.verification(tenant, incident, proposal))).toBeUndefined();
  expect((await readDetails()).verifications).toEqual({});
});

test("users get redacted quotes without the readers' own data, and a channel gets no quotes", async () => {
  const { server, store, incident, proposal, readDetails } = await recover();
  const stored = await requireItem(
    store,
    schemas.verification,
    keys.verification(tenant, incident, proposal),
    'verification',
  );
  const message = 'quoted-line postgres://app:hunter2hunter2@db/app';
  const indicators = stored.value.indicators.map((indicator) => ({
    ...indicator,
    name: message,
    state: 'reader-data',
    measurements: indicator.measurements.map((item) => ({ ...item, message })),
  }));
  await store.write([
    updateItem(schemas.verification, stored, { ...stored.value, message, indicators, baseline: 'reader-data' }),
  ]);

  for (const text of [JSON.stringify((await readDetails()).verifications), readExport(await exportIncident(server))]) {
    expect(text).toContain('quoted-line');
    expect(text).not.toMatch(/hunter2|reader-data/);
  }
  expect(JSON.stringify(await loadOverview(server.ports, await server.incident(), 'channel'))).not.toContain(
    'quoted-line',
  );
});

test('the diagnosis of a reopened incident knows when it was opened, and which workloads had recovered', async () => {
  const { server, incident, proposal, readDetails } = await recover();
  const { checkedAt, settings } = (await readDetails()).verifications?.[proposal] ?? expect.unreachable();
  const readInput = async () => JSON.parse(readExport(await exportIncident(server)));
  expect((await readInput()).recovery).toBeUndefined();

  await server.send('POST', `/api/v1/incidents/${incident}/commands`, { as: 'bob', body: { command: 'investigate' } });
  await server.until('the end of the investigation', () => findEndedIncident(server));
  const { openedAt, recovery } = await readInput();
  expect(openedAt).toBe((await server.incident()).openedAt);
  expect(recovery).toEqual({
    since: addSeconds(checkedAt, -settings.stabilityWindowSeconds),
    blamed: [],
    // Its caller was measured too.
    workloads: ['cart', 'web'].map((name) => ({ kind: 'Deployment', namespace: 'shop', name })),
  });
});

test('an export is judged again by its measurements, unless it has too many', async () => {
  const file = await exportIncident((await recover()).server);
  const exported = JSON.parse(readExport(file));
  const replay = () => {
    writeFileSync(file, gzipSync(JSON.stringify(exported, sortKeys)));
    return mendgate('diagnose', '--snapshot', file);
  };
  const [fix] = exported.measuredFixes;
  fix.verdict = 'worse';
  expect((await replay()).stdout).toMatch(/Recorded worse\s+Replayed recovered/);

  fix.indicators[0].measurements = Array(201).fill({});
  expectCliError(await replay(), 2, /cannot read the exported incident.*measurements/s);
});

function sortKeys(key: string, value: object): object {
  return key === '' ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => a.localeCompare(b))) : value;
}
