import { completeKnowledge } from '../src/core/steps/complete-knowledge.ts';
import { retrieveKnowledge } from '../src/core/steps/retrieve-knowledge.ts';
import { createStepHandler } from '../src/runtime/aws/handlers/steps.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { embedder, knowledge, reranker } from '../src/runtime/aws/ports/knowledge.ts';
import { withSelfTest } from '../src/runtime/aws/self-test/check.ts';
import { checkSearch } from '../src/runtime/aws/self-test/search.ts';

const handleEvent = createStepHandler([retrieveKnowledge, completeKnowledge], {
  store,
  settings,
  knowledge,
  embedder,
  reranker,
});

/** Finds the documents and past fixes that are relevant to an incident. */
export const handler = withSelfTest(checkSearch, { knowledge, embedder }, handleEvent);
