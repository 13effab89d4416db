import * as z from 'zod';
import { SuppressionSettings } from '../alerts/suppression.ts';
import { HistorySettings } from '../changes/history.ts';
import { nameSchema } from '../common/schema-names.ts';
import { ZonedWeeklyWindow } from '../common/weekly.ts';
import { KnowledgeSettings } from '../knowledge/settings.ts';
import { AutonomySettings, LearningSettings } from '../learning/settings.ts';
import { ProbeSettings } from '../probes/settings.ts';
import { Risk } from '../remediation/plan.ts';
import { Policy } from '../remediation/policy.ts';
import { EscalationTarget } from '../remediation/timing.ts';
import { DraftingSettings } from '../runbooks/drafting.ts';
import { Declarations } from './declarations.ts';
import { GuardSettings } from './guard.ts';
import { LlmSettings, Prompts } from './llm.ts';

/** Workflow timeouts and limits. Durations that a state machine waits for must be whole seconds. */
export const WorkflowSettings = z.strictObject({
  /** How long a new incident collects related alerts. It delays an unattended run, and the model in a storm. */
  groupWaitSeconds: z.int().min(0).max(3600),
  /** How long a repeated alert counts as a duplicate. */
  dedupeSeconds: z.number().min(1).max(604800),
  /** How long after an incident's end a related alert reopens it. */
  correlationWindowSeconds: z.number().min(1).max(604800),
  /** How long an approval request waits for a decision, by plan risk. */
  approvalTimeoutSeconds: z.record(Risk, z.int().min(1).max(604800)),
  /** When approvers who have not voted are reminded, counted from the request and from each escalation. */
  reminderSeconds: z.array(z.int().min(1).max(604800)).max(5).optional(),
  /** Who is asked, in order, after an approval request times out. It expires when the last level times out. */
  escalation: z
    .array(
      EscalationTarget.extend({
        /** How long this level has to decide. */
        timeoutSeconds: z.int().min(1).max(604800),
      }).refine(({ users, channels }) => users.length + channels.length > 0, 'name at least one user or channel'),
    )
    .max(5)
    .refine((levels) => {
      const users = levels.flatMap((level) => level.users);
      return new Set(users).size === users.length;
    }, 'list each user once: users of earlier levels are notified at later levels too')
    .optional(),
  /**
   * Required approvals by plan risk (default 1). Raising a number also applies to open requests and approved plans.
   * A lower number applies to new requests.
   */
  approvals: z.record(Risk, z.int().min(1).max(10)).optional(),
  /** Lets the only approver approve any plan alone, including their own. It has no effect while there are several. */
  singleApprover: z.boolean().optional(),
  requestsPerMinute: z
    .strictObject({
      /** The rate limit of each user. Without `requestsPerMinute`, there is none. */
      user: z.int().min(10),
      /** The rate limit of each webhook. */
      webhook: z.int().min(1),
    })
    .optional(),
  /** How long a step may stay pending, unless it has its own timeout. */
  executionTimeoutSeconds: z.int().min(1).max(3600),
  /** The most fixes that are tried before an incident is escalated. */
  maxAttempts: z.int().min(1).max(10),
  /**
   * Days after an incident's last change until its working data is deleted: step receipts, collected evidence, LLM calls
   * and, in local mode, workflow executions. If omitted, they stay as long as the incident.
   */
  retentionDays: z.int().min(1).max(3650).optional(),
  /** Days after its last change until an incident is deleted, with its audit log. If omitted, incidents are kept forever. */
  incidentRetentionDays: z.int().min(1).max(3650).optional(),
  /** Maintenance windows in which execution may start. An empty list allows any time. */
  windows: z.array(ZonedWeeklyWindow),
});
export type WorkflowSettings = z.infer<typeof WorkflowSettings>;
nameSchema({ WorkflowSettings }, 'Workflow timeouts, limits and maintenance windows.');

