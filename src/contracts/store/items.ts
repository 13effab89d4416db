import * as z from 'zod';
import { DeliverySource } from '../alerts/alert.ts';
import { News } from '../channels/news.ts';
import { Json } from '../common/json.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { IncidentEmailEvent } from '../config/email-templates.ts';
import { SignedHead } from '../incidents/audit-log.ts';
import { Subscription } from '../incidents/event-stream.ts';

/**
 * Deduplication state for an alert: its incident, the end of the deduplication window and the most recent delivery IDs.
 */
export const Fingerprint = z.strictObject({
  hash: z.string(),
  tenant: z.string(),
  incident: z.string(),
  alert: z.string(),
  /** When the latest notification was received. */
  receivedAt: Instant,
  /** The latest change of status, by the source's clock. */
  changedAt: Instant.optional(),
  until: Instant,
  count: z.int(),
  deliveries: z.array(z.string()).max(64),
});
export type Fingerprint = z.infer<typeof Fingerprint>;

/** What a lookup has found out about a CloudWatch alarm. `reason` says why it does not ask for attention. */
export const AlarmCheck = z.strictObject({
  at: Instant,
  isFiring: z.boolean(),
  query: z.string().optional(),
  reason: z.string().optional(),
});
export type AlarmCheck = z.infer<typeof AlarmCheck>;

/** The contributors of one CloudWatch alarm. Apart from `updatedAt`, times are those of CloudWatch. */
export const AlarmContributors = z.strictObject({
  updatedAt: Instant,
  /** When the alarm as a whole last stopped firing. That ends every contributor that had changed until then. */
  endedAt: Instant.optional(),
  contributors: z.array(
    z.strictObject({
      id: z.string(),
      isFiring: z.boolean(),
      changedAt: Instant,
      /** A hash of the location, if the contributor is investigated there. */
      location: z.string().optional(),
    }),
  ),
  /** The latest lookup, which the events of all contributors share. */
  check: AlarmCheck.optional(),
});
export type AlarmContributors = z.infer<typeof AlarmContributors>;

/** Routes alerts with the same correlation key to one incident until it expires. */
export const CorrelationKey = z.strictObject({
  hash: z.string(),
  tenant: z.string(),
  incident: z.string(),
  until: Instant,
});
export type CorrelationKey = z.infer<typeof CorrelationKey>;

/**
 * Follow-up work that is written in the same transaction as its cause and processed by `deliver-outbox`. A row is
 * complete when:
 *
 * - `start`: the workflow execution exists.
 * - `callback`: the workflow has read the decision.
 * - `notify`: all emails about the approval request are sent.
 * - `announce`: all emails about a change to the incident are sent.
 * - `reconcile`: the incident's status matches its alerts.
 * - `restart`: the incident, whose workflows a migration has stopped, is investigated again or escalated.
 * - `resume`: the remediation, whose workflow a migration has stopped, has a new one or a `restart` row.
 * - `copy`: the entry is in the audit trail.
 * - `index`: the ended incident is queued for the knowledge base.
 * - `question`: the next work on a follow-up question is queued.
 * - `call`: the LLM's call of an evidence source's tool is in the audit log.
 * - `summarize`: the LLM summary of the ended incident is queued.
 */
