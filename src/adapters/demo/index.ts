import { type Instant, toMillis } from '../../contracts/common/time.ts';
import type { ClusterIdentity } from '../../contracts/deployment/clusters.ts';
import type { Cluster } from '../../core/platform/ports/cluster.ts';
import { buildPayload } from './alerts.ts';
import { catchUp, createDemoClient } from './cluster.ts';
import { getPodTimeline, isPodReady } from './pods/timeline.ts';
import { getTraffic } from './pods/traffic.ts';
import { resolveScenario, type Scenario, type ScenarioName } from './scenarios.ts';
import { applyEdits, seedScenario } from './seed.ts';
import { openDemoStore, type RecordedCall } from './store.ts';
import { defaultTimings, type Timings } from './timings.ts';

export { buildAppTemplate, type Scenario, type ScenarioName, scenarios } from './scenarios.ts';
export type { RecordedCall } from './store.ts';
export type { Timings } from './timings.ts';

/** Options for {@link openDemoCluster}. */
export interface DemoClusterOptions {
  /** Path of a dedicated SQLite file, or `:memory:`. */
  path: string;
  clock: { now(): Instant };
  timings?: Partial<Timings>;
  /** Scenarios to load into a new or reset cluster. Defaults to `demo-memory`. */
  scenarios?: readonly (ScenarioName | Scenario)[];
}

/** A simulated Kubernetes cluster. */
export interface DemoCluster {
  cluster(identity: ClusterIdentity): Cluster;
  /** Deletes all objects and reloads the initial scenarios. The call log is kept. */
  reset(): void;
  /** Replaces the contents of the scenario's namespace with the scenario. */
  seed(scenario: ScenarioName | Scenario): void;
  /** Makes the `edits` of a scenario that has been seeded. */
  edit(scenario: Scenario): void;
  /** Returns every write request in order, including rejected ones. */
  calls(): RecordedCall[];
  /** Builds the webhook payload for a scenario, naming its currently failing pods if it is loaded. */
  buildAlert(scenario: ScenarioName | Scenario, at: Instant): unknown;
  /** Whether the scenario's alerting workload is overloaded, or has a pod that is unready or ready only between crashes. */
  isFailing(scenario: ScenarioName | Scenario): boolean;
  close(): void;
}

/**
 * Opens a simulated Kubernetes cluster with Deployments, ReplicaSets, Pods, Services, EndpointSlices, events and logs.
 * It supports diagnosis, dry runs, remediation, verification and rollback. State is computed synchronously from the
 * clock on each request, so it also works with a fake clock.
 *
 * Differences from a real cluster:
 * - Other kinds, init containers, `minReadySeconds` and more than 100 replicas throw `Unavailable`.
 * Only Services can be created, and only Services and Pods deleted. A namespace exists while it contains objects.
 * - There is one node with unlimited capacity. Containers fail only as described by `AppRequirements`. Volumes
 * and Secrets always exist, and exec probes always pass. ConfigMaps are simulated only in a namespace that has some, and
 * a pod reads them once, when it is created.
 * - Only an application with `traffic` has request and CPU metrics, and its load does not reach other workloads.
 * Only one with `hasAccessLog` logs its requests, and keeps just the latest of them.
 * - Restart back-off is shorter. Containers without a memory limit are never OOMKilled, and a leak takes the same time
 * to reach any limit.
 * - The controller reconciles in one pass and emits no events. Flapping pods do not extend the progress deadline.
 * - `resourceVersion` is derived from time and ordered only per object. That of an EndpointSlice can decrease when a
 * pod is removed. `managedFields` never transfers ownership.
 * - Fields that are not simulated are validated by name only. There are no quotas, Pod Security checks or webhooks.
 * - Events are counted per message for the lifetime of a pod and expire an hour after the last occurrence.
 */
export function openDemoCluster(options: DemoClusterOptions): DemoCluster {
  const { path, clock } = options;
  const timings = { ...defaultTimings, ...options.timings };
  const store = openDemoStore(path);
  const deps = { store, clock, timings };
  const initialScenarios = options.scenarios ?? ['demo-memory'];
  const reset = () =>
    store.update((clusterState) => {
      for (const record of clusterState.listRecords()) clusterState.remove(record);
      // Mark the cluster as initialized even if there are no scenarios.
      clusterState.objectCounter += 1;
      for (const scenario of initialScenarios)
        seedScenario(clusterState, resolveScenario(scenario), toMillis(clock.now()), timings);
      return undefined;
    });
  if (store.isNew()) reset();

  return {
    cluster: (identity) => createDemoClient(deps, identity),
    reset,
    seed: (scenario) => {
      catchUp(deps);
      store.update((clusterState) => {
        seedScenario(clusterState, resolveScenario(scenario), toMillis(clock.now()), timings);
        return undefined;
      });
    },
    edit(scenario) {
      const { now } = catchUp(deps);
      store.update((clusterState) => void applyEdits(clusterState, scenario, now, timings));
    },
    calls: () => store.calls(),
    buildAlert(scenario, at) {
      const { controller, now } = catchUp(deps);
      const { alert, namespace } = resolveScenario(scenario);
      const unhealthy = [...controller.clusterState.pods.values()].filter(
        (pod) =>
          pod.namespace === namespace &&
          pod.deployment === alert?.workload &&
          pod.deletedAt === undefined &&
          getPodTimeline(pod, timings).containers.some(({ failure }) => failure !== undefined) &&
          !isPodReady(getPodTimeline(pod, timings), Math.max(now, pod.createdAt)),
      );
      const podNames =
        unhealthy.length > 0 ? unhealthy.map(({ name }) => name).sort() : [`${alert?.workload}-5d8f6c7b9-x2k4q`];
      return buildPayload(resolveScenario(scenario), podNames, at);
    },
    isFailing(scenario) {
      const { controller, now } = catchUp(deps);
      const { alert, namespace } = resolveScenario(scenario);
      if (getTraffic(controller, namespace, alert?.workload)?.getLoad(now).timeouts) return true;
      return [...controller.clusterState.pods.values()]
        .filter(
          (pod) => pod.namespace === namespace && pod.deployment === alert?.workload && pod.deletedAt === undefined,
        )
        .map((pod) => getPodTimeline(pod, timings))
        .some(
          (timeline) => !isPodReady(timeline, now) || timeline.containers.some(({ failure }) => failure !== undefined),
        );
    },
    close: () => store.close(),
  };
}
