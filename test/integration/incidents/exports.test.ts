// These incidents were exported by an earlier version from third-party applications, so they also show that old exports replay.

import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { IncidentSnapshot } from '../../../src/contracts/incidents/snapshot.ts';
import { translateExport } from '../../../src/runtime/local/earlier-exports.ts';
import { replayVerdict } from '../../../src/runtime/local/incident-snapshot.ts';
import { diagnoseOffline } from '../../../src/runtime/local/offline-diagnosis.ts';
import { formatWithDiff } from '../../../src/views/diagnosis/evidence.ts';
import { repoPath } from '../../support/process/run-cli.ts';

async function replay(name: string) {
  const snapshot = repoPath(`test/fixtures/exports/${name}.json.gz`);
  const { diagnosis, plans } = await diagnoseOffline({ snapshot }, {}, { plans: true, explain: true });
  const [finding = expect.unreachable()] = diagnosis.findings;
  return { finding, plan: plans[0]?.plan.title, evidence: finding.evidence.flatMap(formatWithDiff).join('\n') };
}

test('an alert on a broker offers more replicas of its worker, and recommends no plan', async () => {
  const { finding, plan } = await replay('backlog');
  expect(plan).toBeUndefined();
  expect(finding.actions).toContainEqual(
    expect.objectContaining({ message: expect.stringMatching(/^Scale worker/), onRequest: true }),
  );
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

const measure = (kind: string) => ({
  ...{ id: kind, reader: 'test', name: kind, kind, relation: 'affected', evidence: 'direct', pauseSeconds: 0 },
  measurements: [
    { from: -60, to: 0, is: 'bad', value: 1, total: 60 },
    { from: 0, to: 120, is: 'good', value: 0, total: 120 },
  ],
});

test.for([
  [{ verdict: 'recovered', followsMitigation: true }, 'availability', { verdict: 'recovered' }, 'looks_healthy'],
  [{ verdict: 'no_effect', isRollbackSafe: true }, 'requests', { verdict: 'still_failing' }, 'recovered'],
  [{ verdict: 'better', reason: 'partial' }, 'requests', { verdict: 'still_failing' }, 'recovered'],
  [{ verdict: 'better', reason: 'other_fault' }, 'metric', { verdict: 'looks_healthy' }, 'looks_healthy'],
  [{ verdict: 'inconclusive', reason: 'mixed' }, 'check', { verdict: 'unverified', reason: 'overdue' }, 'recovered'],
  [{ verdict: 'inconclusive', reason: 'no_symptom' }, 'errors', { reason: 'unmeasured' }, 'looks_healthy'],
] as const)('a fix that was exported with %o is read, and judged again by its %s', ([fields, kind, read, replayed]) => {
  const exported = JSON.parse(gunzipSync(readFileSync(repoPath('test/fixtures/exports/backlog.json.gz'))).toString());
  const { at } = exported.evidence;
  const fix = {
    ...{ title: 'Fix', message: 'Earlier', startedAt: at, checkedAt: at, checks: 9, elapsedSeconds: 120, ...fields },
    indicators: [measure(kind)],
    rollout: { is: 'complete', effectAt: 0, waitedSeconds: 120 },
    settings: { stabilityWindowSeconds: 60, gapFactor: 2, checkIntervalSeconds: 5, deadlineSeconds: 600 },
  };
  const { measuredFixes } = IncidentSnapshot.parse(translateExport({ ...exported, measuredFixes: [fix] }));
  expect(measuredFixes.map(replayVerdict)).toMatchObject([{ recorded: read, replayed: { verdict: replayed } }]);
});
