import { isAwsResource } from '../../../../contracts/common/resource.ts';
import type { Plan } from '../../../../contracts/remediation/plan.ts';
import { listRemovedPods } from '../../../actions/safety/effects/effects.ts';
import type { ReadScope } from '../../../diagnosis/collect/state-reader.ts';
import { listPreconditionQueries } from '../../../diagnosis/revalidate.ts';
import { requireCluster } from '../../../platform/access/tenancy/clusters.ts';
import { isVisibleToProject } from '../../../platform/access/tenancy/projects.ts';
import type { CheckContext } from '../verifier.ts';
import { listAffected, listPlanObjects } from './subjects.ts';

/** Returns the plan's namespace, or undefined if it concerns several or its finding is cluster-scoped. */
export function getPlanNamespace(plan: Plan): string | undefined {
  const { namespace } = plan.preconditions[0]?.object ?? plan.target;
  const objects = [...listPlanObjects(plan), ...listRemovedPods(plan), ...listAffected(plan)];
  return objects.every((object) => (object.namespace ?? namespace) === namespace) ? namespace : undefined;
}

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
