// The workflow, the API and the CLI get the same recorded cluster and the same webhook payload.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadSnapshot } from '../../../src/adapters/snapshot/reader.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../src/contracts/common/time.ts';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import { incidentsFolder, listRecordedIncidents } from '../../../tools/score/diagnosis/dataset.ts';
import { createReplay, readRecording } from '../../../tools/score/diagnosis/replay.ts';
import { createTempDir, mendgate, repoPath } from '../../support/process/run-cli.ts';
import { startTestServer } from '../../support/server/http.ts';
import { expectExportToMatch } from '../../support/server/snapshot.ts';

interface Recording {
  cluster: Cluster;
  at: Instant;
  labels: Record<string, string | undefined>;
}

/** Checks that the API and the incident's export have the findings of the workflow, and returns those. */
async function investigate({ cluster, at, labels }: Recording) {
  const server = await startTestServer({
    scenario: 'demo-healthy',
    config: (config) => ({ ...config, workflow: { ...config.workflow, groupWaitSeconds: 0 } }),
    wrapPorts: (ports) => ({ ...ports, clusters: { open: async () => cluster } }),
  });
  server.advance(secondsBetween(server.now(), at));
  const alert = { status: 'firing', labels: { alertname: 'Down', severity: 'critical', ...labels } };
  const payload = { alerts: [{ ...alert, startsAt: addSeconds(at, -30) }] };
  await server.deliver(payload);
  const { findings } = await server.until('a diagnosis', async () => (await server.incidents())[0]?.diagnosis);

  const body = { cluster: 'demo', alert: { source: 'alertmanager', payload } };
  const report = await server.send('POST', '/api/v1/diagnoses', { as: 'ada', body });
  expect(report.body, String(report.body.detail)).toHaveProperty('diagnosis.findings', findings);
  await expectExportToMatch(server);
  return { findings, payload };
}

const findNamespace = (objects: readonly KubeObject[], workload = '') =>
  objects.find(
    ({ kind, metadata }) =>
      kind === 'Pod' && metadata.namespace !== 'kube-system' && metadata.name.startsWith(workload),
  )?.metadata.namespace;

const faultsFolder = repoPath('test/fixtures/faults');

async function compareFault(name: string) {
  const snapshot = join(faultsFolder, `${name}.tar.gz`);
  const { cluster, at } = await loadSnapshot(snapshot);
  const [alert] = JSON.parse(readFileSync(join(faultsFolder, `${name}.json`), 'utf8')).observation.alerts;
  const [kind = '', object] = alert?.object.split('/') ?? [];
  const labels = {
    namespace: findNamespace(await cluster.list('Pod'), object),
    ...(object && { [kind.toLowerCase()]: object }),
  };
  const { findings, payload } = await investigate({ cluster, at, labels });

  const file = join(createTempDir(), 'alert.json');
  writeFileSync(file, JSON.stringify(payload));
  const options = ['--snapshot', snapshot, '--alert', file, '--source', 'alertmanager', '--format', 'json'];
  expect(JSON.parse((await mendgate('diagnose', ...options)).stdout).findings).toEqual(findings);
  return findings;
}

test.each(['deleted-service.1', 'with-history-009.1'])('%s gets the same finding everywhere', async (name) => {
  expect(await compareFault(name)).not.toEqual([]);
});

const faults = readdirSync(faultsFolder).flatMap((file) => /^(.+)\.tar\.gz$/.exec(file)?.[1] ?? []);
test.for(faults)('the fault %s gets the same findings everywhere', { tags: ['slow'] }, async (name) => {
  await compareFault(name);
});

// All of them would take over a minute.
const sample = [...listRecordedIncidents().filter((_, index) => index % 10 === 0), '128-weather-workloads-forbidden'];
test.for(sample)('the incident %s gets the same findings everywhere', { tags: ['slow'] }, async (name) => {
  const recording = readRecording(incidentsFolder, name);
  const { cluster, incident } = createReplay(recording);
  const named = / (\S+)\//.exec(incident.answer.findings[0]?.object ?? '')?.[1];
  const namespace = named ?? findNamespace(recording.base.objects);
  await investigate({ cluster, at: incident.evidence.at, labels: { namespace } });
});
