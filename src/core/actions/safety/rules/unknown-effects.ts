// Every effect that is not on the short list of safe ones is confirmed separately, in full and with what it could lose.

import { changeCause } from '../../../../contracts/changes/revert.ts';
import { formatResource, type Resource } from '../../../../contracts/common/resource.ts';
import type { Deployment } from '../../../../contracts/kubernetes/core.ts';
import { createsObject } from '../../../../contracts/remediation/step.ts';
import { describeSource, isDerived, isRestored } from '../../../../contracts/remediation/value-source.ts';
import { findAwsView } from '../../../evidence/aws/view.ts';
import { listSelectedLabels } from '../../../evidence/cluster/network/selected-labels.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import { getStoreType } from '../../../evidence/graph/data-stores.ts';
import { asRecords } from '../../../evidence/state/parse.ts';
import { listAllContainers } from '../../workloads/workload.ts';
import type { PlanEffect, WorkloadChange } from '../effect.ts';
import { isBoundedIncrease, isCapacityIncrease, isIncrease, listResizes } from '../effects/amounts.ts';
import type { Effect } from '../effects/effects.ts';
import type { FieldEdit } from '../effects/field-edits.ts';
import { escapeHidden, isCommandWord, quoteCommand, quoteEdit, revealsSecret } from '../effects/quoting.ts';
import type { ReservedKind, Surroundings } from '../effects/reserved.ts';
import { describeSurroundings, findReservedKind, keepsReservedValue } from '../effects/reserved.ts';
import { confirm, type Objection, refuse, type SafetyRule } from '../rule.ts';

/** What can follow from a wrong value of each reserved kind. */
const consequences: Readonly<Record<ReservedKind, string>> = {
  image: "Other code then runs with this resource's credentials and data",
  command: "What this runs has the resource's credentials and data",
  address: 'Requests, with their credentials and data, may then go to another receiver',
  identity: 'The resource may then act with other permissions or credentials, or on other data',
  'security setting': 'This can open access that is closed now',
};

/** Tools set these with each release. They have no effect, unless something selects by them. */
function isReleaseMetadata({ schema, name, after = '' }: FieldEdit, selectedLabels: ReadonlySet<string>): boolean {
  if (/(?:^|\.)metadata\.labels\.\*$/.test(schema))
    return /^(?:(?:app\.kubernetes\.io\/)?version|(?:helm\.sh\/)?chart)$/.test(name) && !selectedLabels.has(name);
  const isChecksum = name.includes('checksum') && /^[\da-f]*$/.test(after);
  return /(?:^|\.)metadata\.annotations\.\*$/.test(schema) && (name === changeCause || isChecksum);
}

function checkEdit(plan: PlanEffect, effect: Effect, field: FieldEdit, surroundings: Surroundings): Objection[] {
  const { resource, source } = effect;
  const kind = findReservedKind(field, surroundings);
  const workload = findWorkloadChange(plan.workloads, resource);
  // The increase is safe, but it must not be a way to restart a database that serves.
  if ((kind === undefined || kind === 'command') && isBoundedIncrease(field, kind === 'command'))
    return workload?.replaced.some(isReady) ? checkOperation(plan, { ...effect, type: 'restart' }) : [];
  const place = `${nameField(field)} of ${formatResource(resource)}`;
  if (source === 'llm' && kind !== undefined && !keepsReservedValue(field, kind, surroundings))
    return refuse(
      `the edit of ${place} sets ${/^[aeiou]/.test(kind) ? 'an' : 'a'} ${kind}, which an LLM cannot write. Restore an earlier value with change.revert, or give this edit \`ask: true\` so that the approver chooses the value`,
    );
  if (revealsSecret(field))
    return refuse(`the edit of ${place} would show a value that is masked now: make the change manually`);
  if (isCovered(plan, effect, field, kind)) return [];
  // All words of one command line get the same message, so they are confirmed once.
  const command = describeCommand(plan, effect, field);
  const change = command?.change ?? quoteEdit(field, isRestored(source));
  if (change === undefined)
    return refuse(
      `the new value of ${place} looks like a secret or personal data, so an approver could not read it: make the change manually`,
    );
  const isLossy = (workload !== undefined && isStateful(workload.before)) || canLoseData(resource, field);
  const consequence = describeRelease(plan, effect) ?? describeConsequence(field, kind, isLossy);
  return confirm(
    `in ${command?.place ?? place}, ${change} (${describeSource(source)}). ${consequence}`,
    isLossy ? resource : undefined,
  );
}

