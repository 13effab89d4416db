import { isAwsResource } from '../../../../../contracts/common/resource.ts';
import type { ReadScope } from '../../../../diagnosis/collect/state-reader.ts';
import { listPreconditionQueries } from '../../../../diagnosis/revalidate.ts';
import { requireCluster } from '../../../../platform/access/tenancy/clusters.ts';
import { isVisibleToProject } from '../../../../platform/access/tenancy/projects.ts';
import type { CheckContext } from '../../context.ts';
import { getPlanNamespace, listAffected, listPlanObjects } from './subjects.ts';

/** Returns what the checks of a plan may read. */
export function getPlanScope({ ports, proposal }: CheckContext): ReadScope {
  const { plan } = proposal;
  return {
    namespace: getPlanNamespace(plan),
    logsOf: [...listPlanObjects(plan), ...listAffected(plan)].filter((object) => !isAwsResource(object)),
    // A diagnosis reads dependencies in other namespaces. Without those, its finding would seem to have changed or ended.
    mayFollow: isVisibleToProject(ports.store, proposal, requireCluster(proposal)),
    listQueries: (cluster) =>
      plan.preconditions.flatMap((precondition) => listPreconditionQueries(precondition, cluster)),
  };
}
