import { expect, test } from 'vitest';
import { defineHandlers, ok } from '../../../src/core/routes/handler.ts';

/** Type-level tests: `tsc` fails if any of the expected errors does not occur. */
const invalidHandlers = {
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
};

test('defines all type-level test cases', () => {
  expect(Object.keys(invalidHandlers)).toHaveLength(4);
});
