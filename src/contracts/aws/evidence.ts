import * as z from 'zod';
import { Measure } from '../alerts/query.ts';
import { Change } from '../changes/change.ts';
import { Json } from '../common/json.ts';
import { Resource } from '../common/resource.ts';
import { Instant } from '../common/time.ts';
import { CitedLine, FailedRead } from '../diagnosis/evidence.ts';
import { AwsRef, AwsState } from './resources.ts';

/** How a task of an ECS service has failed. */
export const StoppedTask = z.object({
  /** The end of its ARN, and of the names of its log streams. */
  id: z.string().optional(),
  startedAt: Instant.optional(),
  /** Its task definition, as `FAMILY:REVISION`. */
  definition: z.string().optional(),
  /** Whether it failed before any container was begun, as one was pulled or created, or after its code had run. */
  stage: z.enum(['provisioning', 'creation', 'running']),
  /** The containers that ECS says the failure is about. */
  containers: z.array(z.string()),
  /** Those other than 0. */
  exitCodes: z.array(z.number()),
});
export type StoppedTask = z.infer<typeof StoppedTask>;

/** A service event or log line. With a `count`, it is the oldest of that many similar ones, which were not kept. */
export const AwsEvent = z.object({
  at: Instant,
  message: z.string(),
  count: z.int().min(2).max(10_000).optional(),
  task: StoppedTask.optional(),
});
export type AwsEvent = z.infer<typeof AwsEvent>;

/** The datapoints of a metric, oldest first. Periods without data are omitted. */
export const Datapoints = z.array(z.object({ at: Instant, value: z.number() }));
export type Datapoints = z.infer<typeof Datapoints>;

/** One series in CloudWatch, and the statistic that an alarm evaluates. */
export interface AwsMetric {
  namespace: string;
  name: string;
  dimensions: Record<string, string>;
  statistic?: string | undefined;
}

/** A CloudWatch metric to read in periods of one minute. */
export interface AwsMetricQuery extends AwsMetric {
  statistic: string;
}

/** A period of time. */
export interface TimeRange {
  from: Instant;
  to: Instant;
}

/** A successful API call that was not read-only. Of its parameters, it has only names, IDs and ARNs. Not redacted. */
export interface AwsWrite {
  id: string;
  /** The prefix of the service's IAM actions, such as `ecs`. */
  service: string;
  /** The operation, such as `UpdateService`. */
  name: string;
  at: Instant;
  by: string | undefined;
  /** Whether AWS made the call by itself, as an autoscaler does. */
  isAutomatic: boolean;
  /** Set if CloudFormation made the call, with a role of its own or as `by`. */
  isFromStack?: true;
  identifiers: { key: string; value: string }[];
}

/** One update of a CloudFormation stack, including its rollback and cleanup. */
export interface StackUpdate {
  from: Instant;
  /** Undefined while it is in progress. */
  to: Instant | undefined;
  /** The physical IDs of the resources that it touched. */
  resources: string[];
  /** The resources that it has begun to delete, with their physical IDs. */
  deleted: { kind: string; id: string }[];
  /** The IAM policies that it changed or deleted. The names of their roles are undefined if the events omit them. */
  policies: { roles: string[] | undefined }[];
}

/** The kinds of resource that must exist if a restored value names them, by the type of their references. */
export const referencedKinds: Readonly<Record<string, string>> = {
  bucket: 'AWS::S3::Bucket',
  function: 'AWS::Lambda::Function',
  queue: 'AWS::SQS::Queue',
  'state machine': 'AWS::StepFunctions::StateMachine',
  table: 'AWS::DynamoDB::Table',
  topic: 'AWS::SNS::Topic',
};

/** What the value of a setting names. `type` is the setting's `refersTo`, or a key of `referencedKinds`. */
export interface AwsReference {
  type: string;
  name: string;
  /** Set if it is in another account or Region, where it cannot be looked up. `name` is then its address. */
  isElsewhere?: true;
}

