import type { AwsEvidence } from '../../contracts/aws/evidence.ts';
import type { CommitRange } from '../../contracts/changes/commits.ts';
import type { Resource } from '../../contracts/common/resource.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { Declaration } from '../../contracts/config/declarations.ts';
import type { AddressCheck } from '../../contracts/diagnosis/address-check.ts';
import type { LogResult } from '../../contracts/diagnosis/cluster-state.ts';
import type { DatabaseRead } from '../../contracts/diagnosis/databases.ts';
import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import type { FailedRead, ReadFailure } from '../../contracts/diagnosis/evidence.ts';
import type { RefusedWrite } from '../../contracts/diagnosis/refused-write.ts';
import type { SignalItem, SignalType } from '../../contracts/diagnosis/signals.ts';
import type { AnyKind, KubeObject, ObjectRef } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';

/**
 * Stands for every namespace that was read, in a lookup of a list or of signals. An incident reads only a few, so use it to
 * find what exists, such as callers. To show that something does not exist, look up the whole cluster with `undefined`.
 */
export const collectedNamespaces = '*';

/**
 * A read-only view of the collected evidence. Each lookup returns `found`, `absent` (confirmed not to exist) or
 * `unknown` (not collected or not readable).
 */
export interface ClusterState {
  /** The time collection started. Ages are computed relative to it. */
  readonly at: Instant;
  /** The namespace of Mendgate's ServiceAccounts. Only the live state that a plan is built from has it. */
  readonly ownNamespace?: string | undefined;
  /** By the namespace of an object to delete. Only the live state that a plan is built from has them. */
  readonly ownedObjects?: ReadonlyMap<string | undefined, OwnedObjects | undefined>;
  /** Finds what the team has declared about a workload. Only the live state that a plan is built from has this. */
  readonly findDeclaration?: ((resource: Resource) => Declaration | undefined) | undefined;
  /** Set if the evidence is about an AWS resource. */
  readonly aws?: AwsEvidence | undefined;
  /** Set if configured addresses were checked. */
  readonly addressChecks?: readonly AddressCheck[] | undefined;
  /** The databases on the path of the alerts that have an evidence source. */
  readonly databases?: readonly DatabaseRead[] | undefined;
  /** The errors of the incident's earlier plans. */
  readonly refusedWrites?: readonly RefusedWrite[] | undefined;
  /** The commits of recent releases. Anyone who can commit writes their text, so no decision may depend on them. */
  readonly commits?: readonly CommitRange[] | undefined;
  /**
   * The lists of pods, workloads and Services that failed for a reason that can pass, such as a timeout. The dependency graph
   * is incomplete without them, although no cause may say so.
   */
  listInterruptedReads(): FailedRead[];
  /** Summaries of the custom resources that could be read. */
  listCustomResources(): readonly KubeObject[];
  /** Identical for all states with the same time and list results. Use it to cache values derived only from lists. */
  readonly listCacheKey: object;
  /** Lists objects sorted by namespace and name. An optional API that is not installed yields an empty list. */
  list(kind: AnyKind, namespace: string | undefined): { is: 'found'; objects: KubeObject[] } | UnknownResult;
  /** Gets one object. `fetchedDirectly` is set if it came from a separate request made after the lists. */
  get(ref: ObjectRef): { is: 'found'; object: KubeObject; fetchedDirectly?: true } | { is: 'absent' } | UnknownResult;
  logs(query: LogQuery): ({ is: 'found' } & CollectedLog) | { is: 'absent' } | UnknownResult;
  /** Returns a log if it was collected. A missing log is not an evidence gap. */
  peekLog(query: LogQuery): CollectedLog | undefined;
  /** Whether any log of this pod was requested. A cheap way to skip most pods in a large cluster. */
  hasLogQuery(pod: Pick<KubeObject['metadata'], 'namespace' | 'name'>): boolean;
  /** The namespaces in which any log was requested, sorted. */
  listLogNamespaces(): readonly string[];
  /** Returns `absent` if no source is configured for this signal type, which is not an evidence gap. */
  signals<S extends SignalType>(
    type: S,
    namespace: string | undefined,
  ):
    | {
        is: 'found';
        items: readonly SignalItem<S>[];
        incomplete?: string | undefined;
        cause?: ReadFailure['cause'];
        gaps?: (ReadFailure | string)[] | undefined;
      }
    | { is: 'absent' }
    | UnknownResult;
}
/** The result of a lookup whose evidence was not collected or could not be read. */
export interface UnknownResult extends FailedRead {
  is: 'unknown';
}
/** What was read of a container's log. */
export type CollectedLog = Omit<LogResult, 'is'>;

/** Identifies the log of a container's current or previous instance. */
export interface LogQuery {
  namespace: string;
  pod: string;
  container: string;
  previous: boolean;
}

/** The outcome of checking one cause on one candidate. */
export type CauseResult =
  | { is: 'healthy' }
  | {
      is: 'finding';
      analysis: AnalysisResult;
      /**
       * Possible upstream causes. If one of these objects has its own finding, this one is treated as a consequence.
       */
      causedBy?: readonly Target[] | undefined;
      /** Downstream objects. Those that are unhealthy and have no cause of their own are listed as affected. */
      affects?: readonly Target[] | undefined;
      /** Findings with the same cause and key, such as the host of an unreachable registry, are reported once. */
      groupKey?: string | undefined;
      /** Set if nothing is known to use the broken part. Such findings are ranked last. */
      isLatent?: boolean | undefined;
    }
  | UnknownResult;

/** The objects that have an owner, in the kinds that only a deletion reads. */
export interface OwnedObjects {
  /** These have only their metadata. */
  objects: readonly KubeObject[];
  /** The kinds that could not be read, or were too many. */
  unread: readonly string[];
}
