// The workloads that an operator runs for a custom resource. They follow that resource, so a fix changes it and not them.

import { isKnownBuiltInKind, isKnownKind, nameKindOf } from '../../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import type { ClusterState } from '../../types.ts';
import { listWorkloadSummaries } from '../network/services.ts';
import { listCustomWorkloads } from './custom-workloads.ts';
import { getController } from './ownership.ts';

/** Whether an operator makes an object from a custom resource. */
export function isOperatedBy(object: KubeObject, { kind, namespace, name }: Target): boolean {
  const { metadata } = object;
  if (isKnownKind(kind) || (namespace ?? metadata.namespace) !== metadata.namespace) return false;
  // A workload that is inferred from its pods has the name of their owner.
  const owner = isKnownBuiltInKind(object.kind) ? getController(object) : { ...object, name: metadata.name };
  return owner?.name === name && nameKindOf({ apiVersion: String(owner.apiVersion), kind: owner.kind }) === kind;
}

/** Lists the workloads that an operator runs for a custom resource. Those of a cluster-scoped one are looked for in `namespace`. */
export function listOperatedWorkloads(cluster: ClusterState, owner: Target, namespace?: string): KubeObject[] {
  if (isKnownKind(owner.kind)) return [];
  const scope = owner.namespace ?? namespace;
  const workloads = listWorkloadSummaries(cluster, scope).map(({ object }) => object);
  return [...workloads, ...listCustomWorkloads(cluster, scope)].filter((object) => isOperatedBy(object, owner));
}
