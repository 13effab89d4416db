import * as z from 'zod';
import { toMendgateError } from '../../../../contracts/common/errors.ts';
import { isRecord, Json, type PatchOp } from '../../../../contracts/common/json.ts';
import type { KubeObject, ObjectRef } from '../../../../contracts/kubernetes/core.ts';
import { readField, withField } from '../../../planning/source-changes.ts';
import { isResultUnknown } from '../executor.ts';
import type { ClusterWriter } from './client.ts';

const ManagedFields = z.array(z.object({ manager: z.string(), operation: z.string(), fieldsV1: Json })).catch([]);
const maxAttempts = 5;

/** Helm deletes the fields that it owns and the chart omits. For these, that would scale down or restart the workload. */
const unownedFields = [
  ['f:spec', 'f:replicas'],
  ['f:spec', 'f:template', 'f:metadata', 'f:annotations', 'f:kubectl.kubernetes.io/restartedAt'],
];

const findHelmEntry = (entries: z.infer<typeof ManagedFields>): number =>
  entries.findIndex(({ manager, operation }) => operation === 'Apply' && manager.includes('helm'));

/** Whether Helm manages an object with server-side apply, as Helm 4 does by default. */
export const isAppliedByHelm = ({ metadata }: KubeObject): boolean =>
  findHelmEntry(ManagedFields.parse(metadata.managedFields)) !== -1;

/**
 * Transfers the fields that a plan has patched to Helm's field manager. Otherwise the next `helm upgrade` fails with a
 * conflict. It needs its own request, because the API server assigns changed fields to the client that changed them.
 *
 * @returns A warning if the transfer was rejected.
 * @see https://kubernetes.io/docs/reference/using-api/server-side-apply/#conflicts
 */
export async function returnFieldsToHelm(
  { cluster, options }: ClusterWriter,
  ref: ObjectRef,
): Promise<string | undefined> {
  for (let attempt = 1; ; attempt++) {
    try {
      const ops = buildTransfer(await cluster.get(ref), options.manager);
      if (ops.length > 0) await cluster.patch(ref, ops, options);
      return undefined;
    } catch (thrown) {
      const error = toMendgateError(thrown);
      if (isResultUnknown(error)) throw error;
      // Status updates reorder the entries.
      if (attempt === maxAttempts) return `the next helm upgrade needs --force-conflicts: ${error.message}`;
    }
  }
}

function buildTransfer(object: KubeObject | undefined, manager: string): PatchOp[] {
  const entries = ManagedFields.parse(object?.metadata.managedFields);
  const [from, to] = [entries.findIndex((entry) => entry.manager === manager), findHelmEntry(entries)];
  const [own, helm] = [entries[from], entries[to]];
  if (own === undefined || helm === undefined) return [];
  const fields = unownedFields.reduce<Json | undefined>(omitField, own.fieldsV1) ?? {};
  const path = '/metadata/managedFields';
  return [
    { op: 'test', path: `${path}/${from}/manager`, value: manager },
    { op: 'test', path: `${path}/${to}/fieldsV1`, value: helm.fieldsV1 },
    { op: 'replace', path: `${path}/${to}/fieldsV1`, value: uniteFields(helm.fieldsV1, fields) },
    { op: 'remove', path: `${path}/${from}` },
  ];
}

/** Also removes the parents that become empty, because an empty set claims the parent itself. */
function omitField(fields: Json | undefined, [key, ...rest]: string[]): Json | undefined {
  if (key === undefined) return undefined;
  const child = readField(fields, [key]);
  if (child === undefined) return fields;
  const remaining = withField(fields, [key], omitField(child, rest));
  return Object.keys(remaining ?? {}).some((name) => name !== '.') ? remaining : undefined;
}

function uniteFields(a: Json | undefined, b: Json): Json {
  if (!isRecord(a) || !isRecord(b)) return b;
  return { ...a, ...Object.fromEntries(Object.entries(b).map(([key, value]) => [key, uniteFields(a[key], value)])) };
}
