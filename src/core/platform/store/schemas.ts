import type * as z from 'zod';
import { Silence, SuppressedAlert } from '../../../contracts/alerts/suppression.ts';
import { Webhook } from '../../../contracts/alerts/webhook.ts';
import { Ticket, Token } from '../../../contracts/auth/token.ts';
import { Invitation, OidcIdentity, Owners, User, UserEmail } from '../../../contracts/auth/user.ts';
import { TrackedProblems } from '../../../contracts/changes/detection.ts';
import {
  Baseline,
  DeploymentUsage,
  LatestDeployments,
  ObjectVersions,
  Recording,
  StoredChange,
  StoredGap,
} from '../../../contracts/changes/history.ts';
import { ChangeReport } from '../../../contracts/changes/report.ts';
import { Channel, ChannelHealth } from '../../../contracts/channels/channel.ts';
import { ChannelThread } from '../../../contracts/channels/delivery.ts';
import { SlackAccount, SlackThread } from '../../../contracts/channels/slack.ts';
import { formatIssues, MendgateError } from '../../../contracts/common/errors.ts';
import { copyAsJson, type Json } from '../../../contracts/common/json.ts';
import { NamedConnection } from '../../../contracts/connectors/connection.ts';
import { Credential, EncryptedValue } from '../../../contracts/connectors/credential.ts';
import { SelfTest } from '../../../contracts/deployment/self-test.ts';
import { StoredSource } from '../../../contracts/diagnosis/evidence-sources.ts';
import { StoredReport } from '../../../contracts/diagnosis/report.ts';
import { Repository } from '../../../contracts/gitops/repository.ts';
import { SuggestedEdits } from '../../../contracts/gitops/suggestion.ts';
import { AuditEntry } from '../../../contracts/incidents/audit-log.ts';
import { AlertRecord, EvidenceRecord, FindingRecord, Incident } from '../../../contracts/incidents/incident.ts';
import { Reading } from '../../../contracts/incidents/reading.ts';
import { Rediagnosis } from '../../../contracts/incidents/rediagnosis.ts';
import { ScanUsage } from '../../../contracts/incidents/scan-usage.ts';
import {
  ChunkText,
  ContentHashRecord,
  DocumentRecord,
  EmbeddingRun,
  KnowledgeJobRecord,
  UploadCharge,
  UploadUsage,
} from '../../../contracts/knowledge/ingestion.ts';
import { DailyTotals, Episode, Reflection } from '../../../contracts/learning/episode.ts';
import { AutonomyDecision, Strategy, StrategyVersion } from '../../../contracts/learning/strategy.ts';
import { LlmCall, LlmCounter, LlmHealth } from '../../../contracts/llm/call.ts';
import { ConversationEntry } from '../../../contracts/llm/conversation.ts';
import { InvestigationResult } from '../../../contracts/llm/investigation.ts';
import { PrivateThread } from '../../../contracts/llm/private-thread.ts';
import { QuestionOrigin, QuestionRecord } from '../../../contracts/llm/question.ts';
import { LlmTriageResult, Reasoning } from '../../../contracts/llm/reasoning.ts';
import { LlmTurns, QueuedReview } from '../../../contracts/llm/turns.ts';
import { Note } from '../../../contracts/notes/note.ts';
import { SentRequests } from '../../../contracts/probes/own-requests.ts';
import { Enhancement, ProbeRunRecord, ScheduleState, StoredManifest } from '../../../contracts/probes/schedule.ts';
import { ReleaseTask, StoredRelease } from '../../../contracts/releases/release.ts';
import { Authorization } from '../../../contracts/remediation/authorization.ts';
import { RecentExecutions } from '../../../contracts/remediation/policy.ts';
import {
  ApprovalRequest,
  Decision,
  OperationRecord,
  Proposal,
  Remediation,
  type RequestBase,
  ResourceLock,
} from '../../../contracts/remediation/remediation.ts';
import { TemporaryChange } from '../../../contracts/remediation/temporary-change.ts';
import { Verification } from '../../../contracts/remediation/verification.ts';
import { DraftJob } from '../../../contracts/runbooks/drafting.ts';
import { ActiveRunbook, Runbook, RunbookVersion } from '../../../contracts/runbooks/runbook.ts';
import {
  ActiveIncident,
  AlarmContributors,
  AuditAnchor,
  AuditLogHead,
  Connection,
  ConnectionLookup,
  CorrelationKey,
  DeadLetter,
  EarlierProvisioned,
  EmailThreadRecord,
  Fingerprint,
  IdempotencyRecord,
  KillSwitch,
  Mark,
  NotificationRecord,
  OpenCircuit,
  OutboxRow,
  Provisioned,
  QuotaUse,
  Receipt,
  RestoreRecord,
  RetentionClock,
  RetentionCursor,
  RetentionDeferral,
  SecretHistory,
  SettingVersion,
  SharedRead,
  SignedHeadRecord,
  Turns,
} from '../../../contracts/store/items.ts';
import { Projects } from '../../../contracts/tenancy/project.ts';
import { Tenants } from '../../../contracts/tenancy/tenant.ts';
import { UserStepRequest } from '../../../contracts/user-steps/request.ts';
import type { AnyRequest } from '../../../shared/remediation/request.ts';
import { dataFormat } from '../../../shared/store/data-format.ts';
import type { Item, Key, Write } from '../ports/storage.ts';
import { approvalOrderPrefix, getBudgetDay, indexes, listByAge } from './keys.ts';

