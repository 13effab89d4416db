import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { ZonedWeeklyWindow } from '../common/weekly.ts';
import { Name } from '../connectors/credential.ts';
import { Alert } from './alert.ts';

/** Selects alerts by label or field. All entries must match in full, and `*` stands for any text. */
const Patterns = z
  .record(z.string().min(1).max(256), z.string().max(512))
  .refine((entries) => Object.keys(entries).length <= 20, 'must have at most 20 entries')
  .refine(
    (entries) => Object.values(entries).some((pattern) => /[^*]/.test(pattern)),
    'must name at least one value, so that it does not match every alert',
  );

/** A matcher of Alertmanager. A missing label is empty, and a regular expression (RE2) must match the whole value. */
const Matcher = z.strictObject({
  name: z.string().min(1).max(256),
  operator: z.enum(['=', '!=', '=~', '!~']),
  value: z.string().max(512),
});
export type Matcher = z.infer<typeof Matcher>;

/** Selects the alerts that satisfy all of its patterns or matchers. */
const AlertSelector = z.union([Patterns, z.array(Matcher).min(1).max(20)]);
export type AlertSelector = z.infer<typeof AlertSelector>;

/** The alerts that a silence applies to. */
export const Selection = z.strictObject({
  match: AlertSelector,
  /** Alerts that match one of these are not suppressed. */
  except: z.array(AlertSelector).max(50).optional(),
});
export type Selection = z.infer<typeof Selection>;
nameSchema({ Selection }, 'The alerts that a silence applies to.');

const Rule = z.strictObject({
  /** Shown as the reason for the suppression. */
  name: z.string().min(1).max(200),
  match: Patterns,
  /** Alerts that match one of these are not suppressed. */
  except: z.array(Patterns).max(50).optional(),
});

/** Standing rules for alerts that should not open incidents. */
export const SuppressionSettings = z.strictObject({
  /** Alerts that are never investigated. */
  filters: z.array(Rule).max(100),
  /** Alerts that always fire. */
  heartbeats: z
    .array(
      Rule.extend({
        /** An incident opens if the alert is not repeated within this time. */
        timeoutSeconds: z.int().min(60).max(604_800),
      }),
    )
    .max(100),
  flapping: z.strictObject({
    /** An alert is flapping once it has resolved and fired again this many times. */
    threshold: z.int().min(2).max(20),
    /** An alert that fires again within this time of resolving belongs to the same incident, unless a fix had ended that. */
    windowSeconds: z.int().min(60).max(2_592_000),
    /** The shortest time for which a flapping alert must stay resolved before its incident closes. */
    quietSeconds: z.int().min(60).max(86_400),
  }),
});
export type SuppressionSettings = z.infer<typeof SuppressionSettings>;

export const Silence = z.strictObject({
  id: z.string(),
  /** Its name in a configuration document. */
  name: Name.optional(),
  ...Selection.shape,
  comment: z.string(),
  startsAt: Instant,
  endsAt: Instant,
  /** Limits the silence to these times of each week. */
  weekly: ZonedWeeklyWindow.optional(),
  createdBy: z.string(),
});
export type Silence = z.infer<typeof Silence>;
nameSchema({ Silence }, 'Suppresses matching alerts for a period, or at certain times of each week in it.');

/** The latest state of an alert that was kept from opening an incident. */
export const SuppressedAlert = z.strictObject({
  tenant: z.string(),
  fingerprint: z.string(),
  alert: Alert,
  /** `alarm` means that CloudWatch itself does not ask for attention, as during the window of a mute rule. */
  kind: z.enum(['silence', 'filter', 'heartbeat', 'account', 'alarm']),
  reason: z.string(),
  webhook: z.string(),
  cluster: z.string().optional(),
  /** The ID of the latest delivery. */
  delivery: z.string(),
  count: z.int(),
  lastSeenAt: Instant,
  /** When the sweep next looks at the record, to release the alert, report a missing heartbeat or delete it. */
  dueAt: Instant,
  /** When an alarm is released if it cannot be looked up until then. */
  until: Instant.optional(),
  /** Set once a lookup has found the alarm, so that its later absence means that it was deleted. */
  wasFound: z.literal(true).optional(),
  /** The incident that reports this heartbeat as missing. */
  incident: z.string().optional(),
});
export type SuppressedAlert = z.infer<typeof SuppressedAlert>;
