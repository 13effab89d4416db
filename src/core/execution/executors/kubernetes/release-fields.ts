import { toMendgateError } from '../../../../contracts/common/errors.ts';
import { isRecord, type Json, type PatchOp } from '../../../../contracts/common/json.ts';
import type { KubeObject, ObjectRef } from '../../../../contracts/kubernetes/core.ts';
import {
  handoverKey,
  listFieldManagers,
  releasedKey,
  unownedKeys,
} from '../../../../shared/kubernetes/field-managers.ts';
import { isResultUnknown, type StepResult } from '../executor.ts';
import type { ClusterWriter } from './client.ts';

const maxAttempts = 5;

/**
 * Gives up the fields that a step has written, so that the next server-side apply has no conflict. It needs its own
 * request, because the API server assigns changed fields to the client that changed them.
 *
 * @param applier - The field manager that gets them, if any does.
 * @returns The result of the step, with a notice if the request was rejected.
 */
export async function releaseFields(
  { cluster, options }: ClusterWriter,
  ref: ObjectRef,
  result: StepResult,
  applier?: string,
): Promise<StepResult> {
  for (let attempt = 1; ; attempt++) {
    try {
      const object = await cluster.get(ref);
      const ops = object ? buildRelease(object, options.manager, applier) : [];
      if (ops.length > 0) await cluster.patch(ref, ops, options);
      return result;
    } catch (thrown) {
      const error = toMendgateError(thrown);
      if (isResultUnknown(error)) throw error;
      // Status updates reorder the entries.
      if (attempt < maxAttempts) continue;
      const message = `${result.message}; the next server-side apply needs --force-conflicts: ${error.message}`;
      return { ...result, message, notice: 'field managers' };
    }
  }
}

function buildRelease(object: KubeObject, manager: string, applier: string | undefined): PatchOp[] {
  const entries = listFieldManagers(object);
  const position = entries.findIndex((entry) => entry.manager === manager);
  const own = entries[position]?.fieldsV1;
  const { [releasedKey]: _earlier, ...written } = isRecord(own) ? own : {};
  if (Object.keys(written).length === 0) return [];
  const path = '/metadata/managedFields';
  const replace = (index: number, value: Json): PatchOp[] => [
    { op: 'test', path: `${path}/${index}/fieldsV1`, value: entries[index]?.fieldsV1 ?? null },
    { op: 'replace', path: `${path}/${index}/fieldsV1`, value },
  ];
  const release = replace(position, { [releasedKey]: written });
  if (applier === undefined) return release;

  const handed = uniteFields(omitUnowned(written), { [handoverKey]: {} });
  const index = entries.findIndex(
    (entry) => entry.manager === applier && entry.operation === 'Apply' && !entry.subresource,
  );
  if (index !== -1) return [...release, ...replace(index, uniteFields(entries[index]?.fieldsV1, handed))];
  // The entry of the applier is gone if the patch has replaced all its fields.
  const value = {
    manager: applier,
    operation: 'Apply',
    apiVersion: object.apiVersion,
    fieldsType: 'FieldsV1',
    fieldsV1: handed,
  };
  return [...release, { op: 'add', path: `${path}/-`, value }];
}

/** Also removes the parents that become empty, because an empty set claims the parent itself. */
function omitUnowned(fields: Json): Json | undefined {
  if (!isRecord(fields) || Object.keys(fields).length === 0) return fields;
  const kept = Object.entries(fields).flatMap(([key, child]) => {
    const rest = unownedKeys.includes(key) ? undefined : omitUnowned(child);
    return rest === undefined ? [] : [[key, rest] as const];
  });
  return kept.length > 0 ? Object.fromEntries(kept) : undefined;
}

function uniteFields(a: Json | undefined, b: Json): Json {
  if (!isRecord(a) || !isRecord(b)) return b;
  return { ...a, ...Object.fromEntries(Object.entries(b).map(([key, value]) => [key, uniteFields(a[key], value)])) };
}
