import { reflect } from '../src/core/steps/reflect.ts';
import { suggestEdit } from '../src/core/steps/suggest-edit.ts';
import { createStepHandler } from '../src/runtime/aws/handlers/steps.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { llm } from '../src/runtime/aws/ports/llm.ts';
import { objects } from '../src/runtime/aws/ports/s3.ts';
import { clock } from '../src/runtime/aws/ports/system.ts';
import { withSelfTest } from '../src/runtime/aws/self-test/check.ts';
import { checkModel } from '../src/runtime/aws/self-test/model.ts';

const handleEvent = createStepHandler([reflect, suggestEdit], {
  clock,
  store,
  objects,
  settings,
  llm,
});

/** Asks the LLM to reflect on a fix, or to suggest an edit in Git. */
export const handler = withSelfTest(checkModel('cheap'), { clock, settings, llm }, handleEvent);
