import type { Severity } from '../../../contracts/alerts/alert.ts';
import { getRiskRank, type Risk } from '../../../contracts/remediation/plan.ts';
import { rankSeverity } from '../../../views/incidents/urgency.ts';
import type { Key } from '../ports/storage.ts';
import { hashJson } from './hash.ts';

/** Pads a number so that sort key order is numeric order. */
const padSequence = (seq: number) => String(seq).padStart(10, '0');

/** Returns the partition key shared by all items of an incident. */
export const incidentPartition = (tenant: string, incident: string): string => `${tenant}#INC#${incident}`;

/** Returns the partition key of an incident's LLM calls and results. It is separate so that IAM can restrict writes. */
export const llmPartition = (tenant: string, incident: string): string => `${tenant}#LLM#${incident}`;

/** Returns the partition key of what the executor has accepted and done for an incident. No other function may write it. */
export const executionPartition = (tenant: string, incident: string): string => `${tenant}#EXEC#${incident}`;

/** Returns the incident that a partition belongs to, if any. */
export const getPartitionIncident = (pk: string): string | undefined =>
  /^[^#]+#(?:INC|EXEC|LLM|SCAN)#(.*)$/s.exec(pk)?.[1];

/** Returns the partition key of the LLM usage on one UTC day (`YYYY-MM-DD`). */
export const llmBudgetPartition = (tenant: string, day: string): string => `${tenant}#LLMBUDGET#${day}`;

/** Returns a partition key of learned data. `group` is a scope ID, a strategy ID (its versions) or a dataset (its totals). */
export const learningPartition = (tenant: string, group: string): string => `${tenant}#LEARNING#${group}`;

/** The ID of the outbox row in an LLM partition that signals that a runbook draft is ready to be saved. */
export const draftOutboxId = 'runbook-draft';
/** Followed by a question's ID, the ID of the outbox row that signals its answer. It is in the LLM partition too. */
export const answerOutboxPrefix = 'answer-';
/** Starts the ID of the row with which an LLM function reports its call of an evidence source's tool. */
export const callOutboxPrefix = 'call-';

/** Returns the only kind of work that an outbox row may cause, if its ID is one that LLM functions can write. */
export function findLlmRowKind(id: string): 'draft' | 'call' | 'question' | undefined {
  if (id === draftOutboxId) return 'draft';
  if (id.startsWith(callOutboxPrefix)) return 'call';
  return id.startsWith(answerOutboxPrefix) ? 'question' : undefined;
}

const incidentKey = (tenant: string, incident: string, sk: string): Key => ({
  pk: incidentPartition(tenant, incident),
  sk,
});
const buildKey = (pk: string, sk: string): Key => ({ pk, sk });

/** Key builders for every item type. No other module depends on the key format. */
export const keys = {
  incident: (tenant: string, incident: string) => incidentKey(tenant, incident, 'META'),
  /** Exists until the incident ends. The sweep iterates over these. */
  active: (tenant: string, incident: string) => incidentKey(tenant, incident, 'ACTIVE'),
  /** Exists from an escalation until the incident ends, so that a list can put it first. */
  escalated: (tenant: string, incident: string) => incidentKey(tenant, incident, 'ESCALATED'),
  alert: (tenant: string, incident: string, alert: string) => incidentKey(tenant, incident, `ALERT#${alert}`),
  evidence: (tenant: string, incident: string, id: string) => incidentKey(tenant, incident, `EVIDENCE#${id}`),
  finding: (tenant: string, incident: string, id: string) => incidentKey(tenant, incident, `FINDING#${id}`),
  rediagnosis: (tenant: string, incident: string) => incidentKey(tenant, incident, 'REDIAGNOSIS'),
  reading: (tenant: string, incident: string) => incidentKey(tenant, incident, 'READING'),
  incidentChanges: (tenant: string, incident: string) => incidentKey(tenant, incident, 'CHANGES'),
  reasoning: (tenant: string, incident: string) => incidentKey(tenant, incident, 'REASONING'),
  draftJob: (tenant: string, incident: string) => buildKey(llmPartition(tenant, incident), 'DRAFT'),
  llmTriage: (tenant: string, incident: string) => buildKey(llmPartition(tenant, incident), 'TRIAGE'),
  question: (tenant: string, incident: string, id: string) =>
    buildKey(llmPartition(tenant, incident), `QUESTION#${id}`),
  questionOrigin: (tenant: string, incident: string, id: string) => incidentKey(tenant, incident, `ASKED#${id}`),
  /** `asker` identifies whoever may read the thread. */
  privateThread: (tenant: string, asker: string, id: string) => buildKey(`${tenant}#ASKER#${asker}`, id),
  episode: (tenant: string, incident: string, id: string) => incidentKey(tenant, incident, `EPISODE#${id}`),
  /** A generated episode has no incident and no audit log, so it must not be in an incident's partition. */
  llmEdits: (tenant: string, incident: string, proposal: string) =>
    buildKey(llmPartition(tenant, incident), `EDITS#${proposal}`),
  llmReflection: (tenant: string, incident: string, episode: string) =>
    buildKey(llmPartition(tenant, incident), `REFLECTION#${episode}`),
  /** The part of the ID before the hyphen is the scope ID. */
  strategy: (tenant: string, id: string) =>
    buildKey(learningPartition(tenant, id.replace(/-.*/, '')), `STRATEGY#${id}`),
  strategyVersion: (tenant: string, id: string, version: number) =>
    buildKey(learningPartition(tenant, id), `V#${padSequence(version)}`),
  /** It is not with its strategy, because the functions that learn must not be able to write it. */
  autonomyDecision: (tenant: string, strategy: string) => buildKey(`${tenant}#AUTONOMY`, `STRATEGY#${strategy}`),
  dailyTotals: (tenant: string, dataset: string, day: string) =>
    buildKey(learningPartition(tenant, dataset), `DAY#${day}`),
  remediation: (tenant: string, incident: string, id: string) => incidentKey(tenant, incident, `REMEDIATION#${id}`),
  proposal: (tenant: string, incident: string, id: string) => incidentKey(tenant, incident, `PROPOSAL#${id}`),
  approvalRequest: (tenant: string, incident: string, id: string) => incidentKey(tenant, incident, `APPROVAL#${id}`),
  decision: (tenant: string, incident: string, id: string) => incidentKey(tenant, incident, `DECISION#${id}`),
  temporaryChange: (tenant: string, incident: string, id: string) => incidentKey(tenant, incident, `TEMPORARY#${id}`),
  /** One per approval request and user. Approval request IDs never contain `#`. */
  emailThread: (tenant: string, incident: string) => incidentKey(tenant, incident, 'EMAILTHREAD'),
  notification: (tenant: string, incident: string, approvalRequest: string, user: string) =>
    incidentKey(tenant, incident, `NOTIFICATION#${approvalRequest}#${user}`),
  authorization: (tenant: string, incident: string, proposal: string, subject: string) =>
    incidentKey(tenant, incident, `${prefixes.authorization(proposal)}${subject}`),
  /** `terms` starts with the time. */
  veto: (tenant: string, incident: string, terms: string) => buildKey(`${tenant}#VETO#${incident}`, terms),
  /** The executor's copy of an authorization that it has verified. */
  acceptance: (tenant: string, incident: string, proposal: string, subject: string) =>
    buildKey(executionPartition(tenant, incident), `${prefixes.acceptance(proposal)}${subject}`),
  operation: (tenant: string, incident: string, id: string) =>
    buildKey(executionPartition(tenant, incident), `OPERATION#${id}`),
  /** The record of a step that a user has run or undone. */
  userOperation: (tenant: string, incident: string, id: string) => incidentKey(tenant, incident, `OPERATION#${id}`),
  verification: (tenant: string, incident: string, proposal: string) =>
    incidentKey(tenant, incident, `VERIFICATION#${proposal}`),
  /** The baseline of a suggested command, as it was last measured before anybody took the plan. */
  untakenBaseline: (tenant: string, incident: string, proposal: string) =>
    incidentKey(tenant, incident, `UNTAKEN_BASELINE#${proposal}`),
  /** The measurements that go on after a recovery. */
  recoveryWatch: (tenant: string, incident: string, proposal: string) =>
    incidentKey(tenant, incident, `RECOVERY_WATCH#${proposal}`),
  outbox: (tenant: string, incident: string, id: string) =>
    buildKey((findLlmRowKind(id) ? llmPartition : incidentPartition)(tenant, incident), `OUTBOX#${id}`),
  /** Has the key of an outbox row, so that the same IAM conditions and stream filter apply. */
  selfTest: (tenant: string, id: string) => incidentKey(tenant, id, 'OUTBOX#self-test'),
  receipt: (tenant: string, incident: string, id: string) => incidentKey(tenant, incident, `RECEIPT#${id}`),
  log: (tenant: string, incident: string, seq: number) => incidentKey(tenant, incident, `LOG#${padSequence(seq)}`),
  /** Has no `#`, so it does not match the prefix of log entries. */
  logHead: (tenant: string, incident: string) => incidentKey(tenant, incident, 'LOGHEAD'),
  /** Outlives the operation's record. It is in a partition of its own, in which the sweep may not delete. */
  startMark: (tenant: string, incident: string, operation: string) =>
    buildKey(`${tenant}#STARTED#${hashJson([incident, operation])}`, 'STARTED'),
  /** It has its own partition, so that only the signer can write it. */
  signedHead: (tenant: string, incident: string) => buildKey(`${tenant}#SIGNED#${incident}`, 'SIGNEDHEAD'),
  fingerprint: (tenant: string, hash: string) => buildKey(`${tenant}#FINGERPRINT#${hash}`, 'FINGERPRINT'),
  /** `hash` is the fingerprint of the alarm as a whole. */
  alarmContributors: (tenant: string, hash: string) => buildKey(`${tenant}#FINGERPRINT#${hash}`, 'CONTRIBUTORS'),
  correlationKey: (tenant: string, hash: string) => buildKey(`${tenant}#CORRELATION#${hash}`, 'CORRELATION'),
  report: (tenant: string, id: string) => buildKey(`${tenant}#REPORT#${id}`, 'REPORT'),
  tenants: () => buildKey('*#TENANTS', 'TENANTS'),
  projects: (tenant: string) => buildKey(`${tenant}#PROJECTS`, 'PROJECTS'),
  sharedRead: (tenant: string, scope: string) => buildKey(`${tenant}#READ#${scope}`, 'READ'),
  readSlot: (tenant: string, cluster: string, slot: number) =>
    buildKey(readSlotPartition(tenant, cluster), `${prefixes.readSlot}${slot}`),
  recording: (tenant: string, cluster: string) => buildKey(historyPartition(tenant, cluster), 'RECORDING'),
  objectVersions: (tenant: string, cluster: string, namespace: string, type: string) =>
    buildKey(historyPartition(tenant, cluster), `${prefixes.objectVersions(namespace)}${type}`),
  baseline: (tenant: string, cluster: string, namespace: string, type: string, name: string) =>
    buildKey(historyPartition(tenant, cluster), `${prefixes.baseline}${namespace}#${type}#${name}`),
  change: (tenant: string, cluster: string, namespace: string, at: string, id: string) =>
    buildKey(historyPartition(tenant, cluster), `${prefixes.change(namespace)}${at}#${id}`),
  gap: (tenant: string, cluster: string, namespace: string, to: string, id: string) =>
    buildKey(historyPartition(tenant, cluster), `${prefixes.gap(namespace)}${to}#${id}`),
  deploymentUsage: (tenant: string, cluster: string, project = '') =>
    buildKey(historyPartition(tenant, cluster), `REPORTED#${project}`),
  latestDeployments: (tenant: string, cluster: string, namespace: string) =>
    buildKey(historyPartition(tenant, cluster), `DEPLOYED#${namespace}`),
  trackedProblems: (tenant: string, cluster: string) => buildKey(historyPartition(tenant, cluster), 'PROBLEMS'),
  release: (tenant: string, cluster: string, id: string) =>
    buildKey(historyPartition(tenant, cluster), `${prefixes.release}${id}`),
  releaseTask: (tenant: string, cluster: string, type: string, id: string) =>
    buildKey(historyPartition(tenant, cluster), `${prefixes.releaseTask}${type}#${id}`),
  circuit: (tenant: string, id: string) => buildKey(circuitPartition(tenant), `${prefixes.circuit}${id}`),
  quotaUse: (tenant: string, id: string) => buildKey(circuitPartition(tenant), `QUOTA#${id}`),
  regionTurns: (tenant: string, region: string) => buildKey(circuitPartition(tenant), `TURNS#REGION#${region}`),
  serviceTurns: (tenant: string, id: string) => buildKey(circuitPartition(tenant), `TURNS#SERVICE#${id}`),
  sourceTurns: (tenant: string, id: string) => buildKey(circuitPartition(tenant), `TURNS#SOURCE#${id}`),
  channelTurns: (tenant: string, channel: string) => buildKey(circuitPartition(tenant), `TURNS#CHANNEL#${channel}`),
  setting: (tenant: string, name: string, version: number) =>
    buildKey(`${tenant}#SETTING#${name}`, `V#${padSequence(version)}`),
  /** `group` is shared by the notes that one lookup needs. */
  note: (tenant: string, group: string, id: string) => buildKey(notePartition(tenant), `${prefixes.note(group)}${id}`),
  document: (tenant: string, id: string) => buildKey(documentPartition(tenant), id),
  /** The start of the ID spreads a tenant's chunks over partitions. */
  chunkText: (tenant: string, id: string) => buildKey(`${tenant}#KNOWLEDGE#CHUNKS#${id.slice(0, 2)}`, id),
  contentHash: (tenant: string, hash: string) => buildKey(`${tenant}#KNOWLEDGE#HASH#${hash}`, 'HASH'),
  knowledgeJob: (tenant: string, id: string) => buildKey(`${tenant}#KNOWLEDGE#JOB#${id}`, 'JOB'),
  uploadUsage: (tenant: string) => buildKey(`${tenant}#KNOWLEDGE#UPLOADS`, 'USAGE'),
  uploadCharge: (tenant: string, part: string) => buildKey(`${tenant}#KNOWLEDGE#UPLOADS`, `PART#${part}`),
  embeddingRun: (tenant: string) => buildKey(`${tenant}#KNOWLEDGE#EMBEDDING`, 'EMBEDDING'),
  silence: (tenant: string, id: string) => buildKey(silencePartition(tenant), `SILENCE#${id}`),
  suppressedAlert: (tenant: string, fingerprint: string) => buildKey(suppressedPartition(tenant), fingerprint),
  lock: (tenant: string, resourceHash: string) => buildKey(`${tenant}#LOCK#${resourceHash}`, 'LOCK'),
  recentExecutions: (tenant: string, limit: string) =>
    buildKey(`${tenant}#LOCK#${hashJson(['limit', limit])}`, 'LIMIT'),
  suspension: (tenant: string, strategy: string, minute: string) =>
    buildKey(`${tenant}#SUSPENSION#${strategy}`, minute),
  /** It is with the suspensions, because the same functions add both and must delete neither. */
  grantEnd: (tenant: string, strategy: string, grantedAt: string) =>
    buildKey(`${tenant}#SUSPENSION#grants`, `GRANT#${strategy}#${grantedAt}`),
  runbook: (tenant: string, name: string) => buildKey(runbookPartition(tenant), `RUNBOOK#${name}`),
  runbookVersion: (tenant: string, name: string, version: number) =>
    buildKey(runbookPartition(tenant), `VERSION#${name}#${padSequence(version)}`),
  /** It is not with its runbook, because the functions that save drafts must not be able to write it. */
  activeRunbook: (tenant: string, name: string) => buildKey(`${tenant}#ACTIVERUNBOOKS`, `RUNBOOK#${name}`),
  manifest: (tenant: string, name: string) => buildKey(`${tenant}#MANIFESTS`, `MANIFEST#${name}`),
  scheduleState: (tenant: string, manifest: string) => buildKey(`${tenant}#SCHEDULES`, `MANIFEST#${manifest}`),
  sentRequests: (tenant: string, target: string) => buildKey(`${tenant}#REQUESTS#${target}`, 'REQUESTS'),
  enhancement: (tenant: string, run: string) => buildKey(llmPartition(tenant, 'probe-reports'), run),
  probeRun: (tenant: string, manifest: string, id: string) => buildKey(`${tenant}#PROBERUNS#${manifest}`, id),
  repository: (tenant: string, id: string) => buildKey(`${tenant}#REPOSITORIES`, `REPOSITORY#${id}`),
  namedConnection: (tenant: string, name: string) => buildKey(targetPartition(tenant), `CONNECTION#${name}`),
  channel: (tenant: string, name: string) => buildKey(channelPartition(tenant), `CHANNEL#${name}`),
  channelHealth: (tenant: string, name: string) => buildKey(`${tenant}#CHANNELHEALTH`, name),
  channelThread: (tenant: string, incident: string, channel: string) =>
    buildKey(threadPartition(tenant, incident), `THREAD#${channel}`),
  /** Is beside the channel threads, because the same function writes it. */
  slackThread: (tenant: string, conversation: string, ts: string) =>
    buildKey(threadPartition(tenant, `${conversation}-${ts}`), 'INCIDENT'),
  slackAccount: (tenant: string, id: string) => buildKey(slackAccountPartition(tenant), `ACCOUNT#${id}`),
  evidenceSource: (tenant: string, name: string) => buildKey(targetPartition(tenant), `SOURCE#${name}`),
  credential: (tenant: string, name: string) => buildKey(targetPartition(tenant), `CREDENTIAL#${name}`),
  credentialValue: (tenant: string, name: string) => buildKey(targetPartition(tenant), `VALUE#${name}`),
  /** It is in the partition of its entry, because the same function writes both. */
  secretHistory: (entry: Key, use = '') => buildKey(entry.pk, `SECRETS#${entry.sk}#${use}`),
  killSwitch: (tenant: string) => buildKey(`${tenant}#KILLSWITCH`, 'KILLSWITCH'),
  llmCall: (tenant: string, incident: string, seq: number) =>
    buildKey(llmPartition(tenant, incident), `CALL#${padSequence(seq)}`),
  llmConversation: (tenant: string, incident: string, conversation: string, position: number) =>
    buildKey(llmPartition(tenant, incident), `${prefixes.llmConversation(conversation)}${padSequence(position)}`),
  /** It has its own partition, because both collection and LLM functions write it. */
  scanUsage: (tenant: string, incident: string) => buildKey(`${tenant}#SCAN#${incident}`, 'USAGE'),
  llmIncidentUsage: (tenant: string, incident: string) => buildKey(llmPartition(tenant, incident), 'USAGE'),
  llmQuestionUsage: (tenant: string, thread: string, question: string) =>
    buildKey(llmPartition(tenant, thread), `USAGE#${question}`),
  llmInvestigation: (tenant: string, incident: string, answerId: string) =>
    buildKey(llmPartition(tenant, incident), `${prefixes.llmInvestigation}${answerId}`),
  llmDayUsage: (tenant: string, day: string) => buildKey(llmBudgetPartition(tenant, day), 'USAGE'),
  llmUserUsage: (tenant: string, day: string, user: string) =>
    buildKey(llmBudgetPartition(tenant, day), `USER#${user}`),
  /** An incident's share of a day's usage. */
  llmShare: (tenant: string, day: string, incident: string) =>
    buildKey(llmBudgetPartition(tenant, day), `SHARE#${incident}`),
  /** Shared by all tenants, like the provider. The budget's key prefix lets LLM functions write it. */
  llmHealth: () => buildKey(llmBudgetPartition('*', 'health'), 'HEALTH'),
  /** The budget's key prefix lets LLM functions write it. */
  llmTurns: (tenant: string) => buildKey(llmBudgetPartition(tenant, 'turns'), 'TURNS'),
  /** `position` orders the queue. */
  llmQueuedReview: (tenant: string, position: string) =>
    buildKey(llmBudgetPartition(tenant, 'turns'), `${prefixes.llmQueuedReview}${position}`),
  anchor: (tenant: string) => buildKey(`${tenant}#ANCHOR`, 'ANCHOR'),
  provisioned: (tenant: string) => buildKey(`${tenant}#PROVISIONED`, 'PROVISIONED'),
  retentionClock: (tenant: string) => buildKey(`${tenant}#RETENTION`, 'CLOCK'),
  retentionCursor: (tenant: string) => buildKey(`${tenant}#RETENTION`, 'RETENTION'),
  sweepCursor: (tenant: string, part: string) => buildKey(`${tenant}#RETENTION`, `SWEEP#${part}`),
  retentionDeferral: (tenant: string, cutoff: string, incident: string) =>
    buildKey(`${tenant}#RETENTION`, `DEFERRAL#${cutoff}#${incident}`),
  restore: (tenant: string) => buildKey(`${tenant}#RESTORE`, 'RESTORE'),
  idempotency: (tenant: string, id: string) => buildKey(`${tenant}#IDEM#${id}`, 'IDEM'),
  deadLetter: (tenant: string, id: string) => buildKey(`${tenant}#DEAD#${id}`, 'DEAD'),
  user: (tenant: string, id: string) => buildKey(`${tenant}#USER#${id}`, 'USER'),
  owners: (tenant: string) => buildKey(`${tenant}#OWNERS`, 'OWNERS'),
  // Identities, webhooks and tokens determine the tenant, so their keys cannot include it. Issuer and subject are
  // hashed because they are arbitrary strings.
  identity: (issuer: string, subject: string) => buildKey(`*#IDENTITY#${hashJson([issuer, subject])}`, 'IDENTITY'),
  /** Takes an address normalized by `normalizeEmail`. */
  invitation: (email: string) => buildKey(`*#INVITATION#${hashJson(email)}`, 'INVITATION'),
  userEmail: (email: string, tenant: string, user: string) => buildKey(emailPartition(email), `USER#${tenant}#${user}`),
  webhook: (id: string) => buildKey(`*#WEBHOOK#${id}`, 'WEBHOOK'),
  token: (sha256: string) => buildKey(`*#TOKEN#${sha256}`, 'TOKEN'),
  ticket: (sha256: string) => buildKey(`*#TICKET#${sha256}`, 'TICKET'),
  socket: (connection: string) => buildKey(`*#SOCKET#${connection}`, 'SOCKET'),
  /** A tenant's connections share a partition, so that one consistent query finds all of them. */
  connection: (tenant: string, user: string, slot: number) =>
    buildKey(connectionPartition(tenant), `${prefixes.connection}${hashJson([user]).slice(0, 32)}#${slot}`),
} as const;

/** Sort key prefixes for querying one item type in a partition. */
export const prefixes = {
  alert: 'ALERT#',
  userEmail: 'USER#',
  evidence: 'EVIDENCE#',
  finding: 'FINDING#',
  episode: 'EPISODE#',
  dailyTotals: 'DAY#',
  strategy: 'STRATEGY#',
  question: 'QUESTION#',
  questionOrigin: 'ASKED#',
  remediation: 'REMEDIATION#',
  proposal: 'PROPOSAL#',
  approvalRequest: 'APPROVAL#',
  decision: 'DECISION#',
  authorization: (proposal: string): string => `AUTHORIZATION#${encodeURIComponent(proposal)}#`,
  acceptance: (proposal: string): string => `ACCEPTED#${encodeURIComponent(proposal)}#`,
  operation: 'OPERATION#',
  verification: 'VERIFICATION#',
  temporaryChange: 'TEMPORARY#',
  retentionDeferral: 'DEFERRAL#',
  notifications: 'NOTIFICATION#',
  notification: (approvalRequest: string) => `NOTIFICATION#${approvalRequest}#`,
  llmCall: 'CALL#',
  llmInvestigation: 'INVESTIGATION#',
  llmConversations: 'CONVERSATION#',
  llmConversation: (conversation: string): string => `CONVERSATION#${encodeURIComponent(conversation)}#`,
  llmShare: 'SHARE#',
  llmQueuedReview: 'REVIEW#',
  silence: 'SILENCE#',
  notes: 'NOTE#',
  note: (group: string): string => `NOTE#${group}#`,
  runbook: 'RUNBOOK#',
  manifest: 'MANIFEST#',
  repository: 'REPOSITORY#',
  outbox: 'OUTBOX#',
  log: 'LOG#',
  receipt: 'RECEIPT#',
  connection: 'CONN#',
  namedConnection: 'CONNECTION#',
  evidenceSource: 'SOURCE#',
  channel: 'CHANNEL#',
  channelThread: 'THREAD#',
  circuit: 'CIRCUIT#',
  readSlot: 'SLOT#',
  objectVersions: (namespace?: string) => (namespace === undefined ? 'VERSIONS#' : `VERSIONS#${namespace}#`),
  baseline: 'BASELINE#',
  release: 'RELEASE#',
  releaseTask: 'RELEASETASK#',
  change: (namespace: string) => `CHANGE#${namespace}#`,
  gap: (namespace: string) => `GAP#${namespace}#`,
  slackAccount: 'ACCOUNT#',
  credential: 'CREDENTIAL#',
} as const;

/** Partition keys of the secondary index. */
export const indexes = {
  /** The records of a type that nothing else lists, ordered by the time from which they age. */
  byAge: (tenant: string, type: string) => `${tenant}#AGE#${type}`,
  episodes: (tenant: string, dataset: string) => `${tenant}#EPISODES#${dataset}`,
  strategies: (tenant: string, dataset: string, level: string) => `${tenant}#STRATEGIES#${dataset}#${level}`,
  incidents: (tenant: string) => `${tenant}#INCIDENTS`,
  active: (tenant: string) => `${tenant}#ACTIVE`,
  escalated: (tenant: string) => `${tenant}#ESCALATED`,
  rediagnoses: (tenant: string) => `${tenant}#REDIAGNOSES`,
  approvalRequests: (tenant: string) => `${tenant}#APPROVALS`,
  executions: (tenant: string) => `${tenant}#EXECUTIONS`,
  temporaryChanges: (tenant: string) => `${tenant}#TEMPORARY`,
  outbox: (tenant: string) => `${tenant}#OUTBOX`,
  dueThreads: (tenant: string, channel: string) => `${tenant}#DUETHREADS#${channel}`,
  /** Of all tenants, for Socket Mode. */
  slackChannels: () => '*#SLACKCHANNELS',
  /** The alerts and evidence that refer to a stored object. Of all tenants, because equal content is stored once. */
  objectReferences: (sha256: string) => `*#OBJECT#${sha256}`,
  deadLetters: (tenant: string) => `${tenant}#DEAD`,
  knowledgeJobs: (tenant: string) => `${tenant}#KNOWLEDGE#JOBS`,
  suppressedAlerts: (tenant: string) => `${tenant}#SUPPRESSED`,
  tokens: (tenant: string) => `${tenant}#TOKENS`,
  idempotency: (tenant: string) => `${tenant}#IDEMPOTENCY`,
  tickets: (tenant: string) => `${tenant}#TICKETS`,
  logs: (tenant: string) => `${tenant}#LOGS`,
  users: (tenant: string) => `${tenant}#USERS`,
  webhooks: (tenant: string) => `${tenant}#WEBHOOKS`,
  reports: (tenant: string) => `${tenant}#REPORTS`,
  recordings: (tenant: string) => `${tenant}#RECORDINGS`,
  changes: (tenant: string, cluster: string) => `${tenant}#CHANGES#${cluster}`,
  releases: (tenant: string, cluster: string) => `${tenant}#RELEASES#${cluster}`,
  gaps: (tenant: string, cluster: string) => `${tenant}#GAPS#${cluster}`,
} as const;

/** Returns the start of an open approval request's index key. The highest severity sorts first, and then the highest risk. */
export const approvalRankPrefix = (severity: Severity | undefined, risk: Risk): string =>
  `${rankSeverity(severity)}${getRiskRank('critical') - getRiskRank(risk)}:`;

/** Returns the start of an open approval request's index key, up to and including its project. */
export const approvalOrderPrefix = (severity: Severity | undefined, risk: Risk, project = ''): string =>
  `${approvalRankPrefix(severity, risk)}${project}:`;

/** Returns the index keys by which retention finds a record, if it has a time. */
export const listByAge = (type: string, key: Key, at: string | undefined) =>
  at === undefined
    ? undefined
    : { list: indexes.byAge(key.pk.slice(0, key.pk.indexOf('#')), type), order: `${at}#${key.pk}#${key.sk}` };

/** Returns the day that a key of the LLM usage is for, unless it is an incident's. */
export const getBudgetDay = ({ pk }: Key): string | undefined => /#LLMBUDGET#(\d[\d-]+)$/.exec(pk)?.[1];

/** Returns the partition key of a tenant's WebSocket connections. */
export const connectionPartition = (tenant: string): string => `${tenant}#CONNS`;
/** Returns the partition key of a tenant's knowledge documents. The sort key is the document ID. */
export const documentPartition = (tenant: string): string => `${tenant}#KNOWLEDGE#DOCUMENTS`;
/** Returns the partition key of a tenant's named connections and credentials. */
export const targetPartition = (tenant: string): string => `${tenant}#TARGETS`;
/** Returns the partition key of the users who have a normalized email address. */
export const emailPartition = (email: string): string => `*#EMAIL#${hashJson(email)}`;
/** Returns the partition key of a tenant's notification channels. */
export const channelPartition = (tenant: string): string => `${tenant}#CHANNELS`;
/** Returns the partition key of an incident's channel threads. It is separate so that IAM can restrict writes. */
export const threadPartition = (tenant: string, incident: string): string => `${tenant}#THREADS#${incident}`;
/** Returns the partition key of a tenant's Slack accounts. */
export const slackAccountPartition = (tenant: string): string => `${tenant}#SLACKACCOUNTS`;
/** Returns the partition key of a tenant's silences. */
export const silencePartition = (tenant: string): string => `${tenant}#SILENCES`;
/** Returns the partition key of a tenant's suppressed alerts. The sort key is the fingerprint. */
export const suppressedPartition = (tenant: string): string => `${tenant}#SUPPRESSED`;
/** Returns the partition key shared by all versions of a setting. */
export const settingPartition = (tenant: string, name: string): string => `${tenant}#SETTING#${name}`;
/** Returns the partition key of a tenant's notes on services. */
export const notePartition = (tenant: string): string => `${tenant}#NOTES`;
/** Returns the partition key of a tenant's runbooks and their versions. */
export const runbookPartition = (tenant: string): string => `${tenant}#RUNBOOKS`;

/** The partition of a tenant's open circuits, and of the other limits on its calls to external systems. */
export const circuitPartition = (tenant: string): string => `${tenant}#CIRCUITS`;

/** The partition of the leases that limit the concurrent reads of a cluster. */
export const readSlotPartition = (tenant: string, cluster: string): string => `${tenant}#READ#${cluster}`;

/** The partition of a cluster's change history. */
export const historyPartition = (tenant: string, cluster: string): string => `${tenant}#HISTORY#${cluster}`;
