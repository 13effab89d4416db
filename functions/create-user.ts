import { addUserStep } from '../src/core/steps/add-user.ts';
import { createOperatorHandler } from '../src/runtime/aws/handlers/steps.ts';
import { initializingStore } from '../src/runtime/aws/ports/dynamodb.ts';
import { clock, site } from '../src/runtime/aws/ports/system.ts';

/** Creates a user when invoked by an operator. */
export const handler = createOperatorHandler(addUserStep, { clock, store: initializingStore, site });
