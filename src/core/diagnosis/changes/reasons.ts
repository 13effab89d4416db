// What links a change to a failure, other than being recent and nearby. Without such a reason, it is only context.
import { type FieldDiff, formatFieldPath } from '../../../contracts/changes/change.ts';
import type { BlameReason } from '../../../contracts/changes/suspect.ts';
import { listContainers } from '../../evidence/cluster/pods/pod-state.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Difference } from './differences.ts';
import type { Failure } from './failures.ts';
import { hasWord } from './field-weight.ts';

/** What is observed about one changed field, or a created or deleted object, at one part of a dependency path. */
export interface Signs {
  isDangling: boolean;
  isNamed: boolean;
  isFailing: boolean;
  isRouting: boolean;
  isAtOnset: boolean;
  /** It worked for a while before the failure began. */
  hasServed: boolean;
  /** A rule or the errors point to another part of the path. */
  isExplainedElsewhere: boolean;
}

/** Returns the strongest reason to blame a change. */
export function findReason(signs: Signs): BlameReason | undefined {
  if (signs.isDangling) return 'dangling';
  if (signs.isNamed) return 'named';
  if (signs.hasServed) return undefined;
  if (signs.isFailing) return 'failing';
  if (signs.isExplainedElsewhere) return undefined;
  if (signs.isRouting) return 'routing';
  return signs.isAtOnset ? 'onset' : undefined;
}

/** Whether a field replaced a working address of a workload with that of a Service that does not exist. */
export function breaksAddress(cluster: ClusterState, { target }: Difference, field: FieldDiff, { view }: Failure) {
  const has = (value: unknown, host: string) => hasWord(JSON.stringify(value ?? '').toLowerCase(), host);
  return getDependencyEdges(cluster, view.object).some(
    ({ address: { host }, destination, definedIn }) =>
      destination.to === 'missing' &&
      toObjectKey(definedIn) === toTargetKey(target) &&
      Boolean(field.before) &&
      has(field.after, host) &&
      !has(field.before, host),
  );
}

/** The kinds that decide whether a request reaches a pod. */
export const routingKinds: readonly string[] = ['Service', 'Ingress', 'HTTPRoute', 'NetworkPolicy'];

/** Whether a field can cause this failure after it has worked: memory takes time to fill, and a probe to kill. */
export function canActLate({ path }: FieldDiff, { view, shows }: Failure): boolean {
  const isOutOfMemory = view.pods
    .flatMap(listContainers)
    .some(({ status }) => (status.state?.terminated ?? status.lastState?.terminated)?.reason === 'OOMKilled');
  return isOutOfMemory || (shows === 'pods' && /Probe\b|\.limits\b|\.sizeLimit\b/.test(formatFieldPath(path)));
}
