import pMap from 'p-map';
import * as z from 'zod';
import type { Instant } from '../../contracts/common/time.ts';
import { RequestJob } from '../../contracts/probes/own-requests.ts';
import type { ProbeReport } from '../../contracts/probes/report.ts';
import { ProbeJob, type StoredManifest } from '../../contracts/probes/schedule.ts';
import { hashJson } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { deleteItem, schemas, updateItem } from '../platform/store/schemas.ts';
import { sendDueRequests } from '../probes/own-requests/send.ts';
import { runProbes } from '../probes/run-probes.ts';
import { resolveFailures, sendAlerts, trackFailures } from '../probes/services/alerts.ts';
import {
  listRuns,
  loadEnhancement,
  loadRun,
  loadState,
  type ManifestRef,
  type RunRef,
  removeFiles,
  storeResult,
} from '../probes/services/reports.ts';
import { getRetentionCutoff } from '../probes/services/schedule.ts';
import { defineStep, type StepPorts } from './step.ts';

type JobPorts = StepPorts<'process-probe-job'>;

/** How many scheduled runs that found nothing new keep their report and screenshots. */
const maxRepeats = 10;
const maxDeletions = 200;

/** Probes a stored manifest, stores the report, sends alerts and deletes expired runs. Or it sends a waiting plan's requests. */
export const processProbeJob = defineStep({
  id: 'process-probe-job',
  name: 'Process probe job',
  input: z.union([ProbeJob, RequestJob]),
  async run(ports, job) {
    if ('address' in job) {
      const now = ports.clock.now();
      if (now < job.until) await sendDueRequests(ports, job.tenant, job.address, now);
      return null;
    }
    const { run, ...ref } = job;
    const stored = await loadItem(ports.store, schemas.manifest, keys.manifest(ref.tenant, ref.manifest));
    if (stored === undefined) await cleanUpManifest(ports, ref);
    else {
      if (run !== undefined) await probeManifest(ports, { ...ref, run }, stored.value);
      await deleteRuns(ports, ref, await getRetentionCutoff(ports, ref.tenant));
    }
    return null;
  },
});

async function probeManifest(
  ports: JobPorts,
  ref: RunRef,
  { manifest, intervalMinutes }: StoredManifest,
): Promise<void> {
  const { store } = ports;
  const { tenant, run: id } = ref;
  const [state, record] = await Promise.all([loadState(store, ref), loadRun(store, ref)]);
  if (record === undefined || state?.value.running !== id) return;
  // Slow services on a shared host can use up the time of a run. Those that were left out go first in the next.
  const latest = state.value.latest && (await loadRun(store, { ...ref, run: state.value.latest.id }));
  const urgent = latest?.value.services.filter(({ status }) => status === 'unknown').map(({ name }) => name);
  const result = await runProbes(ports, { tenant, id, manifest, urgent });
  const completion = await storeResult(ports, tenant, record, result);

  const { failureThreshold } = (await ports.settings.read(tenant, 'probes')).value;
  const previous = state.value;
  const { failures, alerts } =
    intervalMinutes === null
      ? resolveFailures(manifest.name, previous.failures)
      : trackFailures(previous.failures, result.report, failureThreshold);
  // Alerts go first: after a crash, a repeated alert is harmless, but a lost one would leave its incident open.
  await sendAlerts(ports.alerts, ref, alerts, result.report.at);

  const digest = digestReport(result.report);
  const isRepeat = record.value.requestedBy === undefined && digest === previous.latest?.digest;
  const repeats = isRepeat ? [...previous.repeats, id] : previous.repeats;
  const next = {
    ...previous,
    running: undefined,
    latest: { id, digest },
    failures,
    repeats: repeats.slice(-maxRepeats),
  };
  if (!(await store.write([completion, updateItem(schemas.scheduleState, state, next)])).ok) return;
  for (const run of repeats.slice(0, -maxRepeats)) await discardReport(ports, { ...ref, run });
}

const digestReport = ({ services, issues }: ProbeReport): string =>
  hashJson([services.map(({ name, status }) => [name, status]), issues.map(({ id }) => id)]);

/** The statuses and latencies stay in the history. */
async function discardReport(ports: JobPorts, ref: RunRef): Promise<void> {
  const stored = await loadRun(ports.store, ref);
  if (stored === undefined || stored.value.isShared) return;
  await removeFiles(ports, ref.tenant, stored.value);
  await ports.store.write([updateItem(schemas.probeRun, stored, { ...stored.value, files: [] })]);
}

/** Deletes a batch of the runs up to `cutoff`. Returns whether the manifest has none left. */
async function deleteRuns(ports: JobPorts, ref: ManifestRef, cutoff: Instant): Promise<boolean> {
  // Small pages, because usually only one run has expired.
  const limit = 5;
  for (let deleted = 0; deleted < maxDeletions; deleted += limit) {
    const { runs } = await listRuns(ports.store, ref, { limit });
    const expired = runs.filter(({ value }) => value.at <= cutoff);
    if (expired.length === 0) return runs.length === 0;
    await pMap(expired, ({ value }) => removeFiles(ports, ref.tenant, value));
    const enhancements = await pMap(expired, ({ value }) => loadEnhancement(ports.store, ref.tenant, value));
    await ports.store.write([...expired, ...enhancements].flatMap((item) => (item ? deleteItem<unknown>(item) : [])));
  }
  return false;
}

/** Each sweep queues this again until the state is gone. */
async function cleanUpManifest(ports: JobPorts, ref: ManifestRef): Promise<void> {
  const state = await loadState(ports.store, ref);
  if (state === undefined) return;
  const now = ports.clock.now();
  const { latest, failures } = state.value;
  if (latest)
    await sendAlerts(ports.alerts, { ...ref, run: latest.id }, resolveFailures(ref.manifest, failures).alerts, now);
  if (await deleteRuns(ports, ref, now)) await ports.store.write([deleteItem(state)]);
}
