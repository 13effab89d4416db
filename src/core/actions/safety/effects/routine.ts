// The complete list of routine edits. Who proposed an edit decides only whether it needs a confirmation.

import { isFromCluster, isRestored } from '../../../../contracts/remediation/value-source.ts';
import { listKeys } from '../../../evidence/changes/fields.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { findWorkloadChange, type PlanEffect } from '../effect.ts';
import { isIncrease, listFieldResizes } from './amounts.ts';
import type { Edit } from './effects.ts';
import { type FieldEdit, isApplicationSetting } from './field-edits.ts';
import { bypassesReceiver } from './receivers.ts';
import { isOpaqueKind } from './reserved.ts';

/** The fields of Kubernetes and AWS that only add capacity, or time to start, when they rise. */
const capacityFields = [
  /^spec\.(?:replicas|m(?:in|ax)Replicas|desiredCount|size\.(?:desired|max))$/,
  /^spec\.(?:allocatedStorageGiB|memorySize|ephemeralStorage|reservedConcurrency|eventSources\.\*\.maximumConcurrency)$/,
  /^spec\.(?:(?:indexes\.\*\.)?(?:read|write)Capacity|max(?:Read|Write)RequestUnits)$/,
  /\.resources\.(?:limits|requests)\.(?:cpu|memory|storage|\*)$|\.emptyDir\.sizeLimit$/,
  /Probe\.(?:timeoutSeconds|initialDelaySeconds|periodSeconds|failureThreshold)$/,
];

/** The fields of a custom resource that can only be a number of replicas, or an amount of resources. */
const customCapacityFields = [
  /\.(?:replicas|instances|replicaCount|m(?:in|ax)Replica(?:s|Count))$/,
  /\.resources\.(?:limits|requests)\.(?:cpu|memory|storage)$|\.storage\.size$/,
];

/** The fields whose earlier value is routine: capacities, images, probes, and their counterparts in ECS and Lambda. */
const restorableFields = [
  ...capacityFields,
  /ontainers\.\*\.(?:image|resources|\w+Probe|cpu|memory)(?:\.|$)/,
  /^spec\.(?:taskDefinition|size\.(?:min|cpu|memory)|aliases\.\*\.version)$/,
  /^spec\.(?:published\.\*\.)?(?:code|memorySize|timeout)$/,
];

/** The fields that only decide where pods run, and how requests reach them. A value that somebody chose can lead anywhere. */
const placementFields = [
  /\.template\.spec\.(?:nodeSelector|nodeName|affinity|tolerations|topologySpreadConstraints)(?:\.|$)/,
  /^spec\.(?:unschedulable|selector\.\*)$/,
  /(?:^spec|ontainers\.\*)\.ports\.\*\.(?:name|port|targetPort|containerPort|protocol)$|Probe\.\w+\.port$/,
  /^spec\.(?:defaultBackend|rules\.\*\.http\.paths\.\*\.backend)\.service\./,
  /^spec\.rules\.\*\.backendRefs\.\*\.(?:name|port)$/,
];

/** How far a capacity can rise without a separate confirmation. */
const maxFactor = 4;
/** Guardrails, quotas and nodes bound the resources of a container too, and limits are often set far too low. */
const maxResourceFactor = 10;

const isAmong = (patterns: readonly RegExp[], { schema }: FieldEdit): boolean =>
  patterns.some((pattern) => pattern.test(schema));

/** Whether an edit is routine in itself. The rules `replicas` and `interruption` check the pods that it adds or replaces. */
export function isRoutineEdit(plan: PlanEffect, edit: Edit): boolean {
  const { field, source, resource } = edit;
  if (isApplicationSetting(field) || isWholeContainer(field) || isOpaqueKind(resource.kind)) return false;
  const isEarlierValue = isRestored(source) || findWorkloadChange(plan, resource)?.restored !== undefined;
  if (isEarlierValue && isAmong(restorableFields, field)) return true;
  if (!isAmong(placementFields, field)) return isBoundedIncrease(plan, edit);
  return (isEarlierValue || isFromCluster(source)) && !bypassesReceiver(plan, edit);
}

/** Whether an edit adds or removes a container, which changes what runs, as a command does. */
export const isWholeContainer = ({ schema, before, after }: FieldEdit): boolean =>
  schema.endsWith('ontainers.*.image') && (before === undefined || after === undefined);

/** Whether an edit is a bounded increase of a capacity in the platform's schema. No application's setting is one. */
export function isBoundedIncrease(plan: PlanEffect, edit: Edit): boolean {
  const { field } = edit;
  if (isOpaqueKind(edit.resource.kind) || !isAmong(capacityFields, field) || !isWithinBound(field)) return false;
  return !field.schema.includes('Probe.') || isProbeBounded(plan, edit);
}

/** Whether an edit of a custom resource is a bounded increase of a capacity. Its controller can still do more with that. */
export const isCustomCapacity = ({ field }: Edit): boolean =>
  isAmong(customCapacityFields, field) && isWithinBound(field);

function isWithinBound(field: FieldEdit): boolean {
  const bound = field.schema.includes('.resources.') ? maxResourceFactor : maxFactor;
  return isIncrease(field) && listFieldResizes(field).every(({ factor = 0 }) => factor <= bound);
}

/** The period and the threshold of a probe multiply, so its total time has the same bound as each of them. */
function isProbeBounded(plan: PlanEffect, { resource, field }: Edit): boolean {
  const [name, probe = ''] = listKeys(field.path).slice(-3);
  const container = findWorkloadChange(plan, resource)?.containers.find(({ after }) => after.name === name);
  if (container === undefined) return false;
  const before = getSecondsToFail(asRecord(container.before)[probe]);
  return getSecondsToFail(asRecord(container.after)[probe]) <= maxFactor * before;
}

/** The defaults are those of Kubernetes. */
function getSecondsToFail(probe: unknown): number {
  const { initialDelaySeconds = 0, periodSeconds = 10, timeoutSeconds = 1, failureThreshold = 3 } = asRecord(probe);
  const attemptSeconds = Math.max(Number(periodSeconds), Number(timeoutSeconds));
  return Number(initialDelaySeconds) + Number(failureThreshold) * attemptSeconds;
}
