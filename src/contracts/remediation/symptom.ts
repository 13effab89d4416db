import * as z from 'zod';
import { Resource } from '../common/resource.ts';

/** Readings of a resource's usage as `[epoch seconds, value]`, oldest first. */
export const UsageSamples = z.array(z.tuple([z.number(), z.number()]));
export type UsageSamples = z.infer<typeof UsageSamples>;

const defineSymptom = <T extends string, S extends z.ZodRawShape>(type: T, shape: S) =>
  z.strictObject({ type: z.literal(type), object: Resource, ...shape });

/** Something that was wrong before a fix, and must end for it to count as a recovery. Shares are from 0 to 1. */
export const Symptom = z.discriminatedUnion('type', [
  defineSymptom('unready_pods', {}),
  defineSymptom('no_endpoints', {}),
  defineSymptom('failing_check', { check: z.string() }),
  // The workload's access log has responses with a 5xx status, or unusually many requests that clients gave up on.
  defineSymptom('failed_requests', { share: z.number() }),
  defineSymptom('log_error', {
    /** The message without its variable parts. */
    template: z.string(),
    line: z.string(),
    container: z.string().optional(),
    perSecond: z.number(),
    /** Of all log entries. It is 0 if the error was frequent when the incident opened, but not just before the fix. */
    share: z.number(),
    /** Set if a log from before the incident could be read, and the error is absent or rare in it. */
    isNew: z.boolean(),
    /** Set if the diagnosis quotes the error. */
    isCited: z.literal(true).optional(),
  }),
  // An error rate or a latency.
  defineSymptom('metric', { name: z.string(), usual: z.number(), spread: z.number(), value: z.number() }),
  // The memory of `object.container` ran out, or was growing.
  defineSymptom('memory', {
    bytes: z.number(),
    /** How long the container took to use `bytes`. */
    seconds: z.number(),
    /** The limits that earlier revisions had with the same image. */
    earlierLimits: z.array(z.number()),
    samples: UsageSamples,
  }),
  defineSymptom('full_volume', { samples: UsageSamples }),
  // The failure took a while to appear, so it may return until the workload has been healthy for `seconds`.
  defineSymptom('delayed_failure', { seconds: z.number() }),
]);
export type Symptom = z.infer<typeof Symptom>;
/** The symptom of one type. */
export type SymptomOf<T extends Symptom['type']> = Extract<Symptom, { type: T }>;

/** A workload whose log is read after a fix, with the failures that it has without an incident. */
export const WatchedWorkload = z.strictObject({
  object: Resource,
  usualErrors: z.array(z.string()),
  usualFailedShare: z.number(),
  /** Of the requests that clients gave up on. Absent if no requests from before the incident were read. */
  usualAbandonedShare: z.number().optional(),
  /** Whether its log had requests just before the fix. */
  hadRequests: z.boolean(),
  /** Set if it logs its ordinary work, so that an empty log means that it does none. */
  logsWork: z.literal(true).optional(),
});
export type WatchedWorkload = z.infer<typeof WatchedWorkload>;

/** What was wrong before a fix. Alerts are stored with the incident, because more can join. */
export const SymptomRecord = z.strictObject({
  symptoms: z.array(Symptom),
  watched: z.array(WatchedWorkload),
  /** Set if the plan's own checks would have passed before the fix too. */
  wasHealthy: z.boolean(),
  /** Set if requests had stopped failing just before the plan ran. */
  hadEnded: z.literal(true).optional(),
});
export type SymptomRecord = z.infer<typeof SymptomRecord>;
