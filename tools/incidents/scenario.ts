import type { ExternalCheck, MetricSeries, TraceEdge } from '../../src/contracts/diagnosis/signals.ts';
import type { Kind, KubeObject } from '../../src/contracts/kubernetes/core.ts';
import type { PodBehavior } from './kubelet/behaviors.ts';
import type { ForbiddenFinding, RecordedIncident } from './schemas.ts';

/** An object reference such as `Deployment books/cart` or `Node worker-1`. */
export type ObjectRefString = string;
/** A Kubernetes object to create. */
export interface Manifest {
  apiVersion: string;
  kind: string;
  metadata: { name: string; namespace?: string; [field: string]: unknown };
  [field: string]: unknown;
}

/** A sample application in its healthy state. */
export interface Application {
  name: string;
  /** The simulated observation time of all its recordings (RFC 3339). */
  at: string;
  nodes: readonly NodeSpec[];
  /** Manifests in creation order, including a Namespace for every namespace used. */
  objects: readonly Manifest[];
  /** Harmless background activity, recorded once with the healthy cluster and present in every incident. */
  noise: Omit<Scenario, 'slug' | 'description' | 'answer'>;
  /** Log lines of healthy containers. */
  defaultLog: readonly string[];
}
/** A simulated node. */
export interface NodeSpec {
  name: string;
  zone?: string;
  labels?: Record<string, string>;
  taints?: readonly { key: string; value?: string; effect: string }[];
  unschedulable?: true;
  /** Allocatable resources. Defaults to 8 CPUs and 32Gi. */
  cpu?: string;
  memory?: string;
}

/** A fault to inject, the symptoms to simulate and the expected diagnosis. */
export interface Scenario {
  /** The incident's folder name, without the number. */
  slug: string;
  /** A short summary of the incident. */
  description: string;
  /** Minutes between the fault and the observation. Defaults to 18. */
  minutes?: number;
  /** Prevents concurrent scenarios. Required when the scenario depends on nodes or other shared objects. */
  exclusive?: true;
  changes?: readonly Change[];
  /** Pod behaviors. The first matching rule applies. */
  pods?: readonly PodRule[];
  events?: readonly ScenarioEvent[];
  /** JSON Merge Patches applied to recorded objects, for state that the test control plane cannot produce. */
  overrides?: readonly { target: ObjectRefString; patch: Record<string, unknown> }[];
  /** Additional objects that the test control plane does not support, such as Gateways and PodMetrics. */
  objects?: readonly KubeObject[];
  metrics?: readonly MetricSeries[];
  calls?: readonly TraceEdge[];
  checks?: readonly ExternalCheck[];
  /** Kinds that cannot be read during diagnosis. */
  refused?: { readonly [K in Kind]?: 'forbidden' | 'not collected' };
  answer: ScenarioAnswer;
}
/** The expected and forbidden findings of a scenario. */
export type ScenarioAnswer = Omit<RecordedIncident['answer'], 'description'> & {
  forbidden?: readonly ForbiddenFinding[];
};

/** An API write. `patch` and `status` are strategic merge patches; `jsonPatch` follows RFC 6902. */
export type Change =
  | { target: ObjectRefString; patch: Record<string, unknown> }
  | { target: ObjectRefString; status: Record<string, unknown> }
  | {
      target: ObjectRefString;
      jsonPatch: readonly { op: 'add' | 'remove' | 'replace'; path: string; value?: unknown }[];
    }
  | { create: Manifest }
  | { remove: ObjectRefString }
  /** Waits for the controllers to process the preceding changes. */
  | { settle: true };

/** Assigns a behavior to a set of pods. */
export interface PodRule {
  /** A workload or a single Pod. */
  target: ObjectRefString;
  /** `new` selects only pods created by `changes`, before they become ready. Defaults to `all`. */
  select?: 'new' | 'all';
  /** Maximum number of pods, in name order. */
  limit?: number;
  /** Selects only pods on this node. */
  node?: string;
  behavior: PodBehavior;
}

/** A Kubernetes event that a scenario creates. */
export interface ScenarioEvent {
  target: ObjectRefString;
  type?: 'Normal' | 'Warning';
  reason: string;
  message: string;
  /** The reporting component. Defaults to kubelet. */
  source?: string;
  /** Minutes since the last occurrence (default 1). `since` is the minutes since the first. */
  minutesAgo?: number;
  since?: number;
  count?: number;
}
