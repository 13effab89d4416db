// @module-tag slow
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadSnapshot } from '../../../../src/adapters/snapshot/reader.ts';
import { summarizeDiagnosis } from '../../../../src/core/incidents/overview/problem.ts';
import { openReads } from '../../../support/llm/reads-fixture.ts';
import { at, buildApp, buildEvent, loadShopCluster } from '../../../support/llm/shop-cluster.ts';

/** A screen writes the zone of a time as `UTC`. */
const listWords = (text: string): string[] =>
  text
    .replaceAll('UTC', '')
    .toLowerCase()
    .match(/[a-z\d]+/g) ?? [];

/** Returns what a first screen quotes or has seen, and those of its lines with a word that the model is not given. */
async function compare({ context, getOverview }: Awaited<ReturnType<typeof openReads>>) {
  const { diagnosis, clusterState } = context.subject;
  const screen = summarizeDiagnosis(diagnosis, { at: clusterState.at, hasAlerts: true });
  const shown = [
    ...screen.seen,
    // A screen puts these facts in its own words.
    ...diagnosis.findings.slice(0, 3).flatMap(({ evidence }) => evidence.map(({ message }) => message)),
    ...screen.problems
      .slice(0, 3)
      .flatMap(({ summary }) => [...summary.seen, ...summary.evidence.flatMap(({ lines }) => lines)]),
  ];
  const given = listWords(
    Object.entries(await getOverview())
      .flat()
      .join('\n'),
  ).join(' ');
  // A screen can cut a line within a word.
  return { shown, missing: shown.filter((line) => listWords(line).some((word) => !given.includes(word))) };
}

const folder = join(import.meta.dirname, '../../../fixtures/diagnosis');
const snapshots = readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
  entry.isDirectory() ? entry.name : [],
);

test('the model is given what the first screen of each snapshot quotes and has seen', async () => {
  const results = [];
  for (const name of snapshots)
    results.push(await compare(await openReads({ ...(await loadSnapshot(join(folder, name))), incident: {} })));
  expect(results.flatMap(({ missing }) => missing)).toEqual([]);
  expect(results.flatMap(({ shown }) => shown).length).toBeGreaterThan(snapshots.length);
});

test("the model is given what was seen of the cluster's DNS server, and nothing of an unrelated namespace", async () => {
  const lookup = 'ERROR dial tcp: lookup api on 10.96.0.10:53: read udp 10.1.0.4:4011->10.96.0.10:53: i/o timeout';
  const conditions = [{ type: 'Ready', status: 'False', lastTransitionTime: '2026-03-01T07:40:00Z' }];
  const dns = buildApp('kube-system/kube-dns').map((object) =>
    object.kind === 'Pod' ? { ...object, status: { ...(object.status as object), conditions } } : object,
  );
  const warning = buildEvent('kube-system/kube-dns-7d9f-p0', 'Readiness probe failed: the resolver hangs');
  const logs = { 'shop/web': Array(5).fill(lookup).join('\n') };
  const reads = await openReads({ cluster: await loadShopCluster({ objects: [...dns, warning], logs }), at });
  expect((await compare(reads)).missing).toEqual([]);
  const overview = JSON.stringify(await reads.getOverview());
  expect(overview).toMatch(/kube-system\/kube-dns[^\\]*Readiness probe failed: the resolver hangs/);
  expect(overview).not.toContain('archive');
});
