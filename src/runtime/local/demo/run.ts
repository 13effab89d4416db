import { existsSync, readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import * as z from 'zod';
import type { DemoCluster } from '../../../adapters/demo/index.ts';
import { createDemoMonitor, type DemoMonitor } from '../../../adapters/demo/monitor.ts';
import type { PastRelease } from '../../../adapters/demo/seed.ts';
import { writePrivateFile } from '../../../adapters/filesystem/private-file.ts';
import { systemClock } from '../../../adapters/shared/system-clock.ts';
import { DemoScenario } from '../../../contracts/api/demo.ts';
import { parseTrustedJson } from '../../../contracts/common/json.ts';
import { simulatedClusterId } from '../../../contracts/deployment/simulation.ts';
import { isSampleDocument, sampleMetadata } from '../../../contracts/knowledge/document.ts';
import { compareBaselines, createBaseline } from '../../../core/evidence/history/baseline.ts';
import { createChangeItem } from '../../../core/evidence/history/list-changes.ts';
import { recordCluster } from '../../../core/evidence/history/record-cluster.ts';
import { hasOwnDocuments, requestRemoval, scanDocuments } from '../../../core/knowledge/documents.ts';
import { isSimulatedIncident } from '../../../core/learning/fixes.ts';
import type { Ports } from '../../../core/platform/ports/ports.ts';
import { indexes, keys } from '../../../core/platform/store/keys.ts';
import { loadItem } from '../../../core/platform/store/read.ts';
import { schemas } from '../../../core/platform/store/schemas.ts';
import { summarizeDiff } from '../../../views/changes/change.ts';
import { defaultTenant } from '../bootstrap.ts';
import { addFiles, findFiles } from '../knowledge-client.ts';
import { createOwnerClient } from '../offline-knowledge.ts';
import { findPackageRoot } from '../package-root.ts';
import { sendAlertPayload } from '../webhook-client.ts';

const evaluationIntervalMs = 2000;
const maxRecordAttempts = 20;
const sampleFolder = 'examples/knowledge/';
const StoredAlerts = z.partialRecord(DemoScenario, z.unknown());

/**
 * Adds a file or folder of the sample corpus, labeled as samples.
 *
 * @param wait - Lets the ingestion advance. By default, the scheduler must be running.
 */
export async function addSamples(
  ports: Ports,
  path: string,
  wait = (): Promise<void> => setTimeout(10),
): Promise<void> {
  const root = findPackageRoot();
  const files = await findFiles([join(root, path)]);
  await addFiles(
    createOwnerClient(ports, wait),
    files.map((file) => ({ ...file, path: relative(root, file.location).replaceAll(sep, '/') })),
    { metadata: sampleMetadata },
  );
}

/** Queues the removal of the sample corpus and of the records of demo incidents. The incidents themselves are kept. */
export async function removeDemoKnowledge(
  ports: Pick<Ports, 'store' | 'knowledgeJobs'>,
  tenant: string,
): Promise<void> {
  for await (const stored of scanDocuments(ports.store, tenant)) {
    const { document } = stored.value;
    if (!isSampleDocument(document)) continue;
    // Users can set the same labels, so a label alone never deletes a document.
    const id = document.source === 'mendgate' ? document.metadata.incident : undefined;
    const incident = id && (await loadItem(ports.store, schemas.incident, keys.incident(tenant, id)));
    const isFromDemo = incident ? isSimulatedIncident(incident.value) : document.path.startsWith(sampleFolder);
    if (isFromDemo) await requestRemoval(ports, tenant, stored);
  }
}

/** Reads the demo cluster into the change history now, instead of at the next scheduled read. */
export async function recordDemoChanges(ports: Ports): Promise<void> {
  const ref = { tenant: defaultTenant, cluster: simulatedClusterId };
  const client = await ports.clusters.open(ref.cluster, 'reader');
  const { value: settings } = await ports.settings.read(ref.tenant, 'history');
  const request = { ...ref, client, settings, namespaces: undefined, isForIncident: true };
  for (let attempt = 0; settings.enabled && attempt < maxRecordAttempts; attempt++) {
    const recording = await loadItem(ports.store, schemas.recording, keys.recording(ref.tenant, ref.cluster));
    if ((await recordCluster(ports, { ...request, recording })) !== 'busy') return;
    await ports.timer.sleep(0.5);
  }
}

/** Adds the releases that caused an outage to the change history, as a recorder that had been running would have. */
export async function recordDemoReleases({ store, settings, clusters }: Ports, releases: PastRelease[]): Promise<void> {
  const ref = { tenant: defaultTenant, cluster: simulatedClusterId };
  const key = await (await clusters.open(ref.cluster, 'reader')).getRedactionKey?.();
  if (key === undefined || !(await settings.read(ref.tenant, 'history')).value.enabled) return;
  const redaction = { key, ignoredAnnotations: [] };
  for (const { at, by, before, after } of releases) {
    const { diff } = compareBaselines(createBaseline(before, redaction), createBaseline(after, redaction), key);
    const { name, namespace } = after.metadata;
    const change = { at, by, object: { kind: after.kind, namespace, name }, diff, message: summarizeDiff(diff) };
    await store.write([createChangeItem(ref, name, { ...change, type: 'updated', wasHealthy: true })]);
  }
}

/** Creates a monitor that posts to the webhooks of the server that uses the data directory. */
export function openDemoMonitor(demo: DemoCluster, data: string, getPorts: () => Ports): DemoMonitor {
  const file = join(data, 'demo-alerts.json');
  return createDemoMonitor({
    demo,
    clock: systemClock,
    send: (payload, source) => sendAlertPayload({ data, source, bytes: Buffer.from(JSON.stringify(payload)) }),
    addRunbook: (path) => addSamples(getPorts(), path),
    recordChanges: () => recordDemoChanges(getPorts()),
    recordReleases: (releases) => recordDemoReleases(getPorts(), releases),
    wait: (seconds) => setTimeout(seconds * 1000),
    firing: existsSync(file) ? StoredAlerts.parse(parseTrustedJson(readFileSync(file, 'utf8'))) : {},
    save: (firing) => writePrivateFile(file, JSON.stringify(firing)),
  });
}

/**
 * Starts the first outage, once per data directory and again after a reset, and keeps evaluating the alerts. The sample
 * corpus is loaded first, so that the plan can cite it.
 *
 * @returns A function that stops the evaluation.
 */
export async function runDemo(
  ports: Ports,
  monitor: DemoMonitor,
  options: { demoReset: boolean; onError(operation: string, error: unknown): void },
): Promise<() => Promise<void>> {
  const incidents = await ports.store.queryIndex({ list: indexes.incidents(defaultTenant), limit: 1 });
  if (incidents.items.length === 0 || options.demoReset) {
    if (!(await hasOwnDocuments(ports.store, defaultTenant))) await addSamples(ports, sampleFolder);
    await (options.demoReset ? monitor.start('memory') : monitor.fire('memory'));
  }
  let evaluation = Promise.resolve();
  const timer = setInterval(() => {
    evaluation = monitor.evaluate().catch((error) => options.onError('demo monitor', error));
  }, evaluationIntervalMs);
  return () => {
    clearInterval(timer);
    return evaluation;
  };
}