export const OutboxRow = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('start'),
    id: z.string(),
    tenant: z.string(),
    incident: z.string(),
    at: Instant,
    machine: z.enum(['investigation', 'remediation']),
    name: z.string(),
    input: z.record(z.string(), Json),
  }),
  z.strictObject({
    kind: z.literal('callback'),
    id: z.string(),
    tenant: z.string(),
    incident: z.string(),
    at: Instant,
    approvalRequest: z.string(),
  }),
  z.strictObject({
    kind: z.literal('index'),
    id: z.string(),
    tenant: z.string(),
    incident: z.string(),
    at: Instant,
  }),
  z.strictObject({
    kind: z.literal('reconcile'),
    id: z.string(),
    tenant: z.string(),
    incident: z.string(),
    at: Instant,
  }),
  z.strictObject({
    kind: z.literal('restart'),
    id: z.string(),
    tenant: z.string(),
    incident: z.string(),
    at: Instant,
    executions: z.array(z.strictObject({ machine: z.enum(['investigation', 'remediation']), name: z.string() })),
    needsUser: z.boolean(),
  }),
  z.strictObject({
    kind: z.literal('resume'),
    id: z.string(),
    tenant: z.string(),
    incident: z.string(),
    at: Instant,
    remediation: z.string(),
  }),
  z.strictObject({
    kind: z.literal('announce'),
    id: z.string(),
    tenant: z.string(),
    incident: z.string(),
    at: Instant,
    event: IncidentEmailEvent,
    /** The subscribers of this event get it too. `event` alone selects the wording. */
    alsoFor: IncidentEmailEvent.exclude(['assigned']).optional(),
    /** The address of a pull request in a connected repository. The email links to it instead of the incident. */
    pullRequest: z.string().optional(),
    news: News.optional(),
    /** `participants` are the assignee and the users who were asked about a plan, or who approved one. */
    audience: z.enum(['approvers', 'participants', 'assignee']),
    /** Limits the audience to these users. */
    users: z.array(z.string()).optional(),
    /** Set if it only updates an escalation that was announced before. */
    isUpdate: z.literal(true).optional(),
    /** Channels that receive it regardless of their routing. */
    channels: z.array(z.string()).optional(),
    /** Limits the audience to the users whose vote this request is waiting for. */
    approvalRequest: z.string().optional(),
    /** The user who made the change. */
    except: z.string().optional(),
    sent: z.array(z.string()),
    refused: z.array(z.string()),
    attempts: z.int(),
    notBefore: Instant.optional(),
  }),
  z.strictObject({
    kind: z.literal('summarize'),
    id: z.string(),
    tenant: z.string(),
    incident: z.string(),
    at: Instant,
  }),
  z.strictObject({ kind: z.literal('draft'), id: z.string(), tenant: z.string(), incident: z.string(), at: Instant }),
  z.strictObject({
    kind: z.literal('question'),
    id: z.string(),
    tenant: z.string(),
    incident: z.string(),
    at: Instant,
    question: z.string(),
  }),
  z.strictObject({
    kind: z.literal('call'),
    id: z.string(),
    tenant: z.string(),
    incident: z.string(),
    at: Instant,
    source: z.string(),
    tool: z.string(),
    /** The JSON that is sent. */
    arguments: z.string(),
  }),
  // An entry that could not be copied to the audit trail when it was published.
  z.strictObject({
    kind: z.literal('copy'),
    id: z.string(),
    tenant: z.string(),
    incident: z.string(),
    at: Instant,
    seq: z.int().min(1),
  }),
  z.strictObject({
    kind: z.literal('notify'),
    id: z.string(),
    tenant: z.string(),
    incident: z.string(),
    at: Instant,
    approvalRequest: z.string(),
    /** Backoff state for failed emails: attempts so far, and the earliest time of the next one. */
    attempts: z.int().min(1).optional(),
    notBefore: Instant.optional(),
  }),
]);
export type OutboxRow = z.infer<typeof OutboxRow>;

/**
 * Records the emails sent to one user about one approval request, and whether their link was used. It is written after
 * sending (or on first use of the link), so an email can be duplicated but not lost.
 */
export const NotificationRecord = z.strictObject({
  tenant: z.string(),
  incident: z.string(),
  approvalRequest: z.string(),
  user: z.string(),
  /** The plan hash and single-use nonce in the link. */
  planHash: z.string(),
  nonce: z.string(),
  requestSentAt: Instant.optional(),
  /** When the email was permanently rejected. */
  failedAt: Instant.optional(),
  usedAt: Instant.optional(),
  /** When the email was sent that says not to run the request's steps. */
  outcomeSentAt: Instant.optional(),
});
export type NotificationRecord = z.infer<typeof NotificationRecord>;

/** The part of the subject that all emails about an incident share. */
export const EmailThreadRecord = z.strictObject({ topic: z.string() });

/** Describes collected evidence in the object store. `at` is when collection started. */
const StoredState = z.strictObject({
  sha256: z.string(),
  at: Instant,
  bytes: z.int(),
  reads: z.int(),
  evidenceGaps: z.int(),
});
export type StoredState = z.infer<typeof StoredState>;

