// Guards against a rule that guesses: a similar name can be another workload's code, credentials or data.

import type { PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { isTrusted, type ValueSource } from '../../../../contracts/remediation/value-source.ts';
import type { Identity } from '../../../evidence/cluster/configuration/identities.ts';
import { findOtherOwner, hasIdentity, listIdentities } from '../../../evidence/cluster/configuration/identities.ts';
import { isEvidentTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { listWorkedTemplates } from '../../workloads/workload.ts';
import type { WorkloadChange } from '../effect.ts';
import { refuse, type SafetyRule } from '../rule.ts';

/** A rule finds values with these sources in the cluster, so nobody has chosen them for this workload. */
const isInferred = (source: ValueSource): boolean => isTrusted(source) && source !== 'history' && source !== 'runbook';

/**
 * Refuses an image, Secret, ConfigMap, ServiceAccount or PVC that a rule gives to a workload, unless it is from the
 * workload's own history, or corrects an evident typo and no other workload uses it as its own.
 */
export const source: SafetyRule = {
  id: 'source',
  check: (effect) =>
    effect.workloads.flatMap((change) =>
      listAdded(change.before.spec.template, change.after.spec.template).flatMap((identity) => {
        const { source } =
          effect.effects.find(
            ({ resource, field }) =>
              toTargetKey(resource) === toObjectKey(change.workload.object) &&
              field?.after === (identity.key ?? identity.name),
          ) ?? {};
        const problem = source && isInferred(source) && findProblem(effect.cluster, change, identity, source);
        return problem ? refuse(`${formatIdentity(identity)} ${problem}: choose the value yourself`) : [];
      }),
    ),
};

/** Lists the identities that only `after` has. The keys of a new object are left out. */
const listAdded = (before: PodTemplate, after: PodTemplate): Identity[] =>
  listIdentities(after).filter(
    (item) =>
      !hasIdentity(before, item) && (item.key === undefined || hasIdentity(before, { ...item, key: undefined })),
  );

function findProblem(
  cluster: ClusterState,
  { name, workload, after, earlier }: WorkloadChange,
  identity: Identity,
  source: ValueSource,
): string | undefined {
  if (earlier.some(({ template }) => hasIdentity(template, identity))) return undefined;
  const owner = identity.key === undefined ? findOtherOwner(cluster, workload.object, identity) : undefined;
  if (owner !== undefined) return `belongs to ${owner}`;
  const replaced = listAdded(after.spec.template, workload.template).find(
    (item) => item.kind === identity.kind && isMisspelling(item, identity),
  );
  if (source !== 'typo' || replaced === undefined)
    return `is not from the history of ${name}, and corrects no evident typo`;
  return listWorkedTemplates(cluster, workload).some((template) => hasIdentity(template, replaced))
    ? `would replace ${replaced.key ?? replaced.name}, which ${name} has run with, so that was deleted and is not misspelled`
    : undefined;
}

/** Another registry or repository path belongs to someone else, however similar it is. */
function isMisspelling(written: Identity, intended: Identity): boolean {
  const getPath = ({ name }: Identity) => name.slice(0, name.lastIndexOf('/') + 1);
  const [from, to] =
    written.key === undefined ? [written.name, intended.name] : [written.key, intended.key ?? intended.name];
  return getPath(written) === getPath(intended) && isEvidentTypo(from, to);
}

const formatIdentity = ({ kind, name, key }: Identity): string =>
  `${key === undefined ? '' : `key ${key} of `}${kind} ${name}`;
