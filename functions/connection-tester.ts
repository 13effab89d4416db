import { checkConnection } from '../src/core/steps/check-connection.ts';
import { sendCheckRequest } from '../src/core/steps/send-check-request.ts';
import { createStepHandler } from '../src/runtime/aws/handlers/steps.ts';
import { connectors } from '../src/runtime/aws/ports/connectors.ts';
import { store } from '../src/runtime/aws/ports/dynamodb.ts';

/** Uses connections for the API and for the functions that measure a fix, which cannot read their credentials. */
export const handler = createStepHandler([checkConnection, sendCheckRequest], { store, connectors });
