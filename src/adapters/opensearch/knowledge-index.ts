import type { Client } from '@opensearch-project/opensearch';
import * as z from 'zod';
import type { Embedding, IndexedChunk, KnowledgeIndex, TermCounts } from '../../core/platform/ports/knowledge.ts';
import { getQueryTerms, headingWeight } from '../../shared/knowledge/text.ts';
import { paginateChunks, parseChunkCursor, validateVector } from '../shared/knowledge-index.ts';
import {
  createOpenSearchClient,
  ErrorCause,
  type OpenSearchSigning,
  parseResponse,
  send,
  toOpenSearchError,
} from './client.ts';
import {
  buildVectorMapping,
  getIndexName,
  getVectorField,
  indexDefinition,
  StoredChunk,
  storedFields,
  toFilterClauses,
  toSource,
} from './mapping.ts';

/** Long enough for an idle Serverless collection to start. */
const defaultTimeoutSeconds = 45;
/** Keeps a request below 10 MB, the limit of the smallest managed instances. */
const batchSize = 50;

const SearchResponse = z.object({
  timed_out: z.literal(false),
  _shards: z.object({ failed: z.literal(0) }).optional(),
  hits: z.object({ hits: z.array(z.object({ _score: z.number().nullish(), _source: StoredChunk })) }),
});
const CountResponse = SearchResponse.extend({
  hits: z.object({ total: z.object({ value: z.int() }) }),
  aggregations: z.object({ terms: z.object({ buckets: z.array(z.object({ doc_count: z.int() })) }) }),
});
const GetResponse = z.object({ docs: z.array(z.object({ found: z.boolean(), _source: StoredChunk.optional() })) });
const BulkResponse = z.object({
  items: z.array(z.record(z.string(), z.object({ status: z.int(), error: ErrorCause.optional() }))),
});

interface Target {
  client: Client;
  index: string;
}
type Query = Parameters<KnowledgeIndex['search']>[1];

/**
 * Creates a search index in OpenSearch. It avoids the APIs that Serverless lacks, such as refresh, scroll and delete by
 * query. `list` and `search` need only read access, and no request is sent before the first call.
 */
export function createOpenSearchKnowledgeIndex(options: {
  endpoint: string;
  indexPrefix: string;
  signing?: OpenSearchSigning;
}): KnowledgeIndex {
  const client = createOpenSearchClient(options.endpoint, options.signing);
  const getTarget = (tenant: string): Target => ({ client, index: getIndexName(options.indexPrefix, tenant) });
  return {
    async upsert(tenant, chunks) {
      if (chunks.length === 0) return;
      const target = getTarget(tenant);
      const embeddings = chunks.flatMap(({ embedding }) => embedding ?? []);
      await prepareIndex(target, embeddings, options.signing?.service === 'aoss');
      for (const batch of toBatches(chunks)) {
        const items = await addStoredEmbeddings(target, batch);
        await writeBulk(
          target,
          items.flatMap((item) => [{ index: { _id: item.chunk.id } }, toSource(item)]),
        );
      }
    },
    async remove(tenant, chunkIds) {
      for (const batch of toBatches(chunkIds))
        await writeBulk(
          getTarget(tenant),
          batch.map((_id) => ({ delete: { _id } })),
        );
    },
    async list(tenant, { document, notEmbeddedWith, limit, cursor }) {
      const hits = await findHits(getTarget(tenant), defaultTimeoutSeconds, {
        size: limit + 1,
        query: {
          bool: {
            filter: document === undefined ? [] : [{ term: { document } }],
            must_not: notEmbeddedWith === undefined ? [] : [{ term: { model: notEmbeddedWith } }],
          },
        },
        sort: ['document', 'position', 'id'],
        ...(cursor !== undefined && { search_after: parseChunkCursor(cursor) }),
      });
      return paginateChunks(
        hits.map((hit) => hit._source),
        limit,
      );
    },
    async search(tenant, query) {
      const target = getTarget(tenant);
      // Not `_msearch`: its body can name any index, so IAM could not limit a reader to this one.
      const [keyword, vector] = await Promise.all([searchKeywords(target, query), searchVectors(target, query)]);
      return { keyword, vector };
    },
    countTerms: (tenant, query) => countTerms(getTarget(tenant), query),
  };
}

function* toBatches<T>(items: readonly T[]): Generator<T[]> {
  for (let start = 0; start < items.length; start += batchSize) yield items.slice(start, start + batchSize);
}

const MappingResponse = z.record(
  z.string(),
  z.object({ mappings: z.object({ properties: z.record(z.string(), z.object({ dimension: z.int().optional() })) }) }),
);

/**
 * Creates the index and its vector fields if needed, and checks the vectors against them. The mapping is not cached:
 * a write to a deleted index would recreate it without one.
 */
