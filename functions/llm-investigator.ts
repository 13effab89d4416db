import { converse } from '../src/core/steps/converse.ts';
import { createStepHandler } from '../src/runtime/aws/handlers/steps.ts';
import { aws } from '../src/runtime/aws/ports/aws-resources.ts';
import { clusters } from '../src/runtime/aws/ports/clusters.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { evidence } from '../src/runtime/aws/ports/evidence.ts';
import { git } from '../src/runtime/aws/ports/git.ts';
import { embedder, knowledge, reranker } from '../src/runtime/aws/ports/knowledge.ts';
import { llm } from '../src/runtime/aws/ports/llm.ts';
import { parser } from '../src/runtime/aws/ports/parser.ts';
import { objects } from '../src/runtime/aws/ports/s3.ts';
import { secrets } from '../src/runtime/aws/ports/secrets.ts';
import { clock, inventory } from '../src/runtime/aws/ports/system.ts';
import { withSelfTest } from '../src/runtime/aws/self-test/check.ts';
import { checkModel } from '../src/runtime/aws/self-test/model.ts';

const handleEvent = createStepHandler([converse], {
  clock,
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

/** Runs the investigation agent with read-only cluster access. */
export const handler = withSelfTest(checkModel('strong'), { clock, settings, llm }, handleEvent);