/** Defines an item type: its name, schema and optional secondary index keys. */
export interface ItemSchema<T> {
  readonly type: string;
  readonly schema: z.ZodType<T>;
  readonly list?: (value: T, key: Key) => { list: string; order: string } | undefined;
  /** Set if items of several types share their keys. It returns the schema of one value. */
  readonly select?: (value: object) => ItemSchema<T>;
}
const defineSchema = <T>(type: string, schema: z.ZodType<T>, list?: ItemSchema<T>['list']): ItemSchema<T> => ({
  type,
  schema,
  ...(list && { list }),
});

const defineMark = (type: string) => defineSchema(type, Mark, ({ at }, key) => listByAge(type, key, at));

/** The open requests of both types are in one list. */
const listIfOpen = ({ tenant, status, severity, risk, project, openedAt, id }: RequestBase) =>
  status === 'pending' || status === 'info_needed'
    ? {
        list: indexes.approvalRequests(tenant),
        order: `${approvalOrderPrefix(severity, risk, project)}${openedAt}:${id}`,
      }
    : undefined;

/**
 * All item types. Each needs a lifetime in `incidents/retention/lifetimes.ts`. A change that makes a stored value invalid,
 * or that changes its keys or its meaning, needs a migration in `migrations/`.
 */
export const schemas = {
  incident: defineSchema('INC', Incident, (value) => ({ list: indexes.incidents(value.tenant), order: value.id })),
  active: defineSchema('ACTIVE', ActiveIncident, (value) => ({
    list: indexes.active(value.tenant),
    order: value.incident,
  })),
  escalated: defineSchema('ESCALATED', ActiveIncident, (value) => ({
    list: indexes.escalated(value.tenant),
    order: value.incident,
  })),
  reading: defineSchema('READING', Reading),
  rediagnosis: defineSchema('REDIAGNOSIS', Rediagnosis, ({ tenant, incident, nextAt }) =>
    nextAt === undefined ? undefined : { list: indexes.rediagnoses(tenant), order: incident },
  ),
  alert: defineSchema('ALERT', AlertRecord, ({ raw, id }) => ({ list: indexes.objectReferences(raw), order: id })),
  tenants: defineSchema('TENANTS', Tenants),
  projects: defineSchema('PROJECTS', Projects),
  sharedRead: defineSchema('READ', SharedRead, ({ lease, latest }, key) =>
    listByAge('READ', key, (lease ?? latest)?.until),
  ),
  sentRequests: defineSchema('REQUESTS', SentRequests, ({ sentAt }, key) => listByAge('REQUESTS', key, sentAt)),
  recording: defineSchema('RECORDING', Recording, (value) => ({
    list: indexes.recordings(value.tenant),
    order: value.cluster,
  })),
  objectVersions: defineSchema('VERSIONS', ObjectVersions),
  baseline: defineSchema('BASELINE', Baseline),
  change: defineSchema('CHANGE', StoredChange, ({ tenant, cluster, id, change }) => ({
    list: indexes.changes(tenant, cluster),
    order: `${change.at}#${id}`,
  })),
  gap: defineSchema('GAP', StoredGap, ({ tenant, cluster, id, gap }) => ({
    list: indexes.gaps(tenant, cluster),
    order: `${gap.to}#${id}`,
  })),
  deploymentUsage: defineSchema('DEPLOYMENTUSAGE', DeploymentUsage),
  latestDeployments: defineSchema('LATESTDEPLOYMENTS', LatestDeployments),
  trackedProblems: defineSchema('PROBLEMS', TrackedProblems),
  release: defineSchema('RELEASE', StoredRelease, ({ tenant, cluster, id, at }) => ({
    list: indexes.releases(tenant, cluster),
    order: `${at}#${id}`,
  })),
  releaseTask: defineSchema('RELEASETASK', ReleaseTask),
  circuit: defineSchema('CIRCUIT', OpenCircuit),
  quotaUse: defineSchema('QUOTAUSE', QuotaUse),
  turns: defineSchema('TURNS', Turns, ({ usedOn }, key) => listByAge('TURNS', key, usedOn)),
  evidence: defineSchema('EVIDENCE', EvidenceRecord, ({ sha256, id }) => ({
    list: indexes.objectReferences(sha256),
    order: id,
  })),
  incidentChanges: defineSchema('INCCHANGES', ChangeReport),
  finding: defineSchema('FINDING', FindingRecord),
  remediation: defineSchema(
    'REMEDIATION',
    Remediation,
    (value) => value.runbook && { list: indexes.executions(value.tenant), order: `${value.openedAt}#${value.id}` },
  ),
  proposal: defineSchema('PROPOSAL', Proposal),
  approvalRequest: defineSchema<ApprovalRequest>('APPROVAL', ApprovalRequest, listIfOpen),
  userStepRequest: defineSchema<UserStepRequest>('USERSTEPS', UserStepRequest, listIfOpen),
  episode: defineSchema('EPISODE', Episode, ({ tenant, dataset, at, id, isReplayed }) =>
    isReplayed ? undefined : { list: indexes.episodes(tenant, dataset), order: `${at}#${id}` },
  ),
  // Strategies with an autonomy status come first, so that they can be listed without reading the rest.
  strategy: defineSchema('STRATEGY', Strategy, ({ tenant, dataset, scope, autonomy, cause, id }) => ({
    list: indexes.strategies(tenant, dataset, scope.level),
    order: `${autonomy ? 0 : 1}#${cause}#${id}`,
  })),
  strategyVersion: defineSchema('STRATEGYVERSION', StrategyVersion, ({ at }, key) =>
    listByAge('STRATEGYVERSION', key, at),
  ),
  autonomyDecision: defineSchema('AUTONOMYDECISION', AutonomyDecision),
  dailyTotals: defineSchema('DAILYTOTALS', DailyTotals),
  llmEdits: defineSchema('LLMEDITS', SuggestedEdits),
  llmReflection: defineSchema('LLMREFLECTION', Reflection),
  reasoning: defineSchema('REASONING', Reasoning),
  llmTriage: defineSchema('LLMTRIAGE', LlmTriageResult),
  question: defineSchema('QUESTION', QuestionRecord),
  questionOrigin: defineSchema('ASKED', QuestionOrigin),
  privateThread: defineSchema('PRIVATETHREAD', PrivateThread, ({ updatedAt }, key) =>
    listByAge('PRIVATETHREAD', key, updatedAt),
  ),
  decision: defineSchema('DECISION', Decision),
  authorization: defineSchema('AUTHORIZATION', Authorization),
  veto: defineMark('VETO'),
  suspension: defineMark('SUSPENSION'),
  grantEnd: defineSchema('GRANTEND', Mark),
  acceptance: defineSchema('ACCEPTED', Authorization),
  operation: defineSchema('OPERATION', OperationRecord),
  startMark: defineMark('STARTMARK'),
  lock: defineSchema('LOCK', ResourceLock),
  recentExecutions: defineSchema('RECENTEXECUTIONS', RecentExecutions),
  verification: defineSchema('VERIFICATION', Verification),
  temporaryChange: defineSchema('TEMPORARY', TemporaryChange, ({ tenant, id, since, end }) => ({
    list: indexes.temporaryChanges(tenant),
    order: `${end?.at ?? `open#${since}`}#${id}`,
  })),
  outbox: defineSchema('OUTBOX', OutboxRow, (value) => ({
    list: indexes.outbox(value.tenant),
    order: `${value.at}#${value.id}`,
  })),
  selfTest: defineSchema('SELFTEST', SelfTest),
  emailThread: defineSchema('EMAILTHREAD', EmailThreadRecord),
  notification: defineSchema('NOTIFICATION', NotificationRecord),
  receipt: defineSchema('RECEIPT', Receipt),
  log: defineSchema('LOG', AuditEntry),
  // Indexed by the time of the last entry, for anchoring.
  logHead: defineSchema('LOGHEAD', AuditLogHead, (value) => ({
    list: indexes.logs(value.tenant),
    order: `${value.at}#${value.incident}`,
  })),
  signedHead: defineSchema('SIGNEDHEAD', SignedHeadRecord),
  llmCall: defineSchema('LLMCALL', LlmCall),
  llmConversation: defineSchema('LLMCONVERSATION', ConversationEntry),
  llmInvestigation: defineSchema('LLMINVESTIGATION', InvestigationResult),
  llmCounter: defineSchema('LLMUSAGE', LlmCounter, (_, key) => listByAge('LLMUSAGE', key, getBudgetDay(key))),
  scanUsage: defineSchema('SCANUSAGE', ScanUsage),
  llmHealth: defineSchema('LLMHEALTH', LlmHealth),
  llmTurns: defineSchema('LLMTURNS', LlmTurns),
  llmQueuedReview: defineSchema('LLMREVIEW', QueuedReview),
  anchor: defineSchema('ANCHOR', AuditAnchor),
  restore: defineSchema('RESTORE', RestoreRecord),
  retentionDeferral: defineSchema('DEFERRAL', RetentionDeferral),
  provisioned: defineSchema('PROVISIONED', Provisioned.or(EarlierProvisioned)),
  retentionClock: defineSchema('RETENTIONCLOCK', RetentionClock),
  retentionCursor: defineSchema('RETENTION', RetentionCursor),
  fingerprint: defineSchema('FINGERPRINT', Fingerprint),
  alarmContributors: defineSchema('CONTRIBUTORS', AlarmContributors, ({ updatedAt }, key) =>
    listByAge('CONTRIBUTORS', key, updatedAt),
  ),
  correlationKey: defineSchema('CORRELATION', CorrelationKey, ({ until }, key) => listByAge('CORRELATION', key, until)),
  report: defineSchema('REPORT', StoredReport, (value) => ({ list: indexes.reports(value.tenant), order: value.id })),
  setting: defineSchema('SETTING', SettingVersion),
  note: defineSchema('NOTE', Note),
  document: defineSchema('DOCUMENT', DocumentRecord),
  chunkText: defineSchema('CHUNK', ChunkText),
  contentHash: defineSchema('CONTENTHASH', ContentHashRecord),
  knowledgeJob: defineSchema('KNOWLEDGEJOB', KnowledgeJobRecord, (value) => ({
    list: indexes.knowledgeJobs(value.tenant),
    order: `${value.createdAt}#${value.id}`,
  })),
  namedConnection: defineSchema('NAMEDCONNECTION', NamedConnection),
  evidenceSource: defineSchema('EVIDENCESOURCE', StoredSource),
  channel: defineSchema('CHANNEL', Channel, ({ tenant, name, spec }) =>
    spec.type === 'slack' ? { list: indexes.slackChannels(), order: `${tenant}#${name}` } : undefined,
  ),
  channelHealth: defineSchema('CHANNELHEALTH', ChannelHealth),
  channelThread: defineSchema('CHANNELTHREAD', ChannelThread, ({ tenant, incident, channel, dueAt }) =>
    dueAt === undefined ? undefined : { list: indexes.dueThreads(tenant, channel), order: `${dueAt}#${incident}` },
  ),
  slackAccount: defineSchema('SLACKACCOUNT', SlackAccount),
  slackThread: defineSchema('SLACKTHREAD', SlackThread, ({ at }, key) => listByAge('SLACKTHREAD', key, at)),
  credential: defineSchema('CREDENTIAL', Credential),
  secretHistory: defineSchema('SECRETHISTORY', SecretHistory),
  credentialValue: defineSchema('CREDENTIALVALUE', EncryptedValue),
  uploadCharge: defineSchema('UPLOADCHARGE', UploadCharge),
  uploadUsage: defineSchema('UPLOADUSAGE', UploadUsage),
  embeddingRun: defineSchema('EMBEDDINGRUN', EmbeddingRun),
  manifest: defineSchema('MANIFEST', StoredManifest),
  scheduleState: defineSchema('SCHEDULE', ScheduleState),
  enhancement: defineSchema('ENHANCEMENT', Enhancement),
  probeRun: defineSchema('PROBERUN', ProbeRunRecord),
  repository: defineSchema('REPOSITORY', Repository),
  silence: defineSchema('SILENCE', Silence),
  suppressedAlert: defineSchema('SUPPRESSED', SuppressedAlert, (value) => ({
    list: indexes.suppressedAlerts(value.tenant),
    order: `${value.dueAt}#${value.fingerprint}`,
  })),
  draftJob: defineSchema('DRAFTJOB', DraftJob),
  runbook: defineSchema('RUNBOOK', Runbook),
  runbookVersion: defineSchema('RUNBOOKVERSION', RunbookVersion),
  activeRunbook: defineSchema('ACTIVERUNBOOK', ActiveRunbook),
  killSwitch: defineSchema('KILLSWITCH', KillSwitch),
  idempotency: defineSchema('IDEM', IdempotencyRecord, (value) => ({
    list: indexes.idempotency(value.tenant),
    order: `${value.until}#${value.id}`,
  })),
  deadLetter: defineSchema('DEAD', DeadLetter, (value) => ({
    list: indexes.deadLetters(value.tenant),
    order: value.id,
  })),
  user: defineSchema('USER', User, (value) => ({ list: indexes.users(value.tenant), order: value.id })),
  identity: defineSchema('IDENTITY', OidcIdentity),
  invitation: defineSchema('INVITATION', Invitation),
  userEmail: defineSchema('USEREMAIL', UserEmail),
  owners: defineSchema('OWNERS', Owners),
  webhook: defineSchema('WEBHOOK', Webhook, ({ tenant, id, status }) =>
    status === 'removed' ? undefined : { list: indexes.webhooks(tenant), order: id },
  ),
  token: defineSchema('TOKEN', Token, (value) => ({
    list: indexes.tokens(value.tenant),
    order: `${value.expiresAt ?? 'never'}#${value.sha256}`,
  })),
  // Indexed by expiry, so that the sweep can delete expired tickets.
  ticket: defineSchema('TICKET', Ticket, (value) => ({
    list: indexes.tickets(value.tenant),
    order: `${value.expiresAt}#${value.sha256}`,
  })),
  connection: defineSchema('CONN', Connection),
  socket: defineSchema('SOCKET', ConnectionLookup),
} as const;

