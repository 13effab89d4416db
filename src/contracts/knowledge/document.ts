import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { simulatedClusterId, toDataset } from '../deployment/simulation.ts';
import { ProjectId } from '../tenancy/project.ts';

/** What a document contains. Retrieval can filter by type and prefer some types. */
export const DocumentType = z.enum(['runbook', 'sop', 'incident', 'ticket', 'chat', 'log', 'documentation']);
export type DocumentType = z.infer<typeof DocumentType>;

/** User-defined labels that searches can filter by. */
export const DocumentMetadata = z
  .record(z.string().min(1).max(100), z.string().max(500))
  .refine((metadata) => Object.keys(metadata).length <= 32, 'must have at most 32 entries');
export type DocumentMetadata = z.infer<typeof DocumentMetadata>;

/** The fields of a document that are copied to each of its chunks, for filters and citations. */
export const DocumentRef = z.strictObject({
  id: z.string().min(1).max(64),
  title: z.string().max(300),
  /** The file path or URL that the document was added with. */
  path: z.string().max(1024),
  type: DocumentType,
  /** The system that it came from, such as `slack`, `jira` or `mendgate`. */
  source: z.string().max(100),
  metadata: DocumentMetadata,
  /** Absent if all projects share the document. */
  project: ProjectId.optional(),
});
export type DocumentRef = z.infer<typeof DocumentRef>;

/** Labels the sample documents that come with a simulated cluster. */
export const sampleMetadata = { dataset: toDataset(true) };

/** Whether a document is a sample. The record of a simulated incident counts as one. */
export const isSampleDocument = ({ source, metadata }: Pick<DocumentRef, 'source' | 'metadata'>): boolean =>
  metadata.dataset === sampleMetadata.dataset || (source === 'mendgate' && metadata.cluster === simulatedClusterId);

/** The audience of documents that every project can read. */
export const sharedAudience = '*';

/** Returns the project that can read a document. No project can read the record of an incident that has none. */
export function getAudience({ project, source, metadata }: DocumentRef): string {
  const isIncidentRecord = source === 'mendgate' && metadata.incident !== undefined;
  return project ?? (isIncidentRecord ? '-' : sharedAudience);
}

/** A document's entry in the main store. Its text is in the search index. */
export const KnowledgeDocument = z.strictObject({
  ...DocumentRef.shape,
  /** SHA-256 of the content, in hex. */
  hash: z.string(),
  chunkCount: z.int().min(0),
  createdAt: Instant,
  updatedAt: Instant,
});
export type KnowledgeDocument = z.infer<typeof KnowledgeDocument>;
nameSchema({ KnowledgeDocument }, 'A document in the knowledge base.');

/** A redacted passage of a document. It is the unit of search and citation. */
export const Chunk = z.strictObject({
  /** Derived from the document ID and the content, so an unchanged passage keeps its ID and its vector. */
  id: z.string().min(1).max(64),
  document: DocumentRef,
  /** Zero-based position in the document. */
  position: z.int().min(0),
  /** The section heading, or an empty string. */
  title: z.string().max(300),
  text: z.string().max(32_000),
});
export type Chunk = z.infer<typeof Chunk>;
