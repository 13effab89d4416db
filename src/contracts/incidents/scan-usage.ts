import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';

/** What an incident has read from sources that charge for it. */
export const ScanUsage = z.strictObject({
  searches: z.int(),
  /** A search that has not ended, or whose end is unknown, counts with all that it may scan. */
  bytes: z.number(),
  /** At the vendor's list price. */
  costUsd: z.number(),
  /** The limit at the last search. */
  maxBytes: z.number(),
  /** The metrics and log searches of AWS resources. `costUsd` includes them. */
  aws: z.strictObject({ metrics: z.int(), searches: z.int() }).optional(),
});
export type ScanUsage = z.infer<typeof ScanUsage>;
nameSchema({ ScanUsage }, "An incident's paid reads of logs and metrics, and their estimated cost.");

/** The unit of prices and limits, in bytes. */
export const gigabyte = 1e9;
