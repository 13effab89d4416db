import { MendgateError } from '../../contracts/common/errors.ts';
import { type Instant, toInstant, toMillis } from '../../contracts/common/time.ts';
import type { ClusterIdentity } from '../../contracts/deployment/clusters.ts';
import { getIdentityName } from '../../contracts/deployment/clusters.ts';
import type { SignalItem, SignalType } from '../../contracts/diagnosis/signals.ts';
import { isKnownKind } from '../../contracts/kubernetes/any-kind.ts';
import { formatObjectRef, Kind, type KubeObject, kinds, type ObjectRef } from '../../contracts/kubernetes/core.ts';
import type { Cluster, WriteOptions } from '../../core/platform/ports/cluster.ts';
import { advanceSimulation, isReconcileDue } from './controllers/deployment.ts';
import type { ControllerContext } from './controllers/replica-sets.ts';
import { createObject, deleteObject } from './create-delete.ts';
import { patchObject } from './patch.ts';
import { renderLog } from './pods/logs.ts';
import { renderMemorySeries } from './pods/metrics.ts';
import { isPodRemoved } from './pods/status.ts';
import { getPodTimeline } from './pods/timeline.ts';
import { getTraffic, renderRequestSeries } from './pods/traffic.ts';
import type { DemoStore, RecordedCall } from './store.ts';
import type { Timings } from './timings.ts';
import { createClusterView, getObject, listObjects } from './views/cluster.ts';
import { listCallees } from './views/services.ts';

/** The store, clock and timings of a demo cluster. */
export interface DemoDependencies {
  store: DemoStore;
  clock: { now(): Instant };
  timings: Timings;
}

const recordedKinds = ['Deployment', 'ReplicaSet', 'Service', 'ConfigMap'] as const;

/** Advances the simulation to the current time and saves any changes. */
export function catchUp({ store, clock, timings }: DemoDependencies): { controller: ControllerContext; now: number } {
  const now = toMillis(clock.now());
  // Avoid a write if nothing is due.
  if (isReconcileDue({ clusterState: store.clusterState(), timings }, now))
    store.update((clusterState) => {
      advanceSimulation({ clusterState, timings }, now);
      return undefined;
    });
  return { controller: { clusterState: store.clusterState(), timings }, now };
}

/** Implements the `Cluster` port of the demo cluster for one identity. */
export function createDemoClient(deps: DemoDependencies, identity: ClusterIdentity): Cluster {
  return {
    isSimulated: true,
    listableKinds: [...recordedKinds, 'Pod', 'EndpointSlice', 'Event'],
    list: async (kind, namespace) => {
      const { controller, now } = catchUp(deps);
      return listObjects(createClusterView(controller, now), kind, namespace);
    },
    // The cluster has a change history from the first scenario that needs one.
    ...(deps.store.clusterState().hasConfigMaps() && {
      async listByType(type, { namespace, name }) {
        const kind = recordedKinds.find(
          (simulated) => simulated === type.kind && kinds[simulated].group === type.group,
        );
        if (kind === undefined) return [];
        const { controller, now } = catchUp(deps);
        return listObjects(createClusterView(controller, now), kind).filter(
          ({ metadata }) =>
            (namespace ?? metadata.namespace) === metadata.namespace && (name ?? metadata.name) === metadata.name,
        );
      },
    }),
    get: async (ref) => {
      const { controller, now } = catchUp(deps);
      return getObject(createClusterView(controller, now), ref);
    },
    logs: async ({ namespace, pod, ...request }) => {
      const { controller, now } = catchUp(deps);
      const { clusterState } = controller;
      const record = clusterState.pods.get(`Pod/${namespace}/${pod}`);
      if (record === undefined || isPodRemoved(record, now, deps.timings)) return undefined;
      return renderLog(record, request, now, deps.timings, {
        callees: listCallees(controller, record),
        traffic: getTraffic(controller, namespace, record.deployment),
      });
    },
    signals: {
      async read<S extends SignalType>(signal: S, { namespace }: { namespace?: string }) {
        if (signal !== 'metrics') return undefined;
        const { controller, now } = catchUp(deps);
        const { pods, deployments } = controller.clusterState;
        const memory = [...pods.values()]
          .filter((pod) => pod.deletedAt === undefined && (namespace === undefined || pod.namespace === namespace))
          .flatMap((pod) => renderMemorySeries(getPodTimeline(pod, deps.timings), now));
        const requests = [...deployments.values()]
          .filter(({ object }) => namespace === undefined || object.metadata.namespace === namespace)
          .flatMap((deployment) => renderRequestSeries(controller, deployment, now));
        return [...memory, ...requests] as SignalItem<S>[];
      },
    },
    patch: async (ref, ops, options) =>
      write(deps, { identity, verb: 'patch', ref, ops: [...ops], ...options }, (controller, now) => {
        authorize(identity, 'patch', ref, options.dryRun);
        return patchObject(controller, now, { ref, ops, options });
      }),
    create: async (object, options) => {
      const ref = toObjectRef(object);
      return write(deps, { identity, verb: 'create', ref, ops: [], ...options }, ({ clusterState }, now) => {
        authorize(identity, 'create', ref, options.dryRun);
        return {
          response: createObject(clusterState, object, now, options),
          message: `${formatObjectRef(ref)} ${options.dryRun ? 'would be' : 'was'} created`,
        };
      });
    },
    delete: async (ref, uid, options) => remove('delete', ref, uid, options),
    // There are no PodDisruptionBudgets, so an eviction is never blocked.
    evict: async ({ namespace, name, uid }, options) => {
      remove('evict', { kind: 'Pod', namespace, name }, uid, options);
      return {};
    },
  };

  function remove(verb: 'delete' | 'evict', ref: ObjectRef, uid: string, options: WriteOptions) {
    return write(deps, { identity, verb, ref, ops: [], ...options }, (controller, now) => {
      authorize(identity, verb, ref, options.dryRun);
      const response = deleteObject(controller, { ref, uid }, now, options);
      return { response, message: `${formatObjectRef(ref)}: ${response}` };
    });
  }
}

