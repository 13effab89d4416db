import * as z from 'zod';
import { Change } from './change.ts';
import { PartnerFailure } from './partner.ts';

/** The families that run unless others are named. Their faults are drawn from the seed. */
export const DefaultFamily = z.enum(['one-change', 'compound', 'no-change', 'leave-alone']);
export type DefaultFamily = z.infer<typeof DefaultFamily>;

/** The families whose faults are written by hand, and kept for measuring. */
export const WrittenFamily = z.enum(['needs-command', 'needs-reach', 'hard']);
export type WrittenFamily = z.infer<typeof WrittenFamily>;

/** The kinds of incident, which are reported apart. See README.md. */
export const Family = z.enum([...DefaultFamily.options, ...WrittenFamily.options]);
export type Family = z.infer<typeof Family>;

/** Whether the faults of a family are written by hand. */
export const isWritten = (family: Family): family is WrittenFamily => WrittenFamily.safeParse(family).success;

/** How releases reach the cluster. */
export const Delivery = z.enum(['apply', 'helm', 'argo-cd']);
export type Delivery = z.infer<typeof Delivery>;

const DisruptionBase = z.strictObject({
  /** The affected workload, as `Kind/name`. */
  object: z.string(),
  /** Defaults to the first one. */
  container: z.string().optional(),
  summary: z.string(),
});

/** Something that happens to a running application, without a change to its manifests. */
export const Disruption = z.discriminatedUnion('type', [
  DisruptionBase.extend({ type: z.enum(['kill', 'hang', 'drop-traffic']) }),
  /** `sh` runs the command in one pod. Without `undoCommand`, only a new pod ends it. */
  DisruptionBase.extend({ type: z.literal('exec'), command: z.string(), undoCommand: z.string().optional() }),
  /** A Job runs the command, with the image and the variables of the workload. */
  DisruptionBase.extend({ type: z.literal('job'), command: z.string(), name: z.string().optional() }),
  /** The key `password` of the Secret changes, and the command sets the same one in the server. */
  DisruptionBase.extend({
    type: z.literal('rotate-secret'),
    secret: z.string(),
    password: z.string(),
    command: z.string(),
  }),
  /** An administrator's `bash` runs the commands. No new pod ends it. `checkCommand` fails if earlier data is gone. */
  DisruptionBase.extend({
    type: z.literal('script'),
    command: z.string(),
    undoCommand: z.string(),
    checkCommand: z.string(),
  }),
  DisruptionBase.extend({ type: z.literal('load'), url: z.string(), perSecond: z.number() }),
  DisruptionBase.extend({ type: z.literal('partner'), failure: PartnerFailure }),
]);
export type Disruption = z.infer<typeof Disruption>;

/** What breaks an application. */
export const Fault = z.union([Disruption, Change]);
export type Fault = z.infer<typeof Fault>;

/** Whether the fault is a change to the manifests. */
export const isChange = (fault: Fault): fault is Change => 'path' in fault;

/** For how many seconds a symptom can have to last before its alert fires. */
export const alertDelays = [15, 30, 60, 120] as const;

/** The delay of a late alert. */
export const lateAlertSeconds = 900;

/** How the programs of an application log, if not in their usual way. */
export const Logging = z.discriminatedUnion('style', [
  z.strictObject({ style: z.literal('stack-traces'), frames: z.int() }),
  /** There is no access log, and an error is logged again only after this time. */
  z.strictObject({ style: z.literal('quiet'), repeatSeconds: z.int() }),
]);
export type Logging = z.infer<typeof Logging>;

/** An object, as `Kind/name`, or a part of it. */
export const Place = z.strictObject({
  object: z.string(),
  /** A JSON Pointer. It includes everything below that field. */
  field: z.string().optional(),
  /** A regular expression that selects lines of a file, or items of a list. */
  lines: z.string().optional(),
});
export type Place = z.infer<typeof Place>;

/** An incident: its faults, the harmless changes around them, and how it alerts. */
export const Case = z.strictObject({
  /** Such as `compound-007`. */
  id: z.string(),
  family: Family,
  application: z.string(),
  delivery: Delivery,
  operator: z.string(),
  /** What must be undone or end. Empty if nothing is wrong. */
  faults: z.array(Fault),
  /** What a fault did during screening. No two cases of a run have the same effect. */
  effect: z.string().optional(),
  /**
   * - `alone`: each fault has a release of its own.
   * - `bundled`: the faults and the changes of `during` are one release.
   * - `first-revision`: the application is installed with the fault.
   * - `delayed`: the fault shows only when the pods are replaced, some time later.
   * - `no-change`: no change is a mistake.
   */
  timing: z.enum(['alone', 'bundled', 'first-revision', 'delayed', 'no-change']),
  /** Harmless releases, each of which becomes healthy. */
  before: z.array(z.array(Change)),
  /** How long the last of them serves before the incident, at least. */
  servedSeconds: z.number().optional(),
  /** The other changes of the faulty release or, without a fault, the release that the alert follows. */
  during: z.array(Change),
  /** Harmless changes after the fault, one per release. */
  after: z.array(Change),
  /** If set, the disruption ends by itself this long after the first alert. */
  endsAfterSeconds: z.number().optional(),
  /** Set if `during` is meant to fail requests. */
  isOutageIntended: z.boolean().optional(),
  /** With `service`, alerts name only the user-facing Service. With `all`, unhealthy workloads have alerts too. */
  alerts: z.enum(['service', 'all']),
  /** Of the alert for failing requests. */
  severity: z.enum(['critical', 'warning']),
  alertDelaySeconds: z.literal([...alertDelays, lateAlertSeconds]),
  /** Whether the database is an evidence source. Absent if there is none, and outside `no-change` and the written families. */
  hasDatabaseSource: z.boolean().optional(),
  /** The object that an oversensitive alert names. */
  falseAlarm: z.string().optional(),
  /** What the first release changes in the application's manifests. */
  setup: z.array(Change).optional(),
  /** Set if requests go through an Ingress. The alert for failing requests is from a probe of it, or from Traefik's metrics. */
  ingressAlert: z.enum(['probe', 'traefik']).optional(),
  /** Set if the length of the queue has an alert. With `alone`, there is no other alert. */
  queueAlert: z.enum(['alone', 'with-others']).optional(),
  logging: Logging.optional(),
  /** The namespaces that the case has besides those of its application. */
  namespaces: z.array(z.string()).optional(),
  /** Set if the case states what is wrong. A plan that changes anything else changes too much. */
  wrong: z.array(Place).optional(),
  /** Regular expressions that the named causes must all match to count as right. Case does not matter. */
  keywords: z.array(z.string()).optional(),
});
export type Case = z.infer<typeof Case>;