/** Whether a reference can be used. What is `inactive` can only be copied. What is `idle` works once AWS has reactivated it. */
export const ReferenceStatus = z.enum(['active', 'idle', 'inactive', 'absent']);
export type ReferenceStatus = z.infer<typeof ReferenceStatus>;

/** Where a resource writes its logs. `pattern` is a filter pattern that selects the lines to read instead of errors. */
export const AwsLogSource = z.object({
  /** Set if the lines are the errors of a state machine's executions. `group` is then the name of the state machine. */
  type: z.literal('executions').optional(),
  group: z.string(),
  streamPrefix: z.string().optional(),
  pattern: z.string().optional(),
});
export type AwsLogSource = z.infer<typeof AwsLogSource>;

/** What users set on a resource. Its type lists the keys. */
export const AwsSettings = z.record(z.string(), Json);
export type AwsSettings = z.infer<typeof AwsSettings>;

/** A change to a resource or, if it has an `object`, to something that the resource uses, such as its role. */
export const AwsResourceChange = Change.partial({ object: true }).extend({
  /** The CloudFormation stack that made it. `revision` then names the update. */
  stack: z.string().optional(),
});
export type AwsResourceChange = z.infer<typeof AwsResourceChange>;

/** What a resource's own service reports about it. */
export const AwsDescription = z.object({
  state: AwsState,
  events: z.array(AwsEvent).default([]),
  /** The resources that it consists of or hands work to. A service has its target groups, and a dead-letter queue its sources. */
  related: z.array(AwsRef).default([]),
  /** Not redacted in a description. Absent if its type has none. */
  settings: AwsSettings.optional(),
  /** What else its service says about it, for a model to read. It has no history, and is not redacted in a description. */
  properties: AwsSettings.optional(),
  /** When some settings last changed, and their values before that if the service keeps revisions. */
  revisions: z.array(z.object({ at: Instant, keys: z.array(z.string()), before: AwsSettings.optional() })).optional(),
  logSources: z.array(AwsLogSource).default([]),
  /** The IDs of the file systems that it mounts. */
  mounts: z.array(z.string()).optional(),
  gaps: z.array(FailedRead).default([]),
});
export type AwsDescription = z.infer<typeof AwsDescription>;

/** A resource as it was just read. */
export type AwsResourceNow = Pick<AwsDescription, 'state' | 'settings'>;

/** A function or an ECS service, with what links it to other resources. It is not redacted. */
export interface AwsWorkload {
  ref: AwsRef;
  /** The ARNs of the target groups that it serves. */
  targetGroups: string[];
  /** The values of its environment variables. */
  values: string[];
  logSources: AwsLogSource[];
  /** Its own tags, and those that Datadog derives from its settings. A key can repeat. */
  tags: [key: string, value: string][];
}

/** A CloudWatch alarm and the history of the value that it evaluates. Composite, PromQL and log alarms have no history. */
export const AwsAlarm = z.object({
  name: z.string(),
  state: z.string(),
  condition: z.string(),
  metricNames: z.array(z.string()),
  history: Datapoints,
  /** The unit of `history`, if the alarm states it. An expression has none. */
  unit: z.string().optional(),
  /** What a metric alarm evaluates. `query` is for display. */
  metric: Measure.extend({ periodSeconds: z.number(), evaluationPeriods: z.number() }).optional(),
  /** Each metric that is in the alarm's own account. */
  sources: z
    .array(
      z.object({
        namespace: z.string(),
        name: z.string().optional(),
        dimensions: z.record(z.string(), z.string()),
        statistic: z.string().optional(),
      }),
    )
    .optional(),
  /** The names of a composite alarm's children that are in the ALARM state. */
  children: z.array(z.string()).optional(),
});
export type AwsAlarm = z.infer<typeof AwsAlarm>;

