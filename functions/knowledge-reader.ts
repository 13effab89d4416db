import { retrieveKnowledge } from '../src/core/steps/retrieve-knowledge.ts';
import { createStepHandler } from '../src/runtime/aws/handlers/steps.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { embedder, knowledge, reranker } from '../src/runtime/aws/ports/knowledge.ts';

/** Finds the documents and past fixes that are relevant to an incident. */
export const handler = createStepHandler([retrieveKnowledge], { store, settings, knowledge, embedder, reranker });