/** Reads or writes a request of either type. Both have the keys of `keys.approvalRequest`, so that one read finds either. */
export const anyRequest: ItemSchema<AnyRequest> = {
  ...defineSchema<AnyRequest>(schemas.approvalRequest.type, ApprovalRequest),
  select: (value) =>
    ('userSteps' in value ? schemas.userStepRequest : schemas.approvalRequest) as ItemSchema<AnyRequest>,
};

/** A stored value with the key and revision needed to update it. */
export interface Stored<T> {
  key: Key;
  rev: number;
  value: T;
}

/** A stored item is damaged, or was written by a newer release. */
export class UnreadableItemError extends MendgateError {
  constructor({ type, pk, sk }: Item, reason: string) {
    super(
      'Internal',
      `the stored record ${pk} ${sk} (${type}) cannot be read: ${reason}`,
      'Run `mendgate doctor` to list the damaged records, and restore a backup.',
    );
  }
}

/**
 * Validates a raw item.
 *
 * @throws UnreadableItemError if the type, format or body does not match.
 */
export function parseItem<T>(expected: ItemSchema<T>, item: Item): Stored<T> {
  const itemSchema = expected.select?.(item.body) ?? expected;
  if (item.type !== itemSchema.type) throw new UnreadableItemError(item, `expected ${itemSchema.type}`);
  if (item.v > dataFormat) throw new UnreadableItemError(item, `it has the newer data format ${item.v}`);
  const parsed = itemSchema.schema.safeParse(item.body);
  if (!parsed.success) throw new UnreadableItemError(item, formatIssues(parsed.error));
  return { key: { pk: item.pk, sk: item.sk }, rev: item.rev, value: parsed.data };
}

