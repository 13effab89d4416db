import { dryRunPlan } from '../src/core/steps/dry-run-plan.ts';
import { createStepHandler } from '../src/runtime/aws/handlers/steps.ts';
import { clusters } from '../src/runtime/aws/ports/clusters.ts';
import { store } from '../src/runtime/aws/ports/dynamodb.ts';

/** Validates a plan with a server-side dry run. */
export const handler = createStepHandler([dryRunPlan], { store, clusters });
