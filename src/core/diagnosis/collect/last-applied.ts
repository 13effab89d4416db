import type { Change, FieldDiff } from '../../../contracts/changes/change.ts';
import { isRecord, parseJson } from '../../../contracts/common/json.ts';
import { type Instant, parseInstant, secondsBetween } from '../../../contracts/common/time.ts';
import { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../shared/kubernetes/quantity.ts';
import { diffObjects } from '../../evidence/changes/diff.ts';
import { toTarget } from '../../evidence/finding.ts';
import { asRecord } from '../../evidence/state/parse.ts';

const annotation = 'kubectl.kubernetes.io/last-applied-configuration';
const comparedKinds = /^(?:Deployment|StatefulSet|DaemonSet|CronJob|Service|ConfigMap|Ingress|NetworkPolicy)$/;
/** More differences mean that another tool has taken the object over. */
const maxFields = 12;
const recentSeconds = 24 * 3600;
const message = 'differs from its last applied configuration';

/** Whether the earlier values of a change were read from an annotation, and never observed in the cluster. */
export const isFromLastApplied = (change: Change): boolean => change.message === message;

/**
 * Finds the edits that were made to an object since it was last applied with `kubectl apply`. Added fields are left out,
 * because they cannot be told from defaults.
 *
 * @param sanitize - Redacts an object.
 */
export function compareWithLastApplied(
  object: KubeObject,
  now: Instant,
  sanitize: (object: KubeObject) => KubeObject,
): Change | undefined {
  const applied = comparedKinds.test(object.kind) ? parse(object.metadata.annotations?.[annotation]) : undefined;
  const toBody = ({ spec, data }: KubeObject) => ({ spec, data });
  if (applied === undefined || includes(toBody(object), toBody(applied))) return undefined;
  const diff = diffObjects(toBody(sanitize(applied)), toBody(sanitize(object))).filter(isEdit);
  if (diff.length === 0 || diff.length > maxFields) return undefined;
  // No edit is later than the last write. A dump often has no `managedFields`.
  const writes = [object.metadata.managedFields ?? []]
    .flat()
    .map(asRecord)
    .filter(({ subresource }) => subresource !== 'status');
  const at = writes
    .flatMap(({ time }) => parseInstant(time) ?? [])
    .sort()
    .at(-1);
  const notBefore = at === undefined ? parseInstant(object.metadata.creationTimestamp) : undefined;
  if ((at ?? notBefore) === undefined || secondsBetween(at ?? now, now) > recentSeconds) return undefined;
  return { type: 'updated', object: toTarget(object), at: at ?? now, ...(notBefore && { notBefore }), message, diff };
}

function parse(text: string | undefined): KubeObject | undefined {
  try {
    return text === undefined ? undefined : KubeObject.safeParse(parseJson(text)).data;
  } catch {
    return undefined;
  }
}

/** Revisions show which templates have really run. An autoscaler sets the replicas, but never to 0. */
const isEdit = ({ path, before, after }: FieldDiff): boolean =>
  before !== undefined &&
  !path.includes('template') &&
  !includes(after, before) &&
  (path.at(-1) !== 'replicas' || after === 0);

/** Whether a stored value is an applied one, to which the API server adds defaults and of which it drops empty parts. */
function includes(stored: unknown, applied: unknown): boolean {
  if (Array.isArray(applied)) {
    const items: unknown[] = Array.isArray(stored) ? stored : [];
    return items.length === applied.length && applied.every((item, index) => includes(items[index], item));
  }
  if (isRecord(applied))
    return Object.entries(applied).every(([key, value]) => includes(isRecord(stored) ? stored[key] : undefined, value));
  if (stored === applied || applied === null || applied === undefined) return true;
  if (stored === undefined) return !applied;
  const quantity = parseQuantity(String(applied));
  return quantity !== undefined && quantity === parseQuantity(String(stored));
}
