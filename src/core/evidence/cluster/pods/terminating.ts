// Pods that still exist although their deletion has begun.

import type { Instant } from '../../../../contracts/common/time.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { formatDuration } from '../../../../views/common/time.ts';
import { ageSeconds } from './pod-state.ts';

/** Measured from `deletionTimestamp`, which already includes the grace period. */
const overdueSeconds = 120;

/** Whether a pod still exists well after the deadline of its deletion. */
export const isStuckTerminating = ({ metadata }: Pod, at: Instant): boolean =>
  (ageSeconds(metadata.deletionTimestamp, at) ?? 0) > overdueSeconds;

/** Says for how long a pod has been terminating, without its name. */
export function describeTermination({ metadata }: Pod, at: Instant): string {
  const grace = Number(metadata.deletionGracePeriodSeconds) || 0;
  return `has been terminating for ${formatDuration((ageSeconds(metadata.deletionTimestamp, at) ?? 0) + grace)}`;
}
