import * as z from 'zod';
import { Resource } from '../common/resource.ts';
import { Probe } from './manifest.ts';

const Score = z.number().min(0).max(1);

/** Limits and thresholds of service probes. */
export const ProbeSettings = z.strictObject({
  /** The time limit of a probe, unless its manifest has one. */
  timeoutSeconds: z.number().positive().max(120),
  confidence: z
    .strictObject({
      /** The lowest score of a fix with high confidence. */
      high: Score,
      /** The lowest score of a fix with medium confidence. */
      medium: Score,
    })
    .refine(({ high, medium }) => high >= medium, 'high must not be below medium'),
  /** How many consecutive runs of a scheduled manifest must fail before an incident opens. */
  failureThreshold: z.int().min(1).max(60),
  /** How long a server keeps runs, reports and screenshots. */
  retentionDays: z.int().min(1).max(365),
  /** Probes that must also pass before any plan for the target counts as recovered. */
  verify: z
    .array(
      z.strictObject({
        /** The `kind`, `namespace` and `name` of the resource. */
        target: Resource,
        /** Limits the entry to one cluster. */
        cluster: z.string().optional(),
        /** Probes, written as in a [service manifest](../guides/service-probes.md). */
        probes: z.array(Probe).min(1).max(20),
      }),
    )
    .max(200),
});
export type ProbeSettings = z.infer<typeof ProbeSettings>;
