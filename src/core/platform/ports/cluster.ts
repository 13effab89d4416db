import type { Change } from '../../../contracts/changes/change.ts';
import type { PatchOp } from '../../../contracts/common/json.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { ClusterIdentity, ClusterInfo, EksIdentity } from '../../../contracts/deployment/clusters.ts';
import type { ReadFailure } from '../../../contracts/diagnosis/evidence.ts';
import type { Capabilities } from '../../../contracts/gitops/rendering.ts';
import type { GitOpsKind } from '../../../contracts/gitops/source.ts';
import type { AnyKind, Kind, KubeObject, ObjectRef } from '../../../contracts/kubernetes/core.ts';
import type { EvidenceClient, SignalSource } from './evidence-sources.ts';
import type { AddressProber } from './probes.ts';

/** A connected cluster. */
export type InventoryCluster = ClusterInfo & {
  context?: string | undefined;
  eks?: EksIdentity;
};

/** The AWS account that a deployment reads, and a tenant's clusters, which can be in other accounts. */
export interface AccountCoverage {
  account: string;
  clusters: readonly InventoryCluster[];
}

/** What the deployment is configured with. It has no credentials. */
export interface Inventory {
  readonly clusters: readonly InventoryCluster[];
  /** The cluster for alerts about a workload, if neither they nor their webhook name one. */
  readonly defaultCluster?: string | undefined;
  /** Where AWS resources can be read. */
  readonly aws?: {
    account?: string | undefined;
    /** Given in local mode, where only the credentials tell the account. Returns undefined if they cannot be used. */
    findAccount?(): Promise<string | undefined>;
    regions: readonly string[];
  };
  /** False if IAM policies limit the deployment to its primary tenant. */
  readonly isMultiTenant: boolean;
}

/**
 * Identifies the work and the approver in the cluster's audit log, if the authentication method supports it. `session`
 * is the proposal ID, or the incident ID before a proposal exists.
 */
export interface Attribution {
  session: string;
  approver?: string;
}

/** Provides clients for the configured clusters. */
export interface Clusters {
  /**
   * Returns a client that uses the given identity.
   *
   * @throws MendgateError `NotFound` for an unknown cluster, `Forbidden` if the identity is not granted, `Unavailable`
   * for transient failures and `InvalidInput` for unusable configuration.
   */
  open(id: string, identity: ClusterIdentity, attribution?: Attribution): Promise<Cluster>;
}

/** Selects objects by their labels, as in `app=web,tier`, or pods by their address. */
export interface ListSelector {
  labels?: string | undefined;
  podIP?: string | undefined;
}

/** Options for `Cluster.list`. */
export interface ListOptions {
  /** Allows the adapter to drop `metadata.managedFields`. */
  omitManagedFields?: boolean;
  /** Allows the adapter to leave out the objects that do not match. The caller must still filter the result. */
  selector?: ListSelector | undefined;
  /** Allows the adapter to end a list after about this many bytes. It then calls `onCut`. */
  limit?: { bytes: number; onCut(): void };
  /** Allows a project's view to leave out other namespaces, and is called with each. Otherwise, such a list is refused. */
  onOmitted?(namespace: string): void;
}

/** Recorded changes, and a sentence that says why some may be missing. */
export interface RecordedHistory {
  items: Change[];
  incomplete: string | undefined;
  cause?: ReadFailure['cause'];
}

/** A kind and its API path. An empty `group` is the core group. */
export interface ResourceType {
  kind: string;
  group: string;
  version: string;
  plural: string;
  namespaced: boolean;
}

/** A part of a log, in whole seconds before now. It goes by when a line was written, not by what the line says. */
export interface LogPeriod {
  sinceSeconds: number;
  untilSeconds?: number;
  /** The time on the cluster's clock that the seconds count back from, if that is not now. */
  at?: Instant;
}

/**
 * A Kubernetes API client for one identity.
 *
 * @throws MendgateError `Forbidden`, `Unavailable`, `NotFound` (patch target), `PreconditionFailed` (a patch `test`
 * failed) or `Unprocessable` (rejected by validation, admission or quota).
 */
