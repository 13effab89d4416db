import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { Chunk, DocumentRef, KnowledgeDocument } from './document.ts';
import { FileRef } from './file.ts';
import { FileFormat } from './format.ts';

/** Clients upload files in parts of this size, which is below the 1 MB limit of a request body. */
export const uploadPartBytes = 900 * 1024;
/** With `maxPartsPerJob`, keeps a job within the size limit of a stored item. */
export const maxFilesPerJob = 50;
/** Limits a job, and therefore a file, to about 500 MB. */
export const maxPartsPerJob = 600;
/** A longer document is stored as several documents. */
export const maxChunksPerDocument = 2000;

const Count = z.int().min(0);

/** A file's path, and values that override those that its parser finds. */
export const FileOptions = z.strictObject({
  ...DocumentRef.pick({ title: true, type: true, source: true, metadata: true, project: true }).partial().shape,
  /** Identifies the file. Adding the same path again updates its documents. Tickets are identified by their keys. */
  path: DocumentRef.shape.path.min(1),
  /** Detected from the name and content by default. `export` reads the output of `knowledge export`. */
  format: z.enum([...FileFormat.options, 'export']).optional(),
  /** The column of a CSV file that has the tickets' keys. Usual names are detected. */
  keyColumn: z.string().min(1).max(100).optional(),
});
export type FileOptions = z.infer<typeof FileOptions>;

/** A file and the IDs of its uploaded parts, in order. */
export const UploadedFile = z.strictObject({
  ...FileOptions.shape,
  /** Reports an error instead of updating a document that an earlier file with this path has added. Tickets are still updated. */
  keepExisting: z.boolean().optional(),
  parts: z.array(z.string().regex(/^[\w-]{1,40}$/)).max(maxPartsPerJob),
});
export type UploadedFile = z.infer<typeof UploadedFile>;

/** What a job did with one document. `duplicate`: another document has the same content. */
export const DocumentOutcome = z.enum(['added', 'updated', 'unchanged', 'duplicate', 'removed']);
export type DocumentOutcome = z.infer<typeof DocumentOutcome>;

/** The result for one file, which can contain many documents. */
export const FileResult = z.strictObject({
  path: z.string(),
  /**
   * `skipped`: a file of a Slack export that has no messages. `error`: nothing was stored. A file that was stored in
   * part has another status, and `errors`.
   */
  status: z.enum(['pending', 'added', 'updated', 'unchanged', 'duplicate', 'skipped', 'error']),
  documents: z.record(DocumentOutcome, Count),
  /** The path of a document with the same content. */
  duplicateOf: z.string().optional(),
  /** Set if the file is not Unicode: the encoding in which it was read, and the first words that depend on it. */
  codePage: z.strictObject({ encoding: z.string(), words: z.array(z.string()) }).optional(),
  /** The first few of `errorCount` errors. */
  errors: z.array(z.string()),
  errorCount: Count,
});
export type FileResult = z.infer<typeof FileResult>;

/** Returns the result of a file that has not been processed. */
export const createFileResult = (path: string): FileResult => ({
  path,
  status: 'pending',
  documents: { added: 0, updated: 0, unchanged: 0, duplicate: 0, removed: 0 },
  errors: [],
  errorCount: 0,
});

/** The ingestion of a set of files. Keyword search finds them once it is `completed`; vectors follow. */
export const KnowledgeJob = z.strictObject({
  id: z.string(),
  status: z.enum(['queued', 'parsing', 'indexing', 'completed', 'failed']),
  /** Counts files until they are parsed, then batches of documents. */
  progress: z.strictObject({ done: Count, total: Count }),
  files: z.array(FileResult),
  /** Why the job failed, or why it is waiting for a retry. */
  error: z.string().optional(),
  createdBy: z.string(),
  createdAt: Instant,
  updatedAt: Instant,
});
export type KnowledgeJob = z.infer<typeof KnowledgeJob>;
nameSchema({ KnowledgeJob }, 'The progress of an ingestion job and its result for each file.');

/** Whether a job has ended. */
export const isJobFinished = ({ status }: KnowledgeJob): boolean => status === 'completed' || status === 'failed';

