// How a plan relates to the changes that preceded the failure.

import { join } from 'shlex';
import type { ReleasePart } from '../../contracts/changes/revert.ts';
import {
  changeCause,
  type Intent,
  isRevertAction,
  type ReversedChange,
  restoresHistory,
} from '../../contracts/changes/revert.ts';
import { listBlamed, listParts, type Suspect } from '../../contracts/changes/suspect.ts';
import type { Resource } from '../../contracts/common/resource.ts';
import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { SourcedCall } from '../../contracts/remediation/plan.ts';
import type { ValueSource } from '../../contracts/remediation/value-source.ts';
import { isRestored } from '../../contracts/remediation/value-source.ts';
import type { ActionDraft, Write } from '../actions/action.ts';
import { getWrittenObject } from '../actions/sequence.ts';
import { findSuspect } from '../diagnosis/causes/changes/suspect-change.ts';
import { needsSymptom } from '../diagnosis/causes/registry.ts';
import { quote } from '../diagnosis/changes/added-text.ts';
import { getField } from '../evidence/changes/revert.ts';
import { toObjectKey, toTargetKey } from '../evidence/format.ts';
import { asRecord } from '../evidence/state/parse.ts';
import type { ClusterState } from '../evidence/types.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { listMitigations, loadsNewerConfiguration, raisesMemory } from './mitigation.ts';

/** Whether some write replaces a value that a release set, or creates what it deleted. */
export const overwrites = (writes: readonly Write[], { object, fields = [] }: ReleasePart): boolean =>
  writes.some((write) => {
    if (toObjectKey(write.object) !== toTargetKey(object)) return false;
    if (write.verb !== 'patch') return true;
    const after = getWrittenObject(write);
    return fields.some(({ path }) => !isJsonEqual(getField(write.object, path), getField(after, path)));
  });

/** Describes the change that a draft reverses, whatever its action. Returns undefined if it reverses none. */
export function describeReversal(
  analysis: AnalysisResult,
  call: SourcedCall,
  { writes, omitted = [] }: ActionDraft,
  undone = findSuspect(analysis, call),
): ReversedChange | undefined {
  const suspect = undone ?? analysis.suspects?.find((item) => listParts(item).some((part) => overwrites(writes, part)));
  const objects = writes.flatMap(({ verb, object }) => (verb === 'patch' || verb === 'create' ? object : []));
  const main = describeReasons(objects, suspect) || (suspect?.statedReason ?? '');
  const further = suspect?.furtherReasons?.filter((text) => !main.includes(text)) ?? [];
  const reason = [main, ...further].filter(Boolean).join('; ');
  // Without a history, only the annotation shows that someone meant to stop or release a workload.
  const mayReverse = isRestored(call.source) || call.id === 'workload.scale' || call.id === 'rollout.resume';
  if (suspect === undefined && !(mayReverse && reason)) return undefined;
  const { by, at, revision, stack, commits, intent = findStoppedWithReason(objects) } = suspect ?? {};
  const isWhole = restoresHistory(call.id) || isRestored(call.source);
  // To raise a limit again, for example, is not to reverse the change that last raised it.
  const isOnlyOverwritten = suspect && !undone && !isWhole && isIncidental(suspect, writes);
  if (isOnlyOverwritten && !reason && !intent) return undefined;
  const left = [...(undone?.omitted ?? []), ...omitted];
  const release = isWhole && !suspect?.isPartial ? suspect : undefined;
  const command = release && formatGitRevert(release);
  const isLatestRelease = release && left.length === 0 && undoesLatestRelease(release, writes, undone !== undefined);
  return {
    ...(by && { by: quote(by) }),
    ...(at && { at }),
    ...(revision && { revision: quote(revision) }),
    ...(stack && { stack }),
    ...(reason && { reason }),
    ...(commits && { commits }),
    ...(intent && { intent }),
    ...(suspect?.blamedFields && { blamedFields: suspect.blamedFields }),
    ...(undone && !isRevertAction(call.id) && { isRevert: true }),
    ...(left.length > 0 && { omitted: left }),
    ...(isLatestRelease && { isLatestRelease }),
    ...(command && { command }),
    ...(command && suspect?.commit && { commit: suspect.commit }),
    ...(command && suspect?.laterCommits && { laterCommits: suspect.laterCommits }),
  };
}

/** Whether a change is not blamed, has no source that would repeat it, and does not get its earlier values back. */
const isIncidental = (suspect: Suspect, writes: readonly Write[]): boolean =>
  listBlamed({ suspects: [suspect] }).length === 0 &&
  (suspect.revision ?? suspect.commit ?? suspect.stack) === undefined &&
  !restoresValue({ suspects: [suspect] }, writes);

/** Quotes the reasons that can be about the reversed change. If the plan changes several objects, it names them. */
function describeReasons(objects: readonly KubeObject[], suspect: Suspect | undefined): string {
  const isRelevant = (object: KubeObject) => {
    const isSame = (ref: Resource) => toTargetKey(ref) === toObjectKey(object);
    if (suspect === undefined || isStopped(object)) return true;
    return listParts(suspect).some((part) => isSame(part.object)) && !suspect.objectsWithStaleReason?.some(isSame);
  };
  const reasons = objects.filter(isRelevant).flatMap(({ kind, metadata }) => {
    const reason = metadata.annotations?.[changeCause];
    return reason ? { name: `${kind} ${metadata.name}`, reason: quote(reason) } : [];
  });
  return [...Map.groupBy(reasons, ({ reason }) => reason)]
    .map(([reason, items]) => (objects.length > 1 ? `${items.map(({ name }) => name).join(', ')}: ${reason}` : reason))
    .join('; ');
}

