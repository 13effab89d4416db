import { type Instant, parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { Deployment, PodTemplate, ReplicaSet } from '../../../../contracts/kubernetes/core.ts';
import { citeObject, type Provenance } from '../../../../views/diagnosis/provenance.ts';
import type { Recommendation } from '../../finding.ts';
import { compareStrings } from '../../state/cluster-state.ts';
import { asRecord } from '../../state/parse.ts';
import { findCondition } from '../pods/pod-state.ts';

/** One version of a workload's pod template. */
export interface Revision {
  number: number;
  /** The name of the ReplicaSet, or of the ControllerRevision for a StatefulSet or DaemonSet. */
  replicaSet: string;
  /** Cites that object. */
  from: Provenance;
  template: PodTemplate;
  createdAt: Instant | undefined;
  available: number;
  /** Whether its pods are available `now`, or were `before` the next revision was created. */
  availability: 'now' | 'before' | 'unknown';
}

const revisionAnnotation = 'deployment.kubernetes.io/revision';
/** With the Recreate strategy, old pods terminate before the new ReplicaSet is created. */
const recreateSeconds = 120;

/** Source: the default of `terminationGracePeriodSeconds`. */
export const defaultGraceSeconds = 30;

/** Returns how long the pods of a template may take to stop, in seconds. */
export const getGraceSeconds = (template: PodTemplate | undefined): number =>
  Number(template?.spec.terminationGracePeriodSeconds ?? defaultGraceSeconds);

/** Returns the revision number that the controller gave a workload or its ReplicaSet. */
export const getRevisionNumber = (object: {
  metadata: { annotations?: Record<string, string> | null | undefined };
}) => {
  const { annotations } = object.metadata;
  const text = annotations?.[revisionAnnotation] ?? annotations?.['rollout.argoproj.io/revision'];
  return text !== undefined && /^\d{1,9}$/.test(text) ? Number(text) : undefined;
};

/** Returns a Deployment's current revision and its earlier revisions, newest first. */
export function getDeploymentRevisions(deployment: Deployment, owned: readonly ReplicaSet[]) {
  const newestFirst = [...owned].sort(
    (a, b) =>
      (getRevisionNumber(b) ?? 0) - (getRevisionNumber(a) ?? 0) ||
      compareStrings(b.metadata.creationTimestamp ?? '', a.metadata.creationTimestamp ?? '') ||
      compareStrings(a.metadata.name, b.metadata.name),
  );
  const number = getRevisionNumber(deployment);
  const currentSet =
    newestFirst.find((replicaSet) => number !== undefined && getRevisionNumber(replicaSet) === number) ??
    newestFirst[0];
  if (currentSet === undefined) return { current: undefined, earlier: [] };
  const current = toRevision(currentSet, 'unknown');
  // ReplicaSets without a revision number cannot be ordered and are skipped.
  const olderSets = newestFirst.filter(
    (replicaSet) => (getRevisionNumber(replicaSet) ?? Number.POSITIVE_INFINITY) < current.number,
  );
  const isServing = (replicaSet: ReplicaSet) => (replicaSet.status?.availableReplicas ?? 0) > 0;
  // If an older revision still serves, the Available condition reflects it and not the revisions in between.
  const wasPreviousAvailable = !olderSets.some(isServing) && wasAvailableUntil(deployment, current.createdAt);
  const earlier = olderSets.map((replicaSet, index) =>
    toRevision(replicaSet, isServing(replicaSet) ? 'now' : wasPreviousAvailable && index === 0 ? 'before' : 'unknown'),
  );
  return { current, earlier };
}

function toRevision(replicaSet: ReplicaSet, availability: Revision['availability']): Revision {
  return {
    number: getRevisionNumber(replicaSet) ?? 0,
    replicaSet: replicaSet.metadata.name,
    from: citeObject({ kind: 'ReplicaSet', metadata: replicaSet.metadata }),
    template: replicaSet.spec.template,
    createdAt: parseInstant(replicaSet.metadata.creationTimestamp),
    available: replicaSet.status?.availableReplicas ?? 0,
    availability,
  };
}

/**
 * Whether the Deployment was available until this revision was created, which implies that the previous one was
 * healthy.
 */
function wasAvailableUntil(deployment: Deployment, createdAt: Instant | undefined): boolean {
  const condition = findCondition(deployment.status?.conditions, 'Available');
  const transitionedAt = parseInstant(condition?.lastTransitionTime);
  if (condition === undefined || transitionedAt === undefined || createdAt === undefined) return false;
  const offsetSeconds = secondsBetween(createdAt, transitionedAt);
  return condition.status === 'True' ? offsetSeconds < 0 : offsetSeconds >= -recreateSeconds;
}

/** Whether the status of a workload says that its current revision has never been fully available. */
export function isRolloutUnfinished({ kind, status }: Deployment): boolean {
  const { currentRevision, updateRevision } = asRecord(status);
  if (kind === 'StatefulSet') return currentRevision !== updateRevision;
  const progress = findCondition(status?.conditions, 'Progressing');
  return progress !== undefined && progress.reason !== 'NewReplicaSetAvailable';
}

/** Returns the latest revision known to have been available. `earlier` must be sorted newest first. */
export const findLastGoodRevision = (earlier: readonly Revision[]): Revision | undefined =>
  earlier.find((revision) => revision.availability !== 'unknown');

/** Recommends the last working revision as an alternative, if there is one. Planning withdraws advice that cannot work. */
export function recommendRollback(earlier: readonly Revision[]): Recommendation[] {
  const lastGood = findLastGoodRevision(earlier);
  if (lastGood === undefined) return [];
  return [{ id: 'workload.roll-back', message: `Roll back to revision ${lastGood.number}, the last working revision` }];
}
