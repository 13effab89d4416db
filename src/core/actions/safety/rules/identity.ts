// Changes that give a workload someone else's code, credentials or data.

import type { PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { getRepository } from '../../../../contracts/kubernetes/image.ts';
import { findOtherOwner, type Identity, listIdentities } from '../../../evidence/cluster/configuration/identities.ts';
import { listItems } from '../../workloads/workload.ts';
import type { PlanEffect, WorkloadChange } from '../effect.ts';
import { flattenValues, listValueChanges } from '../fields.ts';
import { type Objection, refuseUnlessChosen, type SafetyRule, warn } from '../rule.ts';

/** Another tag of an image, or another key of a Secret, is the same identity. */
const formatIdentity = ({ kind, name }: Identity): string =>
  kind === 'image' ? `image repository ${getRepository(name)}` : `${kind} ${name}`;

const listUsers = ({ spec }: PodTemplate): unknown[] =>
  [...flattenValues(spec)].filter(([path]) => path.endsWith('securityContext.runAsUser')).map(([, user]) => user);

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
      return owner === undefined ? warn(message) : refuseUnlessChosen(`${message}, which belongs to ${owner}`);
    });
  const users = listUsers(after.spec.template)
    .filter((user) => !isFromOwnHistory && !history.flatMap(listUsers).includes(user))
    .flatMap((user) => (user === 0 ? refuseUnlessChosen : warn)(`${name} has never been set to run as user ${user}`));
  return [...identities, ...users];
}

/** Points out every change to how a workload uses a Secret: a reference, or where its volume is mounted. */
function flagSecretUse({ name, workload, after }: WorkloadChange): Objection[] {
  const { spec } = after.spec.template;
  const volumes = listItems(spec.volumes).filter(({ secret, projected }) => secret ?? projected);
  const isSecretUse = (path: string) =>
    /\b(?:secret(?:Key)?Ref|secret|imagePullSecrets)\./.test(path) ||
    volumes.some((volume) => path.includes(`.volumeMounts.${volume.name}.`));
  return listValueChanges(workload.template.spec, spec)
    .filter(({ path }) => isSecretUse(path))
    .flatMap(({ path }) => warn(`this changes how ${name} uses a Secret, in ${path}`));
}

/**
 * Objects to an image repository, ServiceAccount, Secret, PVC or user that is not in the workload's own history. Planning
 * has already refused one without an acceptable source.
 */
export const identity: SafetyRule = {
  id: 'identity',
  check: (effect) =>
    effect.workloads.flatMap((change) => [
      ...checkWorkload(effect, change),
      ...(effect.plan.origin === 'llm' ? flagSecretUse(change) : []),
    ]),
};
