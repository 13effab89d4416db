// These incidents were exported by an earlier version from third-party applications, so they also show that old exports replay.

import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { formatWithDiff } from '../../../src/contracts/diagnosis/evidence.ts';
import { IncidentSnapshot } from '../../../src/contracts/incidents/snapshot.ts';
import { translateExport } from '../../../src/runtime/local/earlier-exports.ts';
import { diagnoseOffline } from '../../../src/runtime/local/offline-diagnosis.ts';
import { repoPath } from '../../support/process/run-cli.ts';

async function replay(name: string) {
  const snapshot = repoPath(`test/fixtures/exports/${name}.json.gz`);
  const { diagnosis, plans } = await diagnoseOffline({ snapshot }, {}, { plans: true, explain: true });
  const [finding = expect.unreachable()] = diagnosis.findings;
  return { finding, plan: plans[0]?.plan.title, evidence: finding.evidence.flatMap(formatWithDiff).join('\n') };
}

test('an alert on a broker leads to the worker that cannot keep up, and not to its scheduler', async () => {
  const { finding, plan } = await replay('backlog');
  expect(finding).toMatchObject({ cause: { id: 'workload.overloaded' }, object: { name: 'worker' } });
  expect(plan).toMatch(/^Scale worker/);
});

test('a pooler that logs the TLS alerts of its clients owns the certificate', async () => {
  const { finding, plan } = await replay('database-certificate');
  expect(finding.cause.title).toBe('The TLS certificate of pgbouncer is refused: expired');
  expect(plan).toBeUndefined();
});

test('of several changed settings, the one that the error is about is shown, and the blame is explained', async () => {
  const { finding, evidence } = await replay('helm-mixed');
  expect(evidence).toContain('memory_limit 2M');
  expect(finding.explanation?.map(({ stage }) => stage)).toEqual(['explain', 'blame', 'rank']);
});

test('a server that has been given a password is not reverted', async () => {
  expect((await replay('redis-password')).plan).toBeUndefined();
});

test('the releases that an earlier export lists as `servedReleases` are read as healthy releases', () => {
  const exported = JSON.parse(gunzipSync(readFileSync(repoPath('test/fixtures/exports/backlog.json.gz'))).toString());
  const release = { object: { kind: 'Deployment', namespace: 'shop', name: 'worker' }, at: exported.evidence.at };
  exported.servedReleases.push(release);
  const translated = IncidentSnapshot.parse(translateExport(exported));
  expect(translated.healthyReleases).toEqual([release]);
  expect(translateExport(translated)).toEqual(translated);
});
