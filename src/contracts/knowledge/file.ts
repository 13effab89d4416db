import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { DocumentRef } from './document.ts';

/** Identifies an uploaded file. */
export const FileRef = z.strictObject({ path: DocumentRef.shape.path.min(1), project: DocumentRef.shape.project });
export type FileRef = z.infer<typeof FileRef>;
nameSchema({ FileRef }, 'The path and project that a file was added with.');

/**
 * How an earlier version may have misread a file. `garbled`: in the wrong encoding. `no_keys`: its tickets are named by
 * their lines. `repeated_tickets`: another export has the same tickets. `page`: without some text, or with withdrawn text.
 */
export const ReadingDefect = z.enum(['garbled', 'no_keys', 'repeated_tickets', 'page']);
export type ReadingDefect = z.infer<typeof ReadingDefect>;

/** An uploaded file that still has documents. */
export const KnowledgeFile = z.strictObject({
  ...FileRef.shape,
  documents: z.int().min(1),
  /** When one of its documents last changed. */
  updatedAt: Instant,
  /** Empty once the file has been added again. */
  defects: z.array(ReadingDefect),
});
export type KnowledgeFile = z.infer<typeof KnowledgeFile>;
nameSchema({ KnowledgeFile }, 'An uploaded file that has documents in the knowledge base.');
