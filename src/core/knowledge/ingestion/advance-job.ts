import { errorCodes, toMendgateError } from '../../../contracts/common/errors.ts';
import { isJobFinished, type KnowledgeJobRecord } from '../../../contracts/knowledge/ingestion.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../../platform/store/schemas.ts';
import { requestEmbedding } from './embedding.ts';
import { indexBatch } from './indexing.ts';
import { enqueueJob, getFileStatus, getPartKey, pruneJobs, recordFileError } from './jobs.ts';
import { parseNextFiles } from './parsing.ts';
import { releaseUploadQuota } from './quota.ts';
import { getBatchKey, readBatch, stageChanges } from './staging.ts';

type IngestionPorts = Pick<
  Ports,
  'clock' | 'store' | 'settings' | 'uploads' | 'knowledgeJobs' | 'knowledge' | 'embedder' | 'parser'
>;
type Job = KnowledgeJobRecord;

/** Below the queue's receive limit, so that a job records its failure before its message is dropped. */
const maxAttempts = 4;
/** A slice parses whole files, up to this many parts in total, and always at least one file. */
const partsPerSlice = 25;

/**
 * Runs the next slice of a job and queues the one after it. A slice parses some files or indexes one batch. If a
 * message is delivered twice, the delivery that loses the conditional write stops.
 *
 * @throws MendgateError if the message should be delivered again.
 */
export async function advanceJob(ports: IngestionPorts, tenant: string, id: string): Promise<void> {
  const stored = await loadItem(ports.store, schemas.knowledgeJob, keys.knowledgeJob(tenant, id));
  if (stored === undefined) return;
  if (isJobFinished(stored.value)) return removeParts(ports, stored.value);
  // Counting the attempt first also counts those that end in a crash or a timeout.
  const { status, attempts } = stored.value;
  const started = await saveJob(ports, stored, {
    ...stored.value,
    status: status === 'queued' ? 'parsing' : status,
    attempts: attempts + 1,
  });
  if (started === undefined) return;
  const next = await runSlice(ports, structuredClone(started.value)).catch(async (thrown: unknown) => {
    const failure = toMendgateError(thrown);
    const error = `${failure.message}. ${failure.hint}`.slice(0, 1000);
    // If another delivery has taken over, it still needs the uploads.
    const current = await ports.store.get(started.key);
    if (current?.rev !== started.rev) return undefined;
    if (!errorCodes[failure.code].retryable) return finishJob(ports, started.value, error);
    await saveJob(ports, started, { ...started.value, error });
    throw failure;
  });
  if (next === undefined) return;
  if ((await saveJob(ports, started, { ...next, attempts: 0 })) && !isJobFinished(next)) await enqueueJob(ports, next);
}

/** Returns undefined if another delivery has changed the job. */
async function saveJob(
  { store, clock }: IngestionPorts,
  stored: Stored<Job>,
  job: Job,
): Promise<Stored<Job> | undefined> {
  const value = { ...job, updatedAt: clock.now() };
  const { ok } = await store.write([updateItem(schemas.knowledgeJob, stored, value)]);
  return ok ? { ...stored, rev: stored.rev + 1, value } : undefined;
}

async function runSlice(ports: IngestionPorts, { error, ...job }: Job): Promise<Job> {
  const reason = error ?? `processing was interrupted ${maxAttempts} times. If the file is very large, split it.`;
  const isExhausted = job.attempts > maxAttempts;
  const { done, total } = job.progress;
  if (job.status === 'parsing') {
    const count = countFilesToParse(job);
    const result = job.files[done];
    if (isExhausted && result !== undefined) recordFileError(result, reason);
    else job.batches = await stageChanges(ports.uploads, job, parseNextFiles(ports, job, count));
    if (done + count < total) return { ...job, progress: { done: done + count, total } };
    return { ...job, status: 'indexing', progress: { done: 0, total: job.batches } };
  }
  if (isExhausted) return finishJob(ports, job, reason);
  // Each slice deletes the input of the one before it, whose result is now stored.
  await (done === 0 ? removeParts(ports, job) : ports.uploads.remove(getBatchKey(job, done - 1)));
  if (done === total) return finishJob(ports, job);
  await indexBatch(ports, job, await readBatch(ports.uploads, job, done));
  return { ...job, progress: { done: done + 1, total } };
}

function countFilesToParse({ inputs, progress, attempts }: Job): number {
  // A retry takes one file, so that only the file that causes the failure is skipped.
  if (attempts > 1) return 1;
  let parts = 0;
  let count = 0;
  for (const input of inputs.slice(progress.done)) {
    parts += input.parts.length;
    if (parts <= partsPerSlice) count += 1;
  }
  return Math.max(1, count);
}

async function finishJob(ports: IngestionPorts, job: Job, error?: string): Promise<Job> {
  // This also repairs an earlier run that failed. It calls the model only for chunks that have no vector.
  await requestEmbedding(ports, job.tenant);
  await pruneJobs(ports, job.tenant);
  const files = job.files.map((file) => ({ ...file, status: getFileStatus(file, error !== undefined) }));
  if (error === undefined) return { ...job, status: 'completed', files };
  // The remaining batches are redacted, so they can be left to expire.
  await removeParts(ports, job);
  return { ...job, status: 'failed', error, files };
}

async function removeParts({ uploads, store }: IngestionPorts, { tenant, inputs }: Job): Promise<void> {
  const parts = inputs.flatMap((input) => input.parts);
  for (const part of parts) await uploads.remove(getPartKey(tenant, part));
  await releaseUploadQuota(store, tenant, parts);
}
