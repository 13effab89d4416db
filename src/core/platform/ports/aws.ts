import type { AlarmActions, AlarmContributor } from '../../../contracts/alerts/alert.ts';
import type { AlertSamples } from '../../../contracts/alerts/coverage.ts';
import type { SnsMessage } from '../../../contracts/alerts/sns.ts';
import type { AwsActionId, AwsChange } from '../../../contracts/aws/changes.ts';
import type {
  AwsAlarm,
  AwsDescription,
  AwsEvent,
  AwsLogSource,
  AwsMetric,
  AwsMetricQuery,
  AwsReference,
  AwsResourceNow,
  AwsWorkload,
  AwsWrite,
  Datapoints,
  ReferenceStatus,
  StackUpdate,
  TimeRange,
} from '../../../contracts/aws/evidence.ts';
import type { AwsKind, AwsRef } from '../../../contracts/aws/resources.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { Attribution } from './cluster.ts';

/** Which reads go first while Mendgate uses its whole share of an API quota, from the last to the first. */
export type ReadPriority = 'background' | 'diagnosis' | 'remediation' | 'execution';

/** How reads wait for Mendgate's share of the API quotas. One that would wait too long fails with `PostponedError`. */
export interface ReadPacing {
  priority: ReadPriority;
  /** No read waits beyond this time. Without it, each waits for less than a minute. */
  until?: Instant;
}

/** Saves requests for a caller that needs only the identity, the settings and the revisions of a resource. */
export interface SettingsRead {
  /** Whether the settings may be as old as this reader's latest `list` of the type. */
  mayUseList: boolean;
  /** Whether revisions, and the settings that are a `detailOf` another, are needed. */
  needsDetails: boolean;
}

/** Provides access to the AWS resources that alerts are about. */
export interface Aws {
  /** The actions that the operator has enabled. */
  readonly actions: readonly AwsActionId[];
  /** The Regions that may be read. */
  readonly regions: readonly string[];
  /** Returns the key of the pseudonyms that stand for masked values. */
  getRedactionKey?(): Promise<string>;
  /**
   * Opens the account and Region of a resource. There is no default for either. `isOwnAccount` selects the account of
   * the credentials if none is stated, for a resource that is then looked up.
   *
   * @param pacing - By default, the priority follows from the step that calls.
   * @throws MendgateError `Forbidden` unless both are stated and Mendgate is configured for exactly those.
   */
  open(
    location: Pick<Resource, 'account' | 'region'> & { isOwnAccount?: true },
    identity: 'reader' | 'executor',
    attribution?: Attribution,
    pacing?: ReadPacing,
  ): Promise<AwsAccount>;
}

/** Reads one Region of an account. Each call makes a bounded number of requests. Events and logs are not redacted. */
export interface AwsReader {
  /**
   * Returns undefined if the resource does not exist.
   *
   * @throws MendgateError `Throttled` with `settingsRead`, also if only some of the settings were throttled.
   */
  describe(ref: AwsRef, settingsRead?: SettingsRead): Promise<AwsDescription | undefined>;
  /** Lists the resources of a type. `isPartial` is set if there are too many. */
  list(kind: AwsKind): Promise<{ refs: AwsRef[]; isPartial: boolean }>;
  readAlarm(name: string, range: TimeRange): Promise<AwsAlarm | undefined>;
  /** Returns a page of the alarms, each as the event that it sends when it fires. */
  sampleAlarms(page: { cursor: string | undefined; limit: number }): Promise<AlertSamples>;
  /** Lists some thousands of the series that have recent data, and at least the given dimensions. */
  listMetrics(filter: { [K in keyof AwsMetric]?: AwsMetric[K] | undefined }): Promise<AwsMetric[]>;
  /** Lists the log filters that publish a metric. */
  listMetricFilters(metric: Pick<AwsMetric, 'namespace' | 'name'>): Promise<AwsLogSource[]>;
  /**
   * Lists the functions or the ECS services. `isPartial` is set if there are too many.
   *
   * @param near - Each task definition takes a request. So they are read only if this is given, and only for some dozens
   * of services, whose names are most like this text.
   */
  listWorkloads(kind: AwsKind, near?: string): Promise<{ workloads: AwsWorkload[]; isPartial: boolean }>;
  /** Returns the datapoints of each query, in order. */
  readMetrics(queries: readonly AwsMetricQuery[], range: TimeRange): Promise<Datapoints[]>;
  /**
   * Returns the oldest log events that match the pattern of the source or, without one, contain any of the terms. All
   * events match an empty list. With `newest`, it returns about that many of the newest instead. Of many failed
   * executions, it reads only the first and the last few.
   */
  searchLogs(
    source: AwsLogSource,
    terms: readonly string[],
    range: TimeRange,
    options?: { newest: number },
  ): Promise<{ events: AwsEvent[]; isPartial: boolean }>;
}

