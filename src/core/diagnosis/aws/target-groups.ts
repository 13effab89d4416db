import type { AwsEvidence } from '../../../contracts/aws/evidence.ts';
import type { AwsStateOf } from '../../../contracts/aws/resources.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import { findServerErrors } from '../../evidence/aws/server-errors.ts';
import { type AwsView, findAwsView, getLatest, isViewOf } from '../../evidence/aws/view.ts';
import { loadBalancerCauses } from '../causes/aws/load-balancers.ts';
import { toAwsResource } from './links.ts';

type TargetGroup = AwsView<AwsStateOf<'targetGroup'>>;

/** Whether a target group has unhealthy targets, none, or more 5xx responses than usual. */
export const isGroupFailing = (view: AwsView): boolean =>
  loadBalancerCauses.some((rule) => rule.detect(view)) || findServerErrors(view) !== undefined;

/**
 * Lists the target groups whose backends may explain an alarm, most likely first: the failing ones or, if there are none,
 * the slowest one that has targets. The other groups of a load balancer serve other applications.
 */
export function listSuspectGroups(aws: AwsEvidence, at: Instant): TargetGroup[] {
  const groups = aws.resources
    .map(({ ref }) => findAwsView({ aws, at }, toAwsResource(aws, ref)))
    .filter((view) => isViewOf(view, 'targetGroup'));
  const sortBy = (views: TargetGroup[], measure: (view: TargetGroup) => number | undefined) =>
    views.sort((a, b) => (measure(b) ?? 0) - (measure(a) ?? 0));
  const failing = groups.filter(isGroupFailing);
  if (failing.length > 0) return sortBy(failing, (view) => findServerErrors(view)?.perMinute);
  const used = groups.filter(({ state }) => state.targets.length > 0);
  // A Network Load Balancer measures no requests, so any of its groups can be the slow one.
  if (used.some(({ state }) => state.loadBalancer?.startsWith('net/'))) return used;
  return sortBy(used, (view) => getLatest(view, 'TargetResponseTime')).slice(0, 1);
}
