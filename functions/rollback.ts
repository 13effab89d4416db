import { rollBack } from '../src/core/steps/roll-back.ts';
import { createStepHandler } from '../src/runtime/aws/handlers/steps.ts';
import { clusters } from '../src/runtime/aws/ports/clusters.ts';
import { store } from '../src/runtime/aws/ports/dynamodb.ts';

/** Rolls back an executed plan. */
export const handler = createStepHandler([rollBack], { store, clusters });
