import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { FailureSignature } from '../../evidence/cluster/pods/failure-signature.ts';
import type { WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import type { WorkloadPattern } from '../../evidence/logs/workload-patterns.ts';
import type { MetricChange } from '../../evidence/metrics/changes.ts';
import type { Callee, Component, CurrentError } from './component.ts';

/** A current error of a workload, with the pods that log it. */
export interface WorkloadError extends CurrentError, WorkloadPattern {
  readonly callee: Callee<Workload> | undefined;
}

/** A failure that unrelated and unchanged workloads have at the same time, on the same nodes. */
export interface SharedFailure {
  nodes: readonly string[];
  neighbors: readonly Workload[];
  /** How one of the workload's own pods fails. */
  signature: FailureSignature;
  /** Whether none of its pods has worked since a recent release, which may therefore have a fault of its own. */
  hidesRelease: boolean;
}

/** A workload that should have pods. */
export interface Workload extends Component {
  readonly object: KubeObject;
  readonly view: WorkloadView;
  readonly errors: readonly WorkloadError[];
  readonly rareErrors: readonly WorkloadError[];
  /** Its access log's line for failed requests. */
  readonly failedRequests: WorkloadError | undefined;
  /** The metrics that show it to be slow or failing. */
  readonly symptoms: readonly MetricChange[];
  /** All its metrics that changed at the onset. */
  readonly changes: readonly MetricChange[];
  /** The workloads that it calls. */
  readonly dependencies: readonly Workload[];
  /** The workloads that call it. */
  readonly callers: readonly Workload[];
  /** Set if its neighbors fail as it does. The fault is then not in the workload or in its changes. */
  readonly sharedFailure: SharedFailure | undefined;
}

/** Whether a component is a Kubernetes workload that should have pods. */
export const isWorkload = (component: Component | undefined): component is Workload =>
  component !== undefined && 'dependencies' in component;
