import * as z from 'zod';
import { Json } from '../../contracts/common/json.ts';
import { isAwsResource } from '../../contracts/common/resource.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { commandActionId } from '../../contracts/remediation/command.ts';
import {
  maxSequenceLength,
  patchActionId,
  SequenceStep,
  sequenceActionId,
} from '../../contracts/remediation/sequence.ts';
import { isTrusted, type ValueSource, type ValueSources } from '../../contracts/remediation/value-source.ts';
import { listChangedFields, listFields, overwritesEdit } from '../evidence/changes/fields.ts';
import { toObjectKey, toTargetKey } from '../evidence/format.ts';
import { memoizeByObject } from '../evidence/state/list-cache.ts';
import type { ClusterState } from '../evidence/types.ts';
import type { Action, ActionDraft, ActionRefusal, CommandStepDraft, Write } from './action.ts';
import { draftAction } from './draft.ts';
import { diffFields } from './edit.ts';
import { toDraft } from './objects/define.ts';
import { applyChanges, changesPodTemplate } from './patch.ts';
import { isOnlyRestart } from './restart.ts';

/** The other parameters are the values that an approver entered for a patch. */
const Sequence = z.object({ steps: z.array(SequenceStep).min(1).max(maxSequenceLength) }).catchall(Json);

/** Defines the action that runs Kubernetes actions and commands in order. Each is drafted on the state that the earlier ones leave. */
export const defineSequence = (findAction: (id: string) => Action | undefined): Action<z.infer<typeof Sequence>> => ({
  id: sequenceActionId,
  title: 'Make several changes',
  risk: 'medium',
  group: 'by kind',
  rules: [],
  reads: [],
  changesRelatedObjects: true,
  params: Sequence,
  build({ steps, ...entered }, context) {
    const drafts: ActionDraft[] = [];
    const commands: CommandStepDraft[] = [];
    // Writes are joined only between two commands, because a command can depend on the order.
    const settled: Write[] = [];
    let writes: Write[] = [];
    for (const [index, { id, target, params, source }] of steps.entries()) {
      const action = id === sequenceActionId ? undefined : findAction(id);
      if (action === undefined || action.group === 'aws' || (isAwsResource(target) && id !== commandActionId))
        return { refused: `${id} cannot be one of several steps` };
      const call = { params: id === patchActionId ? { ...params, ...entered } : params };
      const cluster = withWrites(context.cluster, [...settled, ...writes]);
      const draft = draftAction(action, call, { ...context, target, cluster });
      if ('refused' in draft) return { refused: `step ${index + 1}: ${draft.refused}` };
      // The title would otherwise describe a value that is never written.
      if (draft.writes.some((write) => overwritesWrite(writes, write)))
        return { refused: `step ${index + 1} changes a field again: make all edits of a field in one step` };
      if (draft.writes.some(({ object }) => settled.some((other) => toObjectKey(other.object) === toObjectKey(object))))
        return { refused: `step ${index + 1} changes an object again: make all its changes before or after a command` };
      drafts.push(draft);
      writes = draft.writes.map((write) => attributeWrite(markRestart(write), source)).reduce(addWrite, writes);
      for (const step of draft.steps?.filter((item) => item.type === 'command') ?? []) {
        settled.push(...joinRestarts(writes.splice(0)));
        commands.push({ ...step, writesBefore: settled.length });
      }
    }
    return joinDrafts(drafts, [...settled, ...joinRestarts(writes)], commands);
  },
});

function joinDrafts(drafts: ActionDraft[], writes: Write[], commands: CommandStepDraft[]): ActionDraft | ActionRefusal {
  const omitted = drafts.flatMap((draft) => draft.omitted ?? []);
  const summary = {
    title: drafts.map(({ title }) => title).join('; then '),
    solution: [...new Set(drafts.map(({ solution }) => solution))].filter(Boolean).join(' '),
  };
  return {
    ...(writes.length === 0 && drafts[0] ? { ...drafts[0], ...summary } : toDraft(summary, writes)),
    ...(commands.length > 0 && { steps: commands }),
    ...(omitted.length > 0 && { omitted }),
  };
}

/** Returns an object as a patch or creation leaves it. */
export const getWrittenObject = memoizeByObject(
  (write: Write): KubeObject => (write.verb === 'patch' ? applyChanges(write.object, write.changes) : write.object),
);

/** Whether a write sets fields, other than to restart pods. */
export const isEdit = ({ verb, isRestart }: Write): boolean => (verb === 'patch' || verb === 'create') && !isRestart;

/** A restart is not joined with an edit outside the pod template, because the rollback of that edit would repeat it. */
const markRestart = (write: Write): Write =>
  write.verb === 'patch' && isOnlyRestart(write.object, write.changes) ? { ...write, isRestart: true } : write;