/** Builds the item that stores a value. */
export function toItem<T>(itemSchema: ItemSchema<T>, key: Key, rev: number, value: T): Item {
  // The JSON round trip drops undefined fields.
  const body = copyAsJson(value) as { [key: string]: Json };
  const { type, list } = itemSchema.select?.(body) ?? itemSchema;
  return { ...key, type, v: 1, rev, ...list?.(value, key), body };
}

/** Builds a write that fails if the item exists. */
export const createItem = <T>(itemSchema: ItemSchema<T>, key: Key, value: NoInfer<T>): Write => ({
  put: toItem(itemSchema, key, 1, value),
  when: 'absent',
});
/** Builds a write that fails if the item has changed since it was read. */
export const updateItem = <T>(itemSchema: ItemSchema<T>, stored: Stored<NoInfer<T>>, value: NoInfer<T>): Write => ({
  put: toItem(itemSchema, stored.key, stored.rev + 1, value),
  when: stored.rev,
});
/** Builds a create if `stored` is undefined, and an update otherwise. */
export const upsertItem = <T>(
  itemSchema: ItemSchema<T>,
  key: Key,
  stored: Stored<NoInfer<T>> | undefined,
  value: NoInfer<T>,
): Write => (stored === undefined ? createItem(itemSchema, key, value) : updateItem(itemSchema, stored, value));
/** Builds a delete that fails if the item has changed since it was read. */
export const deleteItem = <T>(stored: Stored<T>): Write => ({ remove: stored.key, when: stored.rev });
/** Builds a condition check that fails the transaction if the item has changed since it was read. */
export const checkUnchanged = <T>(stored: Stored<T>): Write => ({ check: stored.key, when: stored.rev });
