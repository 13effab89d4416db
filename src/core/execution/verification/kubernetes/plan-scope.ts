import { isAwsResource } from '../../../../contracts/common/resource.ts';
import { getRuleCause, isRuleCause, type UserRule } from '../../../../contracts/diagnosis/user-rules.ts';
import type { Plan } from '../../../../contracts/remediation/plan.ts';
import { listRemovedPods } from '../../../actions/safety/effects/effects.ts';
import { listRuleQueries } from '../../../diagnosis/causes/user-rules/evaluate.ts';
import type { ReadScope } from '../../../diagnosis/collect/state-reader.ts';
import { findSubject, listPreconditionQueries } from '../../../diagnosis/revalidate.ts';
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

/** Returns what the checks of a plan may read, and the user's rules that its preconditions refer to. */
export async function loadPlanScope({ ports, proposal }: CheckContext): Promise<ReadScope & { rules: UserRule[] }> {
  const { plan, tenant } = proposal;
  const causes = plan.preconditions.map(({ cause }) => cause);
  const stored = causes.some(isRuleCause) ? (await ports.settings.read(tenant, 'rules')).value.rules : [];
  const rules = stored.filter((rule) => causes.includes(getRuleCause(rule)));
  return {
    rules,
    namespace: getPlanNamespace(plan),
    logsOf: [...listPlanObjects(plan), ...listAffected(plan)].filter((object) => !isAwsResource(object)),
    // A diagnosis reads dependencies in other namespaces. Without those, its finding would seem to have changed or ended.
    mayFollow: isVisibleToProject(ports.store, proposal, requireCluster(proposal)),
    listQueries: (cluster) =>
      plan.preconditions.flatMap((precondition) => {
        if (!isRuleCause(precondition.cause)) return listPreconditionQueries(precondition, cluster);
        const found = findSubject(cluster, precondition.object);
        return found.is === 'found' ? listRuleQueries(cluster, rules, [found.object]) : [];
      }),
  };
}