/** Settings for verifying recovery. */
export const RecoverySettings = z.strictObject({
  /** For how long nothing may fail before a fix is recovered or looks healthy. */
  stabilityWindowSeconds: z.number().min(1).max(21600),
  /** How many requests in a row must succeed to confirm a recovery. A failure of 10 % survives 45 once in 100 times. */
  minRequests: z.int().min(1).max(100_000).default(45),
  /** The shortest time between two checks. */
  checkIntervalSeconds: z.int().min(1).max(3600),
  /** How long a rollout may make no progress before the fix is still failing. */
  deadlineSeconds: z.number().min(1).max(86400),
  /** How long to wait for the alerts to resolve once the target is stable (default 900). 0 goes by evidence alone. */
  alertResolveSeconds: z.int().min(0).max(86400).optional(),
  /** How long to watch a fix for a relapse after its verdict (default 1800). */
  watchSeconds: z.int().min(0).max(86400).optional(),
  /** Whether Mendgate sends [its own requests](../guides/service-probes.md#verify-a-fix-with-requests) to verify a fix (default true). */
  sendRequests: z.boolean().optional(),
  /** Whether Mendgate asks before every rollback, even after a fix has made things worse or a step has failed. */
  askBeforeRollback: z.boolean().optional(),
});
export type RecoverySettings = z.infer<typeof RecoverySettings>;
nameSchema({ RecoverySettings }, 'Settings for verifying recovery.');

/** Covers a five-minute rule window and two Alertmanager group intervals. */
export const defaultAlertResolveSeconds = 900;
/** A fault that returns usually does so within this time. */
export const defaultWatchSeconds = 1800;

export const DiagnosisSettings = z.strictObject({
  /** Annotations with these key prefixes are removed before objects are analyzed or stored. */
  ignoredAnnotations: z.array(z.string()),
  /** How many lines are read from the end of each container's log. */
  logLines: z.int().min(1).max(5000),
  /** The most further reads, such as logs, after a namespace has been listed. */
  maxFollowUpQueries: z.int().min(0).max(10000),
  signals: z
    .strictObject({
      /** The most requests for each type of signal: metrics, traces, probes and changes. */
      calls: z.int().min(0).max(500),
      /** The most bytes that are read for each type of signal. */
      bytes: z.int().min(0).max(256_000_000),
      /** The time limit for each type of signal. */
      seconds: z.number().min(0).max(120),
    })
    .optional(),
  /** How many configured addresses a diagnosis, and then a model, may connect to. Defaults to 6. */
  maxAddressChecks: z.int().min(0).max(20).optional(),
  /** What one incident's log searches may scan in sources that charge for it. Defaults to 20. */
  maxScannedGigabytes: z.number().min(0).max(10_000).optional(),
});
export type DiagnosisSettings = z.infer<typeof DiagnosisSettings>;
nameSchema({ DiagnosisSettings }, 'Limits for evidence collection.');

