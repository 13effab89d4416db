import { expect, onTestFinished, test, vi } from 'vitest';
import type { Connectors } from '../../../src/core/platform/ports/connectors.ts';
import { sendCheckRequest } from '../../../src/core/steps/send-check-request.ts';
import { createStepHandler } from '../../../src/runtime/aws/handlers/steps.ts';
import { forwardedConnectors } from '../../../src/runtime/aws/ports/connection-tester.ts';
import { createEnvironmentReader } from '../../../src/runtime/aws/ports/factory.ts';
import { serve } from '../../support/connectors/helpers.ts';
import { captureLogs } from '../../support/functions/helpers.ts';

const scope = { tenant: 'acme', projects: ['SHOP'] };
const request = { type: 'sql', text: 'SELECT $1', values: [1] } as const;
const limits = { timeoutSeconds: 30, maxOutputBytes: 1000 };

/** Sends a request as the verifier does, through the Lambda API to the handler of `connection-tester`. */
async function forward(run: Connectors['run']) {
  const handler = createStepHandler([sendCheckRequest], { connectors: () => ({ run }) as Connectors });
  const { url } = await serve(({ body }, response) =>
    handler(JSON.parse(body)).then(
      (result) => response.end(JSON.stringify(result)),
      ({ message }) =>
        response.writeHead(200, { 'x-amz-function-error': 'Unhandled' }).end(JSON.stringify({ errorMessage: message })),
    ),
  );
  const sdk = { AWS_ENDPOINT_URL: url, AWS_REGION: 'eu-west-1', AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };
  for (const [name, value] of Object.entries(sdk)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  captureLogs([]);
  onTestFinished(() => void vi.restoreAllMocks());
  const environment = createEnvironmentReader({ CONNECTION_TESTER: 't', INCIDENTS_TABLE: 'i', SECRETS_PREFIX: 'm' });
  return forwardedConnectors(environment).run(scope, 'db', { ...request, values: [1] }, { ...limits, readOnly: false });
}

test('a forwarded request keeps its scope and result, and is always read-only', async () => {
  const received: unknown[] = [];
  const completed = { is: 'rejected', message: 'no such table' } as const;
  const result = await forward(async (...args) => {
    received.push(...args);
    return completed;
  });
  expect([result, received]).toEqual([completed, [scope, 'db', request, { ...limits, readOnly: true }]]);
});

test('a forwarded request that fails has an unknown result', async () => {
  await expect(forward(() => Promise.reject(new Error('socket closed')))).rejects.toMatchObject({
    code: 'Unavailable',
  });
});
