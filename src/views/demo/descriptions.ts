import type { DemoScenario } from '../../contracts/api/demo.ts';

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
