// @module-tag slow
import { expect, test } from 'vitest';
import { findFunction } from '../../../../lib/lambda/function-specs.ts';
import { planGatewayRoutes } from '../../../../lib/web/gateway-routes.ts';
import { type Route, routes } from '../../../../src/contracts/api/routes/registry.ts';
import { findResources, getLogicalId, synthesizeStack } from '../../../support/cdk.ts';

const deployedRoutes = (routes as readonly Route[]).filter(({ only }) => only === undefined);
const apiRoute = deployedRoutes.find(({ group }) => findFunction(group) === 'api') as Route;

/** Selects a route as API Gateway does: an exact match, then the longest greedy match. */
function selectGatewayRoute(path: string) {
  const segments = path.split('/');
  const greedy = segments.map((_, length) => `ANY ${segments.slice(0, length).join('/')}/{proxy+}`).toReversed();
  const all = findResources(synthesizeStack().template, 'AWS::ApiGatewayV2::Route')
    .filter(([id]) => id.startsWith('Api'))
    .map(([, route]) => route.Properties);
  return [`ANY ${path}`, ...greedy].flatMap((key) => all.filter(({ RouteKey }) => RouteKey === key))[0];
}

test.each(deployedRoutes)(
  '$method $path reaches its function through the right authorizer',
  ({ path, auth, group }) => {
    const { Resources } = synthesizeStack().template;
    const route = selectGatewayRoute(path);
    expect(route?.AuthorizationType).toBe(auth === 'user' ? 'JWT' : 'NONE');
    if (auth === 'user')
      expect(selectGatewayRoute(`/token${path}`)).toMatchObject({ AuthorizationType: 'NONE', Target: route?.Target });
    const integration = Resources[getLogicalId(route?.Target) ?? '']?.Properties;
    expect(integration?.PayloadFormatVersion).toBe('2.0');
    expect(Resources[getLogicalId(integration?.IntegrationUri) ?? '']?.Properties.FunctionName).toBe(
      `mendgate-${findFunction(group)}`,
    );
  },
);

test('tripling the number of routes adds no CloudFormation resource', () => {
  const added = deployedRoutes.flatMap((route, index) => [
    { ...route, path: `${route.path}/details` },
    { ...apiRoute, path: `/api/v1/resource-${index}/:id` },
  ]);
  const planned = planGatewayRoutes([...routes, ...added]);
  expect(planned).toEqual(planGatewayRoutes(routes));
  const count = (type: string) =>
    findResources(synthesizeStack().template, type).filter(([id]) => id.startsWith('Api')).length;
  const targets = new Set(planned.map(({ target }) => target));
  expect(count('AWS::ApiGatewayV2::Route')).toBe(planned.length);
  expect(count('AWS::ApiGatewayV2::Integration')).toBe(targets.size);
  expect(count('AWS::Lambda::Permission')).toBe(targets.size);
});

test('an unauthenticated route under an authenticated prefix is rejected', () => {
  const route: Route = { ...apiRoute, path: `${apiRoute.path}/public`, auth: 'none' };
  expect(() => planGatewayRoutes([...routes, route])).toThrow('must share one function and authorizer');
});

test('the stack uses at most 320 of CloudFormation’s 500 resources', () => {
  expect(Object.keys(synthesizeStack().template.Resources).length).toBeLessThanOrEqual(320);
});
