import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { DocumentRef } from './document.ts';

/** A retrieved passage. It is a copy, so it stays readable after the document is changed or removed. */
export const Citation = z.strictObject({
  /** The label that statements refer to, such as `K1`. */
  id: z.string(),
  chunk: z.string(),
  document: DocumentRef.omit({ metadata: true }),
  /** The section heading, or an empty string. */
  title: z.string(),
  text: z.string(),
  /** The words of the text that matched the search. Absent if the passage was not found by a search. */
  matches: z.array(z.string()).optional(),
  /** Relevance, from 0 to 1. */
  score: z.number(),
});
export type Citation = z.infer<typeof Citation>;
nameSchema({ Citation }, 'A passage retrieved from the knowledge base.');
