import { expect, test } from 'vitest';
import * as z from 'zod';
import type { Route } from '../../../../src/contracts/api/routes/registry.ts';
import { isOpenToProjectMembers } from '../../../../src/contracts/api/routes/registry.ts';
import { defineRoutes } from '../../../../src/contracts/api/routes/route.ts';
import { Liveness } from '../../../../src/contracts/api/system.ts';
import type { Principal } from '../../../../src/contracts/auth/principal.ts';
import { TokenScope } from '../../../../src/contracts/auth/scopes.ts';
import { authorizeRoute } from '../../../../src/core/platform/access/auth/authenticate.ts';
import { defineHandlers, ok, parseBody } from '../../../../src/core/routes/handler.ts';

/** Type-level tests: `tsc` fails if any of the expected errors does not occur. */
void {
  'wrong response body': defineHandlers('kill-switch', {
    // @ts-expect-error `stopped` must be a boolean
    'get-kill-switch': async () => ok({ tenant: 'acme', stopped: 'yes' }),
    // @ts-expect-error the tenant is missing
    'put-kill-switch': async () => ok({ stopped: true }),
  }),
  'wrong status': defineHandlers('kill-switch', {
    'get-kill-switch': async () => ok({ tenant: 'acme', stopped: false }),
    // @ts-expect-error the route does not return 202
    'put-kill-switch': async () => ({ status: 202, body: { tenant: 'acme', stopped: true } }),
  }),
  // @ts-expect-error get-kill-switch is missing
  'a route without a handler': defineHandlers('kill-switch', {
    'put-kill-switch': async () => ok({ tenant: 'acme', stopped: true }),
  }),
  'a handler of another group': defineHandlers('proposals', {
    'run-proposal': async () => {
      throw new Error('never');
    },
    // @ts-expect-error this route belongs to the kill-switch group
    'get-kill-switch': async () => ok({ tenant: 'acme', stopped: false }),
  }),
  'input that the route does not declare': defineHandlers('kill-switch', {
    // @ts-expect-error the path has no parameter
    'get-kill-switch': async (_ports, { params }) => ok({ tenant: params.tenant, stopped: false }),
    // @ts-expect-error the body has no such field
    'put-kill-switch': async (_ports, { body }) => ok({ tenant: 'acme', stopped: body.stop }),
  }),
  'a misspelled restriction': defineRoutes('example', ['store'], {
    'get-example': {
      endpoint: 'GET /example',
      summary: 'Get an example',
      // @ts-expect-error the field is primaryTenant
      access: { role: 'owner', primaryTenants: true },
      response: Liveness,
    },
  }),
};

test('a route denies service tokens and project members unless it allows them', () => {
  const { routes } = defineRoutes('example', ['store'], {
    'get-example': {
      endpoint: 'GET /example',
      summary: 'Get an example',
      access: { role: 'viewer' },
      response: Liveness,
    },
  });
  const route = { ...routes[0], group: 'me' } as Route;
  const user: Principal = { id: 'ann', tenant: 'acme', name: 'Ann', roles: ['owner'] };
  expect(authorizeRoute(user, route)).toBe(user);
  const token: Principal = { ...user, credential: { method: 'service-token', scopes: [...TokenScope.options] } };
  expect(() => authorizeRoute(token, route)).toThrow('service tokens cannot make this request');
  expect(isOpenToProjectMembers(route)).toBe(false);
});

test('lists several problems of a small body, but only the first of a large one', () => {
  const parse = (count: number) => () => {
    const bytes = Buffer.from(JSON.stringify(Array(count).fill({})));
    const request = { headers: { 'content-type': 'application/json' }, bytes };
    parseBody(request, z.array(z.object({ id: z.string() })));
  };
  expect(parse(10)).toThrow(/^0\.id: .*; and 5 more$/);
  expect(parse(10_000)).toThrow(/^0\.id: [^;]*$/);
});
