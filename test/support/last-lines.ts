import { readFileSync } from 'node:fs';
import * as z from 'zod';

const LastLine = z.object({
  line: z.string().min(1),
  secret: z.string().min(1).optional(),
  meaning: z.array(z.string()).optional(),
});
/** A log line, with the secret that no message may have, or the words that each message must have. */
export type LastLine = z.infer<typeof LastLine>;

/** Reads a file of JSON lines. */
export const readLastLines = (path: string | URL): LastLine[] =>
  readFileSync(path, 'utf8')
    .split('\n')
    .filter((row) => row.trim() !== '')
    .map((row) => LastLine.parse(JSON.parse(row)));