/** A job with the state that is needed to resume it. */
export const KnowledgeJobRecord = z.strictObject({
  ...KnowledgeJob.shape,
  tenant: z.string(),
  inputs: z.array(UploadedFile),
  /** The number of staged batches. */
  batches: Count,
  /** How often the current slice has been started. */
  attempts: Count,
});
export type KnowledgeJobRecord = z.infer<typeof KnowledgeJobRecord>;

/** Bytes that count against the upload quota of a user. `day` is the UTC date of the upload. */
export const UploadCharge = z.strictObject({ user: z.string(), day: z.iso.date(), bytes: Count });
export type UploadCharge = z.infer<typeof UploadCharge>;

/** The sum of a tenant's charges for each user and day. */
export const UploadUsage = z.strictObject({ charges: z.array(UploadCharge) });

/** A document with the IDs of its chunks, so that deletion does not depend on an eventually consistent search. */
export const DocumentRecord = z.strictObject({
  document: KnowledgeDocument,
  chunkIds: z.array(z.string()),
  /** The files that have the document, latest last. Absent if it was last added before format 7. */
  files: z.array(z.string()).optional(),
  /** Present until the index matches this record: the chunks that must be removed from it. */
  staleChunkIds: z.array(z.string()).optional(),
  /** Set while a removal is queued. Adding the document again cancels the removal. */
  removing: z.literal(true).optional(),
  /** Lets a resumed job report the same outcome. */
  lastChange: z.strictObject({ job: z.string(), outcome: DocumentOutcome }),
});
export type DocumentRecord = z.infer<typeof DocumentRecord>;

/** The text of a chunk, from which the search index on AWS can be rebuilt. */
export const ChunkText = Chunk.pick({ title: true, text: true });

/** Points from a content hash to the last document that was stored with it. */
export const ContentHashRecord = z.strictObject({ document: z.string() });

/** The progress of computing the missing vectors of a tenant. */
export const EmbeddingStatus = z.strictObject({
  /** `outdated`: the model has changed, and re-embedding has not been requested yet. */
  status: z.enum(['disabled', 'outdated', 'running', 'completed', 'failed']),
  model: z.string().optional(),
  /** Chunks embedded in the latest run. */
  embedded: Count,
  error: z.string().optional(),
});
export type EmbeddingStatus = z.infer<typeof EmbeddingStatus>;
nameSchema({ EmbeddingStatus }, 'The progress of computing missing vectors.');

/** The latest embedding run. Messages of earlier runs are dropped. */
export const EmbeddingRun = z.strictObject({ ...EmbeddingStatus.shape, run: Count, cursor: z.string().optional() });
export type EmbeddingRun = z.infer<typeof EmbeddingRun>;

/** A message of the `knowledgeJobs` queue. */
export const KnowledgeMessage = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('ingest'), tenant: z.string(), job: z.string() }),
  z.strictObject({ kind: z.literal('remove'), tenant: z.string(), document: z.string() }),
  z.strictObject({ kind: z.literal('remove-file'), tenant: z.string(), file: FileRef, cursor: z.string().optional() }),
  z.strictObject({ kind: z.literal('wake'), tenant: z.string() }),
  z.strictObject({ kind: z.literal('embed'), tenant: z.string(), run: Count, finalPass: z.boolean() }),
  z.strictObject({
    kind: z.literal('rebuild'),
    tenant: z.string(),
    phase: z.enum(['add', 'remove']),
    cursor: z.string().optional(),
  }),
]);
export type KnowledgeMessage = z.infer<typeof KnowledgeMessage>;

/** A chunk without its document. `vector` is base64 of little-endian 32-bit floats. */
export const DocumentChunk = z.strictObject({
  ...Chunk.omit({ document: true }).shape,
  embedding: z.strictObject({ model: z.string().min(1).max(300), vector: z.base64().max(100_000) }).optional(),
});
export type DocumentChunk = z.infer<typeof DocumentChunk>;

/** One line of an export file. */
export const ExportedDocument = z.strictObject({
  document: KnowledgeDocument,
  chunks: z.array(DocumentChunk).min(1).max(maxChunksPerDocument),
});
export type ExportedDocument = z.infer<typeof ExportedDocument>;
