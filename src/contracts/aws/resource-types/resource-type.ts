import type { z } from 'zod';
import type { FieldDiff } from '../../changes/change.ts';
import type { ActionTarget, AwsActions } from './action.ts';

/**
 * What a metric says about a resource. More `errors`, `throttles`, `latency`, `backlog` or `usage` is worse, and so is
 * less `capacity` or `work`. `traffic` is what clients ask for, and `work` what consumers get done.
 */
export type SignalRole = 'traffic' | 'work' | 'errors' | 'throttles' | 'latency' | 'backlog' | 'usage' | 'capacity';

/**
 * The unit of a metric's datapoints. A `count` is a level whose name says what it counts. `capacity-units` are summed over a
 * minute, but are set and shown per second. Source: the list of metrics in each service's guide.
 */
export type MetricUnit =
  's' | 'ms' | 'µs' | '%' | 'bytes' | 'MiB' | 'bytes/s' | '/s' | '/min' | 'credits' | 'count' | 'capacity-units';

/** A metric that is read for every resource of a type. */
export interface Signal {
  role: SignalRole;
  statistic: 'Sum' | 'Average' | 'Minimum' | 'Maximum' | 'SampleCount';
  /** By default, a sum is per minute. Another statistic has the unit that its name states, or else is a count. */
  unit?: MetricUnit;
  /** The metric's name, if it is not the signal's. */
  metric?: string;
  /** The CloudWatch namespace, if it is not the type's first. */
  namespace?: string;
}

/** What decides whether a value may be written. */
export interface WriteContext extends ActionTarget {
  /** Set for an earlier value: the settings that the recorded change has edited. */
  changed?: readonly string[];
  /** The guardrail `aws.maxSize`. */
  maxSize: number;
}

/** Says that an autoscaler would overwrite a value. An unknown answer counts as a policy. */
export const findAutoscaler = ({ state }: WriteContext): string | undefined =>
  'hasTargetTracking' in state && state.hasTargetTracking === false
    ? undefined
    : 'a target tracking policy may set it again: change its limits instead';

/** Says that a count would grow beyond the guardrail. */
export const findExcess = ({ before, after }: FieldDiff, { maxSize }: WriteContext): string | undefined =>
  Number(after) >= Number(before) && Number(after) > maxSize
    ? `${after} exceeds the guardrail aws.maxSize of ${maxSize}`
    : undefined;

/** A top-level field of a resource's settings. */
export interface Setting {
  /** The opt-in action that writes it. Without one, a change is only named. */
  writtenBy?: keyof AwsActions;
  /** The new values that it can be set to. Without this or `fieldsAccept`, it can only get an earlier value. */
  accepts?: z.ZodType;
  /** The same for the fields of an object, or of the elements of a list. */
  fieldsAccept?: Readonly<Record<string, z.ZodType>>;
  /** Set if `fieldsAccept` is about the named elements of a list. */
  isList?: true;
  /** Says in a clause why a value must not be written. `before` is the present value. */
  findObstacle?(value: FieldDiff, context: WriteContext): string | undefined;
  /** Set if rolling its restore back can do harm, so that a human confirms that. */
  confirmRollback?: true;
  /** Set if its values name something that can be deleted: what that is called. The adapter's `lookUp` finds it. */
  refersTo?: string;
  /** Set if its values can have the names, ARNs or URLs of other resources, as variables do. */
  namesResources?: true;
  /** Set if AWS accepts or returns only an identifier for it. It is then not masked, however random it looks. */
  isIdentifier?: true;
  /** If Mendgate has replaced what a field referred to with a copy, returns the value that the copy stands for. */
  findOriginal?(field: FieldDiff, state: ActionTarget['state']): string | undefined;
  /** Set if it reaches the callers of an alias only with the next version. */
  isVersioned?: true;
  /** Set if it is a limit: the signals that get worse if it is too low. */
  limits?: readonly SignalRole[];
  /** For a list, the fields of its elements that are limits, if not all are. */
  limitFields?: readonly string[];
  /** Set if it is a limit whose use a signal measures. */
  caps?: {
    signal: string;
    /** How many of the signal's units make one of its own. */
    scale: number;
    /** What users call the limit. */
    name: string;
    /** The signal that counts the requests which fail at the limit. */
    failures: string;
  };
  /** For a list of named parts that have the same limits as the resource: the dimension of their metrics. */
  partDimension?: string;
  /** Set if it decides which requests reach a consumer, and when. */
  controlsDelivery?: true;
  /** Set if it only shows what another setting refers to, and changes with that. */
  detailOf?: string;
}

/** All that Mendgate knows about one type of AWS resource, apart from the rules for its own states. */
export interface AwsResourceType {
  /** The CloudFormation type. */
  kind: `AWS::${string}::${string}`;
  /** The CloudWatch namespaces that describe it. Its signals are in the first. */
  namespaces: readonly string[];
  /** Chooses another namespace for the signals, from the dimensions' values. */
  selectNamespace?: (dimensions: Readonly<Record<string, string>>) => string | undefined;
  /**
   * The dimension that has its name, and the one that has its parent's. `account` needs the account ID. `isDistinct` says
   * that no other system has such a label, so that it names the resource whatever the metric.
   */
  dimensions?: { name: string; parent?: string; account?: string; isDistinct?: true };
  /** The prefixes of its metrics in Datadog, and the tags that name it there besides its dimensions in lowercase. */
  datadog?: { prefixes: readonly string[]; nameTags?: readonly string[]; parentTags?: readonly string[] };
  /** Matches `SERVICE:RESOURCE` of its ARN, with the groups `name` and `parent`. */
  arn?: RegExp;
  /** Matches its default log group, with the group `name`. */
  logGroup?: RegExp;
  /** Set if clients need only its name, so that a setting with that value is a link to it. */
  isCalledByName?: true;
  /** Set if its state changes only when it is edited, so that only its metrics show whether it works. */
  hasStaticState?: true;
  signals: Readonly<Record<string, Signal>>;
  /** What is also read to judge a release: the median time of an answer, and the requests that are rejected. */
  releaseSignals?: Partial<Record<'medianTime' | 'rejections', { metric: string; statistic: 'p50' | 'Sum' }>>;
  /** The units of its other metrics, by a pattern of their names, if a name does not state it. The first match applies. */
  otherUnits?: readonly [RegExp, MetricUnit][];
  /** The settings whose changes are recorded. */
  settings?: Readonly<Record<string, Setting>>;
  /** The opt-in actions that change it. */
  actions?: AwsActions;
  /** Returns its physical ID in a CloudFormation stack, if that is not its name. */
  getPhysicalId?(state: ActionTarget['state']): string | undefined;
  /** Says in sentences what would prevent a rollback of its next release. `stack` is the one that manages it. */
  listWarnings?(state: ActionTarget['state'], stack: string | undefined): string[];
  /** How long a change can take to reach the requests, if that is more than a minute. */
  rolloutSeconds?: number;
  /** The IAM actions that list and describe it. A type without a reader of its own is read with Cloud Control. */
  reads: readonly string[];
  /** The resources to which `reads` are limited, if they would otherwise reveal secrets. */
  readsOnly?: readonly string[];
  /** The AWS CLI command that shows it, up to its name, and the option for its parent. */
  inspect?: { command: string; parentOption?: string };
}