export interface Cluster {
  /** Set if the cluster is not real. Its plans say so, and its history never influences plans for real resources. */
  readonly isSimulated?: boolean | undefined;
  /** Set if `list` refuses all other kinds. */
  readonly listableKinds?: readonly Kind[] | undefined;
  /** Telemetry for the cluster, if a source is configured. */
  readonly signals?: SignalSource;
  /** The evidence sources that apply to the cluster. `signals` merges their signals. */
  readonly evidenceSources?: readonly EvidenceClient[];
  /** Only the reader of a live cluster has one. */
  readonly addressProber?: AddressProber | undefined;
  /** Set if reading logs needs no API requests. Logs are then collected for healthy pods too. */
  readonly hasLocalLogs?: true;
  /** Lists that a snapshot has for other namespaces but not for these. An empty result for them means unknown. */
  readonly missingLists?: readonly (ReadFailure & { kind: Kind; namespace: string })[];
  /** Set for a project's view. Returns whether it includes a namespace or, for undefined, whether the project owns the cluster. */
  canRead?(namespace: string | undefined): boolean;
  /** Adjusts a time for the cluster's observed clock skew, for computing the age of objects. */
  toClusterTime?(at: Instant): Instant;
  /** Returns the namespace of the ServiceAccount that this client acts as, if it is one. Mendgate never writes there. */
  getOwnNamespace?(): Promise<string | undefined>;
  /** Returns the key for pseudonyms. Without one, they are comparable only within one collection. */
  getRedactionKey?(): Promise<string>;
  /** Lists the objects of any kind but Secret, which every method refuses. A cluster-scoped kind ignores `namespace`. */
  list(kind: AnyKind, namespace?: string, options?: ListOptions): Promise<KubeObject[]>;
  get(ref: ObjectRef): Promise<KubeObject | undefined>;
  /** Lists summaries of the readable custom resources in a namespace, or in all, and of cluster-scoped ones. */
  listCustomResources?(
    namespace?: string,
    onUnreadable?: (source: string, error: Error) => void,
  ): Promise<KubeObject[]>;
  /**
   * Lists the objects at the API path of a type. Unlike `list`, it does not look the kind up or refuse any, and the `kind`
   * of its objects has no API group. It can fetch one name or only metadata, as the change history needs.
   */
  listByType?(
    type: ResourceType,
    query: { namespace?: string; name?: string; metadataOnly?: boolean },
  ): Promise<KubeObject[]>;
  /** Lists the served types, each in its most preferred version, without subresources and the groups that do not answer. */
  listResourceTypes?(onUnreadable?: (group: string, error: Error) => void): Promise<ResourceType[]>;
  /** Lists what RBAC lets this identity list in a namespace, or else everywhere, as `PLURAL.GROUP`. Either part can be `*`. */
  listReadableResources?(namespace: string | undefined): Promise<string[]>;
  /** Looks up types by such names, each in its best version. Those that are not installed or not served are left out. */
  findResourceTypes?(names: readonly string[]): Promise<ResourceType[]>;
  /** Reads the version of the API server and all that it serves, as Helm does. */
  readCapabilities?(): Promise<Capabilities>;
  /** Returns the recent recorded changes of a namespace and the cluster-scoped kinds. */
  readHistory?(namespace: string | undefined): Promise<RecordedHistory>;
  /** Finds the Argo CD or Flux objects with a name, in all namespaces. Only a live cluster has them. */
  findGitOpsObjects?(kind: GitOpsKind, name: string): Promise<KubeObject[]>;
  /** Returns undefined if the log does not exist, for example because the container never started. */
  logs(query: {
    namespace: string;
    pod: string;
    container: string;
    previous: boolean;
    lines: number;
    period?: LogPeriod | undefined;
    /** Replaces the default limit on what is read from the start of a period that has ended, or from a local file. */
    maxBytes?: number | undefined;
    /** Starts each line with the kubelet's timestamp, where that is known. */
    timestamps?: true;
    /** Called if a limit on bytes may have left out some of the lines that were asked for. */
    onTruncated?: () => void;
  }): Promise<string | undefined>;
  patch(
    ref: ObjectRef,
    ops: readonly PatchOp[],
    options: WriteOptions,
  ): Promise<{ object: KubeObject; warnings: string[] }>;
  create(object: KubeObject, options: WriteOptions): Promise<{ object: KubeObject; warnings: string[] }>;
  /** Starts deleting an object, and keeps its dependents, as `evict` does. Returns `absent` if no object has this name and uid. */
  delete(ref: ObjectRef, uid: string, options: WriteOptions): Promise<'deleted' | 'absent'>;
  /** Evicts a pod if it still exists. `blocked` is the reason to try again later, such as a PodDisruptionBudget. */
  evict(pod: { namespace: string; name: string; uid: string }, options: WriteOptions): Promise<{ blocked?: string }>;
}

/** Options for writes to a cluster. */
export interface WriteOptions {
  dryRun: boolean;
  /** The field manager, which identifies Mendgate and the proposal in `managedFields`. */
  manager: string;
}
