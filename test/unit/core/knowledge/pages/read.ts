import { Readable } from 'node:stream';
import { chunkSections } from '../../../../../src/core/knowledge/chunking.ts';
import { parseFile } from '../../../../../src/core/knowledge/formats/parse-file.ts';

/** Reads a file as ingestion does. `text` has its passages, each after its title in brackets. */
export async function read(path: string, content: string | Uint8Array, maxTokens = 256) {
  const results = await Array.fromAsync(parseFile({ path }, Readable.from([Buffer.from(content)])));
  const documents = results.filter((result) => result.kind === 'document');
  const passages = documents.flatMap(({ sections }) => chunkSections(sections, { maxTokens, overlapTokens: 8 }));
  return {
    titles: documents.map(({ title }) => title),
    text: passages.map(({ title, text }) => (title === '' ? text : `[${title}] ${text}`)).join('\n'),
    errors: results.flatMap((result) => (result.kind === 'error' ? result.message : [])),
  };
}
