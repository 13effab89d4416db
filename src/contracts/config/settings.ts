import * as z from 'zod';
import { KnowledgeSettings } from '../knowledge/settings.ts';
import { Risk } from '../remediation/plan.ts';
import { Policy } from '../remediation/policy.ts';
import { EmailTemplates } from './email-templates.ts';
import { LlmSettings, Prompts } from './llm.ts';

/** Workflow timeouts and limits. Durations that a state machine waits for must be whole seconds. */
export const WorkflowSettings = z.strictObject({
  groupWaitSeconds: z.int().min(0).max(3600),
  dedupeSeconds: z.number().min(1).max(604800),
  correlationWindowSeconds: z.number().min(1).max(604800),
  approvalTimeoutSeconds: z.record(Risk, z.int().min(1).max(604800)),
  /** Required approvals by plan risk (default 1). Changes do not affect open approval requests. */
  approvals: z.record(Risk, z.int().min(1).max(10)).optional(),
  executionTimeoutSeconds: z.int().min(1).max(3600),
  maxAttempts: z.int().min(1).max(10),
  /**
   * Days after an incident ends until its working data is deleted: step receipts, collected evidence and, in local
   * mode, workflow executions. The audit log and decisions are kept. If omitted, nothing is deleted.
   */
  retentionDays: z.int().min(1).max(3650).optional(),
  /**
   * Maintenance windows in which execution may start; an empty list allows any time. Times are `HH:MM` in UTC and day 0
   * is Sunday. If `to` is not after `from`, the window ends on the next day.
   */
  windows: z.array(
    z.strictObject({
      days: z.array(z.int().min(0).max(6)).min(1),
      from: z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/),
      to: z.string().regex(/^(([01]\d|2[0-3]):[0-5]\d|24:00)$/),
    }),
  ),
});
export type WorkflowSettings = z.infer<typeof WorkflowSettings>;

/**
 * Settings for verifying recovery. The stability window is the larger of `stabilityWindowSeconds` and `gapFactor` times
 * the longest observed gap between failures, with the latter capped at one hour.
 */
export const RecoverySettings = z.strictObject({
  stabilityWindowSeconds: z.number().min(1).max(21600),
  gapFactor: z.number().min(1).max(100),
  checkIntervalSeconds: z.int().min(1).max(3600),
  deadlineSeconds: z.number().min(1).max(86400),
});
export type RecoverySettings = z.infer<typeof RecoverySettings>;

/** Limits for evidence collection. */
export const DiagnosisSettings = z.strictObject({
  /** Annotations with these key prefixes are removed before objects are analyzed or stored. */
  ignoredAnnotations: z.array(z.string()),
  logLines: z.int().min(1).max(5000),
  maxFollowUpQueries: z.int().min(0).max(10000),
  maxRounds: z.int().min(1).max(3),
  /** The budget for each signal type (metrics, traces, probes and changes). */
  signals: z
    .strictObject({
      calls: z.int().min(0).max(500),
      bytes: z.int().min(0).max(256_000_000),
      seconds: z.number().min(0).max(120),
    })
    .optional(),
});
export type DiagnosisSettings = z.infer<typeof DiagnosisSettings>;

/** Limits on what an action may change. */
export const Guardrails = z.strictObject({
  memoryFactor: z.number().min(1).max(16),
  /** A Kubernetes quantity, such as `8Gi`. */
  maxMemoryLimit: z.string().regex(/^\d+(\.\d+)?([kMGTPE]|[KMGTPE]i)?$/, 'must be a quantity, such as 8Gi or 500M'),
  protectedNamespaces: z.array(z.string()),
  maxOperations: z.int().min(1).max(20),
});
export type Guardrails = z.infer<typeof Guardrails>;

/** Keywords and length limits for triage. */
export const TriageSettings = z.strictObject({
  /** Keywords in an alert's title or labels that select a category, checked in order. */
  categories: z.array(z.strictObject({ category: z.string(), keywords: z.array(z.string()).min(1) })),
  maxSummaryLength: z.int(),
  maxLikelyCauseLength: z.int(),
  /** The most affected services or recommended actions that an LLM may return. */
  maxListLength: z.int().min(1).max(100).default(50),
  /** Titles of alerts that are never actionable, such as watchdogs and test alerts. */
  ignoredAlerts: z.array(z.string()),
});
export type TriageSettings = z.infer<typeof TriageSettings>;

/** The schema of each setting. Defaults are in `layers/default-config/`, and edits are stored as versioned items. */
export const settingSchemas = {
  policy: Policy,
  workflow: WorkflowSettings,
  recovery: RecoverySettings,
  diagnosis: DiagnosisSettings,
  guardrails: Guardrails,
  llm: LlmSettings,
  prompts: Prompts,
  knowledge: KnowledgeSettings,
  triage: TriageSettings,
  emails: EmailTemplates,
} as const;
export type SettingName = keyof typeof settingSchemas;
/** The parsed document of a setting. */
export type SettingValue<N extends SettingName> = z.infer<(typeof settingSchemas)[N]>;
/** The parsed defaults of all settings. */
export type DefaultConfig = { [N in SettingName]: SettingValue<N> };
export const SettingName = z.enum(Object.keys(settingSchemas) as [SettingName, ...SettingName[]]);