/** The latest read of a cluster or namespace, and the investigation that is reading it now. Both expire at `until`. */
export const SharedRead = z.strictObject({
  latest: z.strictObject({ state: StoredState, until: Instant }).optional(),
  lease: z.strictObject({ incident: z.string(), until: Instant }).optional(),
});
export type SharedRead = z.infer<typeof SharedRead>;

/** A target that gets no requests because it did not respond. `triedAt` is the time of the last attempt. */
export const OpenCircuit = z.strictObject({ target: z.string(), since: Instant, triedAt: Instant });
export type OpenCircuit = z.infer<typeof OpenCircuit>;

/** Mendgate's use of one API quota of AWS. Its earlier requests have used its share until `freeAt`. */
export const QuotaUse = z.strictObject({
  freeAt: Instant,
  /** When AWS last throttled a request, and by which factor the rate was then lowered. */
  throttled: z.strictObject({ at: Instant, factor: z.number() }).optional(),
});
export type QuotaUse = z.infer<typeof QuotaUse>;

/** The work that has a turn on a target, and the work that waits for one. Each entry expires at `until`. */
export const Turns = z.strictObject({
  /** A holder that `isResting` has ended its work, and keeps others away so that the target can rest. */
  holders: z.array(z.strictObject({ id: z.string(), until: Instant, isResting: z.literal(true).optional() })),
  waiting: z.array(z.strictObject({ id: z.string(), order: z.string(), until: Instant })),
  /** The day of the last use. A time would change the index with each turn. */
  usedOn: z.string().optional(),
});
export type Turns = z.infer<typeof Turns>;

/** The stored output of a step. A retry returns it instead of repeating the work. */
export const Receipt = z.strictObject({ id: z.string(), tenant: z.string(), incident: z.string(), output: Json });

/** Points to the last entry of an audit log. It is updated with every append, so that truncation can be detected. */
export const AuditLogHead = z.strictObject({
  tenant: z.string(),
  incident: z.string(),
  seq: z.int().min(1),
  hash: z.string().regex(/^[0-9a-f]{64}$/),
  /** The timestamp of the last entry. */
  at: Instant,
});
export type AuditLogHead = z.infer<typeof AuditLogHead>;

/** What the signer knows of an audit log. `refusal` is set if the last head that it saw did not extend `head`. */
export const SignedHeadRecord = z.strictObject({
  tenant: z.string(),
  incident: z.string(),
  head: SignedHead.optional(),
  refusal: z.strictObject({ at: Instant, reason: z.string() }).optional(),
});
export type SignedHeadRecord = z.infer<typeof SignedHeadRecord>;

/**
 * Tracks a POST request with an `Idempotency-Key`. `request` is the request digest. `response` is omitted while the
 * request is in progress or if it contains a secret. The key can be reused after `until`.
 */
export const IdempotencyRecord = z.strictObject({
  id: z.string(),
  tenant: z.string(),
  request: z.string(),
  state: z.enum(['in_progress', 'done']),
  at: Instant,
  until: Instant,
  response: z
    .strictObject({ status: z.int(), body: Json, headers: z.record(z.string(), z.string()).optional() })
    .optional(),
});
export type IdempotencyRecord = z.infer<typeof IdempotencyRecord>;

/** A record whose key says everything. `at` is the time from which it ages. */
export const Mark = z.strictObject({ at: Instant });
export type Mark = z.infer<typeof Mark>;

/** Marks an incident that has not ended: as `active` while Mendgate works on it, and as `escalated` after that. */
export const ActiveIncident = z.strictObject({ tenant: z.string(), incident: z.string(), since: Instant });

/** The kill switch. While `stopped` is true, nothing is written to the tenant's targets. `stops` counts its uses. */
export const KillSwitch = z.strictObject({
  tenant: z.string(),
  stopped: z.boolean(),
  stops: z.int(),
  by: z.string(),
  at: Instant,
});
export type KillSwitch = z.infer<typeof KillSwitch>;

