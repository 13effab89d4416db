import * as z from 'zod';
import { AwsEvidence } from '../aws/evidence.ts';
import { Change } from '../changes/change.ts';
import { CommitRange } from '../changes/commits.ts';
import { Instant } from '../common/time.ts';
import { AnyKind, KubeObject } from '../kubernetes/core.ts';
import { ProbeEvidence } from '../probes/evidence.ts';
import { Target } from '../remediation/plan.ts';
import { AddressCheck } from './address-check.ts';
import { DatabaseRead } from './databases.ts';
import { FailedRead, LogStore, ReadFailure } from './evidence.ts';
import { RefusedWrite } from './refused-write.ts';
import { ExternalCheck, MetricSeries, SignalType, TraceEdge } from './signals.ts';

/** A read request against a cluster: a list, a single object, container logs, custom resources or signals. */
export const EvidenceQuery = z.discriminatedUnion('verb', [
  z.strictObject({ verb: z.literal('list'), kind: AnyKind, namespace: z.string().optional() }),
  z.strictObject({ verb: z.literal('get'), kind: AnyKind, namespace: z.string().optional(), name: z.string() }),
  z.strictObject({
    verb: z.literal('logs'),
    namespace: z.string(),
    pod: z.string(),
    container: z.string(),
    previous: z.boolean(),
  }),
  z.strictObject({ verb: z.literal('custom-resources'), namespace: z.string().optional() }),
  z.strictObject({ verb: z.literal('signals'), of: SignalType, namespace: z.string().optional() }),
]);
export type EvidenceQuery = z.infer<typeof EvidenceQuery>;

/** Why a source's items are missing, with one reason for each. */
const gaps = z.array(z.union([ReadFailure, z.string()])).optional();

/** A record of a folded log: a line with its stack trace, if it has one. */
const LogSample = z.strictObject({
  text: z.string(),
  /** How many records it stands for: itself, and those of its template since the previous sample. */
  count: z.int().min(1),
  age: z.number().optional(),
});
export type LogSample = z.infer<typeof LogSample>;

/** What was read of a container's log. An age is how many seconds before the collection the kubelet received a line. */
const LogResult = z.strictObject({
  is: z.literal('text'),
  /** The end of the log. */
  text: z.string(),
  /** The age of each line. */
  ages: z.array(z.number()).optional(),
  stored: LogStore.optional(),
  /** The part before `text`, if the log was read by time. */
  earlier: z
    .strictObject({
      samples: z.array(LogSample),
      /** How far back the read was meant to reach. */
      sinceSeconds: z.number(),
      /** How many records that report a problem have no sample. */
      omitted: z.int().optional(),
    })
    .optional(),
  /** Set if a limit or a failure cut the read. Without ages, it means everything before the first line that was read. */
  unread: z.strictObject({ fromAge: z.number().optional(), toAge: z.number().optional() }).optional(),
});
export type LogResult = z.infer<typeof LogResult>;

/** The result of a query: data, `absent` if the target does not exist, or `unknown` if the read failed. */
export const QueryResult = z.discriminatedUnion('is', [
  z.strictObject({
    is: z.literal('objects'),
    objects: z.array(KubeObject),
    /** The kinds of custom resources that are missing from `objects`. */
    unreadable: z.array(FailedRead).optional(),
    /** The namespaces outside the project whose objects are missing from `objects`. */
    omittedNamespaces: z.array(z.string()).optional(),
  }),
  z.strictObject({ is: z.literal('object'), object: KubeObject }),
  LogResult,
  z.strictObject({ is: z.literal('metrics'), items: z.array(MetricSeries), gaps }),
  z.strictObject({ is: z.literal('calls'), items: z.array(TraceEdge), gaps }),
  z.strictObject({ is: z.literal('checks'), items: z.array(ExternalCheck), gaps }),
  z.strictObject({
    is: z.literal('changes'),
    items: z.array(Change),
    /** Why some changes may be missing. */
    incomplete: z.string().optional(),
    cause: ReadFailure.shape.cause,
  }),
  z.strictObject({ is: z.literal('absent') }),
  z.strictObject({ is: z.literal('unknown'), ...ReadFailure.shape }),
]);
export type QueryResult = z.infer<typeof QueryResult>;

/** A query and its result. */
export const RecordedQuery = z.strictObject({ query: EvidenceQuery, result: QueryResult });
export type RecordedQuery = z.infer<typeof RecordedQuery>;

/** A pod that no longer exists, and whose stored logs are among the reads. */
export const DeletedPod = z.strictObject({
  namespace: z.string(),
  name: z.string(),
  /** Its workload or, if that is gone too, what its alert is about. */
  owner: Target,
  /** Set if an alert of the incident names it. */
  isAlerting: z.literal(true).optional(),
});
export type DeletedPod = z.infer<typeof DeletedPod>;

/**
 * All evidence collected for a diagnosis, stored so that it can be replayed exactly.
 *
 * `at` is the time collection started. Ages are computed relative to it, never to the current time.
 */
export const ClusterStateRecord = z.strictObject({
  schema: z.literal('mendgate.cluster-state/1'),
  source: z.string(),
  at: Instant,
  reads: z.array(RecordedQuery),
  /** The namespaces that were read besides that of the scope, because its workloads depend on them. */
  calledNamespaces: z.array(z.string()).optional(),
  /** The workloads whose logs were not read, because the alerts had a cause that they have no link to. */
  skippedWorkloads: z.array(Target).optional(),
  /** Set if log stores were searched. `gaps` has the searches that failed or found nothing. */
  storedLogs: z
    .strictObject({
      deletedPods: z.array(DeletedPod),
      gaps: z.array(FailedRead),
    })
    .optional(),
  /** Checks of the addresses that the workloads behind the alerts are configured to call. */
  addressChecks: z.array(AddressCheck).optional(),
  /** The databases on the path of the alerts that have an evidence source. */
  databases: z.array(DatabaseRead).optional(),
  /** The commits in the releases of the workloads that the incident is about. No rule reads them. */
  commits: z.array(CommitRange).optional(),
  /** The errors of the incident's earlier plans. */
  refusedWrites: z.array(RefusedWrite).optional(),
  /** Set if the subject is an AWS resource, or if the objects in `reads` lead to any. A record can have both. */
  aws: AwsEvidence.optional(),
  /** Set instead of `reads` if the subject is a probed service. */
  probes: ProbeEvidence.optional(),
  /** Set if nothing could be read because the subject's location is unknown or not connected. It says what to do. */
  notExamined: z.string().optional(),
});
export type ClusterStateRecord = z.infer<typeof ClusterStateRecord>;

/** Formats a query as one line. Used as its lookup key and as the source shown in evidence and evidence gaps. */
export function formatQuery(query: EvidenceQuery): string {
  const prefix = query.namespace === undefined ? '' : `${query.namespace}/`;
  switch (query.verb) {
    case 'list':
      return `list ${query.kind} in ${query.namespace ?? 'all namespaces'}`;
    case 'get':
      return `${query.kind.toLowerCase()}/${prefix}${query.name}`;
    case 'logs':
      return `${query.previous ? 'previous ' : ''}logs of pod/${prefix}${query.pod} ${query.container}`;
    case 'custom-resources':
      return `custom resources in ${query.namespace ?? 'all namespaces'}`;
    case 'signals':
      return `${query.of} of ${query.namespace ?? 'all namespaces'}`;
  }
}

/** False if a record has only AWS resources. */
export const hasCluster = ({ aws, reads }: ClusterStateRecord): boolean => aws === undefined || reads.length > 0;
