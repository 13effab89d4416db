import { expect, test } from 'vitest';
import { routes } from '../../../src/contracts/api/routes/registry.ts';

test('only webhooks, console configuration and health checks are unversioned', () => {
  const unversioned = routes.map((route) => route.path).filter((path) => !path.startsWith('/api/v1/'));
  expect(unversioned).toEqual([
    '/webhooks/:source/:webhook',
    '/slack/:tenant/:credential',
    '/config.json',
    '/health',
    '/healthz',
    '/readyz',
  ]);
});
