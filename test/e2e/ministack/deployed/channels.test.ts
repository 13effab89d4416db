import { expect, inject, test } from 'vitest';
import { startReceiver } from '../../../support/server/channels.ts';
import { createDeploymentClient } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));

test('the API tests a channel, and the worker sends it an escalation', async () => {
  const token = await deployment.createUser('channels-owner', 'owner');
  const { url, bodies } = await startReceiver();
  const credential = { type: 'token', value: 'a'.repeat(32) };
  await deployment.request('PUT', '/api/v1/credentials/channel-audit', { token, body: credential });
  const spec = { type: 'webhook', url, credential: 'channel-audit', events: ['escalated'] };
  await deployment.request('PUT', '/api/v1/channels/audit', { token, body: spec });
  try {
    expect((await deployment.request('POST', '/api/v1/channels/audit/test', { token })).body).toMatchObject({
      ok: true,
    });
    // An unreadable delivery is escalated without a workflow.
    const deliver = await deployment.createWebhook('channels');
    await deliver({ alerts: 'unreadable' });
    await expect.poll(() => bodies('/').map(({ type }) => type), { timeout: 90_000 }).toContain('escalated');
  } finally {
    await deployment.request('DELETE', '/api/v1/channels/audit', { token });
  }
});
