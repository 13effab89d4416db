import * as z from 'zod';
import { ReleaseRef } from '../changes/suspect.ts';
import { Resource } from '../common/resource.ts';
import { Instant } from '../common/time.ts';
import { TemporaryChange } from '../remediation/temporary-change.ts';

/** The most releases in each list. */
export const maxEarlierReleases = 100;
/** The most workloads with another fault. */
export const maxOtherFaults = 20;

/** What a later diagnosis learns from an incident's verified recovery. */
const VerifiedRecovery = z.strictObject({
  /** When the window of the verification began. */
  since: Instant,
  /** The workloads that were healthy throughout that window. */
  workloads: z.array(Resource).max(100),
  /** The releases that the incident's findings have blamed so far. */
  blamed: z.array(ReleaseRef).max(maxEarlierReleases),
});

/** A fix that has helped in this or another incident, and that a deployment could take back. */
export const TemporaryFix = z.strictObject({
  incident: z.string(),
  /** The title of that incident's alert, the causes that were found, and the resources that they were on or affected. */
  alert: z.string(),
  causes: z.array(z.string()),
  resources: z.array(Resource),
  changes: z.array(TemporaryChange.pick({ resource: true, fields: true, since: true, stopgap: true })),
});
export type TemporaryFix = z.infer<typeof TemporaryFix>;

/** What an incident's earlier investigations have shown. Its present alerts and logs may no longer show that. */
export const EarlierResults = z.strictObject({
  /** When the incident was opened. It is absent in the first diagnosis. */
  openedAt: Instant.optional(),
  /** The releases that were seen at work before the failure began. */
  healthyReleases: z.array(ReleaseRef).max(maxEarlierReleases),
  /** The latest recovery, if the incident has had one. */
  recovery: VerifiedRecovery.optional(),
  /** The fixes in the same place that are temporary, or were until recently. The latest is first. */
  temporaryFixes: z.array(TemporaryFix).optional(),
  /** The workloads that still failed after a fix that was not for them. They need not have an alert. */
  otherFaults: z.array(Resource).max(maxOtherFaults).optional(),
});
export type EarlierResults = z.infer<typeof EarlierResults>;
