import { executePlan } from '../src/core/steps/execute-plan.ts';
import { createStepHandler } from '../src/runtime/aws/handlers/steps.ts';
import { clusters } from '../src/runtime/aws/ports/clusters.ts';
import { store } from '../src/runtime/aws/ports/dynamodb.ts';
import { objects } from '../src/runtime/aws/ports/s3.ts';

/** Executes an approved plan. */
export const handler = createStepHandler([executePlan], { store, objects, clusters });