/** However old its reason is, a workload may have been stopped on purpose. */
function findStoppedWithReason(objects: readonly KubeObject[]): Intent | undefined {
  const { kind, metadata } =
    objects.find((object) => isStopped(object) && object.metadata.annotations?.[changeCause]) ?? {};
  const reason = metadata?.annotations?.[changeCause];
  return reason
    ? {
        message: `${kind} ${metadata.name} is stopped, and has the stated reason "${quote(reason)}"`,
        advisesAgainstRevert: false,
      }
    : undefined;
}

function isStopped({ spec }: KubeObject): boolean {
  const { replicas, paused, suspend } = asRecord(spec);
  return replicas === 0 || paused === true || suspend === true;
}

const formatGitRevert = ({ commit, laterCommits = [] }: Suspect): string | undefined =>
  commit && join(['git', 'revert', ...laterCommits.toReversed(), commit]);

/** Whether some writes undo all of a release that is not known to have a successor. */
function undoesLatestRelease(suspect: Suspect, writes: readonly Write[], isWholeRevert: boolean): boolean {
  const isUndone = ({ object, fields = [] }: ReleasePart) =>
    fields.every((field) => overwrites(writes, { object, fields: [field] }));
  return !suspect.hasSuccessor && (isWholeRevert || listParts(suspect).every(isUndone));
}

/** A rule with values from these sources has found the object itself to be wrong, such as a pod that is stuck. */
const repairSources: readonly ValueSource[] = ['history', 'earlier', 'state', 'linked', 'typo', 'default'];
/** These replace pods, which can hide a change that is read only at the start. */
const replacesPods = (id: string): boolean =>
  restoresHistory(id) || ['workload.restart', 'pod.delete', 'pod.evict'].includes(id);

/**
 * Says in a clause what would still be wrong if a draft ended the symptom. A fix that makes a release work, as by
 * creating what it refers to, leaves nothing.
 */
export function findRemainingCause(
  analysis: AnalysisResult,
  call: SourcedCall,
  draft: ActionDraft,
  cluster: ClusterState,
) {
  const { writes } = draft;
  const [blamed] = listBlamed(analysis);
  const isLeft = blamed && writes.length > 0 && !overwrites(writes, blamed);
  if (
    isLeft &&
    !findSuspect({ suspects: listBlamed(analysis) }, call) &&
    (replacesPods(call.id) || call.source === 'estimate' || raisesMemory(draft))
  )
    return `the suspected change to ${blamed.object.kind} ${blamed.object.name} stays in place`;
  const isSameSpec = writes.every(
    (write) => write.verb !== 'patch' || write.changes.every(({ path }) => path.includes('/metadata/')),
  );
  if (call.id === 'workload.roll-back' && isSameSpec && !(blamed && overwrites(writes, blamed)))
    return 'the earlier revision has the same pod spec, so its pods may fail too when they are next replaced';
  // A restart that loads a changed ConfigMap completes a release, so it leaves no cause. A model that restarts for
  // another reason marks its plan as a stopgap.
  if (call.source === 'llm' && loadsNewerConfiguration(cluster, draft)) return undefined;
  const mitigations = listMitigations(draft);
  const isRepair =
    mitigations.every((mitigation) => mitigation === 'capacity' || mitigation === 'restart') &&
    (repairSources.includes(call.source) || (blamed && overwrites(writes, blamed)) || restoresValue(analysis, writes));
  // Raising a limit that is too low removes the cause. Only a rule can tell too few replicas or CPUs from more load.
  const isRaisedLimit =
    !needsSymptom(analysis) &&
    (raisesMemory(draft) || (call.source !== 'llm' && mitigations.every((mitigation) => mitigation === 'capacity')));
  const isGuess = replacesPods(call.id) && call.source === 'estimate';
  return (mitigations.length > 0 && !isRepair && !isRaisedLimit) || isGuess
    ? 'the change does not remove what led to the failure'
    : undefined;
}

/** Whether some write gives a field the value that it had before a recorded change. */
const restoresValue = ({ suspects = [] }: Pick<AnalysisResult, 'suspects'>, writes: readonly Write[]): boolean =>
  suspects
    .flatMap(listParts)
    .some(({ object, fields = [] }) =>
      writes.some(
        (write) =>
          toObjectKey(write.object) === toTargetKey(object) &&
          fields.some(
            (field) =>
              overwrites([write], { object, fields: [field] }) &&
              isJsonEqual(getField(getWrittenObject(write), field.path), field.before),
          ),
      ),
    );

/** Whether a draft returns its objects to a state that has worked. */
export function restoresHealthyState(analysis: AnalysisResult, call: SourcedCall, draft: ActionDraft): boolean {
  const [blamed] = listBlamed(analysis);
  const undone = findSuspect(analysis, call);
  if (undone) return undone.omitted === undefined && draft.omitted === undefined;
  if (blamed === undefined) return call.source === 'history' && call.id === 'workload.scale';
  const isUndone = ({ object, fields }: ReleasePart) =>
    (fields ?? []).every((field) => overwrites(draft.writes, { object, fields: [field] }));
  return call.source === 'history' && overwrites(draft.writes, blamed) && listParts(blamed).every(isUndone);
}
