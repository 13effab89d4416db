// Finds the work that succeeds since a fix. It tells more than an indicator that lags or that may be noise.
import type { Resource } from '../../../../contracts/common/resource.ts';
import type { Indicator } from '../../../../contracts/remediation/verification.ts';
import { isSameObject } from '../../executors/kubernetes/client.ts';
import { isBad, selectBefore, selectSince } from '../timeline.ts';

/** Finds an indicator that is good, and has seen work succeed since the fix: work that had failed, or that of `workload`. */
export const findSucceedingWork = (indicators: readonly Indicator[], workload?: Resource): Indicator | undefined =>
  indicators.find(({ isWork, relation, resource, measurements }) => {
    const after = selectSince(measurements, 0);
    const hasSucceeded = after.at(-1)?.is === 'good' && after.some(({ is, total }) => is === 'good' && total !== 0);
    const isOwn = resource !== undefined && workload !== undefined && isSameObject(resource, workload);
    const hadFailed = relation === 'affected' && selectBefore(measurements).some(isBad);
    return isWork === true && hasSucceeded && (isOwn || hadFailed);
  });

/** Finds such an indicator among those that do not lag: counted requests and probes. */
export const findSucceedingRequests = (indicators: readonly Indicator[], workload?: Resource): Indicator | undefined =>
  findSucceedingWork(
    indicators.filter(({ kind }) => kind === 'requests' || kind === 'check'),
    workload,
  );
