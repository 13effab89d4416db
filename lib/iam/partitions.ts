import { tenantLogId } from '../../src/contracts/incidents/audit-log.ts';
import type { Key } from '../../src/core/platform/ports/storage.ts';
import { keys } from '../../src/core/platform/store/keys.ts';
import { dataFormatKey } from '../../src/shared/store/data-format.ts';

/** The kinds of table partition that IAM policies tell apart, each with a builder for one of its keys. */
const partitions = {
  /** Includes approval requests and decisions: IAM has no condition on sort keys. */
  incidents: keys.incident,
  /** The authorizations that the executor has accepted, and its operations. Only the executor may put items there. */
  executions: (tenant, id) => keys.operation(tenant, id, id),
  /** Keep an operation from running twice. Only the executor may add them. */
  startMarks: (tenant, id) => keys.startMark(tenant, id, id),
  /** Keep a plan that a user has withdrawn from running. */
  vetoes: (tenant, id) => keys.veto(tenant, id, id),
  tenantAuditLog: (tenant) => keys.logHead(tenant, tenantLogId),
  fingerprints: keys.fingerprint,
  correlationKeys: keys.correlationKey,
  deadLetters: keys.deadLetter,
  sharedReads: keys.sharedRead,
  history: keys.recording,
  circuits: keys.circuit,
  /** Every version, including drafts. None of them runs. */
  runbooks: keys.runbook,
  activeRunbooks: keys.activeRunbook,
  silences: keys.silence,
  suppressedAlerts: keys.suppressedAlert,
  /** Every function reads it. One that may write it may also scan the table, to check that the table is empty. */
  dataFormat: () => dataFormatKey,
  tenants: keys.tenants,
  projects: keys.projects,
  provisioned: keys.provisioned,
  reports: keys.report,
  settings: (tenant, id) => keys.setting(tenant, id, 1),
  /** A note decides whether a plan needs approval. */
  notes: (tenant, id) => keys.note(tenant, id, id),
  /** Strategies with their track records and versions, and the totals of episodes. */
  learning: keys.strategy,
  /** The grants and revocations of users. */
  autonomy: keys.autonomyDecision,
  locks: keys.lock,
  /** Includes the ends of grants. */
  suspensions: (tenant: string, strategy: string) => keys.suspension(tenant, strategy, ''),
  manifests: keys.manifest,
  schedules: keys.scheduleState,
  /** Only shown to users. Incidents and plans collect their own evidence. */
  probeRuns: (tenant, id) => keys.probeRun(tenant, id, id),
  sentRequests: keys.sentRequests,
  repositories: keys.repository,
  killSwitch: keys.killSwitch,
  /** Only the audit signer may write them. */
  signedHeads: keys.signedHead,
  auditAnchor: keys.anchor,
  retentionCursor: keys.retentionCursor,
  idempotencyKeys: keys.idempotency,
  users: keys.user,
  owners: keys.owners,
  oidcSubjects: (_, id) => keys.identity(id, id),
  invitations: (_, id) => keys.invitation(id),
  channels: keys.channel,
  channelHealth: keys.channelHealth,
  channelThreads: (tenant, id) => keys.channelThread(tenant, id, id),
  slackAccounts: keys.slackAccount,
  namedConnections: keys.namedConnection,
  webhooks: (_, id) => keys.webhook(id),
  tokens: (_, id) => keys.token(id),
  tickets: (_, id) => keys.ticket(id),
  sockets: (_, id) => keys.socket(id),
  connections: (tenant, id) => keys.connection(tenant, id, 0),
  documents: keys.document,
  chunkTexts: keys.chunkText,
  contentHashes: keys.contentHash,
  knowledgeJobs: keys.knowledgeJob,
  uploadUsage: keys.uploadUsage,
  embeddingRun: keys.embeddingRun,
  /** An incident's LLM calls, questions and results. Results take effect only after `apply-answer` validates them. */
  llmResults: keys.llmIncidentUsage,
  /** Who may read each thread of questions. Its other records have the keys of an incident's. */
  privateThreads: (tenant, id) => keys.privateThread(tenant, id, id),
  /** The part of `llmResults` that is about probe reports. */
  enhancements: keys.enhancement,
  scanUsage: keys.scanUsage,
  llmBudget: keys.llmDayUsage,
  /** The part of `llmBudget` that has the turns of investigations, and the queue for them. */
  llmTurns: keys.llmTurns,
  llmHealth: keys.llmHealth,
} satisfies Record<string, (tenant: string, id: string) => Key>;
/** A kind of table partition that a function can be allowed to read or write. */
export type Partition = keyof typeof partitions;

/** Returns the `dynamodb:LeadingKeys` pattern (for `StringLike`) that matches a tenant's partitions of one kind. `*` is any tenant. */
export function leadingKeyPattern(partition: Partition, tenant: string): string {
  if (tenant === '*') return leadingKeyPattern(partition, 'any').replace(/^any#/, '*#');
  const { pk } = partitions[partition](tenant, 'a');
  const endsWithId = pk !== partitions[partition](tenant, 'b').pk;
  return endsWithId ? `${escapeWildcards(pk.slice(0, pk.lastIndexOf('#') + 1))}*` : escapeWildcards(pk);
}

/** Keys without a tenant start with a literal asterisk, which IAM would otherwise treat as a wildcard. */
const escapeWildcards = (text: string): string => text.replace(/[*?$]/g, (character) => `\${${character}}`);
