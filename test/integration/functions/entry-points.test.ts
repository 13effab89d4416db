import { describe, expect, test, vi } from 'vitest';
import { findFunction, functionIds, functionSpecs } from '../../../lib/lambda/function-specs.ts';
import { type Route, routes } from '../../../src/contracts/api/routes/registry.ts';
import { stepWiring } from '../../../src/contracts/deployment/wiring.ts';
import { workflowSteps } from '../../../src/core/steps/registry.ts';
import { keepActiveEvent } from '../../../src/shared/deployment/keep-active.ts';
import { captureLogs, httpEvent } from '../../support/functions/helpers.ts';

test('every step and route group is assigned to exactly one function', () => {
  const assigned = Object.values(functionSpecs).flatMap(({ routes = [], steps = [] }) => [...routes, ...steps]);
  const groups = new Set(routes.filter(({ only }) => only === undefined).map(({ group }) => group));
  expect(assigned.toSorted()).toEqual([...Object.keys(stepWiring), ...groups].toSorted());
});

// Without configuration, an event that reaches its handler fails on opening the ports. Any other is rejected earlier.
describe('entry points match their specs', () => {
  async function loadUnconfigured(id: string) {
    captureLogs();
    vi.stubEnv('INCIDENTS_TABLE', '');
    return (await import(`../../../functions/${id}.ts`)).handler;
  }

  test.each(functionIds.filter((id) => functionSpecs[id].routes))('%s serves only its own routes', async (id) => {
    const handler = await loadUnconfigured(id);
    for (const { method, path, group, only } of routes as readonly Route[]) {
      const { statusCode } = await handler(httpEvent({ routeKey: `${method} ${path.replaceAll(':', '')}` }));
      expect(statusCode, path).toBe(only === undefined && findFunction(group) === id ? 503 : 404);
    }
  });

  test.each(functionIds)('%s does nothing when it is invoked to stay active', async (id) => {
    expect(await (await loadUnconfigured(id))(keepActiveEvent)).toBeNull();
  });

  test.each([...new Set(workflowSteps.map((step) => findFunction(step.id)))])(
    '%s runs only its own steps',
    async (id) => {
      const handler = await loadUnconfigured(id);
      for (const step of workflowSteps)
        await expect(handler({ step: step.name }), step.name).rejects.toThrow(
          findFunction(step.id) === id ? 'INCIDENTS_TABLE' : 'does not run the step',
        );
    },
  );
});
