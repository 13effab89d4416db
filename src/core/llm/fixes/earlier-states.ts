// Turns the revision or change that a model names into parameters. No value comes from the model.

import { findResourceType } from '../../../contracts/aws/resource-types/registry.ts';
import type { Change, FieldDiff } from '../../../contracts/changes/change.ts';
import { revertActionIds } from '../../../contracts/changes/revert.ts';
import type { Suspect } from '../../../contracts/changes/suspect.ts';
import { copyAsJson } from '../../../contracts/common/json.ts';
import { isAwsResource } from '../../../contracts/common/resource.ts';
import type { ActionCall, Target } from '../../../contracts/remediation/plan.ts';
import { formatFieldPath } from '../../../views/changes/change.ts';
import { formatResource } from '../../../views/common/resource.ts';
import type { ActionRefusal } from '../../actions/action.ts';
import { findWorkload, getRevisions } from '../../actions/workloads/workload.ts';
import { toUndoCall } from '../../diagnosis/causes/changes/suspect-change.ts';
import { addCoupledFields } from '../../diagnosis/changes/coupled-fields.ts';
import { listDifferences } from '../../diagnosis/changes/differences.ts';
import { findAwsView } from '../../evidence/aws/view.ts';
import { toTargetKey } from '../../evidence/format.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { findChange, getChangeId } from '../investigation/reads/changes.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';
import { historyParams } from './catalog.ts';

interface Context {
  subject: InvestigationSubject;
  cluster: ClusterState;
  target: Target;
  confidence: number;
}
type Resolved = { params: ActionCall['params']; suspect?: Suspect } | ActionRefusal;

/** Resolves the valid parameters of a rollback, revert or recreation. */
export function resolveEarlierState(id: string, params: unknown, context: Context): Resolved {
  if (id === revertActionIds.revert) return resolveRevert(params, context);
  const { cluster, target, confidence } = context;
  if (id === revertActionIds.recreate) {
    const deletion = listOwnDifferences(context).findLast(({ manifest }) => manifest);
    if (deletion === undefined)
      return {
        refused: `no deletion of ${formatResource(target)} is recorded: create it with a command, or a ConfigMap with object.patch`,
      };
    return toCall({ object: target, confidence, at: deletion.at, by: deletion.by, manifest: deletion.manifest });
  }
  const { revision } = historyParams['workload.roll-back'].parse(params);
  const workload = findWorkload(context);
  if ('refused' in workload) return workload;
  const { earlier } = getRevisions(cluster, workload);
  const found = earlier.find(({ number }) => number === revision);
  const known = earlier.map(({ number }) => number).join(', ') || 'none';
  return found
    ? { params: { revision, replicaSet: found.replicaSet } }
    : { refused: `${target.name} has no earlier revision ${revision}; it has: ${known}` };
}

const listOwnDifferences = ({ cluster, target }: Context) =>
  listDifferences(cluster, target.namespace).filter((item) => toTargetKey(item.target) === toTargetKey(target));

/** Lists the recorded changes to the settings of an AWS resource itself. */
const listAwsChanges = ({ cluster, target }: Context): Change[] =>
  (findAwsView(cluster, target)?.changes ?? [])
    .map((change) => ({ ...change, object: change.object ?? target }))
    .filter(({ object, diff }) => diff !== undefined && toTargetKey(object) === toTargetKey(target));

function resolveRevert(params: unknown, context: Context): Resolved {
  const { change: id, fields: names } = historyParams[revertActionIds.revert].parse(params);
  const { subject, target, confidence } = context;
  const label = formatResource(target);
  const inAws = isAwsResource(target) ? listAwsChanges(context) : undefined;
  const named =
    id === undefined ? undefined : (inAws?.find((change) => getChangeId(change) === id) ?? findChange(subject, id));
  if (id !== undefined && (named === undefined || toTargetKey(named.object) !== toTargetKey(target)))
    return {
      refused: `${id} is not a recorded change of ${label}: leave out \`change\`, and name the paths in \`fields\``,
    };
  const changes =
    (named ? [named] : inAws)?.map((change) => ({ ...change, fields: change.diff ?? [] })) ??
    listOwnDifferences(context);
  const settings = findResourceType(target.kind)?.settings ?? {};
  const matches = changes.flatMap(({ at, by, fields }) => {
    const chosen = fields.filter(({ path }) => names?.some((name) => formatFieldPath(path).includes(name)) ?? true);
    // A detail is restored only with the setting that it belongs to.
    const toSetting = ({ path: [key] }: FieldDiff) => settings[String(key)]?.detailOf ?? key;
    const wholes = chosen
      .map(toSetting)
      .filter((key) => Object.values(settings).some(({ detailOf }) => detailOf === key));
    chosen.push(...fields.filter((field) => wholes.includes(toSetting(field))));
    return chosen.length === 0 ? [] : { at, by, fields: addCoupledFields(chosen, fields) };
  });
  const [match, other] = matches;
  if (match !== undefined && other === undefined) return toCall({ object: target, confidence, ...match });
  const paths = changes.flatMap(({ fields }) => fields.map(({ path }) => formatFieldPath(path))).slice(0, 20);
  if (paths.length === 0) return { refused: `no earlier values of ${label} are recorded: set the right value instead` };
  return {
    refused: `${matches.length} changes of ${label} match: name one in \`change\`, or its paths in \`fields\`. The changed paths are ${paths.join(', ')}`,
  };
}

function toCall(found: Suspect): Resolved {
  // The round trip drops undefined fields.
  const suspect: Suspect = copyAsJson(found);
  return { params: toUndoCall(suspect)?.params ?? {}, suspect };
}
