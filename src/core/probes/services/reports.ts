import pMap from 'p-map';
import { MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../../contracts/common/json.ts';
import { ProbeReport, type ServiceResult } from '../../../contracts/probes/report.ts';
import type { Enhancement, ProbeRunRecord, ScheduleState } from '../../../contracts/probes/schedule.ts';
import { normalizeLine } from '../../../text/text.ts';
import { isJobOverdue } from '../../platform/common/job-timeout.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store, Write } from '../../platform/ports/storage.ts';
import { hashJson } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem, parseList } from '../../platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../../platform/store/schemas.ts';
import { renderHtmlReport } from '../render.ts';
import { type ProbeRun, summarize } from '../run-probes.ts';

/** Identifies a stored manifest. */
export type ManifestRef = { tenant: string; manifest: string };
/** Identifies a run. */
export type RunRef = ManifestRef & { run: string };

type ReaderPorts = Pick<Ports, 'store' | 'reportReader'>;
type FilePorts = Pick<Ports, 'store' | 'reportFiles'>;

const reportFile = 'report.json';
const concurrency = 8;

/** Loads what the LLM added, if this is an enhanced run that has finished. */
export async function loadEnhancement(
  store: Store,
  tenant: string,
  { id, baseReport }: ProbeRunRecord,
): Promise<Stored<Enhancement> | undefined> {
  return baseReport === undefined ? undefined : loadItem(store, schemas.enhancement, keys.enhancement(tenant, id));
}

/** Returns a run with its current status. A lost run is shown as failed, so that clients stop waiting. */
export async function describeRun(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  tenant: string,
  run: ProbeRunRecord,
): Promise<ProbeRunRecord> {
  if (run.status !== 'pending') return run;
  const enhancement = (await loadEnhancement(store, tenant, run))?.value;
  if (enhancement === undefined)
    return isJobOverdue(run.at, clock.now()) ? { ...run, status: 'failed', error: 'it did not finish in time' } : run;
  if (enhancement.status === 'failed') return { ...run, ...enhancement };
  const base = await loadRun(store, { tenant, manifest: run.manifest, run: run.baseReport ?? run.id });
  if (base?.value.summary === undefined) return { ...run, status: 'failed', error: 'its basic run has expired' };
  const { summary, services, files } = base.value;
  const needsReview = summary.needsReview + enhancement.additions.flatMap(({ fixes }) => fixes).length;
  return { ...run, status: 'completed', summary: { ...summary, needsReview }, services, files };
}

/** Loads the schedule state. A manifest has none before its first run. */
export const loadState = (
  store: Store,
  { tenant, manifest }: ManifestRef,
): Promise<Stored<ScheduleState> | undefined> =>
  loadItem(store, schemas.scheduleState, keys.scheduleState(tenant, manifest));

/** Loads the record of a run. */
export const loadRun = (store: Store, { tenant, manifest, run }: RunRef): Promise<Stored<ProbeRunRecord> | undefined> =>
  loadItem(store, schemas.probeRun, keys.probeRun(tenant, manifest, run));

/** Reads one page of a manifest's runs, by default oldest first. */
export async function listRuns(
  store: Store,
  { tenant, manifest }: ManifestRef,
  query: Omit<Parameters<Store['query']>[0], 'pk'>,
) {
  const { items, cursor } = await store.query({ ...query, pk: keys.probeRun(tenant, manifest, '').pk });
  return { runs: parseList(schemas.probeRun, items), hasMore: cursor !== undefined };
}

const getFileKey = (tenant: string, { id, baseReport }: ProbeRunRecord, name: string): string =>
  `${baseReport ?? id}-${hashJson([tenant, name])}`;

/** Reads a file that the run lists. Returns undefined for any other name. */
const readRunFile = async (
  files: Ports['reportReader'],
  tenant: string,
  run: ProbeRunRecord,
  name: string,
): Promise<Uint8Array | undefined> => (run.files.includes(name) ? files.get(getFileKey(tenant, run, name)) : undefined);

