import { knowledgeHandlers } from '../src/core/routes/knowledge.ts';
import { createRouteHandler } from '../src/runtime/aws/handlers/http.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { embedder, knowledge, reranker } from '../src/runtime/aws/ports/knowledge.ts';
import { knowledgeJobs } from '../src/runtime/aws/ports/messaging.ts';
import { uploads } from '../src/runtime/aws/ports/s3.ts';
import { clock, ids } from '../src/runtime/aws/ports/system.ts';

/** Serves the routes of the knowledge base. */
export const handler = createRouteHandler([knowledgeHandlers], {
  clock,
  ids,
  store,
  settings,
  uploads,
  knowledgeJobs,
  knowledge,
  embedder,
  reranker,
});
