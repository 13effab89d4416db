import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { DocumentType, KnowledgeDocument } from '../knowledge/document.ts';
import { FileRef, KnowledgeFile } from '../knowledge/file.ts';
import { GraphQuery, KnowledgeGraph } from '../knowledge/graph.ts';
import {
  DocumentChunk,
  EmbeddingStatus,
  FileOptions,
  KnowledgeJob,
  maxFilesPerJob,
  maxPartsPerJob,
  UploadedFile,
} from '../knowledge/ingestion.ts';
import { SearchRequest, SearchResult } from '../knowledge/search.ts';
import { PageQuery, pageSchema } from './common.ts';
import { defineRoutes } from './routes/route.ts';

const UploadedPart = z.strictObject({ id: z.string() });
nameSchema({ UploadedPart }, 'A stored part of a file.');

/** The files to ingest. */
const CreateKnowledgeJobRequest = z.strictObject({
  files: z
    .array(UploadedFile)
    .min(1)
    .max(maxFilesPerJob)
    .refine((files) => new Set(files.map((file) => file.path)).size === files.length, 'paths must be unique')
    .refine(
      (files) => files.flatMap((file) => file.parts).length <= maxPartsPerJob,
      `must have at most ${maxPartsPerJob} parts in total`,
    )
    .refine((files) => {
      const parts = files.flatMap((file) => file.parts);
      return new Set(parts).size === parts.length;
    }, 'each part can be used only once'),
});
nameSchema({ CreateKnowledgeJobRequest }, 'The uploaded files to ingest.');

/** A text file that fits in one request. */
export const AddDocumentRequest = z.strictObject({ ...FileOptions.shape, text: z.string().min(1) });
export type AddDocumentRequest = z.infer<typeof AddDocumentRequest>;
nameSchema({ AddDocumentRequest }, 'A text document to ingest.');

/** The filters of the document list. */
export const DocumentQuery = PageQuery.extend({
  type: DocumentType.optional(),
  source: z.string().max(100).optional(),
});
export type DocumentQuery = z.infer<typeof DocumentQuery>;

/** The query parameters of a document's chunks. */
const ChunkQuery = PageQuery.extend({ include: z.literal('embeddings').optional() });

export const DocumentList = pageSchema(KnowledgeDocument);
export type DocumentList = z.infer<typeof DocumentList>;
nameSchema({ DocumentList }, 'A page of documents.');
export const KnowledgeFileList = pageSchema(KnowledgeFile);
export type KnowledgeFileList = z.infer<typeof KnowledgeFileList>;
nameSchema({ KnowledgeFileList }, 'The files of up to 10,000 documents.');
/** A page of a document's chunks, in order. */
export const ChunkList = pageSchema(DocumentChunk);
nameSchema({ ChunkList }, 'A page of the chunks of a document.');
/** A page of ingestion jobs. */
const KnowledgeJobList = pageSchema(KnowledgeJob);
nameSchema({ KnowledgeJobList }, 'A page of ingestion jobs, newest first.');

const uploadHint = 'Upload the file in parts of 900 KB to /api/v1/knowledge/uploads, or use `mendgate knowledge add`.';