/** The redacted evidence about one resource. Events, changes and logs are newest first. */
export const AwsResourceEvidence = z.object({
  ...AwsDescription.omit({ gaps: true, mounts: true }).shape,
  ref: AwsRef,
  /** For a log group of Container Insights: the workload that wrote most of its `countedLogs`, and its EKS cluster. */
  writer: z.object({ cluster: z.string(), object: Resource }).optional(),
  /** The signals of its type, the alert's own metric, and its other metrics that have moved. Empty if they could not be read. */
  metrics: z.record(z.string(), Datapoints),
  changes: z.array(AwsResourceChange),
  /** What the values of a plan, or those before a change, refer to, by `TYPE NAME`. */
  references: z.record(z.string(), ReferenceStatus).optional(),
  /** Those of the values that have proved to be the plain name of a resource. */
  namedResources: z.array(z.object({ type: z.string(), name: z.string() })).optional(),
  /** What its stack has done since it had those values. It is read only if they name a resource. */
  stackUpdates: z.object({ hasChangedPolicy: z.boolean(), isInProgress: z.boolean() }).optional(),
  /** The resources that its settings or errors name. */
  calls: z.array(AwsRef.extend({ isFromLog: z.literal(true).optional() })).optional(),
  /** What its own log reports as problems: errors and, for a database, slow statements. */
  logs: z.array(AwsEvent),
  /** The lines that the filter of an alarm's metric has counted. They need not be errors. */
  countedLogs: z.array(AwsEvent).optional(),
  /** The last lines of the task that failed last, at any level. */
  lastLines: z.array(AwsEvent).optional(),
  /** The errors of a period well before the alert. Read only if there are errors now. */
  usualLogs: z.array(AwsEvent).optional(),
  /** Set if only some of the lines since the start of the failure were read. */
  isLogPartial: z.literal(true).optional(),
  /** Set if a search had too many results, so that the last line that was read of an error need not be its last. */
  isLogCut: z.literal(true).optional(),
});
export type AwsResourceEvidence = z.infer<typeof AwsResourceEvidence>;

/** How an AWS resource and an object in the record's cluster are connected. */
export const AwsLink = z.object({
  /**
   * What the AWS resource is to the object: an `entry` is a target group or child alarm that leads to it, a
   * `dependency` is called by its pods, and a `host` provides its nodes.
   */
  role: z.enum(['entry', 'dependency', 'host']),
  resource: Resource,
  object: Resource,
  /** What shows the connection. */
  proof: CitedLine,
  /** Set if only a log names the dependency. */
  isFromLog: z.literal(true).optional(),
  /** Set if the object is unhealthy or logs errors. */
  isFailing: z.literal(true).optional(),
  /** What the object logs about failed calls to the dependency. */
  error: CitedLine.optional(),
});
export type AwsLink = z.infer<typeof AwsLink>;

/** The evidence about an AWS resource and its related resources, all in the subject's account and Region. */
export const AwsEvidence = z.object({
  /** The alert's resource or, for an alert in a cluster, the first resource that was followed. */
  subject: Resource,
  /** What the alert names, if the lookup has led to another subject. */
  named: Resource.optional(),
  /** What was assumed to find the subject, as a sentence. A plan then needs an approval. */
  assumption: z.string().optional(),
  /** When the first alert began to fire. */
  alertedAt: Instant.optional(),
  /** What was searched for changes, and why some may be missing. */
  changeGaps: z.array(z.string()).optional(),
  /** Set if AWS reported that the subject does not exist. */
  absent: z.literal(true).optional(),
  /** The metrics that the alerts are about or, where an alert names none, its title. */
  alertMetrics: z.array(z.string()),
  alarms: z.array(AwsAlarm),
  /** The subject is first. Empty if it could not be read. */
  resources: z.array(AwsResourceEvidence),
  links: z.array(AwsLink).optional(),
  gaps: z.array(FailedRead),
  /** What could not be read behind the failing objects of the cluster. It matters only to alerts about those. */
  behind: z.object({ objects: z.array(Resource), gaps: z.array(FailedRead) }).optional(),
  /** The actions that the operator had enabled. */
  enabledActions: z.array(z.string()),
});
export type AwsEvidence = z.infer<typeof AwsEvidence>;
