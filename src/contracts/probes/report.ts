import * as z from 'zod';
import { Severity } from '../alerts/alert.ts';
import { Instant } from '../common/time.ts';
import { Finding } from '../diagnosis/diagnosis.ts';
import { AgentStep } from '../llm/investigation.ts';
import { ActionCall, Origin, Risk } from '../remediation/plan.ts';
import { ServiceName } from './manifest.ts';
import { ContainerMetrics, ContainerState } from './observations.ts';

/** `unknown` means that the probe could not run. It is never treated as healthy. */
export const ProbeStatus = z.enum(['failed', 'degraded', 'unknown', 'healthy']);
export type ProbeStatus = z.infer<typeof ProbeStatus>;

/** The redacted result of one probe. */
export const ProbeResult = z.strictObject({
  type: z.string(),
  target: z.string(),
  scope: z.enum(['internal', 'external']),
  status: ProbeStatus,
  message: z.string(),
  latencyMs: z.number(),
  /** Set if the probe is failed or degraded. */
  cause: z.string().optional(),
  /** How to make an unknown probe run. */
  hint: z.string().optional(),
  /** Container logs, command output, console errors or the start of an error response. */
  output: z.string().optional(),
  container: ContainerState.optional(),
  metrics: ContainerMetrics.optional(),
  /** File names of the report's attachments. */
  screenshot: z.string().optional(),
  dom: z.string().optional(),
});
export type ProbeResult = z.infer<typeof ProbeResult>;

/** The results of one service. */
export const ServiceResult = z.strictObject({ name: ServiceName, status: ProbeStatus, probes: z.array(ProbeResult) });
export type ServiceResult = z.infer<typeof ServiceResult>;

/** An executable fix. Several fixes for one service are alternatives, best first. */
export const ServiceFix = z.strictObject({
  service: ServiceName,
  action: z.enum(['container.start', 'container.restart', 'container.set-memory', 'runbook.run']),
  title: z.string(),
  params: ActionCall.shape.params,
  risk: Risk,
  origin: Origin,
  confidence: Finding.shape.confidence,
  confidenceLabel: z.enum(['high', 'medium', 'low']),
  reasoning: z.string(),
});
export type ServiceFix = z.infer<typeof ServiceFix>;

/** A finding about a service, whose `object` has the kind `Application`, with what a reviewer needs to decide on it. */
export const Issue = Finding.omit({ actions: true, advice: true, estimatedMinutes: true, mergedFrom: true }).extend({
  /** The same in every report for the same manifest, service and cause. */
  id: z.string(),
  service: ServiceName,
  /** Other services with the same cause, if the report had too many issues. */
  grouped: z.array(ServiceName),
  severity: Severity,
  status: ProbeStatus,
  advice: z.string(),
  /** An LLM's explanation. Its quotes were checked against the evidence; its conclusion was not. */
  hypothesis: z.string().optional(),
  logExcerpt: z.array(z.string()),
  metrics: ContainerMetrics.optional(),
  attachments: z.array(z.string()),
  fixes: z.array(ServiceFix),
});
export type Issue = z.infer<typeof Issue>;

/** A ULID, so IDs sort by time. */
export const ReportId = z.string().regex(/^[0-9A-Za-z]{26}$/, 'must be a report ID');

const ActionList = z.array(ServiceFix.pick({ service: true, action: true }));

/** The output of `mendgate services probe --format json`. This is a public interface; changes must be additive. */
export const ProbeReport = z.strictObject({
  schema: z.literal('mendgate.probe-report/1'),
  id: ReportId,
  manifest: ServiceName,
  at: Instant,
  summary: z.record(z.enum(['total', ...ProbeStatus.options, 'issues', 'safeActions', 'needsReview']), z.int()),
  services: z.array(ServiceResult),
  issues: z.array(Issue),
  /** Low-risk fixes from rules. The policy still decides whether they need approval. */
  safeActions: ActionList,
  needsReview: ActionList,
  enhanced: z.strictObject({ baseReport: ReportId, steps: z.array(AgentStep), notes: z.array(z.string()) }).optional(),
});
export type ProbeReport = z.infer<typeof ProbeReport>;