async function prepareIndex(
  { client, index }: Target,
  embeddings: readonly Embedding[],
  isServerless: boolean,
): Promise<void> {
  const mapping = await send(client.indices.getMapping({ index }), defaultTimeoutSeconds, 'index_not_found_exception');
  if (mapping === undefined)
    await send(
      client.indices.create({ index, body: indexDefinition }),
      defaultTimeoutSeconds,
      'resource_already_exists_exception',
    );
  const existing = Object.values(parseResponse(MappingResponse, mapping ?? {}))[0]?.mappings.properties ?? {};
  const added: Record<string, ReturnType<typeof buildVectorMapping>> = {};
  for (const embedding of embeddings) {
    const field = getVectorField(embedding.model);
    const dimension = (existing[field] ?? added[field])?.dimension ?? embedding.vector.length;
    validateVector(embedding, dimension);
    if (existing[field] === undefined) added[field] = buildVectorMapping(dimension, isServerless);
  }
  if (Object.keys(added).length > 0)
    await send(client.indices.putMapping({ index, body: { properties: added } }), defaultTimeoutSeconds);
}

/** Documents are replaced whole, which drops the vector of a previous model. A chunk without a new one keeps its own. */
async function addStoredEmbeddings({ client, index }: Target, items: IndexedChunk[]): Promise<IndexedChunk[]> {
  const ids = items.filter(({ embedding }) => embedding === undefined).map(({ chunk }) => chunk.id);
  if (ids.length === 0) return items;
  const body = await send(client.mget({ index, _source_includes: storedFields, body: { ids } }), defaultTimeoutSeconds);
  const stored = new Map(parseResponse(GetResponse, body).docs.map(({ _source }) => [_source?.chunk.id, _source]));
  return items.map((item) => ({ ...stored.get(item.chunk.id), ...item }));
}

async function writeBulk({ client, index }: Target, body: Record<string, unknown>[]): Promise<void> {
  const { items } = parseResponse(BulkResponse, await send(client.bulk({ index, body }), defaultTimeoutSeconds));
  // The status of the response is 200 even if items fail.
  for (const [action, { status, error }] of items.flatMap((item) => Object.entries(item)))
    if (error !== undefined && !(action === 'delete' && status === 404)) throw toOpenSearchError(status, error);
}

async function findHits({ client, index }: Target, timeoutSeconds: number, query: object) {
  const request = client.search({ index, body: { ...query, _source: storedFields, track_total_hits: false } });
  const body = await send(request, timeoutSeconds, 'index_not_found_exception');
  return body === undefined ? [] : parseResponse(SearchResponse, body).hits.hits;
}

async function searchKeywords(target: Target, { text = '', filter, limit, timeoutSeconds }: Query) {
  const query = getQueryTerms(text).join(' ');
  if (query === '') return [];
  const must = { multi_match: { query, type: 'most_fields', fields: [`heading^${headingWeight}`, 'text'] } };
  const hits = await findHits(target, timeoutSeconds, {
    size: limit,
    query: { bool: { must, filter: toFilterClauses(filter) } },
  });
  return hits.map(({ _source, _score }) => ({ ..._source, score: _score ?? 0 }));
}

async function countTerms(
  { client, index }: Target,
  { terms, timeoutSeconds }: Parameters<KnowledgeIndex['countTerms']>[1],
): Promise<TermCounts> {
  // The aggregation needs at least one filter.
  const filters = [
    ...terms.map((query) => ({ multi_match: { query, fields: ['heading', 'text'] } })),
    { match_none: {} },
  ];
  const request = client.search({
    index,
    body: { size: 0, track_total_hits: true, aggs: { terms: { filters: { filters } } } },
  });
  const body = await send(request, timeoutSeconds, 'index_not_found_exception');
  const response = body === undefined ? undefined : parseResponse(CountResponse, body);
  return {
    total: response?.hits.total.value ?? 0,
    counts: new Map(
      terms.map((term, position) => [term, response?.aggregations.terms.buckets[position]?.doc_count ?? 0]),
    ),
  };
}

async function searchVectors(target: Target, { embedding, filter, limit, timeoutSeconds }: Query) {
  if (embedding === undefined) return [];
  validateVector(embedding, embedding.vector.length);
  const clauses = toFilterClauses(filter);
  const knn = {
    vector: [...embedding.vector],
    k: limit,
    // The field does not exist until the model's first vector is written.
    ignore_unmapped: true,
    ...(clauses.length > 0 && { filter: { bool: { filter: clauses } } }),
  };
  const hits = await findHits(target, timeoutSeconds, {
    size: limit,
    query: { knn: { [getVectorField(embedding.model)]: knn } },
  });
  // Since OpenSearch 2.19, every engine scores (1 + cosine) / 2.
  return hits.map(({ _source, _score }) => ({ ..._source, score: 2 * (_score ?? 0) - 1 }));
}