/** Reads the report of a run, if it has one. */
export async function readReport(
  { store, reportReader }: ReaderPorts,
  tenant: string,
  run: ProbeRunRecord,
): Promise<ProbeReport | undefined> {
  const bytes = await readRunFile(reportReader, tenant, run, reportFile);
  if (bytes === undefined) return undefined;
  const report = ProbeReport.parse(parseTrustedJson(new TextDecoder().decode(bytes)));
  const enhancement = (await loadEnhancement(store, tenant, run))?.value;
  if (enhancement?.status !== 'completed') return report;
  const issues = report.issues.map((issue) => {
    const { hypothesis, evidence = [], fixes = [] } = enhancement.additions.find(({ id }) => id === issue.id) ?? {};
    const proposed = fixes.map((fix) => ({ ...fix, origin: 'llm' as const }));
    return {
      ...issue,
      ...(hypothesis && { hypothesis }),
      evidence: [...issue.evidence, ...evidence],
      fixes: [...issue.fixes, ...proposed],
    };
  });
  return { ...report, id: run.id, ...summarize(report.services, issues), enhanced: enhancement.enhanced };
}

/** Reads the screenshots and DOMs of a run. */
export async function readAttachments(
  files: Ports['reportReader'],
  tenant: string,
  run: ProbeRunRecord,
): Promise<ProbeRun['attachments']> {
  const attachments: ProbeRun['attachments'] = new Map();
  for (const name of run.files.filter((file) => file !== reportFile)) {
    const bytes = await readRunFile(files, tenant, run, name);
    if (bytes) attachments.set(name, bytes);
  }
  return attachments;
}

/** Returns a stored file, or `report.html`, which is rendered on demand because it embeds the screenshots. */
export async function exportFile(
  ports: ReaderPorts,
  tenant: string,
  run: ProbeRunRecord,
  name: string,
): Promise<Uint8Array | undefined> {
  const files = ports.reportReader;
  if (name !== 'report.html' && name !== reportFile) return readRunFile(files, tenant, run, name);
  const report = await readReport(ports, tenant, run);
  if (report === undefined) return undefined;
  if (name === reportFile) return new TextEncoder().encode(JSON.stringify(report));
  return new TextEncoder().encode(renderHtmlReport({ report, attachments: await readAttachments(files, tenant, run) }));
}

/** Stores a run's files and returns the write that completes it. They are listed first, so a crash orphans none. */
export async function storeResult(
  { store, reportFiles }: FilePorts,
  tenant: string,
  stored: Stored<ProbeRunRecord>,
  { report, attachments }: ProbeRun,
): Promise<Write> {
  const files = new Map(attachments).set(reportFile, new TextEncoder().encode(JSON.stringify(report)));
  const run = { ...stored.value, files: [...new Set([...stored.value.files, ...files.keys()])] };
  if (!(await store.write([updateItem(schemas.probeRun, stored, run)])).ok)
    throw new MendgateError('Contended', `run ${run.id} was completed or deleted elsewhere`, 'No action is needed.');
  await pMap(files, ([name, bytes]) => reportFiles.put(getFileKey(tenant, run, name), bytes), { concurrency });
  const result = { status: 'completed' as const, summary: report.summary, services: report.services.map(toSample) };
  return updateItem(schemas.probeRun, { ...stored, rev: stored.rev + 1 }, { ...run, ...result });
}

/** Browser, container and command probes mostly measure their own overhead. */
function toSample({ name, status, probes }: ServiceResult): ProbeRunRecord['services'][number] {
  const latencies = probes
    .filter(
      (probe) => ['http', 'tcp', 'dns', 'tls'].includes(probe.type) && ['healthy', 'degraded'].includes(probe.status),
    )
    .map(({ latencyMs }) => latencyMs);
  return { name, status, ...(latencies.length > 0 && { latencyMs: Math.max(...latencies) }) };
}

/** Returns the fields that record why a run failed. */
export function toRunFailure(thrown: unknown): { status: 'failed'; error: string } {
  const { message, hint } = toMendgateError(thrown);
  return { status: 'failed', error: normalizeLine(`${message}. ${hint}`, 500) };
}

/** Deletes the files of a run. Update or delete its record afterwards. */
export async function removeFiles({ reportFiles }: FilePorts, tenant: string, run: ProbeRunRecord): Promise<void> {
  await pMap(run.files, (name) => reportFiles.remove(getFileKey(tenant, run, name)), { concurrency });
}
