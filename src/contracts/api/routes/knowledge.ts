import { KnowledgeDocument } from '../../knowledge/document.ts';
import { EmbeddingStatus, KnowledgeJob } from '../../knowledge/ingestion.ts';
import { SearchRequest, SearchResult } from '../../knowledge/search.ts';
import { PageQuery } from '../common.ts';
import {
  AddDocumentRequest,
  ChunkList,
  ChunkQuery,
  CreateKnowledgeJobRequest,
  DocumentList,
  DocumentQuery,
  KnowledgeJobList,
  UploadedPart,
} from '../knowledge.ts';
import { allRoles, approverRoles, defineGetRoute, type Route } from './route.ts';

const post = {
  method: 'POST',
  auth: 'user',
  roles: approverRoles,
  group: 'knowledge',
  maxBodyBytes: 64 * 1024,
} as const;
const upload = {
  ...post,
  maxBodyBytes: 1024 * 1024,
  tooLargeHint: 'Upload the file in parts of 900 KB to /api/v1/knowledge/uploads, or use `mendgate knowledge add`.',
} as const;

/** Routes for loading, listing and searching the knowledge base. */
export const knowledgeRoutes = [
  {
    ...post,
    id: 'search-knowledge',
    path: '/api/v1/knowledge/search',
    roles: allRoles,
    summary: 'Search the knowledge base',
    idempotency: 'inherent',
    body: SearchRequest,
    response: SearchResult,
    statuses: [200],
    errors: ['InvalidInput', 'Unsupported', 'Unprocessable'],
  },
  {
    ...upload,
    id: 'upload-knowledge-part',
    path: '/api/v1/knowledge/uploads',
    summary: 'Upload a part of a file',
    description:
      'Send raw bytes as `application/octet-stream`. A file can be split at any byte. Parts are deleted once a job has parsed them, or after three days.',
    idempotency: 'inherent',
    mediaType: 'application/octet-stream',
    response: UploadedPart,
    statuses: [201],
    errors: [],
  },
  {
    ...post,
    id: 'create-knowledge-job',
    path: '/api/v1/knowledge/jobs',
    summary: 'Ingest uploaded files',
    idempotency: 'response',
    body: CreateKnowledgeJobRequest,
    response: KnowledgeJob,
    statuses: [202],
    errors: ['InvalidInput', 'Unsupported'],
  },
  defineGetRoute(
    'list-knowledge-jobs',
    '/api/v1/knowledge/jobs',
    'knowledge',
    'List ingestion jobs, newest first',
    KnowledgeJobList,
    { query: PageQuery, errors: ['InvalidInput'] },
  ),
  defineGetRoute(
    'get-knowledge-job',
    '/api/v1/knowledge/jobs/:job',
    'knowledge',
    'Get the progress and results of an ingestion job',
    KnowledgeJob,
    { errors: ['NotFound'] },
  ),
  {
    ...upload,
    id: 'add-knowledge-document',
    path: '/api/v1/knowledge/documents',
    summary: 'Ingest a text document in one request',
    idempotency: 'response',
    body: AddDocumentRequest,
    response: KnowledgeJob,
    statuses: [202],
    errors: ['InvalidInput', 'Unsupported'],
  },
  defineGetRoute(
    'list-knowledge-documents',
    '/api/v1/knowledge/documents',
    'knowledge',
    'List documents',
    DocumentList,
    {
      query: DocumentQuery,
      errors: ['InvalidInput'],
      description: 'A filtered page can be short or empty. Continue until `cursor` is null.',
    },
  ),
  defineGetRoute(
    'get-knowledge-document',
    '/api/v1/knowledge/documents/:document',
    'knowledge',
    'Get a document',
    KnowledgeDocument,
    { errors: ['NotFound'] },
  ),
  defineGetRoute(
    'list-knowledge-chunks',
    '/api/v1/knowledge/documents/:document/chunks',
    'knowledge',
    'List the chunks of a document',
    ChunkList,
    { query: ChunkQuery, errors: ['InvalidInput', 'NotFound'] },
  ),
  {
    ...post,
    id: 'remove-knowledge-document',
    method: 'DELETE',
    path: '/api/v1/knowledge/documents/:document',
    summary: 'Remove a document and its chunks',
    description: 'The removal is queued. It is complete when a GET of the document returns 404.',
    maxBodyBytes: 0,
    response: KnowledgeDocument,
    statuses: [202],
    errors: ['NotFound'],
  },
  defineGetRoute(
    'get-knowledge-embeddings',
    '/api/v1/knowledge/embeddings',
    'knowledge',
    'Get the progress of embedding',
    EmbeddingStatus,
  ),
  {
    ...post,
    id: 'start-knowledge-embeddings',
    path: '/api/v1/knowledge/embeddings',
    summary: 'Embed the chunks that have no vector of the current model',
    idempotency: 'inherent',
    response: EmbeddingStatus,
    statuses: [202],
    errors: [],
  },
] as const satisfies readonly Route[];
