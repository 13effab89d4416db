import * as z from 'zod';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../../contracts/common/json.ts';
import { ExportedDocument, type KnowledgeJobRecord } from '../../../contracts/knowledge/ingestion.ts';
import type { UploadStore } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';

/** A redacted, chunked document to store, or one to remove. `file` is an index into the job's files. */
const StagedChange = z.union([
  z.strictObject({
    file: z.int(),
    ...ExportedDocument.shape,
    isImport: z.literal(true).optional(),
    /** The IDs under which earlier files stored this ticket. */
    replaces: z.array(z.string()).optional(),
  }),
  z.strictObject({ file: z.int(), remove: z.string() }),
]);
export type StagedChange = z.infer<typeof StagedChange>;

/** A document takes up to three writes, and a transaction allows 100. */
const maxChangesPerBatch = 32;
const targetChunksPerBatch = 500;

/** Returns the upload key of a staged batch. */
export const getBatchKey = (job: KnowledgeJobRecord, batch: number): string =>
  `batch-${deriveId(job.tenant, job.id, batch)}`;

/**
 * Stores changes in batches after those that the job has. A parser cannot resume in the middle of a file, so its output
 * is staged, and indexing resumes at any batch.
 *
 * @returns The job's new number of batches.
 */
export async function stageChanges(
  uploads: UploadStore,
  job: KnowledgeJobRecord,
  changes: AsyncIterable<StagedChange>,
): Promise<number> {
  let { batches } = job;
  let batch: StagedChange[] = [];
  let chunks = 0;
  const flush = async () => {
    await uploads.put(getBatchKey(job, batches), new TextEncoder().encode(JSON.stringify(batch)));
    batches += 1;
    batch = [];
    chunks = 0;
  };
  for await (const change of changes) {
    // A transaction can write each document only once.
    if (batch.some((other) => getDocumentId(other) === getDocumentId(change))) await flush();
    batch.push(change);
    chunks += 'chunks' in change ? change.chunks.length : 0;
    if (batch.length === maxChangesPerBatch || chunks >= targetChunksPerBatch) await flush();
  }
  if (batch.length > 0) await flush();
  return batches;
}

const getDocumentId = (change: StagedChange): string => ('remove' in change ? change.remove : change.document.id);

/**
 * Reads a staged batch.
 *
 * @throws MendgateError `NotFound` if it has expired.
 */
export async function readBatch(uploads: UploadStore, job: KnowledgeJobRecord, batch: number): Promise<StagedChange[]> {
  const bytes = await uploads.get(getBatchKey(job, batch));
  if (bytes === undefined) throw new MendgateError('NotFound', 'the upload has expired', 'Add the files again.');
  return z.array(StagedChange).parse(parseTrustedJson(new TextDecoder().decode(bytes)));
}
