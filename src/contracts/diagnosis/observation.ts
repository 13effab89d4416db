import * as z from 'zod';
import { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { CitedLine } from './evidence.ts';

/** The resource on which something was observed, and where it was read. */
const origin = { resource: Resource, ...CitedLine.pick({ from: true, ref: true }).shape };

/** A value of a metric, and that value with its unit. */
const Reading = z.strictObject({ value: z.number(), text: z.string() });

/** Log entries that differ only in their times, IDs and other values. */
const LogObservation = z.strictObject({
  type: z.literal('log'),
  ...origin,
  /** The latest occurrence as one line. For a stack trace, it has the innermost exception. */
  example: z.string(),
  /** `counted` lines are those that an alarm counts, whatever they say. `unusual` ones have replaced the usual entries. */
  severity: z.enum(['error', 'warning', 'failed-request', 'unusual', 'counted']),
  count: z.int().min(1),
  /** Set if only a part of the log was read, so that `count` may be too low. */
  isPartial: z.literal(true).optional(),
  /** The first occurrence in the part of the log that was read or, for a pattern that surged, the start of the surge. */
  firstAt: Instant.optional(),
  lastAt: Instant.optional(),
  /** `usual` if it was logged at a similar rate before the failure. `unknown` if no log from before the failure was read. */
  age: z.enum(['new', 'usual', 'unknown']),
  isOngoing: z.boolean(),
  /** Set if it is the last error or exception of a container that has crashed. */
  isBeforeCrash: z.literal(true).optional(),
});

/** A metric that has left its usual level, or that is at its limit. */
const SignalObservation = z.strictObject({
  type: z.literal('signal'),
  ...origin,
  name: z.string(),
  /** Absent if the metric was compared with a fixed value or with those of other resources. */
  before: Reading.optional(),
  after: Reading,
  /** The most that the resource may use, in the unit of `after`. `name` is what sets it, such as `reserved concurrency`. */
  limit: Reading.extend({ name: z.string() }).optional(),
  since: Instant.optional(),
  /** When it reached `after`, if it moved gradually. */
  until: Instant.optional(),
  /** Set if `after` is not the present value: when the metric left it or, without `hasData`, when its series stopped. */
  ended: z.strictObject({ at: Instant, hasData: z.boolean() }).optional(),
  /** Set if it may say why a failure happens, and not only how it shows, as an exhausted balance or a surge of requests does. */
  standsOut: z.literal(true).optional(),
  /** Whether it moved in the direction that is bad for clients. */
  isWorse: z.boolean(),
  /** Set if it is the metric that the alert is about. */
  isAlerting: z.literal(true).optional(),
});

/** What a platform reports, such as a killed task, or a check that fails, such as a readiness probe. */
const EventObservation = z.strictObject({
  type: z.enum(['event', 'check']),
  ...origin,
  message: z.string(),
  /** Absent if it describes the present state. */
  at: Instant.optional(),
  count: z.int().min(1).optional(),
  /** What has become of the object of an event. It quotes nothing. */
  outcome: z.string().optional(),
  /** Set if the platform stopped or refused something when the failure began, or since then. */
  isDisruption: z.literal(true).optional(),
  /** Set if an autoscaler changed the number of replicas when the failure began. */
  isScaling: z.literal(true).optional(),
  /** Set if the platform reports it as part of its normal work. */
  isRoutine: z.literal(true).optional(),
});

/** A recent change that is still in effect, whether or not it is blamed. */
const ChangeObservation = z.strictObject({
  type: z.literal('change'),
  ...origin,
  /** What changed, with the earlier and the present values. */
  summary: z.string(),
  at: Instant,
  by: z.string().optional(),
});

/** Something that was seen on a resource, whether or not a rule explains it. */
export const Observation = z.discriminatedUnion('type', [
  LogObservation,
  SignalObservation,
  EventObservation,
  ChangeObservation,
]);
export type Observation = z.infer<typeof Observation>;
nameSchema({ Observation }, 'A log pattern, moved signal, event, failed check or change that a diagnosis saw.');

/** The observations of one type. */
export type ObservationOf<T extends Observation['type']> = Extract<Observation, { type: T }>;

/** Use varies within the period of a datapoint, so a limit takes effect from this share of it. */
export const minLimitShare = 0.9;

/** Whether an observation shows that a resource has used nearly all of a limit. */
export const isAtLimit = (item: Observation): boolean =>
  item.type === 'signal' && item.limit !== undefined && item.after.value >= minLimitShare * item.limit.value;