const loadsChange = (write: Write): boolean => write.verb === 'patch' && write.rollBackLast === true;

function overwritesWrite(writes: readonly Write[], write: Write): boolean {
  const earlier = writes.find((other) => isEdit(other) && toObjectKey(other.object) === toObjectKey(write.object));
  if (earlier === undefined || !isEdit(write)) return false;
  const original = earlier.verb === 'patch' ? earlier.object : undefined;
  return overwritesEdit(original, getWrittenObject(earlier), getWrittenObject(write));
}

/** Records the source of each field, because the writes of several steps to one object are joined. */
function attributeWrite(write: Write, source: ValueSource): Write {
  const fields = write.verb === 'patch' ? listChangedFields(write.object, getWrittenObject(write)) : [];
  const fieldSources = Object.fromEntries(fields.map(({ id }) => [id, source]));
  return { ...write, source, fieldSources: { ...fieldSources, ...write.fieldSources } };
}

/**
 * Joins the sources of two writes that result in `object`. A later edit can move the elements of a list, so if both
 * have edited some, every element counts as coming from the least reliable of their sources.
 */
function joinSources(object: KubeObject, earlier: ValueSources = {}, later: ValueSources = {}): ValueSources {
  const joined = { ...earlier, ...later };
  const isPosition = (id: string) => id.includes('.#');
  if (![earlier, later].every((sources) => Object.keys(sources).some(isPosition))) return joined;
  const sources = [earlier, later].flatMap(Object.entries).flatMap(([id, source]) => (isPosition(id) ? source : []));
  const source = sources.find((item) => item === 'llm') ?? sources.find((item) => !isTrusted(item)) ?? sources[0];
  const positions = [...Object.keys(joined), ...listFields(object).keys()].filter(isPosition);
  return { ...joined, ...Object.fromEntries(positions.map((id) => [id, source])) };
}

function withWrites(cluster: ClusterState, writes: readonly Write[]): ClusterState {
  const written = new Map(writes.filter(isEdit).map((write) => [toObjectKey(write.object), getWrittenObject(write)]));
  if (written.size === 0) return cluster;
  return {
    ...cluster,
    listCacheKey: {},
    get(ref) {
      const object = written.get(toTargetKey(ref));
      return object === undefined ? cluster.get(ref) : { is: 'found', object };
    },
    list(kind, namespace) {
      const listed = cluster.list(kind, namespace);
      if (listed.is !== 'found') return listed;
      return { ...listed, objects: listed.objects.map((object) => written.get(toObjectKey(object)) ?? object) };
    },
  };
}

/**
 * Adds a write in the place of an earlier one of the same kind to its object. Each patch is dry-run against the present
 * state, so it cannot build on another, and a workload should roll out once.
 */
function addWrite(writes: readonly Write[], write: Write): Write[] {
  const earlier = writes.find(
    (other) =>
      toObjectKey(other.object) === toObjectKey(write.object) &&
      (isEdit(write) ? isEdit(other) : other.verb === write.verb && other.isRestart === write.isRestart),
  );
  const others = writes.filter((other) => other !== earlier);
  if (write.verb === 'evict') return [...writes, write];
  // Of two restarts, the one that loads a change is kept, because a rollback needs it.
  if (write.isRestart && earlier && loadsChange(earlier) && !loadsChange(write)) return [...others, earlier];
  if (earlier === undefined || !isEdit(write)) return [...others, write];
  const object = getWrittenObject(write);
  // A field without a recorded source is part of the creation, or else has the least reliable source of the sequence.
  const sources = {
    source: earlier.verb === 'patch' ? undefined : earlier.source,
    fieldSources: joinSources(object, earlier.fieldSources, write.fieldSources),
  };
  if (earlier.verb !== 'patch')
    return writes.map((other) => (other === earlier ? { ...earlier, ...sources, object } : other));
  return [...others, { ...earlier, ...sources, changes: diffFields([], earlier.object, object) }];
}

/**
 * Pods read their configuration when they start. A workload that gets a new template anyway does so in the place of
 * its restart.
 */
function joinRestarts(writes: readonly Write[]): Write[] {
  return writes.flatMap((write): Write | [] => {
    const rollouts = writes.filter(
      (other) =>
        toObjectKey(other.object) === toObjectKey(write.object) && other.verb === 'patch' && changesPodTemplate(other),
    );
    const [edit, restart] = [rollouts.find(isEdit), rollouts.find(({ isRestart }) => isRestart)];
    if (edit?.verb !== 'patch' || restart === undefined || !rollouts.includes(write)) return write;
    return rollouts.at(-1) === write ? { ...edit, restart, rollBackLast: true } : [];
  });
}
