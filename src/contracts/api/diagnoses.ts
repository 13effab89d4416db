import * as z from 'zod';
import { Instant } from '../common/time.ts';
import { Report } from '../diagnosis/report.ts';
import { pageSchema } from './common.ts';

/** A stored diagnosis as it appears in lists. */
export const ReportSummary = Report.omit({ diagnosis: true, omittedFindings: true }).extend({
  healthy: z.boolean(),
  findings: z.int(),
  /** The title and object of the highest-ranked finding. */
  topFinding: z.string().optional(),
});
export type ReportSummary = z.infer<typeof ReportSummary>;
/** A page of stored diagnoses, newest first. */
export const ReportList = pageSchema(ReportSummary);

/** The current status of a pod and its containers. */
export const PodSummary = z.strictObject({
  at: Instant,
  namespace: z.string(),
  name: z.string(),
  phase: z.string(),
  ready: z.boolean(),
  node: z.string().optional(),
  containers: z.array(
    z.strictObject({
      name: z.string(),
      image: z.string(),
      ready: z.boolean(),
      restarts: z.int(),
      state: z.string(),
      /** The reason that the container is waiting or has terminated. */
      message: z.string(),
    }),
  ),
});
export type PodSummary = z.infer<typeof PodSummary>;
