import * as z from 'zod';
import { Resource } from '../common/resource.ts';
import { Probe } from './manifest.ts';
import { RequestQueries } from './request-queries.ts';

const Score = z.number().min(0).max(1);
const requestKinds = ['Workload', 'Deployment', 'StatefulSet', 'DaemonSet', 'Rollout', 'Service'];

/** The probes and queries by which a target's fixes are verified. */
export const VerifyEntry = z
  .strictObject({
    /** The `kind`, `namespace` and `name` of the resource. */
    target: Resource,
    /** Limits the entry to one cluster. */
    cluster: z.string().optional(),
    /** Probes that must pass after a fix, written as in a [service manifest](../guides/service-probes.md). */
    probes: z.array(Probe).max(20).default([]),
    /** [Your own queries](../guides/request-queries.md) for its requests, in place of the metrics that Mendgate recognizes. */
    requests: RequestQueries.optional(),
  })
  .refine(({ probes, requests }) => probes.length > 0 || requests !== undefined, 'must have probes or requests')
  .refine(
    ({ target, requests }) => !requests || (target.namespace !== undefined && requestKinds.includes(target.kind)),
    `requests need a target with a namespace, and one of these kinds: ${requestKinds.join(', ')}`,
  );
export type VerifyEntry = z.infer<typeof VerifyEntry>;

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
  /** What success is for a workload or service. Mendgate verifies its fixes by that. */
  verify: z.array(VerifyEntry).max(200),
});
export type ProbeSettings = z.infer<typeof ProbeSettings>;

/** Returns the settings with other queries for a target, or with none for null. The target's probes stay. */
export function setRequestQueries(
  settings: ProbeSettings,
  { cluster, target, requests }: Pick<VerifyEntry, 'cluster' | 'target'> & { requests: RequestQueries | null },
): ProbeSettings {
  const isSame = (entry: VerifyEntry) =>
    entry.cluster === cluster && entry.target.namespace === target.namespace && entry.target.name === target.name;
  const others = settings.verify
    .map((entry) => (isSame(entry) ? { ...entry, requests: undefined } : entry))
    .filter((entry) => entry.probes.length > 0 || entry.requests);
  return { ...settings, verify: requests ? [...others, { target, cluster, probes: [], requests }] : others };
}
