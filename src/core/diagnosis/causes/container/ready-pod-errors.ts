import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import type { LoggedFailure, LoggedFailureResult } from '../../../evidence/cluster/pods/logged-failure.ts';
import { listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { hasClientImpact } from '../../../evidence/graph/client-errors.ts';
import type { LogSignalKind } from '../../../evidence/logs/signal.ts';
import { listOngoingSignals, type PodLogSignal } from '../../../evidence/logs/workload-signals.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { buildErrorContext } from './application-error-rules.ts';

/** Reported even if no client is affected. */
const severeErrors: readonly LogSignalKind[] = [
  'disk-full',
  'too-many-files',
  'file-system-read-only',
  'variable-missing',
];
/** Reported only if clients are affected. */
const tolerableErrors: readonly LogSignalKind[] = [
  'out-of-memory',
  'library-missing',
  'command-missing',
  'permission-denied',
  'file-missing',
  'crashed',
];

/** Finds an ongoing application error in the logs of ready pods. Probes often miss errors that affect real requests. */
export function findReadyPodFailure(
  cluster: ClusterState,
  candidate: KubeObject,
  view: WorkloadView,
): LoggedFailureResult {
  const signals = listOngoingSignals(cluster, view, [...severeErrors, ...tolerableErrors]);
  if (signals.length === 0) return {};
  const failures = signals
    .sort((a, b) => getPriority(a) - getPriority(b))
    .flatMap((fact): LoggedFailure[] => {
      const pod = view.pods.find(({ metadata }) => metadata.name === fact.pod);
      const podContainer =
        pod === undefined ? undefined : listContainers(pod).find(({ spec }) => spec.name === fact.container);
      return podContainer === undefined ? [] : [{ podContainer, signal: fact, exited: false }];
    });
  const failure =
    failures.find((item) => severeErrors.includes(item.signal.kind) || isMountPermissionError(view, item)) ??
    (hasClientImpact(cluster, candidate, view) ? failures[0] : undefined);
  return failure === undefined ? {} : { failure };
}

const getPriority = ({ kind }: PodLogSignal): number => [...severeErrors, ...tolerableErrors].indexOf(kind);
/** Whether access was denied to a path on one of the container's volumes. */
const isMountPermissionError = (view: WorkloadView, failure: LoggedFailure): boolean =>
  failure.signal.kind === 'permission-denied' &&
  buildErrorContext(
    failure,
    view,
    findContainer(view.template, failure.podContainer.spec.name) ?? failure.podContainer.spec,
  ).mount !== undefined;
