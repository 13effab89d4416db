import { type Container, Deployment, type KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import type { ActionRefusal } from './action.ts';
import { findResourceManager } from './resource-manager.ts';

/**
 * Finds the target workload and checks that it can be patched. Only Deployments are supported: a StatefulSet does not
 * replace a pod that never became ready, so patching its template is not enough.
 */
export function findPatchableWorkload(
  target: Target,
  objects: readonly KubeObject[],
): { workload: Deployment } | ActionRefusal {
  const label = `${target.kind} ${target.namespace ?? ''}/${target.name}`;
  if (target.kind !== 'Deployment')
    return { refused: `${label} is not a Deployment, the only supported kind: fix it manually` };
  const found = objects.find(
    ({ kind, metadata }) =>
      kind === target.kind && metadata.name === target.name && metadata.namespace === target.namespace,
  );
  if (found === undefined) return { refused: `${label} no longer exists: diagnose again` };
  const workload = Deployment.safeParse(found);
  if (!workload.success) return { refused: `${label} cannot be parsed as a Deployment: inspect it manually` };
  if (workload.data.metadata.deletionTimestamp) return { refused: `${label} is being deleted` };
  const manager = findResourceManager(workload.data);
  if (manager?.reverts)
    return { refused: `${label} is managed by ${manager.name}, which would revert the change: make it at the source` };
  // A paused Deployment would not roll out the change, and verification would wrongly report that it failed.
  if (workload.data.spec.paused === true)
    return { refused: `the rollout of ${label} is paused, so no pod would get the change: resume it first` };
  return { workload: workload.data };
}

/** Finds a container or init container in the pod template and returns it with its path. */
export function findTemplateContainer(
  workload: Deployment,
  name: string,
): { container: Container; keys: (string | number)[] } | ActionRefusal {
  for (const list of ['containers', 'initContainers'] as const) {
    const index = workload.spec.template.spec[list]?.findIndex((container) => container.name === name) ?? -1;
    const container = workload.spec.template.spec[list]?.[index];
    if (container !== undefined) return { container, keys: ['spec', 'template', 'spec', list, index] };
  }
  return {
    refused: `the pod template of ${workload.metadata.name} has no container ${name}: if it is injected, change the injector's configuration; otherwise diagnose again`,
  };
}