export const Guardrails = z.strictObject({
  /** The factor by which a fix raises a memory limit if the peak usage is unknown. */
  memoryFactor: z.number().min(1).max(16),
  /** The most memory that a plan gives a container or a Lambda function, as a Kubernetes quantity. */
  maxMemoryLimit: z.string().regex(/^\d+(\.\d+)?([kMGTPE]|[KMGTPE]i)?$/, 'must be a quantity, such as 8Gi or 500M'),
  /** Namespaces in which plans change nothing. */
  protectedNamespaces: z.array(z.string()),
  /** Actions that are allowed in a protected namespace. */
  protectedNamespaceExceptions: z.array(
    z.strictObject({
      /** A protected namespace. */
      namespace: z.string(),
      /** The IDs of the actions that are allowed in it. */
      actions: z.array(z.string()),
    }),
  ),
  /** The ids of actions that are never planned. */
  disabledActions: z.array(z.string()),
  /** The most steps in a plan. */
  maxOperations: z.int().min(1).max(20),
  /** The most pods that a plan evicts. */
  maxEvictions: z.int().min(0).max(500),
  /** The most replicas that a plan gives a workload or an autoscaler. */
  maxReplicas: z.int().min(1).max(10_000),
  /** The largest size that a plan gives a volume, as a Kubernetes quantity. */
  maxVolumeSize: z.string().regex(/^\d+(\.\d+)?([kMGTPE]|[KMGTPE]i)?$/, 'must be a quantity, such as 2Ti'),
  /** The factor by which a plan can raise a ResourceQuota or a LimitRange maximum. */
  maxQuotaFactor: z.number().min(1).max(100),
  aws: z.strictObject({
    /** The factor by which a size that is computed from load or usage can exceed the current one. */
    maxGrowthFactor: z.number().min(1.2).max(10),
    /** The most tasks or instances that a plan gives a service or a group. */
    maxSize: z.int().min(1).max(5000),
    /** The most storage that a plan gives a database. */
    maxStorageGiB: z.int().min(20).max(65_536),
    /** The most concurrency that a plan gives a Lambda function or one of its event sources. */
    maxConcurrency: z.int().min(1).max(1_000_000).default(1000),
    /** The most read or write units per second that a plan gives a DynamoDB table or one of its indexes. */
    maxCapacityUnits: z.int().min(1).max(10_000_000).default(10_000),
  }),
});
export type Guardrails = z.infer<typeof Guardrails>;
nameSchema({ Guardrails }, 'Limits on what an action may change.');

export const TriageSettings = z.strictObject({
  /** Keywords in an alert's title or labels that select a category, checked in order. */
  categories: z.array(
    z.strictObject({
      /** The category that is selected. */
      category: z.string(),
      /** The words that select it. */
      keywords: z.array(z.string()).min(1),
    }),
  ),
  /** The most characters in a triage's summary. */
  maxSummaryLength: z.int(),
  /** The most characters in its likely cause. */
  maxLikelyCauseLength: z.int(),
  /** The most affected services or recommended actions that an LLM may return. */
  maxListLength: z.int().min(1).max(100).default(50),
  /** Titles of alerts that are never actionable, such as watchdogs and test alerts. */
  ignoredAlerts: z.array(z.string()),
  review: z
    .strictObject({
      /** Nothing is planned until a user has reviewed the triage. */
      required: z.boolean(),
      /** How long to wait for the review before escalating. 0 means no limit. */
      timeoutSeconds: z.int().min(0).max(604800),
    })
    .optional(),
});
export type TriageSettings = z.infer<typeof TriageSettings>;
nameSchema({ TriageSettings }, 'Keywords and length limits for triage.');

export const MaskingSettings = z.strictObject({
  /** RE2 patterns for values that are masked in addition to the built-in ones. A match does not span lines. */
  patterns: z.array(z.string().min(1).max(200)).max(20),
});
nameSchema({ MaskingSettings }, 'Patterns for further values to mask.');

/** The schema of each setting. Defaults are in `layers/default-config/`, and edits are stored as versioned items. */
export const settingSchemas = {
  policy: Policy,
  workflow: WorkflowSettings,
  learning: LearningSettings,
  autonomy: AutonomySettings,
  recovery: RecoverySettings,
  diagnosis: DiagnosisSettings,
  history: HistorySettings,
  masking: MaskingSettings,
  guardrails: Guardrails,
  declarations: Declarations,
  guard: GuardSettings,
  probes: ProbeSettings,
  llm: LlmSettings,
  prompts: Prompts,
  knowledge: KnowledgeSettings,
  triage: TriageSettings,
  suppression: SuppressionSettings,
  drafting: DraftingSettings,
} as const;
export type SettingName = keyof typeof settingSchemas;
/** The parsed document of a setting. */
export type SettingValue<N extends SettingName> = z.infer<(typeof settingSchemas)[N]>;
/** The parsed defaults of all settings. */
export type DefaultConfig = { [N in SettingName]: SettingValue<N> };
export const SettingName = z.enum(Object.keys(settingSchemas) as [SettingName, ...SettingName[]]);
nameSchema({ SettingName }, 'The name of a setting.');
