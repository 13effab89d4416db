// The two actions that undo a release. They differ in what it did to their target.

import * as z from 'zod';
import { FieldDiff } from '../../../contracts/changes/change.ts';
import { ReleasePart, revertActionIds } from '../../../contracts/changes/revert.ts';
import { hasPlaceholder } from '../../../contracts/common/placeholders.ts';
import { isAwsResource } from '../../../contracts/common/resource.ts';
import { Instant } from '../../../contracts/common/time.ts';
import { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { formatKind } from '../../../views/common/resource.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import type { Action, ActionContext, ActionDraft, ActionRefusal, Write } from '../action.ts';
import { draftRestore } from '../aws/restore.ts';
import { toDraft } from '../objects/define.ts';
import { changesPodTemplate } from '../patch.ts';
import { templateKinds } from '../workloads/workload.ts';
import { askForHiddenValue } from './hidden-values.ts';
import { draftRecreation, recreationRules } from './recreate.ts';
import { draftRevert, formatReleaseTitle, revertRules } from './revert.ts';
import { consumerKinds, omit } from './support.ts';

const releaseParams = {
  /** The other objects of the release. */
  others: z.array(ReleasePart).max(50).optional(),
  by: z.string().optional(),
  at: Instant.optional(),
};
const Revert = z.strictObject({
  /** Differences of one change, in any order. */
  fields: z.array(FieldDiff).min(1).max(500),
  ...releaseParams,
  /** The CloudFormation stack that made the change. */
  stack: z.string().max(128).optional(),
  /** The earlier value that was redacted, entered by an approver. */
  value: z.string().max(4000).optional(),
  /** The ReplicaSet, ControllerRevision or Job that still has the earlier values that were redacted. */
  replicaSet: z.string().max(253).optional(),
});
const Recreation = z.strictObject({ manifest: KubeObject, ...releaseParams });

const shared = { risk: 'medium', group: 'by kind', changesRelatedObjects: true } as const;

/** Gives the fields of a recorded change their earlier values. Later edits of other fields stay. */
export const revertChange: Action<z.infer<typeof Revert>> = {
  ...shared,
  id: revertActionIds.revert,
  title: 'Revert a change',
  rules: revertRules,
  verbForAnyKind: 'patch',
  reads: (kind) => (kind === 'ConfigMap' ? consumerKinds : []),
  params: Revert,
  listInputs: ({ fields, replicaSet }) => (replicaSet === undefined ? askForHiddenValue(fields) : undefined),
  build: (params, context) =>
    isAwsResource(context.target)
      ? draftRestore(
          [{ object: context.target, fields: params.fields }, ...(params.others ?? [])],
          context,
          params.stack,
        )
      : draftRelease(draftRevert(params, context), params, context),
};

/** Creates a deleted object again from its last recorded state. */
export const recreateObject: Action<z.infer<typeof Recreation>> = {
  ...shared,
  id: revertActionIds.recreate,
  title: 'Recreate a deleted object',
  rules: recreationRules,
  verbForAnyKind: 'create',
  reads: (kind) => (kind === 'ConfigMap' || templateKinds.some((item) => item === kind) ? consumerKinds : []),
  params: Recreation,
  build: (params, context) => draftRelease(draftRecreation(params.manifest, context), params, context),
};

/** Adds the other objects of a release to the draft for its target. One that cannot be restored exactly is named. */
function draftRelease(
  main: ActionDraft | ActionRefusal,
  { others = [], ...own }: Omit<ReleasePart, 'object'> & { others?: ReleasePart[] | undefined },
  context: ActionContext,
): ActionDraft | ActionRefusal {
  if ('refused' in main) return main;
  if (others.length === 0) return main;
  const restored = [{ ...own, object: context.target }];
  const writes = [...main.writes];
  const omissions = new Map<string, string>();
  for (const part of others) {
    const draft = draftPart(part, context);
    if ('writes' in draft) {
      // A new checksum or restart time only made the pods read the other changes.
      if (!part.fields?.every(({ path }) => path.includes('annotations'))) restored.push(part);
      writes.push(...draft.writes);
    } else if ('isOmission' in draft)
      omissions.set(toTargetKey(part.object), `${formatName(part)} is not restored, because ${draft.refused}`);
    else return draft;
  }
  const [mixed] = writes.flatMap(({ object }) => omissions.get(toObjectKey(object)) ?? []);
  if (mixed !== undefined) return { refused: `it would restart pods with half of a release: ${mixed}` };
  const omitted = [...omissions.values()];
  const summary = {
    title: formatReleaseTitle(restored.map(formatName)),
    solution: 'These changes were applied together.',
  };
  return {
    ...toDraft(restored.length > 1 ? summary : main, orderWrites(writes)),
    ...(omitted.length > 0 && { omitted }),
  };
}

/** An object that only came with the release is not worth replacing, or asking a user for its secrets. */
function draftPart(
  { object, fields = [], manifest }: ReleasePart,
  release: ActionContext,
): ActionDraft | ActionRefusal {
  const context = { ...release, target: object };
  const draft = manifest ? draftRecreation(manifest, context) : draftRevert({ fields }, context);
  const [write] = 'writes' in draft ? draft.writes : [];
  const needsUser = write?.verb === 'patch' ? write.isReplacement : manifest && hasPlaceholder(manifest);
  return needsUser && write?.byUser ? omit(write.byUser.reason) : draft;
}

const formatName = ({ object }: ReleasePart): string => `${formatKind(object.kind)} ${object.name}`;

/** Pods read their configuration when they start, so each workload rolls out once, and last in both directions. */
function orderWrites(writes: readonly Write[]): Write[] {
  const {
    settings = [],
    workloads = [],
    restarts = [],
    pods = [],
  } = Object.groupBy(writes, (write) => {
    if (write.verb === 'delete') return 'pods';
    if (write.verb !== 'patch')
      return templateKinds.some((kind) => kind === write.object.kind) ? 'workloads' : 'settings';
    if (write.isRestart) return 'restarts';
    return changesPodTemplate(write) ? 'workloads' : 'settings';
  });
  const rollouts = Map.groupBy([...workloads, ...restarts, ...pods], ({ object }) => toObjectKey(object));
  return [
    ...settings,
    ...[...rollouts.values()].flatMap(([write, ...rest]): Write | [] =>
      write?.verb === 'patch'
        ? { ...write, rollBackLast: true, restart: rest.find(({ isRestart }) => isRestart) }
        : (write ?? []),
    ),
  ];
}
