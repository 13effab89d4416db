import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { Probe } from './manifest.ts';
import { Issue, type ProbeReport, ReportId, ServiceFix } from './report.ts';

/** A reviewer's decision on one issue. `fixes` are positions in the issue's list, from 0. */
export const ReviewDecision = z.strictObject({
  verdict: z.enum(['approved', 'deferred', 'ignored']),
  fixes: z.array(z.int().min(0)),
  at: Instant,
});
export type ReviewDecision = z.infer<typeof ReviewDecision>;

/** The decisions on a report, by issue ID. */
export const Review = z.record(z.string(), ReviewDecision);
export type Review = z.infer<typeof Review>;

/** An approved fix with everything that is needed to plan and verify it. */
export const ApprovedAction = z.strictObject({
  issue: Issue.pick({ id: true, severity: true, cause: true, evidence: true, affected: true }),
  fix: ServiceFix,
  /** The recommended action, if the reviewer chose this one instead. */
  overrides: ServiceFix.shape.action.optional(),
  probes: z.array(Probe).min(1).max(30),
});
export type ApprovedAction = z.infer<typeof ApprovedAction>;

/** The file that `mendgate services review` writes and `mendgate services apply` runs. `signature` is an HMAC of the other fields. */
export const ApprovedManifest = z.strictObject({
  schema: z.literal('mendgate.approved-actions/1'),
  at: Instant,
  by: z.string(),
  report: ReportId,
  actions: z.array(ApprovedAction).min(1),
  signature: z.string(),
});
export type ApprovedManifest = z.infer<typeof ApprovedManifest>;

/** Asks for a plan for one action of an approved manifest. `manifestHash` is the SHA-256 of that file. */
export const ServiceFixRequest = ApprovedAction.extend({ report: ReportId, manifestHash: z.hash('sha256') });
export type ServiceFixRequest = z.infer<typeof ServiceFixRequest>;
nameSchema({ ServiceFixRequest }, 'A reviewed fix from a probe report.');

/** Where a fix runs. `opened` is false if the fix had been submitted before. */
export const ServiceFixResponse = z.strictObject({
  incident: z.string(),
  remediation: z.string(),
  opened: z.boolean(),
});
nameSchema({ ServiceFixResponse }, 'The incident in which a fix runs.');

/** Lists the issues to review: those without a decision, then the deferred ones. */
export const listOpenIssues = ({ issues }: ProbeReport, review: Review): Issue[] => [
  ...issues.filter(({ id }) => review[id] === undefined),
  ...issues.filter(({ id }) => review[id]?.verdict === 'deferred'),
];
