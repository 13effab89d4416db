import * as z from 'zod';
import { DocumentType, KnowledgeDocument } from '../knowledge/document.ts';
import {
  DocumentChunk,
  FileOptions,
  KnowledgeJob,
  maxFilesPerJob,
  maxPartsPerJob,
  UploadedFile,
} from '../knowledge/ingestion.ts';
import { PageQuery, pageSchema } from './common.ts';

/** A stored part of a file. */
export const UploadedPart = z.strictObject({ id: z.string() });

/** The files to ingest. */
export const CreateKnowledgeJobRequest = z.strictObject({
  files: z
    .array(UploadedFile)
    .min(1)
    .max(maxFilesPerJob)
    .refine((files) => new Set(files.map((file) => file.path)).size === files.length, 'paths must be unique')
    .refine(
      (files) => files.flatMap((file) => file.parts).length <= maxPartsPerJob,
      `must have at most ${maxPartsPerJob} parts in total`,
    ),
});

/** A text file that fits in one request. */
export const AddDocumentRequest = z.strictObject({ ...FileOptions.shape, text: z.string().min(1) });
export type AddDocumentRequest = z.infer<typeof AddDocumentRequest>;

/** The filters of the document list. */
export const DocumentQuery = PageQuery.extend({
  type: DocumentType.optional(),
  source: z.string().max(100).optional(),
});
export type DocumentQuery = z.infer<typeof DocumentQuery>;

/** The query parameters of a document's chunks. */
export const ChunkQuery = PageQuery.extend({ include: z.literal('embeddings').optional() });

/** A page of documents. */
export const DocumentList = pageSchema(KnowledgeDocument);
export type DocumentList = z.infer<typeof DocumentList>;
/** A page of a document's chunks, in order. */
export const ChunkList = pageSchema(DocumentChunk);
/** A page of ingestion jobs. */
export const KnowledgeJobList = pageSchema(KnowledgeJob);
