import { addWebhookStep } from '../src/core/steps/add-webhook.ts';
import { createOperatorHandler } from '../src/runtime/aws/handlers/steps.ts';
import { store } from '../src/runtime/aws/ports/dynamodb.ts';
import { secretWriter } from '../src/runtime/aws/ports/secrets.ts';
import { clock, ids } from '../src/runtime/aws/ports/system.ts';

/** Creates a webhook when invoked by an operator. */
export const handler = createOperatorHandler(addWebhookStep, { clock, ids, store, secretWriter });
