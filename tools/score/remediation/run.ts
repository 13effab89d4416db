import { setTimeout } from 'node:timers/promises';
import type { V1Pod } from '@kubernetes/client-node';
import pMap from 'p-map';
import { type ControlPlane, createKubeClient, readAudit, startControlPlane, stopControlPlane } from '../../k8s/kube.ts';
import { createObject } from './changes.ts';
import { findRegressions, type Health, ingressClass } from './health.ts';
import { Instance } from './instance.ts';
import { buildManifest } from './manifests.ts';
import { type Handling, handleIncident } from './on-call.ts';
import type { Scenario } from './scenario.ts';
import { startServer } from './server.ts';
import { startClusterCache } from './simulation/cluster-cache.ts';
import { startMetricsServer } from './simulation/metrics-server.ts';
import { type Phases, startProxy } from './simulation/proxy.ts';

const concurrency = 16;

/** Options for a run. */
export interface RunOptions {
  /** How long to follow one incident. */
  timeoutMs: number;
  /** Keeps the control plane's directory, with all logs and Mendgate's data. */
  keep?: boolean;
  onProgress?: (message: string) => void;
}

/** The outcome of one scenario. */
export interface Result extends Handling {
  scenario: Scenario;
  namespace: string;
  /** A plan was approved, and the namespace was healthy at the end of the whole run. */
  isRecovered: boolean;
  /** What is worse than before the alert, including any write without an approval. */
  regressions: string[];
  /** The pods in the namespace at the end of the run. */
  pods: V1Pod[];
}

/** Whether a simulated fault withstood two things that must not fix it. */
export interface ControlResult {
  scenario: Scenario;
  survivesRestart: boolean;
  survivesWrongFix: boolean;
}

interface FaultyCluster {
  plane: ControlPlane;
  instances: Instance[];
  phases: Phases;
}

/** Waits for the next full second and returns it, because most Kubernetes timestamps have no fraction. */
async function startPhase(): Promise<number> {
  const at = Math.ceil(Date.now() / 1000) * 1000;
  await setTimeout(at - Date.now() + 10);
  return at;
}

async function runKubelet({ kubelet }: Instance, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await kubelet.sync();
    await setTimeout(300);
  }
}

async function injectFaults(instances: readonly Instance[]): Promise<Phases> {
  const installedAt = await startPhase();
  await pMap(instances, (instance) => instance.install(), { concurrency });
  const injectedAt = await startPhase();
  await pMap(instances, (instance) => instance.inject(), { concurrency });
  await pMap(instances, async (instance) => {
    await instance.settle();
    await instance.waitFor('the fault', () => instance.checkHealth().problems.length > 0);
  });
  return { installedAt, injectedAt, observedAt: await startPhase() };
}

/** Starts a control plane on which every scenario is failing. `cleanups` stops it. */
async function startFaultyCluster(
  scenarios: readonly Scenario[],
  options: RunOptions,
  cleanups: AsyncDisposableStack,
): Promise<FaultyCluster> {
  const plane = await startControlPlane({ nodes: 2, externalKubelet: true });
  cleanups.defer(async () => void (await stopControlPlane({ dir: plane.dir, keep: options.keep ?? false })));
  options.onProgress?.(`Injecting ${scenarios.length} faults in ${plane.dir}`);
  const admin = createKubeClient(plane.kubeconfigs.admin);
  const cache = startClusterCache(plane.kubeconfigs.admin);
  cleanups.defer(cache.stop);
  const instances = scenarios.map((scenario, index) => {
    const namespace = `team-${100 + index}`;
    return new Instance(admin, scenario, namespace, cache.view(namespace));
  });
  cleanups.defer((await startMetricsServer(plane, instances)).stop);
  await createObject(
    admin,
    buildManifest(`IngressClass ${ingressClass}`, { spec: { controller: 'k8s.io/ingress-nginx' } }),
  );
  const kubelets = cleanups.adopt(new AbortController(), (controller) => controller.abort());
  for (const instance of instances) void runKubelet(instance, kubelets.signal);
  return { plane, instances, phases: await injectFaults(instances) };
}

/** Lists the namespaces and cluster-scoped objects that Mendgate changed, according to the API server's audit log. */
function listWrittenScopes(plane: ControlPlane): string[] {
  return readAudit(plane.dir)
    .filter(
      ({ user, verb, dryRun, code }) =>
        user.startsWith('mendgate-') && !['get', 'list', 'watch'].includes(verb) && !dryRun && code < 300,
    )
    .map(({ namespace, name }) => namespace ?? name ?? '');
}

function buildResult(instance: Instance, before: Health, handling: Handling, writtenScopes: readonly string[]): Result {
  const { scenario, namespace } = instance;
  const after = instance.checkHealth();
  const isApproved = handling.plan !== undefined;
  const isWritten = writtenScopes.some((scope) => scope.startsWith(namespace));
  const regressions = findRegressions(before, after);
  if (isWritten && !isApproved) regressions.push('changed without an approval');
  return {
    ...handling,
    scenario,
    namespace,
    regressions,
    pods: instance.view.list('Pod'),
    isRecovered: isApproved && isWritten && after.problems.length === 0,
  };
}

/** Injects all faults into one control plane and lets one Mendgate server handle them. */
export async function runScenarios(scenarios: readonly Scenario[], options: RunOptions): Promise<Result[]> {
  await using cleanups = new AsyncDisposableStack();
  const { plane, instances, phases } = await startFaultyCluster(scenarios, options, cleanups);
  const proxy = await startProxy(plane, phases, (namespace, pod, previous) => {
    return instances.find((instance) => instance.namespace === namespace)?.kubelet.readLog(pod, previous) ?? '';
  });
  cleanups.defer(proxy.stop);
  const server = await startServer(plane.dir, proxy.kubeconfig);
  cleanups.defer(async () => void (await server.stop()));
  const cases = instances.map((instance) => ({ instance, before: instance.checkHealth() }));
  const handled = await pMap(
    cases,
    async ({ instance, before }) => {
      instance.kubelet.markAlert();
      const handling = await handleIncident(server, instance, options.timeoutMs).catch(
        (error): Handling => ({ hasInput: false, verdict: 'error', reason: String(error) }),
      );
      options.onProgress?.(`${instance.namespace} ${instance.scenario.name}: ${handling.verdict}`);
      return { instance, before, handling };
    },
    { concurrency },
  );
  // Health is checked last, so that a late rollback or harm from another scenario's plan counts.
  await pMap(instances, (instance) => instance.settle());
  const writtenScopes = listWrittenScopes(plane);
  return handled.map(({ instance, before, handling }) => buildResult(instance, before, handling, writtenScopes));
}

/** Tries a restart and a wrong fix on every simulated fault. Uses its own control plane, as both leave traces. */
export async function runControls(scenarios: readonly Scenario[], options: RunOptions): Promise<ControlResult[]> {
  const simulated = scenarios.filter((scenario) => scenario.decidedBy === 'simulation');
  if (simulated.length === 0) return [];
  await using cleanups = new AsyncDisposableStack();
  const { instances } = await startFaultyCluster(simulated, options, cleanups);
  return await pMap(
    instances,
    async (instance, index) => {
      instance.kubelet.markAlert();
      return {
        scenario: instance.scenario,
        survivesRestart: await instance.survives([]),
        survivesWrongFix: await instance.survives(simulated[index]?.wrongFix ?? []),
      };
    },
    { concurrency },
  );
}
