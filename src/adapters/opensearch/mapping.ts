import { hash } from 'node:crypto';
import type { API } from '@opensearch-project/opensearch';
import * as z from 'zod';
import { parseTrustedJson } from '../../contracts/common/json.ts';
import { Chunk, type DocumentMetadata, getAudience, sharedAudience } from '../../contracts/knowledge/document.ts';
import type { IndexFilter } from '../../contracts/knowledge/search.ts';
import type { IndexedChunk } from '../../core/platform/ports/knowledge.ts';
import { getHeading, splitWords } from '../../shared/knowledge/text.ts';

const digest = (text: string): string => hash('sha256', text).slice(0, 32);

/** Returns a tenant's index. Separate indexes keep both documents and term statistics apart. */
export const getIndexName = (prefix: string, tenant: string): string => `${prefix.toLowerCase()}-${digest(tenant)}`;

/** Returns the field for a model's vectors. A field has a fixed size, so each model has its own. */
export const getVectorField = (model: string): string => `vector_${digest(model)}`;

const keyword = { type: 'keyword' } as const;
const text = { type: 'text', analyzer: 'words' } as const;

/** The settings and mapping of a new index. `chunk` and `embedding` are stored but not indexed. */
export const indexDefinition = {
  settings: {
    index: { knn: true },
    // `splitWords` tokenizes the text, so that this index matches the same words as the SQLite index.
    analysis: {
      analyzer: {
        words: { type: 'custom', tokenizer: 'whitespace', filter: ['lowercase', 'asciifolding', 'porter_stem'] },
      },
    },
  },
  mappings: {
    dynamic: 'false',
    properties: {
      id: keyword,
      document: keyword,
      position: { type: 'integer' },
      type: keyword,
      source: keyword,
      labels: keyword,
      audience: keyword,
      model: keyword,
      heading: text,
      text,
    },
  },
} satisfies API.Indices_Create_RequestBody;

/**
 * Returns the mapping of a vector field. Serverless rejects `engine` and compresses vectors 32x by default. Elsewhere,
 * Lucene is the engine that needs no native library.
 */
export const buildVectorMapping = (dimension: number, isServerless: boolean) =>
  ({
    type: 'knn_vector',
    dimension,
    space_type: 'cosinesimil',
    ...(isServerless ? { compression_level: '1x' } : { method: { name: 'hnsw', engine: 'lucene' } }),
  }) as const;

/** One term per entry, so that user-defined keys never become fields. */
const toLabels = (metadata: DocumentMetadata): string[] =>
  Object.entries(metadata).map((entry) => JSON.stringify(entry));

/** Converts a chunk to an OpenSearch document. */
export function toSource({ chunk, embedding }: IndexedChunk): Record<string, unknown> {
  const { id, type, source, metadata } = chunk.document;
  return {
    id: chunk.id,
    document: id,
    position: chunk.position,
    type,
    source,
    labels: toLabels(metadata),
    audience: getAudience(chunk.document),
    heading: splitWords(getHeading(chunk)).join(' '),
    text: splitWords(chunk.text).join(' '),
    // A string, because OpenSearch interprets dots in keys and the client rejects some keys.
    chunk: JSON.stringify(chunk),
    ...(embedding && {
      model: embedding.model,
      [getVectorField(embedding.model)]: [...embedding.vector],
      // An exact copy at a quarter of the size. Engines may normalize a vector field or omit it from `_source`.
      embedding: Buffer.from(embedding.vector.slice().buffer).toString('base64'),
    }),
  };
}

/** The fields that {@link StoredChunk} reads. */
export const storedFields = ['chunk', 'model', 'embedding'];

/** Converts an OpenSearch document back to a chunk. */
export const StoredChunk = z
  .object({ chunk: z.string(), model: z.string().optional(), embedding: z.string().optional() })
  .transform(({ chunk: json, model, embedding }): IndexedChunk => {
    const chunk = Chunk.parse(parseTrustedJson(json));
    if (model === undefined || embedding === undefined) return { chunk };
    const vector = new Float32Array(new Uint8Array(Buffer.from(embedding, 'base64')).buffer);
    return { chunk, embedding: { model, vector } };
  });

/** Converts a filter to query clauses that must all match. */
export const toFilterClauses = ({ types, source, projects, metadata = {} }: IndexFilter = {}): object[] => [
  ...(types === undefined ? [] : [{ terms: { type: types } }]),
  ...(source === undefined ? [] : [{ term: { source } }]),
  ...(projects === undefined ? [] : [{ terms: { audience: [sharedAudience, ...projects] } }]),
  ...toLabels(metadata).map((labels) => ({ term: { labels } })),
];
