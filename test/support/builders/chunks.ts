import type { Chunk, DocumentRef } from '../../../src/contracts/knowledge/document.ts';

/** Builds a chunk. By default it is the only chunk of an untitled runbook with the same ID. */
export function buildChunk(id: string, text: string, document: Partial<DocumentRef> = {}, position = 0): Chunk {
  return {
    id,
    position,
    title: '',
    text,
    document: { id, title: '', path: `${id}.md`, type: 'runbook', source: 'file', metadata: {}, ...document },
  };
}
