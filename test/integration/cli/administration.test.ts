import { expect, test } from 'vitest';
import { mendgate } from '../../support/process/run-cli.ts';
import { startTestServer } from '../../support/server/http.ts';
import { tokenFor } from '../../support/server/test-server.ts';

test('sets, lists, tests and removes an integration by its kind', async () => {
  const server = await startTestServer();
  const run = (...args: string[]) =>
    mendgate('--server', server.address, '--token', tokenFor('owner'), 'integrations', ...args);
  expect(await run('set', 'connection', 'flags', '--type', 'http', '--url', 'http://127.0.0.1:1')).toMatchObject({
    code: 0,
  });
  expect((await run('list', '--format', 'table')).stdout).toMatch(/connection +flags +http +http:\/\/127\.0\.0\.1:1/);
  expect(await run('test', 'connection', 'flags')).toMatchObject({ code: 1 });
  expect(await run('test', 'credential', 'flags')).toMatchObject({ code: 2 });
  expect(await run('remove', 'connection', 'flags')).toMatchObject({ code: 0 });
  expect(JSON.parse((await run('list', 'connection', '--format', 'json')).stdout)).toEqual({ items: [], cursor: null });
});

test('sets a project, and keeps the fields that are not given', async () => {
  const server = await startTestServer();
  const set = (...options: string[]) =>
    mendgate('--server', server.address, '--token', tokenFor('owner'), 'access', 'projects', 'set', 'pay', ...options);
  expect(await set('--description', 'Payments')).toMatchObject({ code: 0 });
  expect(await set('--scopes', 'demo=billing')).toMatchObject({ code: 0 });
  const { body } = await server.send('GET', '/api/v1/projects/pay', { as: 'owner' });
  expect(body).toMatchObject({ description: 'Payments', scopes: [{ cluster: 'demo' }] });
});
