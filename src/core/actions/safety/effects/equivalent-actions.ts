// Names each effect by the action that has it, so that a restriction on an action holds however the change is made.

import { revertActionIds } from '../../../../contracts/changes/revert.ts';
import { commandActionId } from '../../../../contracts/remediation/command.ts';
import type { Plan } from '../../../../contracts/remediation/plan.ts';
import { deleteActionId, listCalls, patchActionId } from '../../../../contracts/remediation/sequence.ts';
import { createsObject, unwrapGitStep } from '../../../../contracts/remediation/step.ts';
import { isRestored } from '../../../../contracts/remediation/value-source.ts';
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { classAnnotation } from '../../objects/routes.ts';
import { repeatChange } from '../../workloads/repeat-change.ts';
import type { Edit, Effect } from './effects.ts';
import { isFieldEdit, listEffects } from './effects.ts';
import type { FieldEdit } from './field-edits.ts';
import { isOpaqueKind } from './reserved.ts';

/** The action for each field, matched as `KIND SCHEMA`. Every match counts. */
const actionsByField: [field: RegExp, action: string][] = [
  [/ spec\.replicas$/, 'workload.scale'],
  [/ spec\.paused$/, 'rollout.resume'],
  [/ spec\.(?:strategy|updateStrategy)\b/, 'workload.set-strategy'],
  [/(?:ontainers\.\*|template\.spec)\.resources\b/, 'workload.set-resources'],
  // Rendering reports a new container as one field.
  [/ontainers\.\*(?:\.image|$)/, 'workload.set-image'],
  [/ontainers\.\*\.\w+Probe\b/, 'workload.set-probe'],
  [/ontainers\.\*\.env/, 'workload.set-env'],
  [/ontainers\.\*\.(?:command|args|lifecycle)\b/, 'workload.set-command'],
  [/\.(?:configMap|secret)(?:Key)?(?:Ref)?\.(?:name|secretName|(?:items\.\*\.)?key)$/, 'workload.set-reference'],
  [/\.volume(?:s|Mounts)\./, 'workload.set-volumes'],
  [/\.spec\.imagePullSecrets\b/, 'workload.set-pull-secret'],
  [/\.serviceAccount(?:Name)?$/, 'workload.set-service-account'],
  [
    /\.(?:nodeSelector|nodeName|affinity|tolerations|topologySpreadConstraints|priorityClassName|schedulerName|hostPort)\b/,
    'workload.set-scheduling',
  ],
  [/\.securityContext\b/, 'workload.set-security-context'],
  [/\.terminationGracePeriodSeconds$/, 'workload.set-grace-period'],
  [/\.dns(?:Policy|Config)\b/, 'workload.use-cluster-dns'],
  [/^CronJob spec\.(?:schedule|timeZone|concurrencyPolicy|.*DeadlineSeconds)$/, 'job.set-fields'],
  [/^Service spec\.selector\b/, 'service.set-selector'],
  [/^Service spec\.ports\b/, 'service.set-port'],
  [/^Service spec\.\w+TrafficPolicy$/, 'service.set-traffic'],
  [/^Service spec\.externalName$/, 'service.set-external-name'],
  [/^(?:Ingress|HTTPRoute) .*[bB]ackend/, 'ingress.set-backend'],
  [/^Ingress spec\.ingressClassName$/, 'ingress.set-class'],
  [/^(?:Ingress|HTTPRoute) .*\.path(?:Type|\.\w+)?$/, 'ingress.set-path'],
  [/^Ingress metadata\.annotations\b/, 'ingress.set-proxy'],
  [/^Node spec\.taints\b/, 'node.uncordon'],
  [/^ConfigMap data\b/, 'configuration.set-value'],
  [/^HorizontalPodAutoscaler spec\b/, 'autoscaler.update'],
  [/^PodDisruptionBudget spec\b/, 'pdb.update'],
  [/^ResourceQuota spec\b/, 'quota.set-limits'],
  [/^LimitRange spec\b/, 'limit-range.set-bounds'],
  [/^NetworkPolicy spec\b/, 'network-policy.set-peers'],
  [/^NetworkPolicy spec\.egress\b/, 'network-policy.allow-egress'],
  [/^PersistentVolumeClaim spec\.resources\b/, 'pvc.expand'],
  [/^PersistentVolumeClaim spec\.storageClassName$/, 'pvc.set-class'],
];

/** The action for each other effect, by `TYPE KIND`. */
const actionsByOperation: Readonly<Record<string, string>> = {
  'delete Pod': 'pod.delete',
  'delete Job': 'job.delete',
  'create Job': 'job.recreate',
  'create Service': 'service.create',
  'create ServiceAccount': 'service-account.create',
  'create StorageClass': 'storage-class.create',
};

