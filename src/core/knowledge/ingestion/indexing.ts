import { isDeepStrictEqual } from 'node:util';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import { isSampleDocument, type KnowledgeDocument } from '../../../contracts/knowledge/document.ts';
import type {
  DocumentOutcome,
  DocumentRecord,
  ExportedDocument,
  FileResult,
  KnowledgeJobRecord,
} from '../../../contracts/knowledge/ingestion.ts';
import type { IndexedChunk, KnowledgeIndex } from '../../platform/ports/knowledge.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store, Write } from '../../platform/ports/storage.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { type Stored, schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import { loadDocument, releaseContentHash, removeDocument, toDocumentRef, writeOrThrow } from '../documents.ts';
import { getFileName } from '../formats/document.ts';
import { decodeChunk } from './export-format.ts';
import { isSameFile } from './identity.ts';
import { recordFileError } from './jobs.ts';
import type { StagedChange } from './staging.ts';

type IndexingPorts = Pick<Ports, 'store' | 'knowledge'>;

/** A document that has to be written. */
interface Update extends ExportedDocument {
  previous: Stored<DocumentRecord> | undefined;
  record: DocumentRecord;
}

/** Keeps a bulk request with vectors below 10 MB. */
const chunksPerRequest = 200;

/** Applies a staged batch and adds its outcomes to `job.files`. Repeating it after a crash has the same result. */
export async function indexBatch(
  ports: IndexingPorts,
  job: KnowledgeJobRecord,
  batch: readonly StagedChange[],
): Promise<void> {
  const updates: Update[] = [];
  const imports: [ExportedDocument, FileResult][] = [];
  for (const change of batch) {
    const result = job.files[change.file];
    if (result === undefined) continue;
    if ('remove' in change) {
      const stored = await loadDocument(ports.store, job.tenant, change.remove);
      if (stored !== undefined) await removeDocument(ports, job.tenant, stored);
      result.documents.removed += 1;
      continue;
    }
    const isImport = job.inputs[change.file]?.format === 'export';
    const previous = await loadDocument(ports.store, job.tenant, change.document.id);
    // An export chooses its own IDs.
    if (previous !== undefined && previous.value.document.project !== change.document.project) {
      recordFileError(result, `${change.document.path}: its ID is in use outside this project`);
      continue;
    }
    if (isImport) imports.push([change, result]);
    const original =
      previous || isImport ? undefined : await findOriginal(ports.store, job.tenant, change.document, updates);
    if (original !== undefined) {
      result.documents.duplicate += 1;
      result.duplicateOf ??= original.path;
      continue;
    }
    const { outcome, record } = planUpdate(job.id, change, previous?.value);
    result.documents[outcome] += 1;
    if (record !== undefined) updates.push({ ...change, previous, record });
  }
  await writeDocuments(ports, job.tenant, updates);
  for (const [exported, result] of imports) await importVectors(ports.knowledge, job.tenant, exported, result);
}

/** Compares a document with its stored version. Returns a record if it has to be written. */
function planUpdate(
  job: string,
  { document, chunks }: ExportedDocument,
  previous: DocumentRecord | undefined,
): { outcome: DocumentOutcome; record?: DocumentRecord } {
  const chunkIds = chunks.map((chunk) => chunk.id);
  if (previous === undefined)
    return {
      outcome: 'added',
      record: { document, chunkIds, staleChunkIds: [], lastChange: { job, outcome: 'added' } },
    };
  const earlierOutcome = previous.lastChange.job === job ? previous.lastChange.outcome : undefined;
  const isSame =
    previous.document.hash === document.hash &&
    isDeepStrictEqual(toDocumentRef(previous.document), toDocumentRef(document));
  if (isSame && previous.staleChunkIds === undefined) return { outcome: earlierOutcome ?? 'unchanged' };
  const outcome = earlierOutcome ?? 'updated';
  const kept = new Set(chunkIds);
  return {
    outcome,
    record: {
      document: { ...document, createdAt: previous.document.createdAt },
      chunkIds,
      staleChunkIds: [...previous.chunkIds, ...(previous.staleChunkIds ?? [])].filter((id) => !kept.has(id)),
      lastChange: { job, outcome },
    },
  };
}

/** Finds a document of another file that has the same content, in this batch or in the store. */
async function findOriginal(
  store: Store,
  tenant: string,
  document: KnowledgeDocument,
  updates: readonly Update[],
): Promise<KnowledgeDocument | undefined> {
  const candidates = updates.map((update) => update.document);
  const id = (await loadItem(store, schemas.contentHash, keys.contentHash(tenant, document.hash)))?.value.document;
  if (id !== undefined && !candidates.some((candidate) => candidate.id === id)) {
    const record = (await loadDocument(store, tenant, id))?.value;
    if (record !== undefined && record.staleChunkIds === undefined) candidates.push(record.document);
  }
  return candidates.find(
    (candidate) =>
      candidate.hash === document.hash &&
      candidate.project === document.project &&
      isSampleDocument(candidate) === isSampleDocument(document) &&
      getOwnTitle(candidate) === getOwnTitle(document) &&
      !isSameFile(candidate.id, document.id),
  );
}

/** Runbooks for different alerts may differ only in their titles. A title that is just the file name does not count. */
const getOwnTitle = ({ title, path }: KnowledgeDocument): string => (title === getFileName(path) ? '' : title);

/** Writes the records before the chunks, so that a crash never leaves chunks that no record refers to. */
async function writeDocuments({ store, knowledge }: IndexingPorts, tenant: string, updates: Update[]): Promise<void> {
  await writeOrThrow(store, [
    ...updates.map(({ document, previous, record }) =>
      upsertItem(schemas.document, keys.document(tenant, document.id), previous, record),
    ),
    ...(await buildHashWrites(store, tenant, updates)),
  ]);
  const chunks = updates.flatMap((update) =>
    update.chunks.map((chunk) => decodeChunk(toDocumentRef(update.document), { ...chunk, embedding: undefined })),
  );
  await upsertChunks(knowledge, tenant, chunks);
  const stale = updates.flatMap(({ record }) => record.staleChunkIds ?? []);
  if (stale.length > 0) await knowledge.remove(tenant, stale);
  await writeOrThrow(
    store,
    updates.map(({ document, previous, record }) => {
      const written = { key: keys.document(tenant, document.id), rev: (previous?.rev ?? 0) + 1, value: record };
      return updateItem(schemas.document, written, { ...record, staleChunkIds: undefined });
    }),
  );
}

async function buildHashWrites(store: Store, tenant: string, updates: readonly Update[]): Promise<Write[]> {
  const owners = new Map(updates.map(({ document }) => [document.hash, document.id]));
  const writes: Write[] = [];
  for (const [hash, document] of owners) {
    const key = keys.contentHash(tenant, hash);
    writes.push(upsertItem(schemas.contentHash, key, await loadItem(store, schemas.contentHash, key), { document }));
  }
  for (const { previous } of updates)
    if (previous !== undefined && !owners.has(previous.value.document.hash))
      writes.push(...(await releaseContentHash(store, tenant, previous.value.document)));
  return writes;
}

/** Vectors that the index rejects are reported. The document stays, and its vectors are computed again. */
async function importVectors(
  index: KnowledgeIndex,
  tenant: string,
  { document, chunks }: ExportedDocument,
  result: FileResult,
): Promise<void> {
  try {
    const embedded = chunks.filter((chunk) => chunk.embedding !== undefined);
    await upsertChunks(
      index,
      tenant,
      embedded.map((chunk) => decodeChunk(toDocumentRef(document), chunk)),
    );
  } catch (error) {
    const failure = toMendgateError(error);
    if (failure.code !== 'Unprocessable') throw failure;
    recordFileError(result, `${document.path} was imported without its vectors: ${failure.message}`);
  }
}

/** Writes chunks to the index, in requests of a limited size. */
export async function upsertChunks(
  index: KnowledgeIndex,
  tenant: string,
  chunks: readonly IndexedChunk[],
): Promise<void> {
  for (let start = 0; start < chunks.length; start += chunksPerRequest)
    await index.upsert(tenant, chunks.slice(start, start + chunksPerRequest));
}
