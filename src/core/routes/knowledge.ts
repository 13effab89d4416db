import { toDataset } from '../../contracts/deployment/simulation.ts';
import { listDocuments, requestRemoval } from '../knowledge/documents.ts';
import { listFiles, requestFileRemoval } from '../knowledge/files.ts';
import { getEmbeddingStatus, requestEmbedding } from '../knowledge/ingestion/embedding.ts';
import { encodeChunk } from '../knowledge/ingestion/export-format.ts';
import { createJob, enqueueDocument, getPartKey, toJobView } from '../knowledge/ingestion/jobs.ts';
import { withUploadQuota } from '../knowledge/ingestion/quota.ts';
import { searchKnowledge } from '../knowledge/retrieval/search.ts';
import { getCauseTitle } from '../learning/analytics/titles.ts';
import { listSolutions } from '../learning/graph.ts';
import { assertTenantWide, selectProject } from '../platform/access/tenancy/projects.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Store } from '../platform/ports/storage.ts';
import { recordChange } from '../platform/store/audit/record-change.ts';
import { indexes, keys } from '../platform/store/keys.ts';
import { parseList, requireItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { defineHandlers, ok, type UserRequest } from './handler.ts';

function requireDocument(store: Store, request: UserRequest<'document'>) {
  const id = request.params.document;
  return requireItem(store, schemas.document, keys.document(request.user.tenant, id), `document ${id}`);
}

/** The job lists every file. The audit entry names the first ones, to stay small. */
const describeFiles = (files: readonly { path: string }[]) => ({
  files: files.length,
  paths: files.slice(0, 20).map(({ path }) => redactText(path)),
});

/** Handlers for loading, listing and searching the knowledge base. */
export const knowledgeHandlers = defineHandlers('knowledge', {
  'search-knowledge': async (ports, { user, body }) => ok(await searchKnowledge(ports, user.tenant, body)),
  'upload-knowledge-part': async (ports, { user, bytes }) => {
    const id = ports.ids.next();
    await withUploadQuota(ports, user, { id, bytes: bytes.length }, () =>
      ports.uploads.put(getPartKey(user.tenant, id), bytes),
    );
    return { status: 201, body: { id } };
  },
  'create-knowledge-job': async (ports, { user, body }) => {
    const { files } = body;
    for (const file of files) file.project = await selectProject(ports.store, user, file.project);
    const { tenant, id: createdBy } = user;
    const job = await createJob(ports, tenant, files, { id: ports.ids.next(), createdBy });
    await recordChange(ports, user, 'knowledge_added', job.id, describeFiles(files));
    return { status: 202, body: job };
  },
  'add-knowledge-document': async (ports, { user, body: document }) => {
    document.project = await selectProject(ports.store, user, document.project);
    const { tenant, id: createdBy } = user;
    const id = ports.ids.next();
    const job = await withUploadQuota(ports, user, { id, bytes: Buffer.byteLength(document.text) }, () =>
      enqueueDocument(ports, tenant, document, { id, createdBy }),
    );
    await recordChange(ports, user, 'knowledge_added', job.id, describeFiles([document]));
    return { status: 202, body: job };
  },
  'list-knowledge-jobs': async ({ store }, { user, query }) => {
    const { limit, cursor } = query;
    const page = await store.queryIndex({
      list: indexes.knowledgeJobs(user.tenant),
      newestFirst: true,
      limit,
      ...(cursor !== undefined && { cursor }),
    });
    return ok({
      items: parseList(schemas.knowledgeJob, page.items).map(({ value }) => toJobView(value)),
      cursor: page.cursor ?? null,
    });
  },
  'get-knowledge-job': async ({ store }, { user, params }) => {
    const id = params.job;
    const key = keys.knowledgeJob(user.tenant, id);
    return ok(toJobView((await requireItem(store, schemas.knowledgeJob, key, `job ${id}`)).value));
  },
  'list-knowledge-documents': async ({ store }, { user, query }) => ok(await listDocuments(store, user.tenant, query)),
  'get-knowledge-document': async ({ store }, request) => ok((await requireDocument(store, request)).value.document),
  'list-knowledge-chunks': async ({ store, knowledge }, request) => {
    const { limit, cursor, include } = request.query;
    const { document } = (await requireDocument(store, request)).value;
    const page = await knowledge.list(request.user.tenant, {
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
    if (stored.value.document.project === undefined) assertTenantWide(request.user, 'removing a shared document');
    await requestRemoval(ports, request.user.tenant, stored);
    const { id, path } = stored.value.document;
    await recordChange(ports, request.user, 'knowledge_removed', id, { path });
    return { status: 202, body: stored.value.document };
  },
  'list-knowledge-files': async ({ store }, { user, query }) => ok(await listFiles(store, user.tenant, query.cursor)),
  'remove-knowledge-file': async (ports, { user, body: file }) => {
    if (file.project === undefined) assertTenantWide(user, 'removing a shared file');
    await requestFileRemoval(ports, user.tenant, file);
    await recordChange(ports, user, 'knowledge_removed', 'knowledge', describeFiles([file]));
    return { status: 202, body: file };
  },
  'get-knowledge-graph': async ({ store }, { user, query }) => {
    const { cause, dataset } = query;
    const { tenant } = user;
    const isSimulated = dataset === undefined && (await listSolutions(store, { tenant, dataset: 'live' })).length === 0;
    const solutions = await listSolutions(store, { tenant, cause, dataset: dataset ?? toDataset(isSimulated) });
    return ok({ solutions: solutions.map((solution) => ({ ...solution, causeTitle: getCauseTitle(solution.cause) })) });
  },
  'get-knowledge-embeddings': async (ports, { user }) => ok(await getEmbeddingStatus(ports, user.tenant)),
  'start-knowledge-embeddings': async (ports, { user }) => {
    const { tenant } = user;
    await requestEmbedding(ports, tenant);
    await recordChange(ports, user, 'embedding_requested', 'knowledge');
    return { status: 202, body: await getEmbeddingStatus(ports, tenant) };
  },
});
