import { BedrockRuntimeClient } from '@aws-sdk/client-bedrock-runtime';
import { NodeHttpHandler } from '@smithy/node-http-handler';
import { modelSecretNames } from '../../../adapters/aws/permissions.ts';
import { createTitanEmbedder } from '../../../adapters/embeddings/bedrock.ts';
import { createOpenAiEmbedder } from '../../../adapters/embeddings/openai.ts';
import { createOpenSearchKnowledgeIndex } from '../../../adapters/opensearch/knowledge-index.ts';
import { disabledEmbedder, disabledReranker } from '../../../adapters/shared/embeddings.ts';
import { withScale } from '../../../adapters/shared/similarity-scale.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Embedder, KnowledgeIndex, Reranker } from '../../../core/platform/ports/knowledge.ts';
import { clientOptions, memoizePort } from './factory.ts';
import { secrets } from './secrets.ts';

const disabledKnowledgeIndex: KnowledgeIndex = {
  async upsert() {
    throw new MendgateError('Unprocessable', 'the knowledge base is off', 'Deploy the stack without openSearch: off.');
  },
  remove: async () => {},
  list: async () => ({ items: [] }),
  search: async () => ({ keyword: [], vector: [] }),
  countTerms: async () => ({ total: 0, counts: new Map() }),
};

/** The search index in OpenSearch. Without one, searches find nothing and ingestion fails. */
export const knowledge = memoizePort((environment): KnowledgeIndex => {
  const endpoint = environment('OPENSEARCH_ENDPOINT');
  const indexPrefix = environment('OPENSEARCH_INDEX_PREFIX');
  const service = environment('OPENSEARCH_SERVICE');
  const region = environment('OPENSEARCH_REGION');
  return endpoint && indexPrefix && service && region
    ? createOpenSearchKnowledgeIndex({ endpoint, indexPrefix, signing: { service, region } })
    : disabledKnowledgeIndex;
});

/** Uses HTTP/1.1, because the default HTTP/2 handler opens a connection per request. Ingestion is often throttled. */
const createBedrockClient = () =>
  new BedrockRuntimeClient({
    retryMode: 'adaptive',
    maxAttempts: 5,
    requestHandler: new NodeHttpHandler(clientOptions.requestHandler),
  });

/** Embeddings from Titan on Bedrock or from an OpenAI-compatible API. Disabled if no model is configured. */
export const embedder = memoizePort((environment): Embedder => {
  const model = environment('EMBEDDING_MODEL');
  const baseUrl = environment('EMBEDDING_BASE_URL');
  if (model === undefined) return disabledEmbedder;
  if (baseUrl === undefined)
    return withScale(createTitanEmbedder({ client: createBedrockClient(), model, dimensions: 512 }));
  const apiKey = async () => (await secrets(environment).read(modelSecretNames.embedding))[0];
  return withScale(createOpenAiEmbedder({ baseUrl, model, apiKey }));
});

/** Reranking needs a local model, which the functions do not include. */
export const reranker = (): Reranker => disabledReranker;
