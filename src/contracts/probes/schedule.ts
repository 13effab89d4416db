import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { ServiceManifest, ServiceName } from './manifest.ts';
import { Issue, ProbeReport, ProbeStatus, ReportId } from './report.ts';

/** A manifest on the server. Without an interval, it runs only on request and opens no incidents. */
export const StoredManifest = z.strictObject({
  source: z.string(),
  manifest: ServiceManifest,
  intervalMinutes: z.int().min(1).max(1440).nullable(),
  updatedAt: Instant,
  updatedBy: z.string(),
});
export type StoredManifest = z.infer<typeof StoredManifest>;
nameSchema({ StoredManifest }, 'A service manifest and its schedule.');

/** How badly a service fails, least first. Each level has its own alert, so a warning cannot hide an outage. */
export const FailureLevel = z.enum(['warning', 'degraded', 'failed']);
export type FailureLevel = z.infer<typeof FailureLevel>;

/** A service that has been the cause of an issue. */
export const ServiceFailure = z.strictObject({
  service: ServiceName,
  level: FailureLevel,
  /** The types of the probes that failed. Recovery is not known while one of them cannot run. */
  probeTypes: z.array(z.string()),
  since: Instant,
  runs: z.int(),
  isFiring: z.boolean(),
});
export type ServiceFailure = z.infer<typeof ServiceFailure>;

/** What is kept between the runs of a manifest. It outlives the manifest until its reports are deleted. */
export const ScheduleState = z.strictObject({
  manifest: ServiceName,
  /** When the latest run was requested. */
  requestedAt: Instant,
  /** The run that is queued or in progress. */
  running: ReportId.optional(),
  /** The latest completed basic run, and a digest of its statuses and issues. */
  latest: z.strictObject({ id: ReportId, digest: z.string() }).optional(),
  failures: z.array(ServiceFailure),
  /** Scheduled runs that found nothing new and still have their files, oldest first. */
  repeats: z.array(ReportId),
});
export type ScheduleState = z.infer<typeof ScheduleState>;

/** One run of a manifest. Its report has the same ID. */
export const ProbeRunRecord = z.strictObject({
  id: ReportId,
  manifest: ServiceName,
  at: Instant,
  /** Absent for a scheduled run. */
  requestedBy: z.string().optional(),
  /** Set for an enhanced run, which shares the files of this basic run and takes its status from its `Enhancement`. */
  baseReport: ReportId.optional(),
  /** Set for a basic run whose files an enhanced run needs. */
  isShared: z.literal(true).optional(),
  status: z.enum(['pending', 'completed', 'failed']),
  error: z.string().optional(),
  summary: ProbeReport.shape.summary.optional(),
  /** `latencyMs` is that of the slowest network probe that got an answer. */
  services: z.array(z.strictObject({ name: ServiceName, status: ProbeStatus, latencyMs: z.number().optional() })),
  /** The report and its attachments. Empty once they have been deleted. */
  files: z.array(z.string()),
});
export type ProbeRunRecord = z.infer<typeof ProbeRunRecord>;
nameSchema({ ProbeRunRecord }, 'One run of a service manifest.');

/** What an LLM adds to a report. It is stored apart, so that code with LLM access cannot change a probe result. */
export const Enhancement = z.discriminatedUnion('status', [
  z.strictObject({ status: z.literal('failed'), error: z.string() }),
  z.strictObject({
    status: z.literal('completed'),
    enhanced: ProbeReport.shape.enhanced,
    additions: z.array(
      Issue.pick({ id: true, hypothesis: true, fixes: true }).extend({
        evidence: z.array(Issue.shape.evidence.element),
      }),
    ),
  }),
]);
export type Enhancement = z.infer<typeof Enhancement>;

/** A message on the probe queue. Without `run`, it only deletes what has expired. */
export const ProbeJob = z.strictObject({ tenant: z.string(), manifest: ServiceName, run: ReportId.optional() });

/** A message on the LLM queue that asks for an enhanced run. */
export const EnhancementJob = ProbeJob.extend({ kind: z.literal('probe-report'), run: ReportId });

/** Probe incidents have this prefix and the name of their manifest in place of a cluster. */
export const manifestLocationPrefix = 'services:';

/** The secrets that probes may read on AWS are `probe-secret.NAME` and `probe-browser`. */
export const probeSecretPrefix = 'probe-';
