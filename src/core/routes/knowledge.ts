import { PageQuery } from '../../contracts/api/common.ts';
import {
  AddDocumentRequest,
  ChunkQuery,
  CreateKnowledgeJobRequest,
  DocumentQuery,
} from '../../contracts/api/knowledge.ts';
import { GraphQuery } from '../../contracts/knowledge/graph.ts';
import { SearchRequest } from '../../contracts/knowledge/search.ts';
import { assertTenantWide, selectProject } from '../access/tenancy/projects.ts';
import { redactText } from '../common/redaction.ts';
import { listDocuments, requestRemoval } from '../knowledge/documents.ts';
import { getEmbeddingStatus, requestEmbedding } from '../knowledge/ingestion/embedding.ts';
import { encodeChunk } from '../knowledge/ingestion/export-format.ts';
import { createJob, enqueueDocument, getPartKey, toJobView } from '../knowledge/ingestion/jobs.ts';
import { searchKnowledge } from '../knowledge/retrieval/search.ts';
import { listSolutions } from '../learning/graph.ts';
import type { Store } from '../ports.ts';
import { recordChange } from '../store/audit/record-change.ts';
import { indexes, keys } from '../store/keys.ts';
import { requireItem } from '../store/read.ts';
import { parseItem, schemas } from '../store/schemas.ts';
import { type ApiRequest, defineHandlers, getCaller, getPathParam, ok, parseBody, parseQuery } from './handler.ts';

function requireDocument(store: Store, request: ApiRequest) {
  const id = getPathParam(request, 'document');
  return requireItem(store, schemas.document, keys.document(getCaller(request).tenant, id), `document ${id}`);
}

/** The job lists every file. The audit entry names the first ones, to stay small. */
const describeFiles = (files: readonly { path: string }[]) => ({
  files: files.length,
  paths: files.slice(0, 20).map(({ path }) => redactText(path)),
});

/** Handlers for loading, listing and searching the knowledge base. */
export const knowledgeHandlers = defineHandlers('knowledge', {
  'search-knowledge': async (ports, request) =>
    ok(await searchKnowledge(ports, getCaller(request).tenant, parseBody(request, SearchRequest))),
  'upload-knowledge-part': async ({ uploads, ids }, request) => {
    const id = ids.next();
    await uploads.put(getPartKey(getCaller(request).tenant, id), request.body);
    return { status: 201, body: { id } };
  },
  'create-knowledge-job': async (ports, request) => {
    const { files } = parseBody(request, CreateKnowledgeJobRequest);
    for (const file of files) file.project = await selectProject(ports.store, getCaller(request), file.project);
    const { tenant, id: createdBy } = getCaller(request);
    const job = await createJob(ports, tenant, files, { id: ports.ids.next(), createdBy });
    await recordChange(ports, getCaller(request), 'knowledge_added', job.id, describeFiles(files));
    return { status: 202, body: job };
  },
  'add-knowledge-document': async (ports, request) => {
    const document = parseBody(request, AddDocumentRequest);
    document.project = await selectProject(ports.store, getCaller(request), document.project);
    const { tenant, id: createdBy } = getCaller(request);
    const job = await enqueueDocument(ports, tenant, document, { id: ports.ids.next(), createdBy });
    await recordChange(ports, getCaller(request), 'knowledge_added', job.id, describeFiles([document]));
    return { status: 202, body: job };
  },
  'list-knowledge-jobs': async ({ store }, request) => {
    const { limit, cursor } = parseQuery(request, PageQuery);
    const page = await store.queryIndex({
      list: indexes.knowledgeJobs(getCaller(request).tenant),
      newestFirst: true,
      limit,
      ...(cursor !== undefined && { cursor }),
    });
    return ok({
      items: page.items.map((item) => toJobView(parseItem(schemas.knowledgeJob, item).value)),
      cursor: page.cursor ?? null,
    });
  },
  'get-knowledge-job': async ({ store }, request) => {
    const id = getPathParam(request, 'job');
    const key = keys.knowledgeJob(getCaller(request).tenant, id);
    return ok(toJobView((await requireItem(store, schemas.knowledgeJob, key, `job ${id}`)).value));
  },
  'list-knowledge-documents': async ({ store }, request) =>
    ok(await listDocuments(store, getCaller(request).tenant, parseQuery(request, DocumentQuery))),
  'get-knowledge-document': async ({ store }, request) => ok((await requireDocument(store, request)).value.document),
  'list-knowledge-chunks': async ({ store, knowledge }, request) => {
    const { limit, cursor, include } = parseQuery(request, ChunkQuery);
    const { document } = (await requireDocument(store, request)).value;
    const page = await knowledge.list(getCaller(request).tenant, {
      document: document.id,
      limit,
      ...(cursor !== undefined && { cursor }),
    });
    return ok({
      items: page.items.map((item) => encodeChunk(include === 'embeddings' ? item : { chunk: item.chunk })),
      cursor: page.cursor ?? null,
    });
  },
  'remove-knowledge-document': async (ports, request) => {
    const stored = await requireDocument(ports.store, request);
    if (stored.value.document.project === undefined) assertTenantWide(getCaller(request), 'removing a shared document');
    await requestRemoval(ports, getCaller(request).tenant, stored);
    const { id, path } = stored.value.document;
    await recordChange(ports, getCaller(request), 'knowledge_removed', id, { path });
    return { status: 202, body: stored.value.document };
  },
  'get-knowledge-graph': async ({ store }, request) => {
    const { cause, dataset } = parseQuery(request, GraphQuery);
    const { tenant } = getCaller(request);
    const isDemo = dataset === undefined && (await listSolutions(store, { tenant, dataset: 'live' })).length === 0;
    return ok({
      solutions: await listSolutions(store, { tenant, cause, dataset: dataset ?? (isDemo ? 'demo' : 'live') }),
    });
  },
  'get-knowledge-embeddings': async (ports, request) => ok(await getEmbeddingStatus(ports, getCaller(request).tenant)),
  'start-knowledge-embeddings': async (ports, request) => {
    const { tenant } = getCaller(request);
    await requestEmbedding(ports, tenant);
    await recordChange(ports, getCaller(request), 'embedding_requested', 'knowledge');
    return { status: 202, body: await getEmbeddingStatus(ports, tenant) };
  },
});
