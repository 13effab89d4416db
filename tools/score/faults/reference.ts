import { getApplication } from './applications/registry.ts';
import { getApiPath } from './cluster.ts';
import { isOverloaded, selectSamples } from './health.ts';
import { Installation, type Platform, waitUntil } from './installation.ts';

/** If an empty pod takes longer than this to run, a harmless restart looks like an outage. */
const podStartLimitMs = 20_000;

/** An application without a fault, and a pod that is started now and then. They show whether the machine keeps up. */
export interface Reference extends AsyncDisposable {
  wasOverloadedSince(start: number): boolean;
}

/** @throws Error if the application does not become healthy. */
export async function startReference(platform: Platform): Promise<Reference> {
  await using cleanups = new AsyncDisposableStack();
  const installation = cleanups.use(new Installation(platform, getApplication('travel')));
  await installation.release([]);
  if (!(await installation.waitUntilHealthy(300_000))) throw new Error('An application without a fault did not start.');

  let lastSlowStartAt = 0;
  async function startPod(): Promise<void> {
    const metadata = { name: `start-${Date.now()}`, namespace: installation.namespaces[0] ?? '' };
    const spec = { restartPolicy: 'Never', containers: [{ name: 'true', image: 'busybox:1.35', command: ['true'] }] };
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec };
    await platform.cluster.send('PATCH', `${getApiPath(pod)}?fieldManager=deploy`, pod);
    const getPhase = () => installation.listPods().find((live) => live.metadata?.name === metadata.name)?.status?.phase;
    if (!(await waitUntil(() => (getPhase() ?? 'Pending') !== 'Pending', podStartLimitMs)))
      lastSlowStartAt = Date.now();
    await platform.cluster.send('DELETE', getApiPath(pod));
  }
  let starting = Promise.resolve();
  const timer = setInterval(() => {
    starting = startPod().catch(() => {
      lastSlowStartAt = Date.now();
    });
  }, 45_000);
  cleanups.defer(() => {
    clearInterval(timer);
    return starting;
  });

  const running = cleanups.move();
  return {
    wasOverloadedSince: (start) => lastSlowStartAt > start || isOverloaded(selectSamples(installation.samples, start)),
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}
