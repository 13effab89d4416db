// Tells a release whose requests hang from one that no longer gets any. A metric counts neither.

import type { Indicator } from '../../../../contracts/remediation/verification.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { findDependencyPath } from '../../../evidence/graph/dependency-path.ts';
import { getServingObject, listUpstreamCallers } from '../../../evidence/metrics/serving-workloads.ts';
import { isSameObject } from '../../executors/kubernetes/client.ts';
import { selectSince, sumTotals } from '../timeline.ts';
import { inspect, type Round } from './round.ts';
import { hasReadyPods, listReadyPods } from './workloads.ts';

/**
 * Makes the silence of a release's routes a failure if no other request to it is counted, and nothing else explains that.
 *
 * @param silent - From a metric that goes on reporting the workload. A log can also fall silent because it was turned off.
 * @param counted - The requests of all metrics. A route or a metric that was renamed shows there.
 */
export async function blameSilence(round: Round, silent: Indicator, counted: readonly Indicator[]): Promise<Indicator> {
  const { resource, measurements } = silent;
  const others = round.subject.release?.others;
  if (others === undefined || resource === undefined) return silent;
  const answers = counted
    .filter((item) => item.resource && isSameObject(item.resource, resource))
    .flatMap((item) => selectSince(item.measurements, measurements[0]?.from ?? 0));
  if (sumTotals(answers) > 0) return silent;

  const mayHaveOtherCause = await inspect(round, resource, (cluster, view) => {
    if (view === undefined || listReadyPods(view).length === 0) return true;
    const reached = findDependencyPath(cluster, [getServingObject(cluster, view)]);
    // Not every call is known, so any other release in the namespace may be that of a caller.
    const mayBeCallers = others.filter(
      (other) => other.namespace === resource.namespace && !reached.has(toTargetKey(other)),
    );
    return mayBeCallers.length > 0 || !listUpstreamCallers(cluster, view).every(hasReadyPods);
  });
  return mayHaveOtherCause ? silent : { ...silent, measurements: measurements.map((item) => ({ ...item, is: 'bad' })) };
}
