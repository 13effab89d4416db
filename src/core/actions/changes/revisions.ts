// The earlier revisions of a workload name the state that a revert restores, and still have its redacted values.

import type { FieldDiff } from '../../../contracts/changes/change.ts';
import type { Json } from '../../../contracts/common/json.ts';
import { isKnownKind } from '../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { getField, revertFields } from '../../evidence/changes/revert.ts';
import type { Revision } from '../../evidence/cluster/workloads/revisions.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import type { ActionContext } from '../action.ts';
import { findWorkload, getRevisions, getTemplatePath, listItems } from '../workloads/workload.ts';
import { hasHiddenValue } from './hidden-values.ts';

type Context = Pick<ActionContext, 'target' | 'cluster'>;

/** Lists the earlier revisions of the target, newest first. It is empty unless the target is a workload. */
export function listEarlierRevisions(context: Context): readonly Revision[] {
  const workload = findWorkload(context);
  return 'refused' in workload ? [] : getRevisions(context.cluster, workload).earlier;
}

/** Finds the latest earlier revision whose pod spec the target has once these fields are reverted. */
export function findRestoredRevision(context: Context, fields: readonly FieldDiff[]): Revision | undefined {
  const workload = findWorkload(context);
  const result = 'refused' in workload ? undefined : revertFields(workload.object, fields);
  if ('refused' in workload || result?.is !== 'reverted') return undefined;
  const path = [...getTemplatePath(workload.object.kind), 'spec'];
  const spec = getField(applyDefaults(workload.object, result.object), path);
  if (isJsonEqual(workload.template.spec, spec)) return undefined;
  return listEarlierRevisions(context).find(({ template }) => isJsonEqual(template.spec, spec));
}

/** Whether a field of a pod spec has a redacted earlier value, which a revision can supply as a whole. */
export const needsRevision = (field: FieldDiff): boolean =>
  field.context === undefined &&
  field.path.includes('template') &&
  !field.path.includes('metadata') &&
  hasHiddenValue(field);

/** Replaces the redacted values of a field with those of a revision and of the object. */
export function takeFromRevision(field: FieldDiff, object: KubeObject, { template }: Revision): FieldDiff {
  const { path, before, after = null } = field;
  const last = path.at(-1);
  // A renamed element had another key.
  const earlierPath =
    typeof last === 'object' ? path.with(-1, { ...last, value: asRecord(before)[last.key] as string }) : path;
  return {
    ...field,
    before: getField(template, earlierPath.slice(getTemplatePath(object.kind).length)) as Json,
    ...(hasPlaceholder(after) && { after: getField(object, path) as Json }),
  };
}

/** Writes the pod template as the API server stores it, because the rollback tests the written values. */
export function applyDefaults(before: KubeObject, reverted: KubeObject): KubeObject {
  if (!isKnownKind(before.kind)) return reverted;
  const after = structuredClone(reverted);
  const [old, spec] = [before, after].map((object) =>
    asRecord(getField(object, [...getTemplatePath(object.kind), 'spec'])),
  ) as [Record<string, unknown>, Record<string, unknown>];
  if (old.securityContext !== undefined) spec.securityContext ??= {};
  for (const list of ['containers', 'initContainers'])
    for (const container of listItems(spec[list]))
      if (listItems(old[list]).some(({ name, resources }) => name === container.name && resources))
        container.resources ??= {};
  // The server fills in either of these fields from the other.
  if (old.serviceAccount !== undefined && old.serviceAccountName !== spec.serviceAccountName)
    spec.serviceAccount = spec.serviceAccountName;
  return after;
}
