// The uploaded files are not stored. They are derived from the documents, each of which names the files that have it.
import type { KnowledgeFileList } from '../../contracts/api/knowledge.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { isSampleDocument } from '../../contracts/knowledge/document.ts';
import type { FileRef, KnowledgeFile, ReadingDefect } from '../../contracts/knowledge/file.ts';
import type { DocumentRecord, KnowledgeMessage } from '../../contracts/knowledge/ingestion.ts';
import { mergeFiles } from '../../shared/knowledge/files.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { documentPartition } from '../platform/store/keys.ts';
import { parseList } from '../platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { removeDocument, scanDocuments, toDocumentRef, writeOrThrow } from './documents.ts';
import { listFilesOf } from './ingestion/identity.ts';
import { isFileTicket, isNamedByLine } from './ingestion/ticket-versions.ts';
import { loadChunks } from './page.ts';

type RemovalPorts = Pick<Ports, 'store' | 'knowledge' | 'knowledgeJobs'>;
type RemovalMessage = Extract<KnowledgeMessage, { kind: 'remove-file' }>;

/** These bound the work of one request, and of one message. */
const documentsPerList = 10_000;
const documentsPerRemoval = 200;
/** Other scripts look like this when they are read as Windows-1252. */
const garbledPattern = /\ufffd|[¡-ÿ]{3}|[ƒ‚„†‡ˆ‰]\S[ƒ‚„†‡ˆ‰]|\p{L}[³¹¿]\p{L}/u;

/** Lists the files of the next documents. Samples and the records of incidents were not uploaded. */
export async function listFiles(store: Store, tenant: string, after?: string): Promise<KnowledgeFileList> {
  const records: DocumentRecord[] = [];
  let cursor = after;
  do {
    const page = await store.query({ pk: documentPartition(tenant), limit: 200, ...(cursor && { after: cursor }) });
    records.push(...parseList(schemas.document, page.items).map(({ value }) => value));
    cursor = page.cursor;
  } while (cursor !== undefined && records.length < documentsPerList);
  const uploaded = records.filter(({ document }) => document.source !== 'mendgate' && !isSampleDocument(document));
  const toKey = ({ document }: DocumentRecord) => [document.project, document.source, document.metadata.id].join('\0');
  const versions = Map.groupBy(uploaded, toKey);
  const files = uploaded.flatMap((record): KnowledgeFile[] => {
    const { project, updatedAt } = record.document;
    const defects = findDefects(record, versions.get(toKey(record))?.length ?? 1);
    return listFilesOf(record).map((path) => ({ path, project, documents: 1, updatedAt, defects }));
  });
  return { items: mergeFiles(files), cursor: cursor ?? null };
}

/** Only the reader before format 7 had these defects, and it did not record a document's files. */
function findDefects({ document, files }: DocumentRecord, versions: number): ReadingDefect[] {
  if (files !== undefined) return [];
  if (garbledPattern.test(document.title)) return ['garbled'];
  if (!isFileTicket(document)) return document.type === 'log' || document.type === 'chat' ? [] : ['page'];
  if (isNamedByLine(document)) return ['no_keys'];
  return versions > 1 ? ['repeated_tickets'] : [];
}

const isInFile = (record: DocumentRecord, { path, project }: FileRef): boolean =>
  record.document.project === project && listFilesOf(record).includes(path);

/**
 * Queues the removal of a file. It stays listed until all its documents are gone.
 *
 * @throws MendgateError `NotFound` if no document is from the file.
 */
export async function requestFileRemoval(
  { store, knowledgeJobs }: Omit<RemovalPorts, 'knowledge'>,
  tenant: string,
  file: FileRef,
): Promise<void> {
  for await (const { value } of scanDocuments(store, tenant))
    if (isInFile(value, file))
      return knowledgeJobs.send(JSON.stringify({ kind: 'remove-file', tenant, file } satisfies RemovalMessage));
  throw new MendgateError(
    'NotFound',
    `file ${file.path} not found`,
    'Check its path and project in the list of files.',
  );
}

/**
 * Removes a file from its next documents. A ticket stays while another export has it. A further message is queued only
 * if the file has more documents, because it would otherwise remove a later upload with the same path.
 */
export async function removeFileFromNextPage(ports: RemovalPorts, message: RemovalMessage): Promise<void> {
  const { tenant, file } = message;
  const found: Stored<DocumentRecord>[] = [];
  for await (const stored of scanDocuments(ports.store, tenant, documentsPerRemoval, message.cursor)) {
    if (isInFile(stored.value, file)) found.push(stored);
    if (found.length > documentsPerRemoval) break;
  }
  const page = found.slice(0, documentsPerRemoval);
  for (const stored of page) {
    const others = listFilesOf(stored.value).filter((path) => path !== file.path);
    await (others.length === 0 ? removeDocument(ports, tenant, stored) : moveTicket(ports, tenant, stored, others));
  }
  if (found.length > page.length)
    await ports.knowledgeJobs.send(JSON.stringify({ ...message, cursor: page.at(-1)?.key.sk }));
}

/** Makes a ticket cite the latest of the exports that remain. */
async function moveTicket(
  { store, knowledge }: RemovalPorts,
  tenant: string,
  stored: Stored<DocumentRecord>,
  files: string[],
): Promise<void> {
  const { document: previous, chunkIds } = stored.value;
  const document = { ...previous, path: `${files.at(-1)}#${previous.metadata.id}`.slice(0, 1024) };
  // The index can still list chunks that were removed a moment ago.
  const chunks = (await loadChunks(knowledge, tenant, document.id)).filter(({ id }) => chunkIds.includes(id));
  await knowledge.upsert(
    tenant,
    chunks.map((chunk) => ({ chunk: { ...chunk, document: toDocumentRef(document) } })),
  );
  await writeOrThrow(store, [updateItem(schemas.document, stored, { ...stored.value, document, files })]);
}