/** What a CloudWatch alarm would do now. The composite alarms around it are listed only if it has no action itself. */
export interface AlarmStatus {
  name: string;
  isFiring: boolean;
  /** The query of a PromQL alarm. */
  query?: string | undefined;
  actions: AlarmActions;
  /** Set if its mute rules were asked for, but the credentials or the Region do not allow reading them. */
  areMuteRulesUnknown: boolean;
  /** The composite alarms that it can set off. */
  parents: AlarmStatus[];
  /** The names of the composite alarms whose actions it suppresses. */
  suppresses: string[];
}

/** One Region of an account. */
export interface AwsAccount extends AwsReader {
  readonly id: string;
  /** Returns undefined if the alarm does not exist. Its own mute rules are read only with `mayBeMuted`. */
  readAlarmStatus(name: string, options: { mayBeMuted: boolean }): Promise<AlarmStatus | undefined>;
  /** Lists up to some hundreds of an alarm's firing contributors. */
  listAlarmContributors(name: string): Promise<(AlarmContributor & { changedAt: Instant | undefined })[]>;
  /** Reads one page of CloudTrail, newest first. `region` can be another one, because only one has the events of IAM. */
  listWrites(
    region: string,
    range: TimeRange,
    next?: string,
  ): Promise<{ writes: AwsWrite[]; next: string | undefined }>;
  /** Returns the name of the CloudFormation stack that manages a resource, if there is one. */
  findStack(ref: AwsRef, resource: AwsResourceNow): Promise<string | undefined>;
  /** Reads the tags of a resource that Mendgate has actions for. They are not redacted. */
  readTags(ref: AwsRef, resource: AwsResourceNow): Promise<Record<string, string>>;
  /** Lists a stack's latest updates that had not ended by a time, newest first. */
  listStackUpdates(stack: string, since: Instant): Promise<StackUpdate[]>;
  /** Looks up what a setting of a resource could refer to. Returns undefined if that cannot be told. */
  lookUp(ref: AwsRef, reference: AwsReference): Promise<ReferenceStatus | undefined>;
  /**
   * Sends one write and never retries it. If the change needs a copy of a version or task definition, it makes that first.
   *
   * @param pendingCopy - What an earlier call for the same change has returned.
   * @returns The copy, if it is not ready yet. The write has then not been sent.
   * @throws MendgateError `Unavailable` if the result is unknown, and `Forbidden` for the reader or a disabled action.
   */
  apply(
    ref: AwsRef,
    resource: AwsResourceNow,
    change: AwsChange,
    pendingCopy?: string,
  ): Promise<{ pendingCopy: string } | undefined>;
}

/** The subscriber side of Amazon SNS. */
export interface SnsVerifier {
  /**
   * Verifies the signature of a message.
   *
   * @returns `valid`, or the check that failed.
   * @throws MendgateError `Unavailable` if the certificate cannot be fetched, or `Throttled` after too many downloads.
   */
  verify(message: SnsMessage): Promise<'valid' | 'address' | 'certificate' | 'signature'>;
  /**
   * Confirms a verified SubscriptionConfirmation.
   *
   * @throws MendgateError `Unprocessable` if SNS rejects the token.
   */
  confirm(message: SnsMessage): Promise<void>;
}
