import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { defineRoutes } from './routes/route.ts';

/** An outage that can be started in the demo cluster. */
export const DemoScenario = z.enum([
  'feed',
  'config',
  'memory',
  'image',
  'variable',
  'input',
  'probe',
  'revision',
  'command',
  'traffic',
  'leak',
]);
export type DemoScenario = z.infer<typeof DemoScenario>;

/** Selects the outage to start. */
const StartDemoRequest = z.strictObject({ scenario: DemoScenario });
nameSchema({ StartDemoRequest }, 'The outage to start in the demo cluster.');

/** The outage that was started, and the namespace that it runs in. */
const StartDemoResponse = z.strictObject({ scenario: DemoScenario, namespace: z.string() });
nameSchema({ StartDemoResponse }, 'The outage that was started and its namespace.');

/** Routes for demo outages. */
export const demoRoutes = defineRoutes('demo', ['clock', 'store', 'site'], {
  'start-demo': {
    endpoint: 'POST /api/v1/demo/outages',
    summary: 'Start an outage in the demo cluster',
    access: { role: 'approver' },
    only: 'local',
    body: StartDemoRequest,
    idempotency: 'response',
    response: StartDemoResponse,
    errors: ['NotFound'],
  },
});