/** Lists the IDs of the actions that would have an effect by themselves. It is empty if there is none. */
export function listEquivalentActions({ type, step, resource: { kind }, field, source }: Effect): string[] {
  if (step.type === 'aws.change') return [step.change.action];
  if (step.type === 'command') return [commandActionId];
  if (step.type === 'docker.change') return [`container.${step.change.action}`];
  if (type === 'restart') return ['workload.restart'];
  if (type === 'evict') return step.ref.kind === 'Node' ? ['pod.evict', 'node.drain'] : ['pod.evict'];
  if (field === undefined)
    return [actionsByOperation[`${type} ${kind}`] ?? [], 'dependents' in step ? deleteActionId : []].flat();
  const isOn = field.after === 'true';
  if (field.schema === 'spec.suspend') return [isOn ? 'job.suspend' : 'cron.resume'];
  if (field.schema === 'spec.unschedulable') return [isOn ? 'node.cordon' : 'node.uncordon'];
  if (kind === 'Ingress' && field.name === classAnnotation) return ['ingress.set-class'];
  // The fields of a new object belong to its creation, unless they are configuration or a later step edited them.
  const isOriginal = createsObject(step) && source === unwrapGitStep(step).source;
  if (isOriginal && kind !== 'ConfigMap' && kind !== 'NetworkPolicy') return [];
  const actions = actionsByField.filter(([pattern]) => pattern.test(`${kind} ${field.schema}`)).map(([, id]) => id);
  return isRestored(source) && field.schema.includes('.template.') ? [...actions, 'workload.roll-back'] : actions;
}

/** The actions whose result any change of such an object has, including its creation or deletion. */
const actionsByKind: Readonly<Record<string, string[]>> = {
  ConfigMap: ['configuration.set-value'],
  HorizontalPodAutoscaler: ['autoscaler.update', 'workload.scale'],
  LimitRange: ['limit-range.set-bounds'],
  NetworkPolicy: ['network-policy.set-peers'],
  PodDisruptionBudget: ['pdb.update'],
  ResourceQuota: ['quota.set-limits'],
};

/** The platform's other ways to the result of an action, matched as `KIND SCHEMA`, or `TYPE KIND` for an operation. */
const synonyms: [effect: RegExp, action: string][] = [
  [/\.parallelism$/, 'workload.scale'],
  [/ spec\.volumeClaimTemplates\b/, 'pvc.expand'],
  [/^Node spec\.taints\b/, 'node.cordon'],
  [/^delete Pod$/, 'pod.evict'],
  [/^delete CronJob$/, 'job.suspend'],
  [/^AWS::EKS::Nodegroup spec\.size\./, 'autoscaling.set-size'],
];

/** Lists the actions whose result an effect has in another way. They can only restrict a plan, and never permit it. */
function listIndirectActions(effect: Effect): string[] {
  const { type, step, resource, field } = effect;
  if (field !== undefined && (createsObject(step) || field.schema.startsWith('metadata.'))) return [];
  if (isFieldEdit(effect) && isCustomField(effect)) return listPossibleActions(effect.field);
  const text = field ? `${resource.kind} ${field.schema}` : `${type} ${resource.kind}`;
  const matches = synonyms.filter(([pattern]) => pattern.test(text));
  return [...(actionsByKind[resource.kind] ?? []), ...matches.map(([, id]) => id)];
}

/** Whether only the operator of a custom resource knows what an edit does. */
const isCustomField = (edit: Edit): boolean =>
  unwrapGitStep(edit.step).type === 'kubernetes.patch' && isOpaqueKind(edit.resource.kind);

/** Judges a custom field by its values, because each operator names it differently. Any value can be a version. */
function listPossibleActions({ before, after }: FieldEdit): string[] {
  const isAmount = [before, after].some((value) => parseQuantity(value) !== undefined);
  const amountActions = ['workload.scale', 'autoscaler.update', 'workload.set-resources', 'pvc.expand'];
  return ['workload.set-image', ...(isAmount ? amountActions : [])];
}

/** Lists every action that a plan calls or amounts to, beginning with its own. A restriction on any of them applies. */
export function listPlanActions(plan: Pick<Plan, 'action' | 'steps'>): string[] {
  const called = [plan.action, ...listCalls(plan.action)].map(({ id }) => id);
  const effects = listEffects(plan);
  return [...new Set([...called, ...effects.flatMap(listEquivalentActions), ...effects.flatMap(listIndirectActions)])];
}

/** The actions that can edit any field. Any other edits only the fields that are named after it. */
const generalActions: readonly string[] = [patchActionId, revertActionIds.revert, repeatChange.id];

/** Whether an action can make an edit of an existing Kubernetes object. */
export function canMakeEdit(id: string, edit: Edit): boolean {
  // A rollback restores its values, whoever has selected the revision. A drain begins with a cordon.
  const equivalents = listEquivalentActions({ ...edit, source: 'history' });
  return generalActions.includes(id) || equivalents.includes(id === 'node.drain' ? 'node.cordon' : id);
}
