import { expect, test, vi } from 'vitest';
import { createApiClient } from '../../../src/cli/client/api-client.ts';

const problem = {
  type: 'about:blank',
  title: 'Unauthorized',
  status: 401,
  detail: 'invalid token',
  hint: 'Run `mendgate access login`.',
};

test.each([
  ['Mendgate', problem],
  ['a gateway', { message: 'Unauthorized' }],
])('suggests a complete login command if %s rejects the token', async (_, body) => {
  vi.stubEnv('MENDGATE_COMMAND', undefined);
  vi.spyOn(globalThis, 'fetch').mockResolvedValue(Response.json(body, { status: 401 }));
  const client = createApiClient({ data: '.', server: 'https://mendgate.example.com', token: undefined });
  await expect(client.call('get-me')).rejects.toMatchObject({
    hint: expect.stringContaining('`mendgate --server https://mendgate.example.com access login`'),
  });
});
