import type { AddDocumentRequest } from '../../../contracts/api/knowledge.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import {
  createFileResult,
  type FileResult,
  type KnowledgeJob,
  type KnowledgeJobRecord,
  type KnowledgeMessage,
  type UploadedFile,
} from '../../../contracts/knowledge/ingestion.ts';
import { redactJson, redactText } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { indexes, keys } from '../../platform/store/keys.ts';
import { parseList } from '../../platform/store/read.ts';
import { readRetentionTime } from '../../platform/store/retention-time.ts';
import { createItem, deleteItem, schemas } from '../../platform/store/schemas.ts';

type JobPorts = Pick<Ports, 'clock' | 'store' | 'uploads' | 'knowledgeJobs'>;
type JobOrigin = Pick<KnowledgeJob, 'id' | 'createdBy'>;

const retentionSeconds = 30 * 24 * 3600;
/** These limits keep a job within the size limit of a stored item. */
const maxErrorsPerFile = 5;
const maxErrorLength = 250;

/** Returns the upload key of a part. It depends on the tenant, so a job cannot read another tenant's parts. */
export const getPartKey = (tenant: string, part: string): string => `part-${deriveId(tenant, part)}`;

/** Stores a job and queues it. Repeating the call with the same ID does not create a second job. */
export async function createJob(
  ports: JobPorts,
  tenant: string,
  files: readonly UploadedFile[],
  origin: JobOrigin,
): Promise<KnowledgeJob> {
  const now = ports.clock.now();
  const inputs = files.map(({ parts, project, ...options }) => ({ ...redactJson(options), project, parts }));
  const job: KnowledgeJobRecord = {
    ...origin,
    tenant,
    status: 'queued',
    progress: { done: 0, total: files.length },
    inputs,
    files: inputs.map(({ path }) => createFileResult(path)),
    batches: 0,
    attempts: 0,
    createdAt: now,
    updatedAt: now,
  };
  await ports.store.write([createItem(schemas.knowledgeJob, keys.knowledgeJob(tenant, job.id), job)]);
  await enqueueJob(ports, job);
  return toJobView(job);
}

/** Queues the next slice of a job. */
export const enqueueJob = (ports: Pick<Ports, 'knowledgeJobs'>, { tenant, id }: KnowledgeJobRecord): Promise<void> =>
  ports.knowledgeJobs.send(JSON.stringify({ kind: 'ingest', tenant, job: id } satisfies KnowledgeMessage));

/**
 * Queues a text document for ingestion.
 *
 * @param origin - By default, the job ID is derived from the document, so a retried workflow step creates one job.
 */
export async function enqueueDocument(
  ports: JobPorts,
  tenant: string,
  document: AddDocumentRequest,
  origin: JobOrigin = { id: deriveId(JSON.stringify(document)), createdBy: 'system' },
): Promise<KnowledgeJob> {
  const { text, ...options } = document;
  await ports.uploads.put(getPartKey(tenant, origin.id), new TextEncoder().encode(text));
  return createJob(ports, tenant, [{ ...options, parts: [origin.id] }], origin);
}

/** Deletes a few expired jobs. Every job calls this when it ends, so old ones cannot accumulate. */
export async function pruneJobs({ store, clock }: JobPorts, tenant: string): Promise<void> {
  const { items } = await store.queryIndex({ list: indexes.knowledgeJobs(tenant), limit: 5 });
  const retentionTime = await readRetentionTime(store, tenant, clock.now());
  for (const job of parseList(schemas.knowledgeJob, items))
    if (secondsBetween(job.value.updatedAt, retentionTime) > retentionSeconds) await store.write([deleteItem(job)]);
}

/** Returns a job without its internal state. */
export function toJobView(record: KnowledgeJobRecord): KnowledgeJob {
  const { tenant: _tenant, inputs: _inputs, batches: _batches, attempts: _attempts, ...job } = record;
  return job;
}

/** Adds an error to a file's result. The message is redacted, because parsers quote their input. */
export function recordFileError(result: FileResult, message: string): void {
  result.errorCount += 1;
  if (result.errors.length < maxErrorsPerFile)
    result.errors.push(redactText(message).slice(0, maxErrorLength).toWellFormed());
}

/** Summarizes the outcomes of a file's documents. */
export function getFileStatus({ documents, errorCount }: FileResult, hasJobFailed: boolean): FileResult['status'] {
  const { added, updated, unchanged, duplicate, removed } = documents;
  if (updated + removed > 0 || (added > 0 && unchanged > 0)) return 'updated';
  if (added > 0) return 'added';
  if (unchanged > 0) return 'unchanged';
  if (duplicate > 0) return 'duplicate';
  return errorCount > 0 || hasJobFailed ? 'error' : 'skipped';
}
