import type { Instant } from '../../../../contracts/common/time.ts';
import type { Node } from '../../../../contracts/kubernetes/cluster.ts';
import { ageSeconds, findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import { formatCondition } from '../../../evidence/format.ts';

type Condition = NonNullable<NonNullable<Node['status']>['conditions']>[number];
/** The reason why a node cannot run pods. */
export interface NotReadyReason {
  /** The failing component according to the kubelet, or `unreachable` if the kubelet does not report. */
  cause: 'unreachable' | 'runtime' | 'network-plugin' | 'other';
  /** The condition, formatted as evidence. */
  message: string;
}

/** Long enough for a kubelet to restart and report again. */
const graceSeconds = 60;
/** A new node is NotReady until the network plugin has been pulled and started. */
const joiningSeconds = 300;

const runtimeError = /container runtime (?:is down|status check)|\bPLEG is not healthy|runtime service|rpc error/i;
const networkError = /network ?(?:plugin )?(?:is )?not ?ready|\bcni\b|NetworkReady=false/i;

/** Classifies why a node is not ready. Returns undefined if it is ready, still joining or within the grace period. */
export function getNotReadyReason({ metadata, status }: Node, at: Instant): NotReadyReason | undefined {
  const ready = findCondition(status?.conditions, 'Ready');
  const age = ageSeconds(metadata.creationTimestamp, at);
  const isNew = age !== undefined && age < joiningSeconds;
  if (ready === undefined || ready.status === 'True') {
    const unavailable = findCondition(status?.conditions, 'NetworkUnavailable');
    if (unavailable?.status !== 'True' || isNew || isInGracePeriod(unavailable, at)) return undefined;
    return { cause: 'network-plugin', message: formatCondition(unavailable) };
  }
  const summary = formatCondition(ready);
  // The node controller has already applied its own grace period. A kubelet that has stopped reporting is not joining.
  const isJoining = isNew && ready.reason !== 'NodeStatusUnknown';
  if (ready.status === 'Unknown') return isJoining ? undefined : { cause: 'unreachable', message: summary };
  if (isNew || isInGracePeriod(ready, at)) return undefined;
  const message = ready.message ?? '';
  if (runtimeError.test(message)) return { cause: 'runtime', message: summary };
  return { cause: networkError.test(message) ? 'network-plugin' : 'other', message: summary };
}

const isInGracePeriod = (condition: Condition, at: Instant): boolean =>
  (ageSeconds(condition.lastTransitionTime, at) ?? Number.POSITIVE_INFINITY) < graceSeconds;
