// Changes that give a workload someone else's code, credentials or data.

import type { PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { getRepository } from '../../../../shared/kubernetes/image.ts';
import { listValues } from '../../../evidence/changes/fields.ts';
import { findOtherOwner, type Identity, listIdentities } from '../../../evidence/cluster/configuration/identities.ts';
import type { PlanEffect, WorkloadChange } from '../effect.ts';
import { adviseAgainst, type Objection, type SafetyRule, warn } from '../rule.ts';

/** Another tag of an image, or another key of a Secret, is the same identity. */
const formatIdentity = ({ kind, name }: Identity): string =>
  kind === 'image' ? `image repository ${getRepository(name)}` : `${kind} ${name}`;

const listUsers = ({ spec }: PodTemplate): unknown[] =>
  [...listValues(spec).values()]
    .filter(({ schema }) => schema.endsWith('securityContext.runAsUser'))
    .map(({ value }) => value);

function checkWorkload({ cluster, isFromOwnHistory }: PlanEffect, change: WorkloadChange): Objection[] {
  const { name, workload, after, current, earlier, pods } = change;
  const history = [workload.template, ...[current, ...earlier].flatMap((item) => item?.template ?? []), ...pods];
  const own = new Set(history.flatMap(listIdentities).map(formatIdentity));
  const identities = listIdentities(after.spec.template)
    .filter((item) => item.kind !== 'ConfigMap' && item.key === undefined && !own.has(formatIdentity(item)))
    .flatMap((item) => {
      const message = `${name} has never used ${formatIdentity(item)}`;
      const isShared = item.kind === 'ServiceAccount' && item.name === 'default';
      const owner = isShared ? undefined : findOtherOwner(cluster, workload.object, item);
      if (isFromOwnHistory) return owner === undefined ? [] : warn(`${formatIdentity(item)} is also used by ${owner}`);
      return owner === undefined ? warn(message) : adviseAgainst(`${message}, which belongs to ${owner}`);
    });
  const users = listUsers(after.spec.template)
    .filter((user) => !isFromOwnHistory && !history.flatMap(listUsers).includes(user))
    .flatMap((user) => (user === 0 ? adviseAgainst : warn)(`${name} has never been set to run as user ${user}`));
  return [...identities, ...users];
}

/** Objects to an image repository, ServiceAccount, Secret, PVC or user that is not in the workload's own history. */
export const identity: SafetyRule = {
  id: 'identity',
  check: (effect) => effect.workloads.flatMap((change) => checkWorkload(effect, change)),
};
