import { createHash } from 'node:crypto';
import type { KnowledgeDocument } from '../../../contracts/knowledge/document.ts';
import type { DocumentChunk, DocumentRecord } from '../../../contracts/knowledge/ingestion.ts';
import { getFileKey } from '../../../shared/knowledge/files.ts';

/** An ID is a hash of the file's path followed by a hash of the document's, so a file's documents share a prefix. */
const prefixLength = 12;

// The native hash is several times faster than the one in `hashJson`, and all ingested text passes through here.
const hash = (...values: unknown[]): string => createHash('sha256').update(JSON.stringify(values)).digest('hex');

/** Returns the ID prefix of a file's documents. */
export const getFilePrefix = (filePath: string): string => hash(filePath).slice(0, prefixLength);

/** Derives a document's ID. `part` counts the pieces of a document that is too long to store as one. */
export const deriveDocumentId = (filePath: string, documentPath: string, part: number): string =>
  getFilePrefix(filePath) + hash(documentPath, part).slice(0, prefixLength);

/** A ticket's ID starts with a letter that no hash has. */
const ticketPrefix = 't';
const toTicketId = (...values: unknown[]): string => ticketPrefix + hash(...values).slice(0, 2 * prefixLength - 1);

/** Derives a ticket's ID, which does not depend on its file. */
export const deriveTicketId = (project: string | undefined, tracker: string, key: string, part: number): string =>
  toTicketId(project, tracker.toLowerCase(), key.toUpperCase(), part);

/** Derives the ID of a ticket whose key another tracker also uses. */
export const deriveNamesakeId = ({ id, title }: KnowledgeDocument): string => toTicketId(id, title);

/** Whether an ID is that of a ticket. */
export const isTicketId = (id: string): boolean => id.startsWith(ticketPrefix);

/** Lists the files that have a document. Where they are not recorded, its path starts with that of its file. */
export function listFilesOf({ document, files }: Pick<DocumentRecord, 'document' | 'files'>): string[] {
  if (files !== undefined) return files;
  const { id, path, project } = document;
  const starts = [...path.matchAll(/[/#]|$/g)].map(({ index }) => path.slice(0, index));
  const file = starts.findLast((start) => id.startsWith(getFilePrefix(getFileKey({ project, path: start }))));
  return [file ?? path.replace(/(?<=.)#[^#]*$/, '')];
}

/** Whether two document IDs come from the same file. */
export const isSameFile = (a: string, b: string): boolean => a.startsWith(b.slice(0, prefixLength));

/** Gives chunks their positions and content-based IDs, and drops repeated ones. */
export function identifyChunks(
  document: string,
  chunks: readonly Omit<DocumentChunk, 'id' | 'position'>[],
): DocumentChunk[] {
  const unique = new Map(chunks.map((chunk) => [hash(document, chunk.title, chunk.text).slice(0, 20), chunk]));
  return [...unique].map(([id, chunk], position) => ({ ...chunk, id, position }));
}

/** Hashes a document's redacted content, independently of its path. */
export const hashContent = (chunks: readonly DocumentChunk[]): string =>
  hash(chunks.map(({ title, text }) => [title, text]));
