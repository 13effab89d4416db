import * as z from 'zod';

/** How a file is parsed. Zip and gzip compression are detected from the content. */
export const FileFormat = z.enum(['slack', 'csv', 'log', 'markdown', 'html', 'text']);
export type FileFormat = z.infer<typeof FileFormat>;