/** Whether an edit adds nothing to what the approver confirms anyway. */
function isCovered(
  { cluster, effects }: PlanEffect,
  { step, source, resource }: Effect,
  field: FieldEdit,
  kind?: ReservedKind,
): boolean {
  const others = effects.filter((other) => other.step === step);
  if (isImplied(field, others)) return true;
  // A creation is confirmed as a whole, so only the values that decide what the object can do are listed too.
  const isDetail = createsObject(step) && (kind === undefined || /\.(?:labels|selector)\b/.test(field.schema));
  return isRestored(source) && (isDetail || isReleaseMetadata(field, listSelectedLabels(cluster, resource.namespace)));
}

function describeCommand({ objects, effects }: PlanEffect, { resource }: Effect, field: FieldEdit) {
  const versions = objects.find(({ before }) => toObjectKey(before) === toTargetKey(resource)) ?? field.versions;
  // The line also shows what other steps write, and a restored word needs the stricter masking.
  const hasRestoredWord = effects.some(
    (other) => other.field && isCommandWord(other.field) && isRestored(other.source),
  );
  const quoted = versions && quoteCommand(field, versions, hasRestoredWord);
  if (quoted === undefined) return undefined;
  const owner = nameField({ id: quoted.owner, settings: [] });
  return { place: `the command line of ${owner} of ${formatResource(resource)}`, change: quoted.change };
}

/** These only route or admit requests and pods. */
const losslessKinds = [
  'Service',
  'Ingress',
  'HTTPRoute',
  'NetworkPolicy',
  'PodDisruptionBudget',
  'ResourceQuota',
  'LimitRange',
];
/** These only decide how many pods of a stateless workload run, where they run, and when they are replaced. */
const losslessField =
  /Probe\.(?!exec)|\.resources\.\w+\.(?:cpu|memory)$|^spec\.(?:replicas|desiredCount|strategy|minReadySeconds)\b|\.(?:nodeSelector|affinity|tolerations|topologySpreadConstraints)\b/;

/** Any edit can lose data, unless it is known not to. */
function canLoseData({ kind }: Resource, field: FieldEdit): boolean {
  if (field.settings.length > 0 || isCommandWord(field))
    return !(isIncrease(field) && listResizes(field).every(({ setting }) => /time.?out/i.test(setting)));
  return !(losslessKinds.includes(kind) || losslessField.test(field.schema) || isCapacityIncrease(field));
}

/** Resuming a rollout changes one field, but starts everything that was edited during the pause. */
function describeRelease({ workloads }: PlanEffect, { resource, field }: Effect): string | undefined {
  const change = findWorkloadChange(workloads, resource);
  if (change === undefined || field?.schema !== 'spec.paused' || field.after === 'true') return undefined;
  const images = listAllContainers(change.after.spec.template).map(({ image }) => image);
  return `This rolls out all pending changes of the pod template, which runs ${images.join(' and ')}`;
}

const findWorkloadChange = (workloads: readonly WorkloadChange[], resource: Resource) =>
  workloads.find(({ workload }) => toObjectKey(workload.object) === toTargetKey(resource));

function describeConsequence(field: FieldEdit, kind: ReservedKind | undefined, isLossy: boolean): string {
  if (kind !== undefined) return consequences[kind];
  if (isLossy && field.settings.length === 0)
    return 'If this is wrong, running work or stored data can be lost for good';
  if (isIncrease(field))
    return 'Mendgate does not know this increase to be safe: it can use up shared resources, or loosen a limit that protects something';
  if (field.settings.length === 0) return 'If this is wrong, requests or running work can be lost';
  const isAmount = listResizes(field).length > 0;
  return isAmount
    ? 'If this limits how long or how much data is kept, data may be lost for good'
    : 'Mendgate does not know what this setting does: it may open access, or lose data for good';
}

