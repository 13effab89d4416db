import { describe, expect, test } from 'vitest';
import { type Route, routes, routeWiring } from '../../../../src/contracts/api/routes/registry.ts';
import { listRouteErrors } from '../../../../src/contracts/api/routes/route.ts';
import { errorCodes } from '../../../../src/contracts/common/errors.ts';
import type { PortName } from '../../../../src/contracts/deployment/wiring.ts';
import { listRouteGroups } from '../../../../src/runtime/local/http/server.ts';

const routeGroups = listRouteGroups();

describe('the route table', () => {
  test.for(routes.map((route) => [route.id, route] as const))(
    '%s has exactly one handler, in its own group',
    ([id, route]) => {
      expect(routeGroups.filter((group) => id in group.handle).map((group) => group.group)).toEqual([route.group]);
    },
  );

  test('every handler has a route', () => {
    const known = new Set<string>(routes.map((route) => route.id));
    expect(routeGroups.flatMap((group) => Object.keys(group.handle)).filter((id) => !known.has(id))).toEqual([]);
  });

  test('GET routes take no body, and other routes require authentication', () => {
    for (const route of routes) {
      if (route.method === 'GET') expect(route.maxBodyBytes, route.id).toBe(0);
      // Sign-in routes check their own proof.
      else if (route.group !== 'session') expect(route.auth, route.id).not.toBe('none');
      if (route.auth === 'user') expect(route.roles.length, route.id).toBeGreaterThan(0);
      // Viewers can sign in and out, subscribe to events, search, and preview a silence, which writes nothing.
      if (
        route.method !== 'GET' &&
        ![
          'delete-session',
          'confirm-login',
          'revoke-token',
          'create-websocket-ticket',
          'search-knowledge',
          'preview-silence',
        ].includes(route.id)
      )
        expect(route.roles, route.id).not.toContain('viewer');
    }
  });
});

/** Lists the API conventions that a route violates. */
function findViolations(route: Route): string[] {
  const violations: string[] = [];
  const ports: readonly PortName[] = routeWiring[route.group];
  const isUserRoute = route.auth === 'user';
  if (route.method === 'POST' && isUserRoute && route.idempotency === undefined)
    violations.push('POST must declare idempotency');
  if (route.method !== 'POST' && route.idempotency !== undefined) violations.push('only POST supports Idempotency-Key');
  if (route.idempotency !== undefined && !isUserRoute) violations.push('Idempotency-Key requires user authentication');
  if (route.idempotency === 'response' || route.idempotency === 'marker')
    for (const port of ['store', 'clock'] as const)
      if (!ports.includes(port)) violations.push(`idempotency requires the ${port} port`);
  if (route.method === 'PUT' && route.ifMatch === undefined) violations.push('PUT must support If-Match');
  if (route.ifMatch !== undefined && route.method !== 'DELETE' && !route.etag)
    violations.push('If-Match requires an ETag in the response');
  if (route.method === 'GET' && (route.maxBodyBytes > 0 || route.body !== undefined))
    violations.push('GET must have no body');
  if (isUserRoute && !ports.includes('store')) violations.push('authentication requires the store port');
  if (route.scope === 'read' && !route.roles.includes('viewer'))
    violations.push('the read scope allows only what a viewer can do');
  for (const code of listRouteErrors(route)) if (!(code in errorCodes)) violations.push(`unknown error code ${code}`);
  for (const status of route.statuses) if (status < 200 || status > 599) violations.push(`invalid status ${status}`);
  return violations;
}

describe('API conventions', () => {
  test.for(routes.map((route) => [route.id, route] as const))('%s', ([, route]) => {
    expect(findViolations(route)).toEqual([]);
  });

  test('every If-Match route has a GET route that returns an ETag', () => {
    const versioned = new Set(
      (routes as readonly Route[]).filter((route) => route.method === 'GET' && route.etag).map((route) => route.path),
    );
    const edits = (routes as readonly Route[]).filter((route) => route.ifMatch !== undefined);
    expect(edits.length).toBeGreaterThan(0);
    // A POST to a collection names its record in the body.
    const collections = new Set([...versioned].map((path) => path.replace(/\/:\w+$/, '')));
    const unreadable = edits.filter(
      ({ method, path }) => !versioned.has(path) && !(method === 'POST' && collections.has(path)),
    );
    expect(unreadable.map((route) => route.path)).toEqual([]);
  });
});

describe('the convention check', () => {
  const validRoute = routes.find((route) => route.id === 'replay-dead-letter') as Route;
  const { idempotency: _idempotency, ...withoutIdempotency } = validRoute;
  test.for<[string, Route, RegExp]>([
    ['a POST without idempotency', withoutIdempotency, /must declare idempotency/],
    ['an idempotent route without the required ports', { ...validRoute, group: 'proposals' }, /clock/],
    ['a PUT without If-Match', { ...withoutIdempotency, method: 'PUT' }, /must support If-Match/],
    ['a GET with a body', { ...withoutIdempotency, method: 'GET' }, /no body/],
    ['the read scope on a route for owners', { ...validRoute, scope: 'read' }, /read scope/],
  ])('detects %s', ([, route, expected]) => {
    expect(findViolations(route).join('; ')).toMatch(expected);
  });
});
