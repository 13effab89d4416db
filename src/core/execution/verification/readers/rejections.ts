// Measures the requests that a released service rejects as its client's mistake. A renamed route shows only there.

import type { Resource } from '../../../../contracts/common/resource.ts';
import { type Indicator, type Measurement, rejectionsPrefix } from '../../../../contracts/remediation/verification.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { measureRequests, type RequestCount } from '../slots.ts';
import { count, isBad, selectBefore } from '../timeline.ts';
import { findIndicator, type Round, recordPeriods } from './round.ts';

/** Clients always cause some rejections, so at least this share counts as usual. */
const minUsualShare = 0.025;

/** What counts the requests. */
interface Source extends Pick<Indicator, 'id' | 'stepSeconds'> {
  resource: Resource;
  /** Set while one of its callers has a release too, which may be what sends wrong requests. */
  hasReleasedCaller?: boolean;
}

/**
 * Continues the indicator of rejected requests. There is none unless requests were counted before the release.
 *
 * @param counts - All requests of each slot, with those that were rejected as `failed`.
 */
export function measureRejections(round: Round, source: Source, counts: readonly RequestCount[]): Indicator[] {
  const { resource, stepSeconds, hasReleasedCaller } = source;
  const id = `${rejectionsPrefix}${source.id}`;
  const earlier = findIndicator(round, id)?.measurements ?? measureRequests([], counts, { usualShare: 0 });
  const usual = count(selectBefore(earlier));
  if (usual.total === 0) return [];
  const label = formatResource(resource);
  function explain(item: Measurement): Measurement {
    const { from, to, value = 0 } = item;
    const message = `${label} rejects ${Math.round(100 * value)} % of its requests, such as with a 4xx status`;
    return hasReleasedCaller && from >= 0 ? { from, to, is: 'pending', message } : { ...item, message };
  }
  const usualShare = Math.max(minUsualShare, usual.failed / usual.total);
  const measured = measureRequests([], counts, { usualShare }).map((item) => (isBad(item) ? explain(item) : item));
  const timing = stepSeconds !== undefined && { stepSeconds, lagSeconds: stepSeconds };
  const name = `the requests that ${label} rejects`;
  return [recordPeriods(round, { id, name, resource, kind: 'requests', ...timing }, measured)];
}
