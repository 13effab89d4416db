import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { addSeconds, Instant, secondsBetween } from '../common/time.ts';
import { formatObjectRef, KubeObject, type ObjectRef, OtherKind } from '../kubernetes/core.ts';
import { Change, DeployedCode } from './change.ts';
import { DetectionSettings } from './detection.ts';

const text = z.string();

export const HistorySettings = z.strictObject({
  /** If false, nothing new is recorded. */
  enabled: z.boolean(),
  /** The time between scheduled reads. On AWS it is rounded to whole minutes, and is at least one. */
  intervalSeconds: z.int().min(5).max(3600),
  /** How long recorded changes are kept. */
  retentionDays: z.int().min(1).max(365),
  detection: DetectionSettings,
  releases: z
    .strictObject({
      /** Gives [each release a verdict](../concepts/verification.md#releases), and opens an incident for one that is worse. */
      enabled: z.boolean(),
    })
    .default({ enabled: true }),
});
export type HistorySettings = z.infer<typeof HistorySettings>;
nameSchema({ HistorySettings }, 'What the change history records, how often and for how long.');

/** A period in which changes may be missing. Omitted fields do not limit it: without `kind`, it covers all kinds. */
export const HistoryGap = z.strictObject({
  from: Instant,
  to: Instant,
  namespace: text.optional(),
  kind: text.optional(),
  name: text.optional(),
  reason: text,
});
export type HistoryGap = z.infer<typeof HistoryGap>;
nameSchema({ HistoryGap }, 'A period in which changes may be missing from the history.');

/** Each costs a request, and is kept with the evidence. */
const maxChangedObjects = 20;

/** Lists the objects that changed last, of the kinds that Mendgate does not know. A change whose values are withheld does not count. */
export function listChangedOtherKinds(changes: readonly Change[]): ObjectRef[] {
  const refs = changes
    .filter(({ diff, manifest }) => diff ?? manifest)
    .toSorted((a, b) => secondsBetween(a.at, b.at))
    .flatMap(({ object: { kind: name, ...object } }) => {
      const kind = OtherKind.safeParse(name).data;
      return kind ? { kind, ...(object.namespace && { namespace: object.namespace }), name: object.name } : [];
    });
  return [...new Map(refs.map((ref) => [formatObjectRef(ref), ref])).values()].slice(0, maxChangedObjects);
}

/** A change in the store. `cluster` is the cluster's ID, or `aws:REGION`. */
export const StoredChange = z.strictObject({ tenant: text, cluster: text, id: text, change: Change });
/** A gap that has ended, or whose end is known. */
export const StoredGap = z.strictObject({ tenant: text, cluster: text, id: text, gap: HistoryGap });

/** How far a cluster has been recorded. Read times are when the read began. */
export const Recording = z.strictObject({
  tenant: text,
  cluster: text,
  /** The settings at the latest read. */
  intervalSeconds: z.int(),
  retentionDays: z.int(),
  /** The connected namespaces, if not all. */
  namespaces: z.array(text).optional(),
  /** The first and the latest read of the whole cluster. */
  since: Instant.optional(),
  readAt: Instant.optional(),
  /** Later reads of single namespaces. The empty name stands for the cluster-scoped kinds. */
  partialReads: z.array(z.strictObject({ namespace: text, at: Instant })),
  openGaps: z.array(HistoryGap.omit({ to: true })),
  /** When the latest scheduled read began, whether or not it succeeded. */
  scheduledAt: Instant.optional(),
  /** Set from the start of a scheduled read until one succeeds. `reason` is that of the latest failure. */
  unread: z.strictObject({ since: Instant, reason: text }).optional(),
  /** Set while a read is in progress. */
  leaseUntil: Instant.optional(),
});
export type Recording = z.infer<typeof Recording>;

/** Whether more time has passed since a read than a slow or missed one explains. */
export const isOverdue = ({ intervalSeconds }: Recording, readAt: Instant, now: Instant): boolean =>
  now > addSeconds(readAt, 3 * Math.max(60, intervalSeconds));

/** `updating` means that enough replicas are ready, but a rollout has not finished. */
export const WorkloadHealth = z.enum(['healthy', 'updating', 'unhealthy']);
export type WorkloadHealth = z.infer<typeof WorkloadHealth>;

/** The number of changes in the hour that ends at `until`. */
const ChangeCount = z.strictObject({ until: Instant, count: z.int() });
export type ChangeCount = z.infer<typeof ChangeCount>;

/** The objects of one kind in one namespace at the latest read. An object is fetched only if its version differs. */
export const ObjectVersions = z.strictObject({
  namespace: text,
  /** The name of the kind. */
  type: text,
  objects: z.array(
    z.strictObject({
      name: text,
      version: text,
      health: WorkloadHealth.optional(),
      /** Set if it was unavailable shortly before the read. Until then, its ready pods do not show that it is healthy. */
      steadyAt: Instant.optional(),
      changes: ChangeCount.optional(),
      /** When an AWS resource was last compared. */
      readAt: Instant.optional(),
    }),
  ),
  changes: ChangeCount.optional(),
});
export type ObjectVersions = z.infer<typeof ObjectVersions>;

/** The latest desired state of an object, redacted. The next version is compared with it. */
export const Baseline = z.strictObject({
  uid: text.optional(),
  /** Identifies the key of the pseudonyms. */
  keyId: text,
  state: KubeObject,
  /** Parts that `state` lacks because they are binary or too large, with a keyed hash of each. */
  omitted: z.array(z.strictObject({ path: z.array(text), hash: text })),
  /** For an AWS resource: when it was first seen in this state. */
  readAt: Instant.optional(),
});
export type Baseline = z.infer<typeof Baseline>;

/** How many deployments were reported for each namespace of a project on one UTC day (`YYYY-MM-DD`). */
export const DeploymentUsage = z.strictObject({ day: text, counts: z.record(text, z.int()) });
export type DeploymentUsage = z.infer<typeof DeploymentUsage>;

/** A reported deployment of other code than the workload had before. */
export const DeployedRelease = DeployedCode.extend({ workload: text, at: Instant });
export type DeployedRelease = z.infer<typeof DeployedRelease>;

/** The latest releases in a namespace, newest first. They outlive its changes, because the previous one can be months old. */
export const LatestDeployments = z.strictObject({ items: z.array(DeployedRelease) });
