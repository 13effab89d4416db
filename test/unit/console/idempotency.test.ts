import { expect, test } from 'vitest';
import { sendIdempotently } from '../../../console/api/idempotency.ts';
import { routes } from '../../../src/contracts/api/routes/registry.ts';
import type { HttpRequest } from '../../../src/shared/api/client.ts';

test('a request keeps its key until the server has answered it', async () => {
  const route = routes.find(({ id }) => id === 'start-execution') as HttpRequest['route'];
  const request = { route, params: {}, query: {}, path: route.path, init: { method: 'POST', headers: {}, body: '{}' } };
  const keys: (string | undefined)[] = [];
  for (const status of [504, 429, 202, 202])
    await sendIdempotently(request, async ({ init }) => {
      keys.push(init.headers['idempotency-key']);
      return new Response(null, { status });
    });
  expect(keys.map((key) => key === keys[0])).toEqual([true, true, true, false]);
});
