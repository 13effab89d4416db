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

/** What happens in each scenario. */
export const demoDescriptions: Readonly<Record<DemoScenario, string>> = {
  feed: 'What a model adds: bad data crashes checkout, and no rule can fix it (a recording, unless you connect a model)',
  config: 'Five changes, one mistake: a ConfigMap edit crashes checkout, and only it is reverted',
  memory: 'OOMKilled: cart has outgrown its memory limit',
  image: 'ImagePullBackOff: checkout uses a tag that does not exist',
  variable: 'CrashLoopBackOff: checkout lost an environment variable',
  input: 'CrashLoopBackOff: checkout needs a value that only you know (any will do)',
  probe: 'Stuck rollout: the readiness probe of web uses the wrong port',
  revision: 'CrashLoopBackOff: a new release of cart crashes',
  command: 'StartError: the command of search is not in its image',
  traffic: 'Slow requests: a sale overloads cart, although all its pods are ready',
  leak: 'Escalation: search leaks memory, so no higher limit helps',
};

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
