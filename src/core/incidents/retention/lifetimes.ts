// How long each type of record lives. A type without an entry here does not compile.

import type { Item } from '../../platform/ports/storage.ts';
import { indexes } from '../../platform/store/keys.ts';
import type { schemas } from '../../platform/store/schemas.ts';

/** `retentionDays` and `incidentRetentionDays` of the `workflow` setting. */
export type Period = 'evidence' | 'incident';

/** When a record is deleted. Texts are for the reference. */
export type Lifetime =
  /** It belongs to an incident, and is deleted this period after the incident's last change. */
  | { withIncident: Period }
  /**
   * The sweep deletes it this period after its time. `list` is an index that is ordered by that time, with which the
   * sort key starts unless `getTime` is given.
   */
  | { after: Period | 'expiry'; list: (tenant: string) => string; getTime?: (item: Item) => string }
  /** The feature that writes it deletes it. */
  | { until: string }
  /** The reason why it stays. */
  | { kept: string };

const evidence = { withIncident: 'evidence' } as const;
const incident = { withIncident: 'incident' } as const;
const configuration = { until: 'a user deletes it' };
const history = { until: '`retentionDays` of the `history` setting have passed, or its object is gone' };
const mark = { until: 'the evaluation of a later plan finds it to be 60 days old' };
const single = (scope: string) => ({ kept: `there is one for each ${scope}, which is overwritten` });
const byAge = (name: string) => (tenant: string) => indexes.byAge(tenant, name);
const getCreationTime = ({ body }: Item): string => String(body.at);

/** The lifetime of each record type. */
export const lifetimes: Readonly<Record<keyof typeof schemas, Lifetime>> = {
  incident,
  alert: incident,
  fingerprint: incident,
  evidence: incident,
  finding: incident,
  reasoning: incident,
  remediation: incident,
  proposal: incident,
  approvalRequest: incident,
  userStepRequest: incident,
  notification: incident,
  emailThread: incident,
  decision: incident,
  authorization: incident,
  acceptance: incident,
  operation: incident,
  lock: incident,
  verification: incident,
  temporaryChange: incident,
  reading: incident,
  episode: incident,
  questionOrigin: incident,
  scanUsage: incident,
  channelThread: incident,
  log: incident,
  logHead: incident,

  rediagnosis: evidence,
  incidentChanges: evidence,
  receipt: evidence,
  llmTriage: evidence,
  llmCall: evidence,
  llmConversation: evidence,
  llmInvestigation: evidence,
  llmEdits: evidence,
  llmReflection: evidence,
  question: evidence,
  draftJob: evidence,

  ticket: { after: 'expiry', list: indexes.tickets },
  idempotency: { after: 'expiry', list: indexes.idempotency },
  alarmContributors: { after: 'evidence', list: byAge('CONTRIBUTORS') },
  correlationKey: { after: 'evidence', list: byAge('CORRELATION') },
  sharedRead: { after: 'evidence', list: byAge('READ') },
  sentRequests: { after: 'evidence', list: byAge('REQUESTS') },
  turns: { after: 'evidence', list: byAge('TURNS') },
  privateThread: { after: 'evidence', list: byAge('PRIVATETHREAD') },
  report: { after: 'evidence', list: indexes.reports, getTime: getCreationTime },
  deadLetter: { after: 'evidence', list: indexes.deadLetters, getTime: getCreationTime },
  llmCounter: { after: 'incident', list: byAge('LLMUSAGE') },
  strategyVersion: { after: 'incident', list: byAge('STRATEGYVERSION') },
  slackThread: { after: 'incident', list: byAge('SLACKTHREAD') },

  active: { until: 'its incident ends' },
  escalated: { until: 'its incident ends' },
  outbox: { until: 'it is delivered' },
  llmQueuedReview: { until: 'the LLM is free' },
  retentionDeferral: { until: 'its incident is visited again' },
  circuit: { until: 'its target responds' },
  silence: { until: 'it ends' },
  suppressedAlert: { until: 'it is released, or after 7 days' },
  recording: history,
  objectVersions: history,
  baseline: history,
  change: history,
  gap: history,
  deploymentUsage: history,
  latestDeployments: single('namespace'),
  trackedProblems: history,
  release: history,
  releaseTask: { until: 'the change recorder has done it, or its history is deleted' },
  probeRun: { until: '`retentionDays` of the `probes` setting have passed' },
  enhancement: { until: 'its probe run is deleted' },
  scheduleState: { until: 'its manifest is deleted' },
  document: { until: 'a user removes it, or the incident that it describes is deleted' },
  chunkText: { until: 'its chunk leaves the search index' },
  contentHash: { until: 'its document is deleted' },
  knowledgeJob: { until: 'a later job finds it to be 30 days old' },
  veto: mark,
  suspension: mark,
  startMark: mark,
  uploadCharge: { until: 'its upload is ingested or has expired' },
  token: { until: 'it is revoked, or a later sign-in finds it expired' },
  invitation: { until: 'it is accepted, replaced or withdrawn' },
  identity: { until: 'its user is unlinked' },
  userEmail: { until: 'its user gets another address' },
  slackAccount: { until: 'it is unlinked' },
  connection: { until: 'its WebSocket closes, or its slot is reused' },
  socket: { until: 'its WebSocket closes, or its slot is reused' },

  namedConnection: configuration,
  evidenceSource: configuration,
  channel: configuration,
  channelHealth: { until: 'its channel is deleted' },
  credential: configuration,
  credentialValue: configuration,
  manifest: configuration,
  repository: configuration,
  note: configuration,
  activeRunbook: { until: 'its runbook is deactivated' },

  quotaUse: single('API quota of an AWS Region'),
  user: { kept: 'audit logs and decisions name users' },
  signedHead: { kept: 'it has no content, and keeps a deleted audit log from being signed again with other entries' },
  webhook: { kept: 'a removed one stays without its secret, or a built-in one would return at the next start' },
  setting: { kept: 'each saved version shows what applied when' },
  runbook: { kept: 'it is archived instead, because plans name it' },
  runbookVersion: { kept: 'it shows what was approved and run' },
  strategy: { kept: 'it is what Mendgate has learned: one for each cause, action and scope, such as a workload' },
  autonomyDecision: { kept: 'there is one for each strategy whose autonomy a user has granted or revoked' },
  dailyTotals: { kept: 'analytics need it: one of counts for each day' },
  grantEnd: { kept: 'there is one for each grant of autonomy that a failure has ended' },
  secretHistory: { kept: 'it keeps a file from storing the revoked secret of a deleted entry again' },
  selfTest: { kept: 'there is one small record for each self-test of a deployment' },
  provisioned: single('deployment'),
  tenants: single('deployment'),
  llmHealth: single('deployment'),
  projects: single('tenant'),
  owners: single('tenant'),
  killSwitch: single('tenant'),
  anchor: single('tenant'),
  restore: single('tenant'),
  retentionClock: single('tenant'),
  retentionCursor: single('tenant'),
  llmTurns: single('tenant'),
  uploadUsage: single('tenant'),
  embeddingRun: single('tenant'),
  recentExecutions: single('rate limit'),
};
