import * as z from 'zod';
import { formatResource, Resource } from '../common/resource.ts';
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

/** Formats the time of day of an observation. */
export const formatTime = (at: Instant): string => `${at.slice(11, 16)} UTC`;

/** Describes an observation in one line, without its resource. */
export function formatObservation(observation: Observation): string {
  switch (observation.type) {
    case 'log':
      return `${observation.example} (${observation.isBeforeCrash ? 'before a crash, ' : ''}${describeOccurrences(observation)})`;
    case 'signal':
      return describeSignal(observation);
    case 'change': {
      const { summary, at, by } = observation;
      return `${summary} (at ${formatTime(at)}${by ? `, by ${by}` : ''})`;
    }
    default: {
      const { message, at, count = 1, outcome } = observation;
      const times =
        count > 1 ? `${count} times${at ? `, last at ${formatTime(at)}` : ''}` : at && `at ${formatTime(at)}`;
      const text = times ? `${message} (${times})` : message;
      return outcome ? `${text}; ${outcome}` : text;
    }
  }
}

function describeSignal(signal: ObservationOf<'signal'>): string {
  const { name, before, after, limit, since, until, ended } = signal;
  const state = ended ? 'was' : 'is';
  const change = before ? `${after.value > before.value ? 'rose' : 'fell'} from ${before.text} to` : state;
  const [start, end] = [since, until].map((at) => at && formatTime(at));
  const time = end ? ` between ${start} and ${end}` : start ? ` at ${start}` : '';
  const share = limit && limit.value > 0 ? `${Math.round((100 * after.value) / limit.value)} % of` : 'with';
  const use = limit ? `, ${share} the ${limit.name} of ${limit.text}` : '';
  const last = ended ? ` (${ended.hasData ? 'until' : 'no data after'} ${formatTime(ended.at)})` : '';
  return `${name} ${change} ${after.text}${time}${use}${last}`;
}

/** Separates what was logged from what Mendgate says about it, so that it can be shown as a quote. */
export const toQuote = (observation: Observation): Pick<CitedLine, 'message' | 'note'> =>
  observation.type === 'log'
    ? { message: observation.example, note: describeOccurrences(observation) }
    : { message: formatObservation(observation) };

/** Describes an observation in one line that starts with its resource. */
export const formatWithResource = (observation: Observation): string =>
  `${formatResource(observation.resource)}: ${formatObservation(observation)}`;

/** Says how often and when a pattern was logged, as in `logged 12 times since 07:46 UTC`. */
function describeOccurrences({ count, firstAt, lastAt, age, isOngoing, isPartial }: ObservationOf<'log'>): string {
  const [first, last] = [firstAt, lastAt].map((at) => at && formatTime(at));
  const period = isOngoing && count > 1 ? `since ${first}` : first === last ? `at ${last}` : `from ${first} to ${last}`;
  const times = `logged ${isPartial ? 'at least ' : ''}${count === 1 ? 'once' : `${count} times`}`;
  if (age === 'usual') return `${times}, and also before the failure`;
  return first && last ? `${times} ${period}` : times;
}