/** One saved version of a setting. */
export const SettingVersion = z.strictObject({
  tenant: z.string(),
  name: z.string(),
  version: z.int().min(1),
  document: z.record(z.string(), Json),
  sha256: z.string(),
  /** The earlier version that this one is a copy of. 0 is the default. */
  restoredFrom: z.int().min(0).optional(),
  /** How it differs from what it replaced, as in the audit log. The default is not stored, and can change. */
  changes: z.array(z.string()).optional(),
  by: z.string(),
  at: Instant,
});
export type SettingVersion = z.infer<typeof SettingVersion>;

/** A delivery that could not be processed. Its body is in the object store under `raw`. */
export const DeadLetter = z.strictObject({
  id: z.string(),
  tenant: z.string(),
  webhook: z.string(),
  source: DeliverySource,
  at: Instant,
  contentType: z.string(),
  reason: z.string(),
  raw: z.string(),
  replayedAt: Instant.optional(),
});
export type DeadLetter = z.infer<typeof DeadLetter>;
nameSchema({ DeadLetter }, 'A webhook delivery that could not be parsed.');

/**
 * A WebSocket connection in one of the user's connection slots. It expires at `until` even if the socket is still open.
 */
export const Connection = z.strictObject({
  connection: z.string(),
  tenant: z.string(),
  user: z.string(),
  slot: z.int().min(0),
  since: Instant,
  until: Instant,
  ...Subscription.shape,
  /** Set once the subscriber of an incident has been sent `connected`. */
  isGreeted: z.boolean().optional(),
});
export type Connection = z.infer<typeof Connection>;

/** Maps a connection ID to its `Connection` item, because a disconnect event contains only the ID. */
export const ConnectionLookup = z.strictObject({
  connection: z.string(),
  tenant: z.string(),
  user: z.string(),
  slot: z.int().min(0),
});
export type ConnectionLookup = z.infer<typeof ConnectionLookup>;

/** The UTC day on which a tenant's audit logs were last anchored, and the time from which the next run continues. */
export const AuditAnchor = z.strictObject({ tenant: z.string(), day: z.string(), at: Instant });

/** What the sweep has seen of the clock. */
export const RetentionClock = z.strictObject({
  readAt: Instant,
  /** The first reading after the last jump. */
  steadySince: Instant,
  /** The time that the clock has skipped, which does not count toward the age of data. */
  lagSeconds: z.number().min(0),
});
export type RetentionClock = z.infer<typeof RetentionClock>;

/** The position that pruning, or another part of the sweep, has reached in one of a tenant's indexes. */
export const RetentionCursor = z.strictObject({ tenant: z.string(), cursor: z.string().max(8192) });

/** An incident that was still in use. Retention visits it again once data up to `cutoff` has expired. */
export const RetentionDeferral = z.strictObject({
  incident: z.string(),
  cutoff: Instant,
  /** For an erasure: every sweep repeats it until then. */
  repeatUntil: Instant.optional(),
});

/** The latest restore. Nothing is known about what the original server did after `backupAt`. */
export const RestoreRecord = z.strictObject({ tenant: z.string(), backupAt: Instant, at: Instant });
export type RestoreRecord = z.infer<typeof RestoreRecord>;

/** The keyed hashes of an entry's secret, and of those that owners have removed or replaced, newest first. */
export const SecretHistory = z.strictObject({ current: z.string().optional(), revoked: z.array(z.string()) });

const Digests = z.record(z.string(), z.string());

/** What an earlier release stored: the SHA-256 of each entry of its provisioning file, by name. */
export const EarlierProvisioned = z.strictObject({
  users: Digests,
  webhooks: Digests,
  webhookSecrets: Digests,
  channels: Digests,
});
export type EarlierProvisioned = z.infer<typeof EarlierProvisioned>;

/** What a deployment has applied of its configuration document. Entries are named `SECTION/NAME`. */
export const Provisioned = z.strictObject({
  /** The digest of each entry, and the version of each of its secrets by key. */
  entries: z.record(z.string(), z.strictObject({ entry: z.string(), secrets: Digests })),
  /** The users and webhooks that the deployment has removed. Unlike those that an owner removed, it may add them again. */
  removed: z.array(z.string()),
});
export type Provisioned = z.infer<typeof Provisioned>;
