import type { DocumentList, DocumentQuery } from '../../contracts/api/knowledge.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { type DocumentRef, isSampleDocument, type KnowledgeDocument } from '../../contracts/knowledge/document.ts';
import type { DocumentRecord, KnowledgeMessage, UploadedFile } from '../../contracts/knowledge/ingestion.ts';
import { getFileKey } from '../../shared/knowledge/files.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { documentPartition, keys } from '../platform/store/keys.ts';
import { listItems, loadItem, parseList } from '../platform/store/read.ts';
import { deleteItem, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { getFilePrefix } from './ingestion/identity.ts';

/** Bounds the work of one filtered list request. */
const maxPagesPerList = 50;

/** Whether the tenant has any documents. Does not use the search index. */
export async function hasDocuments(store: Pick<Store, 'query'>, tenant: string): Promise<boolean> {
  return (await store.query({ pk: documentPartition(tenant), limit: 1 })).items.length > 0;
}

/** Whether the tenant has a document that is not a sample. From then on, lists and searches omit the samples. */
export async function hasOwnDocuments(store: Pick<Store, 'query'>, tenant: string): Promise<boolean> {
  for await (const { value } of scanDocuments(store, tenant, 10)) if (!isSampleDocument(value.document)) return true;
  return false;
}

/** Reads the records of all documents, including the samples. */
export async function* scanDocuments(
  store: Pick<Store, 'query'>,
  tenant: string,
  pageSize = 200,
  cursor?: string,
): AsyncGenerator<Stored<DocumentRecord>> {
  let after = cursor;
  do {
    const page = await store.query({ pk: documentPartition(tenant), limit: pageSize, ...(after && { after }) });
    yield* parseList(schemas.document, page.items);
    after = page.cursor;
  } while (after !== undefined);
}

/** Reads a document's record. Returns undefined if it does not exist. */
export const loadDocument = (store: Store, tenant: string, id: string): Promise<Stored<DocumentRecord> | undefined> =>
  loadItem(store, schemas.document, keys.document(tenant, id));

/** Returns the fields of a document that its chunks carry. */
export const toDocumentRef = ({ id, title, path, type, source, metadata, project }: DocumentRef): DocumentRef => ({
  id,
  title,
  path,
  type,
  source,
  metadata,
  ...(project !== undefined && { project }),
});

/** Lists documents in ID order, which keeps the documents of one file together. */
export async function listDocuments(store: Store, tenant: string, query: DocumentQuery): Promise<DocumentList> {
  const items: KnowledgeDocument[] = [];
  const excludeSamples = await hasOwnDocuments(store, tenant);
  let after = query.cursor;
  for (let pages = 0; pages < maxPagesPerList; pages++) {
    const page = await store.query({ pk: documentPartition(tenant), limit: 200, ...(after && { after }) });
    for (const item of page.items) {
      if (items.length === query.limit) return { items, cursor: after ?? null };
      for (const {
        value: { document },
      } of parseList(schemas.document, [item])) {
        if (excludeSamples && isSampleDocument(document)) continue;
        const { type = document.type, source = document.source } = query;
        if (document.type === type && document.source === source) items.push(document);
      }
      after = item.sk;
    }
    if (page.cursor === undefined) return { items, cursor: null };
  }
  return { items, cursor: after ?? null };
}

/** Loads the documents that were read from one file. */
export const listFileDocuments = (
  store: Store,
  tenant: string,
  file: Pick<UploadedFile, 'project' | 'path'>,
): Promise<Stored<DocumentRecord>[]> =>
  listItems(store, schemas.document, documentPartition(tenant), getFilePrefix(getFileKey(file)));

/** Queues the removal of a document. It stays listed until its chunks have left the index. */
export async function requestRemoval(
  { store, knowledgeJobs }: Pick<Ports, 'store' | 'knowledgeJobs'>,
  tenant: string,
  stored: Stored<DocumentRecord>,
): Promise<void> {
  const { document, staleChunkIds = [] } = stored.value;
  await writeOrThrow(store, [updateItem(schemas.document, stored, { ...stored.value, staleChunkIds, removing: true })]);
  await knowledgeJobs.send(
    JSON.stringify({ kind: 'remove', tenant, document: document.id } satisfies KnowledgeMessage),
  );
}

/** Removes a document and its chunks. If this is interrupted, the document can be removed or added again. */
export async function removeDocument(
  { store, knowledge }: Pick<Ports, 'store' | 'knowledge'>,
  tenant: string,
  stored: Stored<DocumentRecord>,
): Promise<void> {
  const { document, chunkIds, staleChunkIds = [] } = stored.value;
  await writeOrThrow(store, [updateItem(schemas.document, stored, { ...stored.value, staleChunkIds })]);
  await knowledge.remove(tenant, [...chunkIds, ...staleChunkIds]);
  await writeOrThrow(store, [
    deleteItem({ ...stored, rev: stored.rev + 1 }),
    ...(await releaseContentHash(store, tenant, document)),
  ]);
}

/** Builds the write that deletes a document's content hash, unless it now points to another document. */
export async function releaseContentHash(store: Store, tenant: string, document: KnowledgeDocument): Promise<Write[]> {
  const pointer = await loadItem(store, schemas.contentHash, keys.contentHash(tenant, document.hash));
  return pointer?.value.document === document.id ? [deleteItem(pointer)] : [];
}

/**
 * Applies writes atomically.
 *
 * @throws MendgateError `Contended` if a condition fails.
 */
export async function writeOrThrow(store: Store, writes: readonly Write[]): Promise<void> {
  if (writes.length > 0 && !(await store.write(writes)).ok)
    throw new MendgateError('Contended', 'another request changed the same document', 'Retry the request.');
}
