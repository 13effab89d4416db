import { processLlmJob } from '../src/core/steps/process-llm-job.ts';
import { createJobHandler } from '../src/runtime/aws/handlers/queue.ts';
import { aws } from '../src/runtime/aws/ports/aws-resources.ts';
import { clusters } from '../src/runtime/aws/ports/clusters.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { evidence } from '../src/runtime/aws/ports/evidence.ts';
import { git } from '../src/runtime/aws/ports/git.ts';
import { embedder, knowledge, reranker } from '../src/runtime/aws/ports/knowledge.ts';
import { llm } from '../src/runtime/aws/ports/llm.ts';
import { parser } from '../src/runtime/aws/ports/parser.ts';
import { objects, reportFiles } from '../src/runtime/aws/ports/s3.ts';
import { secrets } from '../src/runtime/aws/ports/secrets.ts';
import { clock, inventory, timer } from '../src/runtime/aws/ports/system.ts';

/** Answers questions and summarizes incidents from the LLM queue. */
export const handler = createJobHandler(processLlmJob, {
  clock,
  timer,
  reportReader: reportFiles,
  store,
  objects,
  clusters,
  aws,
  inventory,
  evidence,
  settings,
  llm,
  knowledge,
  embedder,
  reranker,
  secrets,
  git,
  parser,
});
