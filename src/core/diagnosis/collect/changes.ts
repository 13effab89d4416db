import * as z from 'zod';
import type { Change } from '../../../contracts/changes/change.ts';
import { isOwnManager } from '../../../contracts/changes/change.ts';
import { type Instant, parseInstant, secondsBetween } from '../../../contracts/common/time.ts';
import { type EvidenceQuery, formatQuery, type RecordedQuery } from '../../../contracts/diagnosis/cluster-state.ts';
import { formatObjectRef, type KubeObject } from '../../../contracts/kubernetes/core.ts';
import { readWrittenFields } from '../../../shared/kubernetes/field-managers.ts';

/** Source: Kubernetes API, ManagedFieldsEntry v1 of meta/v1. */
const ManagedFieldsEntry = z.looseObject({
  manager: z.string().optional(),
  time: z.string().optional(),
  subresource: z.string().optional(),
  fieldsV1: z.record(z.string(), z.unknown()).optional(),
});
type Fields = Record<string, unknown>;

/** Older changes are unlikely to have caused the incident. */
const recentSeconds = 24 * 3600;
/** Writes this soon after creation count as part of the creation. */
const creationWindowSeconds = 5;
/** A manager that owns more fields probably applied the whole object, so its fields do not show what changed. */
const maxFields = 12;
const maxDepth = 16;
/** At the first server-side apply, the API server assigns the existing fields to this manager. It has changed nothing. */
const placeholderManager = 'before-first-apply';

/** Kinds that controllers update continuously. */
const controllerManagedKinds = new Set([
  ...[
    'Pod',
    'ReplicaSet',
    'ControllerRevision',
    'Event',
    'EndpointSlice',
    'Lease',
    'Node',
    'PodMetrics',
    'NodeMetrics',
  ],
  ...['Job', 'PersistentVolume'],
]);
const configurationFields = new Set([
  'spec',
  'data',
  'binaryData',
  'stringData',
  'rules',
  'webhooks',
  'subjects',
  'roleRef',
  'value',
]);

/**
 * Extracts the past day's changes from an object's `managedFields`: one per field manager, at the time of its last
 * write.
 */
export function extractChanges(object: KubeObject, now: Instant): Change[] {
  const { managedFields, namespace, name, creationTimestamp } = object.metadata;
  if (!Array.isArray(managedFields) || controllerManagedKinds.has(object.kind)) return [];
  const createdAt = parseInstant(creationTimestamp);
  return managedFields.flatMap((entry): Change[] => {
    const parsed = ManagedFieldsEntry.safeParse(entry);
    const at = parseInstant(parsed.data?.time);
    if (!parsed.success || at === undefined || parsed.data.subresource === 'status') return [];
    if (secondsBetween(at, now) > recentSeconds || parsed.data.manager === placeholderManager) return [];
    const fields = listFieldPaths((readWrittenFields(parsed.data.fieldsV1) ?? {}) as Fields).filter((path) =>
      configurationFields.has(path.split(/[.[]/)[0] ?? ''),
    );
    if (fields.length === 0) return [];
    const isNew = createdAt !== undefined && secondsBetween(createdAt, at) <= creationWindowSeconds;
    const by = parsed.data.manager?.slice(0, 128);
    return [
      {
        at,
        ...(by !== undefined && { by }),
        object: { kind: object.kind, name, ...(namespace !== undefined && { namespace }) },
        message: isNew ? 'created' : 'changed',
        ...(!isNew && fields.length <= maxFields && { fields }),
      },
    ];
  });
}

/** Lists leaf paths. For example, `f:containers` > `k:{"name":"app"}` > `f:image` becomes `containers[app].image`. */
function listFieldPaths(fields: Fields, prefix = '', depth = 0): string[] {
  if (depth > maxDepth) return [];
  const paths: string[] = [];
  for (const [key, inner] of Object.entries(fields)) {
    const segment = toPathSegment(key);
    if (segment === undefined) continue;
    const path = segment.startsWith('[') || prefix === '' ? `${prefix}${segment}` : `${prefix}.${segment}`;
    const childPaths =
      typeof inner === 'object' && inner !== null ? listFieldPaths(inner as Fields, path, depth + 1) : [];
    paths.push(...(childPaths.length > 0 ? childPaths : [path]));
    if (paths.length > maxFields) return paths.slice(0, maxFields + 1);
  }
  return paths;
}

function toPathSegment(key: string): string | undefined {
  const value = key.slice(2, 202);
  if (key.startsWith('f:')) return value;
  const match = /^k:\{"[\w-]{1,60}":("?)([^"{}]{1,200})\1[,}]/.exec(key.slice(0, 400));
  return match === null ? undefined : `[${match[2]}]`;
}

/** A platform-wide release can produce far more changes than are useful. */
const maxChanges = 500;
const noHistory = 'There is no recorded history.';

/**
 * Merges changes extracted from objects with those from the history and signal sources, keeping the newest. An object
 * with a recorded change needs no extracted ones, except for a fix and its rollback that came between two reads.
 */
export function mergeChanges(
  reads: readonly RecordedQuery[],
  extracted: readonly Change[],
  namespace: string | undefined,
): RecordedQuery[] {
  const query: EvidenceQuery = { verb: 'signals', of: 'changes', ...(namespace !== undefined && { namespace }) };
  const existing = reads.find((read) => formatQuery(read.query) === formatQuery(query));
  const previous = existing?.result;
  const reported = previous?.is === 'changes' ? previous.items : [];
  if (extracted.length + reported.length === 0) return [...reads];
  const recorded = new Set(reported.filter(({ type }) => type).map(({ object }) => formatObjectRef(object)));
  const isRecorded = ({ object, by }: Change) =>
    recorded.has(formatObjectRef(object)) &&
    (!isOwnManager(by) ||
      reported.some((item) => item.by === by && formatObjectRef(item.object) === formatObjectRef(object)));
  const guesses = extracted.filter((change) => !isRecorded(change));
  const all = [...reported, ...guesses]
    .map((change) => ({ change, key: `${change.at} ${JSON.stringify(change)}` }))
    .sort((a, b) => (a.key < b.key ? 1 : a.key > b.key ? -1 : 0))
    .map(({ change }) => change);
  const reason =
    previous?.is === 'changes' ? previous.incomplete : previous?.is === 'unknown' ? previous.reason : noHistory;
  const incomplete = reason ?? (all.length > maxChanges ? `Only the latest ${maxChanges} are listed.` : undefined);
  const cause = previous && 'cause' in previous ? previous.cause : undefined;
  const items = all.slice(0, maxChanges);
  return [
    ...reads.filter((read) => read !== existing),
    {
      query,
      result: { is: 'changes', items, ...(incomplete !== undefined && { incomplete }), ...(cause && { cause }) },
    },
  ];
}
