import { isDeepStrictEqual } from 'node:util';
import { unescapeToken } from 'rfc6902/pointer.js';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { PatchOp } from '../../contracts/common/json.ts';
import { formatObjectRef, Kind, KubeObject, kinds, type ObjectRef } from '../../contracts/kubernetes/core.ts';
import type { WriteOptions } from '../../core/platform/ports/cluster.ts';
import { applyJsonPatch, createConflictError } from '../shared/json-patch.ts';
import { admitConfigMap, admitDeployment, admitService, throwNotSimulated } from './admission.ts';
import type { ControllerContext } from './controllers/replica-sets.ts';
import { formatTimestamp } from './identifiers.ts';
import type { ConfigMapRecord, DeploymentRecord, ServiceRecord } from './state.ts';
import { createClusterView, getObject } from './views/cluster.ts';

type Fields = { [key: string]: Fields };

function formatElementKey(index: string, element: unknown): string {
  const { name } = Object(element);
  return name === undefined ? `i:${index}` : `k:${JSON.stringify({ name })}`;
}

/**
 * Returns `managedFields` with the entry of `manager` rebuilt from the patched paths. A real API server also removes
 * the fields from other managers.
 */
function updateManagedFields(object: KubeObject, manager: string, ops: readonly PatchOp[], time: string): unknown[] {
  const fields: Fields = {};
  for (const op of ops) {
    if (op.op === 'test') continue;
    let level = fields;
    let value: unknown = object;
    const keys = op.path.split('/').slice(1).map(unescapeToken);
    for (const [index, key] of keys.entries()) {
      const isElement = Array.isArray(value);
      value = index === keys.length - 1 && 'value' in op ? op.value : Object(value)[key];
      const name = isElement ? formatElementKey(key, value) : `f:${key}`;
      level[name] ??= {};
      level = level[name];
    }
  }
  const others = Array.isArray(object.metadata.managedFields) ? object.metadata.managedFields : [];
  return [
    ...others.filter((entry) => (entry as { manager?: unknown }).manager !== manager),
    { manager, operation: 'Update', apiVersion: object.apiVersion, time, fieldsType: 'FieldsV1', fieldsV1: fields },
  ];
}

/** Applies and validates a JSON Patch, then stores the result unless it is a dry run or changes nothing. */
export function patchObject(
  controller: ControllerContext,
  now: number,
  request: { ref: ObjectRef; ops: readonly PatchOp[]; options: WriteOptions },
): { response: { object: KubeObject; warnings: string[] }; message: string } {
  const { ref, ops, options } = request;
  if (ref.kind !== 'Deployment' && ref.kind !== 'Service' && ref.kind !== 'ConfigMap')
    return throwNotSimulated(`patch ${ref.kind}`, 'only Deployments, Services and ConfigMaps can be patched');
  const key = `${ref.kind}/${ref.namespace ?? ''}/${ref.name}`;
  const { deployments, services, configMaps } = controller.clusterState;
  const record = deployments.get(key) ?? services.get(key) ?? configMaps.get(key);
  const before = getObject(createClusterView(controller, now), ref);
  if (record === undefined || before === undefined) {
    const { group, plural } = kinds[Kind.parse(ref.kind)];
    const resource = group === '' ? plural : `${plural}.${group}`;
    throw new MendgateError(
      'NotFound',
      `patch ${formatObjectRef(ref)}: ${resource} "${ref.name}" not found`,
      'The object does not exist. Run the diagnosis again.',
    );
  }
  const label = formatObjectRef(ref);
  const after = KubeObject.safeParse(applyJsonPatch(label, before, ops)).data;
  if (after === undefined)
    throw new MendgateError(
      'Unprocessable',
      `patch ${label}: the result is not a Kubernetes object`,
      'Create a new plan.',
    );
  if (after.metadata.resourceVersion !== before.metadata.resourceVersion)
    throw createConflictError(label, 'the object has been modified');
  const { object, warnings } = admitUpdate(record, after);
  const stored = record.object;
  const annotationsChanged =
    record.is === 'Deployment' && !isDeepStrictEqual(object.metadata.annotations, stored.metadata.annotations);
  const specChanged = !isDeepStrictEqual([object.spec, object.data], [stored.spec, stored.data]) || annotationsChanged;
  const metadataChanged =
    !isDeepStrictEqual(object.metadata.labels, stored.metadata.labels) ||
    !isDeepStrictEqual(object.metadata.annotations, stored.metadata.annotations);
  const message = `${formatObjectRef(ref)} ${specChanged || metadataChanged ? 'changed' : 'unchanged'}`;
  // As in Kubernetes, a no-op patch does not change the resource version.
  if (!specChanged && !metadataChanged) return { response: { object: before, warnings }, message };
  object.metadata.managedFields = updateManagedFields(stored, options.manager, ops, formatTimestamp(now));
  // Annotation changes also increment a Deployment's generation, because its controller copies them.
  if (specChanged && record.is === 'Deployment') object.metadata.generation = (stored.metadata.generation ?? 1) + 1;
  if (options.dryRun)
    return { response: { object: { ...before, ...buildDryRunResult(object, before) }, warnings }, message };
  record.object = object as typeof record.object;
  record.changedAt = now;
  record.writes += 1;
  if (record.is === 'Deployment') record.syncAt = Math.max(now, record.reconciledAt) + controller.timings.controller;
  const current = getObject(createClusterView(controller, now), ref);
  return { response: { object: current ?? object, warnings }, message };
}

/** A dry run returns the new content with the existing resource version and revision. */
const buildDryRunResult = (object: KubeObject, before: KubeObject): KubeObject => ({
  ...object,
  metadata: {
    ...object.metadata,
    ...(before.metadata.resourceVersion !== undefined && { resourceVersion: before.metadata.resourceVersion }),
    ...preserveRevision(object, before),
  },
});

const revisionAnnotation = 'deployment.kubernetes.io/revision';
const preserveRevision = (object: KubeObject, before: KubeObject) => {
  const revision = before.metadata.annotations?.[revisionAnnotation];
  return revision === undefined
    ? {}
    : { annotations: { ...object.metadata.annotations, [revisionAnnotation]: revision } };
};

function admitUpdate(
  record: DeploymentRecord | ServiceRecord | ConfigMapRecord,
  after: KubeObject,
): { object: KubeObject; warnings: string[] } {
  const { object, warnings } =
    record.is === 'Deployment'
      ? admitDeployment(after, record.object)
      : {
          object: record.is === 'Service' ? admitService(after, record.object) : admitConfigMap(after, record.object),
          warnings: [],
        };
  // Ignore changes to the status subresource and to server-managed metadata.
  const { status: _status, ...content } = object as KubeObject & { status?: unknown };
  const { annotations, labels } = content.metadata;
  const { annotations: _annotations, labels: _labels, ...systemMetadata } = record.object.metadata;
  const { [revisionAnnotation]: _revision, ...userAnnotations } = annotations ?? {};
  return {
    object: {
      ...content,
      metadata: {
        ...systemMetadata,
        ...(labels && { labels }),
        ...(Object.keys(userAnnotations).length > 0 && { annotations: userAnnotations }),
      },
    },
    warnings,
  };
}
