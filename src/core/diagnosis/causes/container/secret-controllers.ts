import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { listConfigReferences } from '../../../evidence/cluster/configuration/references.ts';
import { buildLogQueries } from '../../../evidence/cluster/pods/pod-state.ts';
import { findOperators, isWorkloadDown } from '../../../evidence/cluster/workloads/operators.ts';
import { findLastGoodRevision } from '../../../evidence/cluster/workloads/revisions.ts';
import { getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { type Evidence, toTarget } from '../../../evidence/finding.ts';
import { findLogLine } from '../../../evidence/logs/search.ts';
import { listPodsWithLogs } from '../../../evidence/logs/workload-signals.ts';
import type { ClusterState } from '../../../evidence/types.ts';

/**
 * Finds Secret controllers (such as External Secrets or cert-manager) that are down or log errors about a Secret.
 * Returns none if only the new revision references the Secret, since a wrong name is then more likely.
 */
export function findFailingSecretControllers(
  cluster: ClusterState,
  view: WorkloadView,
  secret: string,
): { targets: Target[]; evidence: Evidence[] } {
  const lastGood = findLastGoodRevision(view.earlier);
  const isNew = lastGood !== undefined && !listConfigReferences(lastGood.template).some(({ name }) => name === secret);
  const controllers = isNew ? [] : findOperators(cluster, 'secrets');
  const errors = new Map(controllers.map((controller) => [controller, findSecretError(cluster, controller, secret)]));
  return {
    targets: controllers
      .filter((controller) => errors.get(controller) !== undefined || isWorkloadDown(cluster, controller))
      .map(toTarget),
    evidence: [...errors.values()].flatMap((line) => line ?? []),
  };
}

/** Finds an error in the controller's logs that mentions the Secret. */
function findSecretError(cluster: ClusterState, controller: KubeObject, secret: string): Evidence | undefined {
  const lookup = getWorkloadView(cluster, controller);
  const pods = lookup.is === 'found' ? listPodsWithLogs(cluster, lookup.view) : [];
  const queries = pods.flatMap((pod) => buildLogQueries(pod, true));
  const match = findLogLine(cluster, queries, secret, /(?<error>error|fail|denied|could not|unable)/i);
  return (
    match && { from: match.from, message: `${controller.metadata.name} failed to create the Secret: ${match.line}` }
  );
}