/** Routes for loading, listing and searching the knowledge base. */
export const knowledgeRoutes = defineRoutes(
  'knowledge',
  ['clock', 'ids', 'store', 'settings', 'uploads', 'knowledgeJobs', 'knowledge', 'embedder', 'reranker'],
  {
    'get-knowledge-graph': {
      endpoint: 'GET /api/v1/knowledge/graph',
      summary: 'List the fixes applied for each cause, with their outcomes',
      access: { role: 'viewer', scope: 'read' },
      query: GraphQuery,
      response: KnowledgeGraph,
    },
    'search-knowledge': {
      endpoint: 'POST /api/v1/knowledge/search',
      summary: 'Search the knowledge base',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      body: SearchRequest,
      idempotency: 'inherent',
      response: SearchResult,
      errors: ['Unprocessable'],
    },
    'upload-knowledge-part': {
      endpoint: 'POST /api/v1/knowledge/uploads',
      summary: 'Upload a part of a file',
      description:
        'Send raw bytes as `application/octet-stream`. A file can be split at any byte. Parts are deleted once a job has parsed them, or after three days. Until then, they count against a quota of 1 GiB for each user and 2 GiB for each tenant.',
      access: { role: 'approver', scope: 'knowledge', projectMembers: true },
      mediaType: 'application/octet-stream',
      maxBodyBytes: 1024 * 1024,
      tooLargeHint: uploadHint,
      idempotency: 'inherent',
      response: UploadedPart,
      statuses: [201],
      errors: ['Unprocessable'],
    },
    'create-knowledge-job': {
      endpoint: 'POST /api/v1/knowledge/jobs',
      summary: 'Ingest uploaded files',
      access: { role: 'approver', scope: 'knowledge', projectMembers: true },
      body: CreateKnowledgeJobRequest,
      idempotency: 'response',
      response: KnowledgeJob,
      statuses: [202],
    },
    'list-knowledge-jobs': {
      endpoint: 'GET /api/v1/knowledge/jobs',
      summary: 'List ingestion jobs, newest first',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      query: PageQuery,
      response: KnowledgeJobList,
    },
    'get-knowledge-job': {
      endpoint: 'GET /api/v1/knowledge/jobs/:job',
      summary: 'Get the progress and results of an ingestion job',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      response: KnowledgeJob,
      errors: ['NotFound'],
    },
    'add-knowledge-document': {
      endpoint: 'POST /api/v1/knowledge/documents',
      summary: 'Ingest a text document in one request',
      access: { role: 'approver', scope: 'knowledge', projectMembers: true },
      body: AddDocumentRequest,
      maxBodyBytes: 1024 * 1024,
      tooLargeHint: uploadHint,
      idempotency: 'response',
      response: KnowledgeJob,
      statuses: [202],
      errors: ['Unprocessable'],
    },
    'list-knowledge-documents': {
      endpoint: 'GET /api/v1/knowledge/documents',
      summary: 'List documents',
      description: 'A filtered page can be short or empty. Continue until `cursor` is null.',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      query: DocumentQuery,
      response: DocumentList,
    },
    'get-knowledge-document': {
      endpoint: 'GET /api/v1/knowledge/documents/:document',
      summary: 'Get a document',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      response: KnowledgeDocument,
      errors: ['NotFound'],
    },
    'list-knowledge-chunks': {
      endpoint: 'GET /api/v1/knowledge/documents/:document/chunks',
      summary: 'List the chunks of a document',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      query: ChunkQuery,
      response: ChunkList,
      errors: ['NotFound'],
    },
    'remove-knowledge-document': {
      endpoint: 'DELETE /api/v1/knowledge/documents/:document',
      summary: 'Remove a document and its chunks',
      description: 'The removal is queued. It is complete when a GET of the document returns 404.',
      access: { role: 'approver', scope: 'knowledge', projectMembers: true },
      response: KnowledgeDocument,
      statuses: [202],
      errors: ['NotFound'],
    },
    'list-knowledge-files': {
      endpoint: 'GET /api/v1/knowledge/files',
      summary: 'List the uploaded files that have documents',
      description: 'A page covers up to 10,000 documents. If a file is on several pages, add up its `documents`.',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      query: PageQuery.pick({ cursor: true }),
      response: KnowledgeFileList,
    },
    'remove-knowledge-file': {
      endpoint: 'POST /api/v1/knowledge/files/remove',
      summary: 'Remove all documents of an uploaded file',
      description:
        'A ticket stays while another file has it. The removal is queued. Wait until the file is no longer listed before you add it again.',
      access: { role: 'approver', scope: 'knowledge', projectMembers: true },
      body: FileRef,
      idempotency: 'inherent',
      response: FileRef,
      statuses: [202],
      errors: ['NotFound'],
    },
    'get-knowledge-embeddings': {
      endpoint: 'GET /api/v1/knowledge/embeddings',
      summary: 'Get the progress of embedding',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      response: EmbeddingStatus,
    },
    'start-knowledge-embeddings': {
      endpoint: 'POST /api/v1/knowledge/embeddings',
      summary: 'Embed the chunks that have no vector of the current model',
      access: { role: 'approver', scope: 'knowledge' },
      idempotency: 'inherent',
      response: EmbeddingStatus,
      statuses: [202],
    },
  },
);