/** The name of a list's item is part of the path of its other fields. */
const isImplied = (edit: FieldEdit, effects: readonly Effect[]): boolean =>
  edit.schema.endsWith('.*.name') &&
  edit.path.at(-2) === (edit.before ?? edit.after) &&
  effects.some(
    ({ field }) => field && field !== edit && edit.path.slice(0, -1).every((key, index) => key === field.path[index]),
  );

const nameField = ({ id, settings: [setting] }: Pick<FieldEdit, 'id' | 'settings'>): string =>
  escapeHidden(setting ?? id.replace(/^spec\.(?:(?:jobTemplate\.spec\.)?template\.spec\.)?/, ''));

/** Says what an operation could lose, unless it is known to be safe. Other rules check the pods that go. */
function checkOperation(
  { cluster, workloads, effects, plan }: PlanEffect,
  { type, resource, step, source }: Effect,
): Objection[] {
  const name = formatResource(resource);
  switch (type) {
    case 'restart': {
      const change = findWorkloadChange(workloads, resource);
      const containers = asRecords(findAwsView(cluster, resource)?.settings?.containers);
      const isStore = containers.some(({ image }) => getStoreType({ name, image: String(image) }));
      return isStore || (change && isStateful(change.before))
        ? confirm(`this restarts ${name}, which stores data: its clients lose their connections and unfinished writes`)
        : [];
    }
    case 'create': {
      if (resource.kind === 'Job')
        return confirm(
          `this runs the work of a failed Job again as ${name}, which repeats any side effect that it had`,
        );
      const message = `this creates ${name}, which may have been removed or left out on purpose`;
      return effects.some((other) => other.step === step && other.field?.settings.length)
        ? confirm(`${message}. Read its settings in the diff: they may open access, or lose data for good`, resource)
        : confirm(message);
    }
    case 'delete':
      return resource.kind === 'Pod' ? [] : confirm(`this deletes ${name}, whose unfinished work and logs are lost`);
    case 'run':
      return confirm(
        `"${step.title}" cannot be stopped or undone, and repeats any side effect of the work that it starts`,
      );
    case 'opaque': {
      if (step.type !== 'runbook.step') return [];
      const quote = (text: string) => `${escapeHidden(JSON.stringify(text))}, with values ${describeSource(source)}`;
      const risk = 'Mendgate cannot tell what that changes or deletes';
      return [
        ...confirm(`on ${resource.name}, this runs ${quote(step.preview)}. ${risk}`, resource),
        ...(step.definition.rollback && plan.rollback ? confirm(`a rollback runs ${quote(plan.rollback)}`) : []),
      ];
    }
    default:
      return [];
  }
}

const isStateful = ({ kind, spec: { template } }: Deployment): boolean =>
  kind === 'StatefulSet' ||
  template.spec.containers.some((container) => getStoreType(container)) ||
  asRecords(template.spec.volumes).some((volume) => volume.persistentVolumeClaim ?? volume.hostPath);

/**
 * Lets through only what is known to be safe: a derived value, a bounded increase of a known capacity, and the restart
 * of a stateless workload or of a pod. It refuses a reserved value that a model wrote, and text that cannot be shown.
 */
export const unknownEffect: SafetyRule = {
  id: 'unknown-effect',
  check(plan) {
    const chosen = plan.effects.filter(({ source }) => !isDerived(source));
    return [...Map.groupBy(chosen, ({ resource }) => toTargetKey(resource)).values()].flatMap((effects) => {
      let surroundings: Surroundings | undefined;
      return effects.flatMap((effect) => {
        if (effect.field === undefined) return checkOperation(plan, effect);
        surroundings ??= describeSurroundings(plan, effect.resource);
        return checkEdit(plan, effect, effect.field, surroundings);
      });
    });
  },
};
