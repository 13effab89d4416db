import * as z from 'zod';
import { ReleaseRef } from '../changes/suspect.ts';
import { Resource } from '../common/resource.ts';
import { Instant } from '../common/time.ts';

/** The most releases in each list. */
export const maxEarlierReleases = 100;

/** What a later diagnosis learns from an incident's verified recovery. */
const VerifiedRecovery = z.strictObject({
  /** When the window of the verification began. */
  since: Instant,
  /** The workloads that were healthy throughout that window. */
  workloads: z.array(Resource).max(100),
  /** The releases that the incident's findings have blamed so far. */
  blamed: z.array(ReleaseRef).max(maxEarlierReleases),
});

/** What an incident's earlier investigations have shown. Its present alerts and logs may no longer show that. */
export const EarlierResults = z.strictObject({
  /** When the incident was opened. It is absent in the first diagnosis. */
  openedAt: Instant.optional(),
  /** The releases that were seen at work before the failure began. */
  healthyReleases: z.array(ReleaseRef).max(maxEarlierReleases),
  /** The latest recovery, if the incident has had one. */
  recovery: VerifiedRecovery.optional(),
});
export type EarlierResults = z.infer<typeof EarlierResults>;
