import { toMendgateError } from '../../../contracts/common/errors.ts';
import type { EmbeddingRun, EmbeddingStatus, KnowledgeMessage } from '../../../contracts/knowledge/ingestion.ts';
import { getPassageText } from '../../../shared/knowledge/text.ts';
import type { IndexedChunk } from '../../platform/ports/knowledge.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import { hasDocuments, loadDocument, toDocumentRef } from '../documents.ts';
import { mayQuoteLogs, maySendLogs } from '../log-documents.ts';

type EmbeddingPorts = Pick<Ports, 'store' | 'settings' | 'knowledge' | 'embedder' | 'knowledgeJobs'>;
type EmbedMessage = Extract<KnowledgeMessage, { kind: 'embed' }>;

const batchSize = 50;
/** Includes the download of a local model. */
const timeoutSeconds = 240;
/** OpenSearch Serverless can take a minute to show a write, so a run ends with a delayed second pass. */
const finalPassDelaySeconds = 90;

const loadRun = (store: Store, tenant: string) => loadItem(store, schemas.embeddingRun, keys.embeddingRun(tenant));
const enqueue = (ports: EmbeddingPorts, message: EmbedMessage, delaySeconds = 0) =>
  ports.knowledgeJobs.send(JSON.stringify(message), { delaySeconds });

/** Reports whether the tenant's chunks have vectors of the configured model. Does not use the search index. */
export async function getEmbeddingStatus(ports: EmbeddingPorts, tenant: string): Promise<EmbeddingStatus> {
  const { model } = ports.embedder;
  if (model === undefined) return { status: 'disabled', embedded: 0 };
  const latest = (await loadRun(ports.store, tenant))?.value;
  if (latest?.model !== model)
    return { status: (await hasDocuments(ports.store, tenant)) ? 'outdated' : 'completed', model, embedded: 0 };
  const { run: _run, cursor: _cursor, ...status } = latest;
  return status;
}

/** Starts a run that embeds every chunk without a vector of the configured model. It replaces any earlier run. */
export async function requestEmbedding(ports: EmbeddingPorts, tenant: string): Promise<void> {
  const { model } = ports.embedder;
  if (model === undefined || !(await hasDocuments(ports.store, tenant))) return;
  const latest = await loadRun(ports.store, tenant);
  const run = (latest?.value.run ?? 0) + 1;
  const { ok } = await ports.store.write([
    upsertItem(schemas.embeddingRun, keys.embeddingRun(tenant), latest, { run, model, status: 'running', embedded: 0 }),
  ]);
  return ok ? enqueue(ports, { kind: 'embed', tenant, run, finalPass: false }) : requestEmbedding(ports, tenant);
}

/**
 * Embeds one batch of chunks and queues the next.
 *
 * @throws MendgateError if the model or the index fails. The run is `failed` until a redelivery succeeds.
 */
export async function embedNextBatch(ports: EmbeddingPorts, message: EmbedMessage): Promise<void> {
  const { tenant, run } = message;
  const { model } = ports.embedder;
  const stored = await loadRun(ports.store, tenant);
  if (model === undefined || stored?.value.run !== run) return;
  if (stored.value.model !== model) return requestEmbedding(ports, tenant);
  const save = async (value: EmbeddingRun) =>
    (await ports.store.write([updateItem(schemas.embeddingRun, stored, value)])).ok;
  try {
    const { cursor, embedded } = stored.value;
    const page = await ports.knowledge.list(tenant, {
      notEmbeddedWith: model,
      limit: batchSize,
      ...(cursor !== undefined && { cursor }),
    });
    if (page.items.length > 0) await embedChunks(ports, tenant, model, page.items);
    const status = page.cursor === undefined ? 'completed' : 'running';
    if (!(await save({ run, model, status, cursor: page.cursor, embedded: embedded + page.items.length }))) return;
    if (status === 'running') await enqueue(ports, message);
    else if (!message.finalPass) await enqueue(ports, { ...message, finalPass: true }, finalPassDelaySeconds);
  } catch (error) {
    const failure = toMendgateError(error);
    await save({ ...stored.value, status: 'failed', error: `${failure.message}. ${failure.hint}` });
    throw failure;
  }
}

async function embedChunks(ports: EmbeddingPorts, tenant: string, model: string, items: IndexedChunk[]): Promise<void> {
  const sendLogs = await maySendLogs(ports.settings, tenant);
  const vectors = await ports.embedder.embed(
    // Every chunk needs a vector, or it would be listed again. Keywords still find its text.
    items.map(({ chunk }) => (sendLogs || !mayQuoteLogs(chunk) ? getPassageText(chunk) : chunk.document.title)),
    { purpose: 'passage', timeoutSeconds },
  );
  const embedded = items.flatMap(({ chunk }, index) => {
    const vector = vectors[index];
    return vector === undefined ? [] : [{ chunk, embedding: { model, vector } }];
  });
  // A document can change during either call. Checking before and after the write keeps removed text out of the index.
  await ports.knowledge.upsert(tenant, await selectCurrent(ports.store, tenant, embedded));
  const current = new Set((await selectCurrent(ports.store, tenant, embedded)).map(({ chunk }) => chunk.id));
  const removed = items.map(({ chunk }) => chunk.id).filter((id) => !current.has(id));
  if (removed.length > 0) await ports.knowledge.remove(tenant, removed);
}

/** Returns the chunks that still belong to a document, with their current position and document fields. */
async function selectCurrent(store: Store, tenant: string, items: IndexedChunk[]): Promise<IndexedChunk[]> {
  const current: IndexedChunk[] = [];
  for (const [id, group] of Map.groupBy(items, ({ chunk }) => chunk.document.id)) {
    const record = (await loadDocument(store, tenant, id))?.value;
    if (record === undefined) continue;
    for (const item of group) {
      const position = record.chunkIds.indexOf(item.chunk.id);
      if (position >= 0)
        current.push({ ...item, chunk: { ...item.chunk, position, document: toDocumentRef(record.document) } });
    }
  }
  return current;
}
