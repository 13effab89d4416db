// Says what goes with a deleted object, what relies on it, and whether it can be put back.

import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { type DeleteStep, hasRollback, isUserStep } from '../../../../contracts/remediation/step.ts';
import { formatCount, toSentence } from '../../../../text/text.ts';
import { formatKind, formatResource } from '../../../../views/common/resource.ts';
import { matchesServiceSelector } from '../../../evidence/cluster/network/services.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { findProbableManager, findResourceManager } from '../../../evidence/cluster/resource-manager.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import { parseServices } from '../../../evidence/state/parse.ts';
import { listReferences } from '../../consumers.ts';
import { findTarget } from '../../edit.ts';
import {
  type Dependent,
  findDeletionObstacle,
  listDependents,
  listUnreadKinds,
  maxListedDependents,
} from '../../objects/deletion.ts';
import { listActivePods, type PlanEffect } from '../effect.ts';
import {
  confirmDanger,
  confirmUnlessTrusted,
  noteLimit,
  type Objection,
  refuse,
  type SafetyRule,
  warn,
} from '../rule.ts';

/** The command guard withholds these deletions from a model too. */
const wholesaleKinds = ['Namespace', 'CustomResourceDefinition.apiextensions.k8s.io'];

function checkDeletion(plan: PlanEffect, step: DeleteStep): Objection[] {
  const name = formatResource(step.ref);
  const found = findTarget({ cluster: plan.cluster, target: step.ref });
  // The executor reports an object that is gone.
  if ('refused' in found) return [];
  const { object } = found;
  const dependents = listDependents(plan.cluster, object);
  const obstacle = findDeletionObstacle(object, dependents)?.reason;
  if (step.source === 'llm' && wholesaleKinds.includes(object.kind))
    return refuse(`an LLM cannot delete ${name}, because ${obstacle}: delete only the objects that are at fault`);
  const unlisted = findUnlisted(step, dependents);
  if (unlisted !== undefined)
    return refuse(
      `${name} now owns ${formatKind(unlisted.kind)} ${unlisted.metadata.name}, which the plan does not list`,
    );
  if (obstacle !== undefined && !isUserStep(step)) return refuse(`only a user may delete ${name}, because ${obstacle}`);

  const harms = [obstacle, describeUse(plan, object, dependents)].flatMap((harm) => harm ?? []);
  const gap = describeUnread(listUnreadKinds(plan.cluster, object));
  const message = [
    `this deletes ${name}${countDependents(dependents)}.`,
    ...harms.map(toSentence),
    // Only a user's command lets the garbage collector delete what is not listed.
    ...(obstacle ? [toSentence(gap)] : []),
    hasRollback(step) ? 'The undo creates it again from its saved manifest' : 'There is no undo',
  ].join(' ');
  return [
    ...(harms.length > 0 ? confirmDanger(message, obstacle ? step.ref : undefined) : []),
    ...(harms.length > 0 ? [] : confirmUnlessTrusted(step.source, message)),
    ...warnOfManager(name, object),
    ...(obstacle ? [] : noteLimit(`${gap}. Mendgate never deletes those, but a user's command can`)),
  ];
}

const maxNamedKinds = 6;

function describeUnread(kinds: readonly string[]): string {
  const more = kinds.length > maxNamedKinds ? ` and ${kinds.length - maxNamedKinds} more` : '';
  return `the list of what the object owns may be incomplete, because Mendgate did not read these kinds: ${kinds.slice(0, maxNamedKinds).join(', ')}${more}`;
}

/** Pods and revisions come and go while a plan waits, so only other dependents must be those that the approver saw. */
function findUnlisted({ dependents: listed = [] }: DeleteStep, dependents: readonly Dependent[]) {
  const keys = new Set(listed.map(toTargetKey));
  const others = dependents.filter(({ isGenerated }) => !isGenerated).slice(0, maxListedDependents);
  return others.find(({ object }) => !keys.has(toObjectKey(object)))?.object;
}

function countDependents(dependents: readonly Dependent[]): string {
  const counts = [...Map.groupBy(dependents, ({ object }) => formatKind(object.kind))].map(
    ([kind, [first, ...rest]]) =>
      rest.length === 0 ? `${kind} ${first?.object.metadata.name}` : formatCount(rest.length + 1, `${kind} object`),
  );
  return counts.length > 0 ? `, and with it ${counts.join(', ')}` : '';
}

/** Says in a clause what stops working, or is no longer protected, without an object. */
function describeUse({ cluster }: PlanEffect, object: KubeObject, dependents: readonly Dependent[]) {
  const { kind, metadata } = object;
  if (kind === 'NetworkPolicy') return 'traffic that it blocks may then be allowed, and traffic that it allows blocked';
  const pods = listActivePods(cluster, metadata.namespace).filter(isReady);
  const count = (test: (pod: Pod) => boolean, clause: (pods: string) => string) => {
    const { length } = pods.filter(test);
    return length > 0 ? clause(formatCount(length, 'ready pod')) : undefined;
  };
  if (kind === 'ConfigMap')
    return count(
      ({ spec }) => listReferences(spec, metadata.name).length > 0,
      (pods) => `it configures ${pods}, whose replacements may not start`,
    );
  const [service] = parseServices(kind === 'Service' ? [object] : []).valid;
  if (service !== undefined)
    return count(
      (pod) => matchesServiceSelector(service, { labels: pod.metadata.labels ?? {} }),
      (pods) => `it no longer sends requests to ${pods}`,
    );
  const keys = new Set(dependents.map((dependent) => toObjectKey(dependent.object)));
  return count(
    (pod) => keys.has(toObjectKey(pod)),
    (pods) => `that stops ${pods}, whose unfinished work and temporary files are lost`,
  );
}

/** The obstacle names a GitOps tool. */
function warnOfManager(name: string, object: KubeObject): Objection[] {
  const found = findResourceManager(object);
  const manager = found?.isGitOps ? undefined : (found?.name ?? findProbableManager(object));
  return manager ? warn(`${name} is managed by ${manager}, which may create it again unless it is removed there`) : [];
}

/** Only its kubelet can confirm that a pod has stopped. */
const checkForcedDeletion = ({ ref }: DeleteStep): Objection[] =>
  confirmDanger(
    `this deletes ${formatResource(ref)} by force, although it may still run on its unreachable node. Its replacement starts at once, and two writers can corrupt their data. First make sure that the machine is shut down. There is no undo`,
  );

/** Checks the deletion of a named object, and a forced one. Other rules check the pods and Jobs that are replaced. */
export const deletion: SafetyRule = {
  id: 'deletion',
  check: (effect) =>
    effect.plan.steps.flatMap((step) => {
      if (step.type !== 'kubernetes.delete') return [];
      if (step.isForced) return checkForcedDeletion(step);
      return step.dependents ? checkDeletion(effect, step) : [];
    }),
};