/** Applies and logs a write in one transaction. A rejected write is logged before its error is thrown. */
function write<T>(
  deps: DemoDependencies,
  call: Pick<RecordedCall, 'identity' | 'verb' | 'ref' | 'ops' | 'dryRun' | 'manager'>,
  fn: (controller: ControllerContext, now: number) => { response: T; message: string },
): T {
  const { controller, now } = catchUp(deps);
  let result: { response: T } | { fault: MendgateError } | undefined;
  deps.store.update(() => {
    const at = toInstant(now);
    try {
      const { response, message } = fn(controller, now);
      result = { response };
      return { at, ...call, outcome: call.dryRun ? 'dry-run' : 'applied', message };
    } catch (error) {
      if (!(error instanceof MendgateError)) throw error;
      result = { fault: error };
      return { at, ...call, outcome: 'refused', message: `${error.code}: ${error.message}` };
    }
  });
  if (result === undefined)
    throw new MendgateError('Internal', 'a write produced no result', 'This is a bug in Mendgate.');
  if ('fault' in result) throw result.fault;
  return result.response;
}

const toObjectRef = ({ kind, metadata: { name, namespace } }: KubeObject): ObjectRef => {
  const parsed = Kind.safeParse(kind);
  return { kind: parsed.success ? parsed.data : 'Pod', name, ...(namespace !== undefined && { namespace }) };
};

/**
 * Mirrors the RBAC roles: the reader cannot write, the dry-run identity can only dry-run, and the executor can write.
 */
function authorize(identity: ClusterIdentity, verb: RecordedCall['verb'], ref: ObjectRef, dryRun: boolean): void {
  const writableKinds = {
    patch: ['Deployment', 'StatefulSet', 'DaemonSet', 'Service', 'ConfigMap'],
    create: identity === 'dryRun' ? ['Pod', 'Service'] : ['Service'],
    delete: ['Pod', 'Service', 'EndpointSlice'],
    evict: ['Pod'],
  };
  const granted =
    identity !== 'reader' && writableKinds[verb].includes(ref.kind) && (identity === 'executor' || dryRun);
  if (granted) return;
  const plural = isKnownKind(ref.kind) ? kinds[ref.kind].plural : ref.kind;
  const action = dryRun ? `${verb} ${plural} as a dry run` : `${verb} ${plural}`;
  throw new MendgateError(
    'Forbidden',
    `${verb} ${formatObjectRef(ref)}: ${plural} "${ref.name}" is forbidden: User "demo-${getIdentityName(identity)}" cannot ${action}`,
    `The ${getIdentityName(identity)} identity does not have this permission. Use one that does.`,
  );
}
