// Fields that the API server lets nobody change. Their object has to be deleted and created again.

import { isKnownKind } from '../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { formatFieldPath } from '../../../views/changes/change.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { diffObjects } from '../../evidence/changes/diff.ts';
import { findResourceManager } from '../../evidence/cluster/resource-manager.ts';
import { isDeletingPvcs } from '../../evidence/cluster/storage/pvcs.ts';
import { toTarget } from '../../evidence/finding.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { type Omission, omit } from './support.ts';

/** Source: the update validation of each kind in Kubernetes 1.36. The dry run finds any others. */
const immutableFields: Partial<Record<string, RegExp>> = {
  Deployment: /^spec\.selector\b/,
  DaemonSet: /^spec\.selector\b/,
  StatefulSet: /^spec\.(?:selector|serviceName|podManagementPolicy|volumeClaimTemplates)\b/,
  Service: /^spec\.clusterIPs?\b/,
  EndpointSlice: /^addressType\b/,
  ResourceQuota: /^spec\.scope/,
  Node: /^(?:status|spec\.(?:podCIDRs?|providerID))\b/,
  RoleBinding: /^roleRef\b/,
  ClusterRoleBinding: /^roleRef\b/,
  IngressClass: /^spec\.controller\b/,
  PriorityClass: /^(?:value|preemptionPolicy)\b/,
  StorageClass: /^(?:provisioner|parameters|reclaimPolicy|volumeBindingMode)\b/,
};

function findImmutableField(before: KubeObject, after: KubeObject): string | undefined {
  const isFrozen = isKnownKind(before.kind) && before.immutable === true;
  const frozen = isFrozen ? /^(?!metadata\.)/ : immutableFields[before.kind];
  // A Service gets and loses its address with the type ExternalName.
  if (!frozen || [before, after].some(({ spec }) => asRecord(spec).type === 'ExternalName')) return undefined;
  return diffObjects(before, after)
    .map(({ path }) => formatFieldPath(path))
    .find((path) => frozen.test(path));
}

/** What makes a patch one that a user applies by replacing its object. It is empty for any other patch. */
export type Replacement = { isReplacement?: true; byUser?: { reason: string } };

/** Says how to get from one version of an object to another. It refuses a replacement that would lose something or not last. */
export function planReplacement(before: KubeObject, after: KubeObject): Replacement | Omission {
  const field = findImmutableField(before, after);
  if (field === undefined) return {};
  const problem = `${field} of ${formatResource(toTarget(before))} cannot be changed in place`;
  if (before.kind === 'Node') return omit(`${problem}: replace the machine`);
  if (findResourceManager(before)?.reverts) return omit(`${problem}: change it at the source, and replace the object`);
  if (isDeletingPvcs(before.spec, 'whenDeleted'))
    return omit(`${problem}, and its PVCs would be deleted with it: retain them, and replace the object`);
  return { isReplacement: true, byUser: { reason: `${field} can be changed only by replacing the object` } };
}
