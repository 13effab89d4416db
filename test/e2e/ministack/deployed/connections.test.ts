import { expect, inject, test } from 'vitest';
import { serve } from '../../../support/connectors/helpers.ts';
import { createDeploymentClient } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));

test('the API stores a credential, and the tester function uses it', async () => {
  const token = await deployment.createUser('connections-owner', 'owner');
  const { url, requests } = await serve((_, response) => response.end());
  await deployment.request('PUT', '/api/v1/credentials/status', { token, body: { type: 'token', value: 'planted' } });
  await deployment.request('PUT', '/api/v1/connections/status', {
    token,
    body: { type: 'http', url, credential: 'status' },
  });
  const { body } = await deployment.request('POST', '/api/v1/connections/status/test', { token });
  expect(body).toEqual({ ok: true, message: `Connected to ${url}` });
  expect(requests).toMatchObject([{ headers: { authorization: 'Bearer planted' } }]);
});
