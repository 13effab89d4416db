import type { KubeObject, PodTemplate } from '../../contracts/kubernetes/core.ts';
import type { SourcedCall } from '../../contracts/remediation/plan.ts';
import type { ValueSource, ValueSources } from '../../contracts/remediation/value-source.ts';
import type { Write } from '../actions/action.ts';
import { applyChanges } from '../actions/edit.ts';
import { flattenValues } from '../actions/safety/fields.ts';
import { getRevisions, listWorkedTemplates, type Workload } from '../actions/workloads/workload.ts';
import {
  findOtherOwner,
  hasIdentity,
  type Identity,
  listIdentities,
} from '../evidence/cluster/configuration/identities.ts';
import { isEvidentTypo } from '../evidence/cluster/configuration/typos.ts';
import { normalizeWorkload } from '../evidence/cluster/workloads/normalize.ts';
import type { ClusterState } from '../evidence/types.ts';

/**
 * Checks where each image, Secret, ConfigMap, ServiceAccount and PVC that a plan gives to a workload comes from. It must
 * be the workload's own history, a human, or an evident typo whose correction no other workload uses as its own. This
 * compares the pod template before and after the writes, so it holds for every action.
 *
 * @param sources - The source of each parameter of `call`.
 * @returns Why the plan is refused, or undefined.
 */
export function checkSources(
  writes: readonly Write[],
  call: SourcedCall,
  sources: ValueSources,
  cluster: ClusterState,
): string | undefined {
  for (const write of writes) {
    const workload = write.verb === 'patch' ? readWorkload(write.object) : undefined;
    const after = workload && write.verb === 'patch' && readWorkload(applyChanges(write.object, write.changes));
    if (!workload || !after) continue;
    for (const identity of listAdded(workload.template, after.template)) {
      const param = Object.keys(call.params).find((name) =>
        [...flattenValues(call.params[name]).values()].includes(identity.key ?? identity.name),
      );
      const source = (param && sources[param]) || call.source;
      const problem = findProblem(cluster, workload, after.template, identity, source);
      if (problem !== undefined)
        return `${formatIdentity(identity)} ${problem}: enter the value yourself, or fix it manually`;
    }
  }
  return undefined;
}

function readWorkload(object: KubeObject): Workload | undefined {
  const parsed = normalizeWorkload(object);
  return 'reason' in parsed ? undefined : { object, normalized: parsed.value, template: parsed.value.spec.template };
}

/** Lists the identities that only `after` has. The keys of a new object are left out. */
const listAdded = (before: PodTemplate, after: PodTemplate): Identity[] =>
  listIdentities(after).filter(
    (item) =>
      !hasIdentity(before, item) && (item.key === undefined || hasIdentity(before, { ...item, key: undefined })),
  );

function findProblem(
  cluster: ClusterState,
  workload: Workload,
  after: PodTemplate,
  identity: Identity,
  source: ValueSource,
): string | undefined {
  // A human activated the runbook. History includes earlier fixes, which the cluster does not show.
  if (source === 'human' || source === 'runbook' || source === 'history') return undefined;
  if (getRevisions(cluster, workload).earlier.some(({ template }) => hasIdentity(template, identity))) return undefined;
  const owner = identity.key === undefined ? findOtherOwner(cluster, workload.object, identity) : undefined;
  if (owner !== undefined) return `belongs to ${owner}`;
  // A submitted plan names its own values, and only an approver can let it run.
  if (source === 'submitter') return undefined;
  const { name } = workload.object.metadata;
  const replaced = listAdded(after, workload.template).find(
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
