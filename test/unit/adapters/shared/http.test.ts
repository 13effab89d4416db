import { gzipSync } from 'node:zlib';
import { expect, test, vi } from 'vitest';
import { postReply } from '../../../../src/adapters/channels/slack.ts';
import { createOidcClient } from '../../../../src/adapters/oidc/client.ts';
import { serve } from '../../../support/connectors/helpers.ts';

test('the clients of Slack and the identity provider stop reading a response that is too large', async () => {
  const body = gzipSync(Buffer.alloc(2_000_000, ' '));
  const headers = { 'content-type': 'application/json', 'content-encoding': 'gzip' };
  const { url } = await serve((_, response) => response.writeHead(200, headers).end(body));
  const tooLarge = 'exceeds 1000000 bytes';

  vi.stubEnv('MENDGATE_SLACK_API_URL', url);
  const recipient = { channel: 'C100', user: 'UADA', thread: undefined };
  await expect(postReply('xoxb-test', recipient, { text: 'Done.' })).rejects.toThrow(tooLarge);

  const client = createOidcClient({ issuer: url, clientId: 'mendgate', scope: 'openid', groupsClaim: 'groups' });
  await expect(client.buildAuthorizationUrl('secret', url)).rejects.toThrow(tooLarge);
});
