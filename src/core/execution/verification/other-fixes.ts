// An incident can have two faults, each with its own plan.

import { formatResource, type Resource } from '../../../contracts/common/resource.ts';
import { findView } from '../../evidence/cluster/workloads/workload-view.ts';
import { incidentPartition, keys, prefixes } from '../../platform/store/keys.ts';
import { loadItem, loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { isSameObject } from '../executors/kubernetes/client.ts';
import { listAffected, listPlanObjects } from './kubernetes/subjects.ts';
import { createSymptomReader } from './symptoms/evidence.ts';
import { hasReadyPods } from './symptoms/observe.ts';
import type { CheckContext, Observation } from './verifier.ts';

/**
 * Finds the incident's other unfinished fixes, and the workloads that fail while they wait for one of those.
 *
 * @returns `isOwn` is false for such a workload and its pods. Their alerts and symptoms say nothing about this plan.
 */
export async function checkOtherFixes(
  context: CheckContext,
): Promise<Pick<Observation, 'otherFix' | 'otherFault'> & { isOwn(resource: Resource | undefined): boolean }> {
  const { store } = context.ports;
  const { tenant, incident, remediation, plan, cluster } = context.proposal;
  const others = (
    await loadItems(store, schemas.remediation, incidentPartition(tenant, incident), prefixes.remediation)
  )
    .map(({ value }) => value)
    .filter(({ id, outcome }) => id !== remediation && outcome === 'pending');
  const proposals = await Promise.all(
    others.map(({ proposal }) => loadItem(store, schemas.proposal, keys.proposal(tenant, incident, proposal))),
  );
  const own = [...listPlanObjects(plan), ...listAffected(plan)];
  const failing: Resource[] = [];
  for (const object of proposals.flatMap((item) => (item && cluster ? listPlanObjects(item.value.plan) : []))) {
    if (object.namespace === undefined || own.some((item) => isSameObject(item, object))) continue;
    const view = await createSymptomReader(context).evaluate(object.namespace, (state) => findView(state, object));
    if (view !== undefined && !hasReadyPods(view)) failing.push(object);
  }
  const isBlocked = others.some(({ blockedSince }) => blockedSince !== undefined);
  return {
    otherFix: others.length === 0 ? undefined : isBlocked ? 'blocked' : 'pending',
    otherFault: failing[0] && `${formatResource(failing[0])} still fails, and has a plan of its own`,
    isOwn: (resource) =>
      resource === undefined ||
      own.some((object) => isPartOf(resource, object)) ||
      !failing.some((object) => isPartOf(resource, object)),
  };
}

/** An alert rarely states the kind of its workload, and may name one of its pods. */
const isPartOf = ({ kind, namespace, name }: Resource, workload: Resource): boolean =>
  namespace === workload.namespace &&
  (name === workload.name || (kind === 'Pod' && name.startsWith(`${workload.name}-`)));
