// @module-tag slow
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { writeSnapshot } from '../../../src/adapters/snapshot/writer.ts';
import type { Diagnosis } from '../../../src/contracts/diagnosis/diagnosis.ts';
import { createEvidenceRedactor } from '../../../src/core/platform/common/evidence-redactor.ts';
import { diagnoseOffline } from '../../../src/runtime/local/offline-diagnosis.ts';
import { diagnoseIncident, incidentsFolder } from '../../../tools/score/diagnosis/dataset.ts';
import { loadIncident } from '../../../tools/score/diagnosis/replay.ts';
import {
  type ClusterContents,
  clusterInfoDump,
  type Files,
  mustGather,
  readClusterContents,
  supportBundle,
} from './snapshot-formats.ts';

const createTempDir = async (): Promise<string> => {
  const dir = await mkdtemp(join(tmpdir(), 'mendgate-layout-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  return dir;
};
const diagnoseDirectory = async (snapshot: string) =>
  (await diagnoseOffline({ snapshot }, {}, { plans: false })).diagnosis;
async function diagnoseFiles(files: Files) {
  const dir = await createTempDir();
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(dir, path)), { recursive: true });
    await writeFile(join(dir, path), content);
  }
  return diagnoseDirectory(dir);
}
const summarize = ({ findings, healthy }: Diagnosis) => ({
  healthy,
  findings: findings.map(({ object, cause, affected }) => ({ cause: cause.id, object, affected })),
});
const loadContents = (name: string): Promise<ClusterContents> =>
  readClusterContents(loadIncident(incidentsFolder, name).cluster);

test.for([
  '038-orders-env-var-missing',
  '039-catalog-oom-killed',
  '040-storefront-tag-never-pushed',
  '046-database-oom-cascade',
])('diagnoses %s identically in every snapshot format', async (name) => {
  const contents = await loadContents(name);
  const expected = summarize((await diagnoseIncident(name)).diagnosis);
  expect(expected.findings.length).toBeGreaterThan(0);
  const nativeSnapshot = join(await createTempDir(), 'snapshot');
  const { cluster, incident } = loadIncident(incidentsFolder, name);
  await writeSnapshot(cluster, nativeSnapshot, { redactor: createEvidenceRedactor(), at: incident.evidence.at });
  expect({
    mendgate: summarize(await diagnoseDirectory(nativeSnapshot)),
    supportBundle: summarize(await diagnoseFiles(supportBundle(contents))),
    mustGather: summarize(await diagnoseFiles(mustGather(contents))),
    clusterInfoDump: summarize(await diagnoseFiles(clusterInfoDump(contents))),
  }).toEqual({ mendgate: expected, supportBundle: expected, mustGather: expected, clusterInfoDump: expected });
});

test('reads must-gather logs behind their timestamp prefix', async () => {
  const name = '094-postgres-became-read-only';
  const contents = await loadContents(name);
  const bundle = await diagnoseFiles(supportBundle(contents));
  const gathered = await diagnoseFiles(mustGather(contents, loadIncident(incidentsFolder, name).incident.evidence.at));
  expect(bundle.findings.map(({ cause }) => cause.id)).toEqual(['database.read-only']);
  expect(summarize(gathered)).toEqual(summarize(bundle));
});

test('produces identical output regardless of object order', async () => {
  const contents = await loadContents('050-wrong-command-and-missing-image');
  const reversed = { ...contents, objects: contents.objects.toReversed() };
  const diagnoses = [await diagnoseFiles(clusterInfoDump(contents)), await diagnoseFiles(clusterInfoDump(reversed))];
  expect(JSON.stringify(diagnoses[1])).toBe(JSON.stringify(diagnoses[0]));
});

test('a snapshot of some namespaces names only the kinds that it lacks entirely', async () => {
  const contents = await loadContents('039-catalog-oom-killed');
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'excluded' } };
  const { omittedKinds } = await diagnoseFiles({
    ...clusterInfoDump(contents),
    'namespace.json': JSON.stringify(namespace),
  });
  expect(omittedKinds).toContain('Ingress');
  expect(omittedKinds).not.toContain('Pod');
});
