import { isDeepStrictEqual } from 'node:util';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import { isSampleDocument, type KnowledgeDocument } from '../../../contracts/knowledge/document.ts';
import type {
  DocumentOutcome,
  DocumentRecord,
  ExportedDocument,
  FileResult,
  KnowledgeJobRecord,
  UploadedFile,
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
import { isSameFile, listFilesOf } from './identity.ts';
import { recordFileError } from './jobs.ts';
import type { StagedChange } from './staging.ts';
import { describeUnclearOrder, isOutdated, readUpdatedTime, separateNamesake } from './ticket-versions.ts';

type IndexingPorts = Pick<Ports, 'store' | 'knowledge'>;

/** A document that has to be written. */
interface Update extends ExportedDocument {
  previous: Stored<DocumentRecord> | undefined;
  record: DocumentRecord;
}

/** What to do about one staged document. */
interface Plan {
  outcome: DocumentOutcome;
  update?: Update;
  duplicateOf?: string;
  /** The IDs of the documents that it replaces. */
  removals?: readonly string[];
}

/** Keeps the record of a ticket small, if an export with a new name is added every day. */
const maxFilesPerTicket = 50;
/** Keeps a bulk request with vectors below 10 MB. */
const chunksPerRequest = 200;

/** Applies a staged batch and adds its outcomes to `job.files`. Repeating it after a crash has the same result. */
export async function indexBatch(
  ports: IndexingPorts,
  job: KnowledgeJobRecord,
  batch: readonly StagedChange[],
): Promise<void> {
  const { tenant } = job;
  const updates: Update[] = [];
  const imports: [ExportedDocument, FileResult][] = [];
  const removals = new Set<string>();
  for (const change of batch) {
    const result = job.files[change.file];
    const input = job.inputs[change.file];
    if (result === undefined || input === undefined) continue;
    if ('remove' in change) {
      removals.add(change.remove);
      result.documents.removed += 1;
      continue;
    }
    const plan = change.replaces
      ? await planTicket(ports, job, input, change, change.replaces)
      : await planDocument(ports.store, job, input, change, updates);
    if ('error' in plan) {
      recordFileError(result, plan.error);
      continue;
    }
    result.documents[plan.outcome] += 1;
    if (plan.duplicateOf !== undefined) result.duplicateOf ??= plan.duplicateOf;
    if (plan.update !== undefined) updates.push(plan.update);
    for (const id of plan.removals ?? []) removals.add(id);
    if (change.isImport) imports.push([change, result]);
  }
  await writeDocuments(ports, tenant, updates);
  for (const id of removals) {
    const stored = await loadDocument(ports.store, tenant, id);
    if (stored !== undefined) await removeDocument(ports, tenant, stored);
  }
  for (const [exported, result] of imports) await importVectors(ports.knowledge, tenant, exported, result);
}

async function planDocument(
  store: Store,
  { id: job, tenant }: KnowledgeJobRecord,
  input: UploadedFile,
  { document, chunks, isImport }: ExportedDocument & { isImport?: true | undefined },
  updates: readonly Update[],
): Promise<Plan | { error: string }> {
  const previous = await loadDocument(store, tenant, document.id);
  // An export chooses its own IDs.
  if (previous !== undefined && previous.value.document.project !== document.project)
    return { error: `${document.path}: its ID is in use outside this project` };
  const original = previous || isImport ? undefined : await findOriginal(store, tenant, document, updates);
  if (original !== undefined) return { outcome: 'duplicate', duplicateOf: original.path };
  const files = isImport ? listFilesOf({ document, files: previous?.value.files }) : [input.path];
  return planUpdate(job, { document, chunks }, previous, files);
}

/** Keeps the newest version of a ticket, and records that this file also has it. */
async function planTicket(
  ports: IndexingPorts,
  { id: job, tenant }: KnowledgeJobRecord,
  input: UploadedFile,
  uploaded: ExportedDocument,
  replaces: readonly string[],
): Promise<Plan | { error: string }> {
  const ticket = await separateNamesake(ports.store, tenant, uploaded, input);
  const { document } = ticket;
  const previous = await loadDocument(ports.store, tenant, document.id);
  const copies = await Promise.all(replaces.map((id) => loadDocument(ports.store, tenant, id)));
  const versions = [...copies, previous].filter((stored) => stored !== undefined);
  const others = versions.flatMap(({ value }) => listFilesOf(value)).filter((path) => path !== input.path);
  const files = [...new Set(others), input.path].slice(-maxFilesPerTicket);
  for (const stored of versions) {
    const isSame = stored.value.document.hash === document.hash;
    if (stored.value.staleChunkIds !== undefined || (isSame && stored !== previous)) continue;
    const storedTime = await readUpdatedTime(ports, tenant, stored);
    const isOlder = !isSame && isOutdated(document, storedTime);
    if (isOlder === undefined) return { error: describeUnclearOrder(document, storedTime) };
    if (isOlder && stored !== previous) return { outcome: 'unchanged' };
    // The same text in another export is not a change.
    if (isOlder || (isSame && isDeepStrictEqual(stored.value.document.metadata, document.metadata)))
      return { ...planUpdate(job, { ...ticket, document: stored.value.document }, stored, files), removals: replaces };
  }
  const plan = planUpdate(job, ticket, previous, files);
  return { ...plan, outcome: replaces.length > 0 ? 'updated' : plan.outcome, removals: replaces };
}

/** Compares a document with its stored version. `files` ends with the file that is being added. */
function planUpdate(
  job: string,
  { document, chunks }: ExportedDocument,
  previous: Stored<DocumentRecord> | undefined,
  files: string[],
): Plan {
  const stored = previous?.value;
  const isRepeated = stored?.lastChange.job === job && isDeepStrictEqual(stored.files, files);
  const isSame =
    stored?.document.hash === document.hash &&
    stored.staleChunkIds === undefined &&
    isDeepStrictEqual(toDocumentRef(stored.document), toDocumentRef(document));
  const change = isSame ? 'unchanged' : 'updated';
  const outcome = isRepeated ? stored.lastChange.outcome : stored === undefined ? 'added' : change;
  if (isSame && isDeepStrictEqual(stored.files, files)) return { outcome };
  const lastChange = { job, outcome };
  if (isSame) return { outcome, update: { document, chunks: [], previous, record: { ...stored, files, lastChange } } };
  const chunkIds = chunks.map((chunk) => chunk.id);
  const kept = new Set(chunkIds);
  const record = {
    document: { ...document, createdAt: stored?.document.createdAt ?? document.createdAt },
    chunkIds,
    staleChunkIds: [...(stored?.chunkIds ?? []), ...(stored?.staleChunkIds ?? [])].filter((id) => !kept.has(id)),
    files,
    lastChange,
  };
  return { outcome, update: { document, chunks, previous, record } };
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
  const completions = updates.map(({ document, previous, record }) => {
    const written = { key: keys.document(tenant, document.id), rev: (previous?.rev ?? 0) + 1, value: record };
    return updateItem(schemas.document, written, { ...record, staleChunkIds: undefined });
  });
  await writeOrThrow(store, completions).catch(async (error: unknown) => {
    await removeOvertakenChunks({ store, knowledge }, tenant, updates);
    throw error;
  });
}

/** Another job may have replaced or removed a document before these chunks arrived, and so has left them in the index. */
async function removeOvertakenChunks({ store, knowledge }: IndexingPorts, tenant: string, updates: readonly Update[]) {
  for (const { document, record } of updates) {
    const current = new Set((await loadDocument(store, tenant, document.id))?.value.chunkIds);
    const orphans = record.chunkIds.filter((id) => !current.has(id));
    if (orphans.length > 0) await knowledge.remove(tenant, orphans);
  }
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
