// Changes that something else in the cluster would undo or override.

import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { joinPath, listValueChanges, listValues, toFieldId } from '../../../evidence/changes/fields.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import {
  findVerticalAutoscaler,
  verticalAutoscalerAdvice,
} from '../../../evidence/cluster/pods/vertical-autoscaler.ts';
import {
  describeSourceOfChange,
  findProbableManager,
  findResourceManager,
} from '../../../evidence/cluster/resource-manager.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { findAutoscaler } from '../../workloads/rollouts.ts';
import { isPodOf } from '../../workloads/workload.ts';
import { findObject, type ObjectChange, type WorkloadChange } from '../effect.ts';
import { doubt, type Objection, refuse, type SafetyRule, warn } from '../rule.ts';

/** Controllers do not set a restart's annotation, a pause, a Job's suspension or a node's cordon, so they leave them alone. */
const changesDesiredState = ({ before, after }: ObjectChange): boolean =>
  before.kind !== 'Node' &&
  listValueChanges(before, after).some(
    ({ path }) =>
      !(before.kind === 'Job' && joinPath(path) === 'spec.suspend') &&
      !/^spec\.paused$|\.annotations$|kubernetes\.io\/restartedAt$/.test(joinPath(path)),
  );

const operator: SafetyRule = {
  id: 'operator',
  check({ plan, cluster, objects }) {
    // A plan without steps asks for values, which is pointless if its target cannot be changed.
    const changed =
      plan.steps.length === 0
        ? findObject(cluster, plan.target)
        : objects.filter(changesDesiredState).map(({ before }) => before);
    return changed.flatMap((object) => {
      const manager = findResourceManager(object);
      const probable = manager === undefined ? findProbableManager(object) : undefined;
      if (probable !== undefined)
        return warn(
          `${formatResource(toTarget(object))} is marked as managed by ${probable}, which may undo the change`,
        );
      if (!manager?.reverts || manager.isGitOps) return [];
      return refuse(
        `${formatResource(toTarget(object))} is managed by ${manager.name}, which would revert the change: ${describeSourceOfChange(manager)}`,
      );
    });
  },
};

const autoscaler: SafetyRule = {
  id: 'autoscaler',
  check: ({ cluster, workloads }) =>
    workloads.flatMap(({ workload, before, after }) => {
      if (before.spec.replicas === after.spec.replicas) return [];
      const { metadata } = findAutoscaler(cluster, toTarget(workload.object)) ?? {};
      const keda = metadata?.ownerReferences?.find(({ kind }) => kind === 'ScaledObject');
      if (keda) return refuse(`KEDA's ScaledObject ${keda.name} would undo the change: change its limits instead`);
      // Unlike KEDA, a HorizontalPodAutoscaler is inactive while its target has no replicas.
      if (metadata === undefined || before.spec.replicas === 0 || after.spec.replicas === 0) return [];
      return refuse(`HorizontalPodAutoscaler ${metadata.name} would undo the change: change its limits instead`);
    }),
};

const admission: SafetyRule = {
  id: 'admission',
  check: ({ workloads }) =>
    workloads.flatMap((change) =>
      listAdmittedPods(change).flatMap((pod) =>
        change.containers.flatMap((container) => checkAdmittedContainer(pod, container)),
      ),
    ),
};

/** Lists the pods that were created from the present template, so that any difference comes from admission. */
function listAdmittedPods({ workload, pods, current }: WorkloadChange): Pod[] {
  const isPresent = listValueChanges(current?.template.spec, workload.template.spec).length === 0;
  return pods.filter((pod) =>
    current === undefined
      ? findVerticalAutoscaler(pod) !== undefined
      : isPresent && isPodOf(pod, current, workload.object),
  );
}

function checkAdmittedContainer(pod: Pod, { before, after }: WorkloadChange['containers'][number]): Objection[] {
  const running = listValues(findContainer(pod, before.name));
  const changed = listValueChanges(before, after);
  // Defaulting fills in what a template omits, and gives way once the template has a value.
  const overridden = changed.filter(({ path, before: value }) => {
    const actual = running.get(toFieldId(path))?.value;
    if (value === undefined || actual === undefined) return false;
    return path[0] === 'resources' ? parseQuantity(actual) !== parseQuantity(value) : !isJsonEqual(actual, value);
  });
  const limit = overridden.find(({ path }) => joinPath(path).startsWith('resources.limits.'));
  const path = (limit ?? overridden[0])?.path;
  if (path === undefined) return [];
  const field = `${joinPath(path)} of container ${before.name}`;
  const isIneffective = limit !== undefined || overridden.length === changed.length;
  const name = path[0] === 'resources' ? findVerticalAutoscaler(pod) : undefined;
  if (name !== undefined)
    return (isIneffective ? refuse : warn)(
      `VerticalPodAutoscaler ${name} overrides ${field} in new pods: ${verticalAutoscalerAdvice}`,
    );
  // A webhook that redirects images to a mirror keeps the tag.
  return (isIneffective && path[0] !== 'image' ? doubt : warn)(
    `${field} differs between the template and its pods, so an admission webhook would probably override the change`,
  );
}

/** The rules about changes that would not last. */
export const overrideRules = [operator, autoscaler, admission];
