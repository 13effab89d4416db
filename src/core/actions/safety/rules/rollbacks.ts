// Returns to an earlier revision, image or schema version that would not help, or would do harm.

import type { Resource } from '../../../../contracts/common/resource.ts';
import { parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { Deployment } from '../../../../contracts/kubernetes/core.ts';
import { isRestored } from '../../../../contracts/remediation/value-source.ts';
import { getRepository } from '../../../../shared/kubernetes/image.ts';
import { nameResource } from '../../../../views/common/resource.ts';
import { findAwsView } from '../../../evidence/aws/view.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { isReady, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import type { Revision } from '../../../evidence/cluster/workloads/revisions.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { findRevisionFailure } from '../../workloads/workload.ts';
import {
  findWorkloadChange,
  listRecreatedWorkloads,
  listReturningWorkloads,
  type PlanEffect,
  type WorkloadChange,
} from '../effect.ts';
import { listCodeChanges } from '../effects/code-changes.ts';
import type { Edit } from '../effects/effects.ts';
import { isDowngrade } from '../images.ts';
import { findAwsMigration, findMigration, isMigrationJob, listMigrationJobs, listOlderCode } from '../migrations.ts';
import { formatAge, getProvenSeconds, listCurrentPods } from '../revisions.ts';
import { adviseAgainst, doubt, noteLimit, type Objection, type SafetyRule, warn } from '../rule.ts';
import { listStartedWorkloads, listSupersededWorkloads } from '../superseded.ts';

/** A revision that has worked for this long did not cause a failure to start. */
const provenSeconds = 6 * 3600;
/** After this long, the images, settings and schemas around a revision have probably moved on. */
const staleSeconds = 30 * 86_400;

/** Finds the revision that a plan restores, as a whole or by its image. */
function findOrigin({ restored, earlier, containers }: WorkloadChange): Revision | undefined {
  const changed = containers.filter(({ before, after }) => before.image !== after.image);
  const matching = earlier.filter(({ template }) =>
    changed.some(({ after }) => findContainer(template, after.name)?.image === after.image),
  );
  return restored ?? matching[0];
}

const defineRule = (
  id: SafetyRule['id'],
  check: (change: WorkloadChange, origin: Revision, effect: PlanEffect) => Objection[],
): SafetyRule => ({
  id,
  check: (effect) =>
    effect.workloads.flatMap((change) => {
      const origin = findOrigin(change);
      return origin === undefined ? [] : check(change, origin, effect);
    }),
});

const revisionHealth = defineRule(
  'revision-health',
  ({ restored, workload }, _origin, { cluster, isRevert, effects }) => {
    if (restored === undefined) return [];
    const failure = findRevisionFailure(cluster, workload, restored);
    if (failure !== undefined) return adviseAgainst(`revision ${restored.number} fails too (${failure})`);
    // Other kinds infer that a revision was available from its age. A StatefulSet names the last one that rolled out.
    const { kind, status } = workload.normalized;
    const isInferred =
      kind === 'DaemonSet' || (kind === 'StatefulSet' && status?.currentRevision !== restored.replicaSet);
    const isProven = restored.availability === 'now' || (restored.availability === 'before' && !isInferred);
    if (isProven) return [];
    // The state just before the blamed release is the best one known, even if the workload's status no longer proves it.
    const undoesBlamed = isRevert && effects.every(({ source }) => source === 'history');
    return (undoesBlamed ? noteLimit : warn)(`nothing shows that revision ${restored.number} was ever healthy`);
  },
);

const revisionNotAtFault = defineRule('revision-not-at-fault', (change, origin, { cluster }) => {
  const seconds = getProvenSeconds(cluster, change) ?? 0;
  if (seconds < provenSeconds || origin.availability === 'now') return [];
  const failing = listCurrentPods(change).filter((pod) => !isReady(pod));
  // Code can fail long after its release, as with a leak, but only if it runs.
  const isOutsideCode =
    failing.length > 0 &&
    failing.every(
      (pod) => pod.status?.phase === 'Pending' && listContainers(pod).every(({ status }) => status.restartCount === 0),
    );
  const message = `the current revision of ${change.name} has worked for ${formatAge(seconds)}`;
  return isOutsideCode
    ? doubt(`${message}, so it is not why new pods cannot start, and going back would be a downgrade`)
    : warn(`${message}, so it may not be the cause`);
});

const revisionAge = defineRule('revision-age', ({ current, earlier }, origin, { cluster }) => {
  const next = [current, ...earlier].findLast((revision) => revision && revision.number > origin.number)?.createdAt;
  // A rollback reuses a ReplicaSet, whose age then does not show when it took over.
  if (origin.availability === 'now' || !next || !origin.createdAt || secondsBetween(origin.createdAt, next) < 0)
    return [];
  const seconds = secondsBetween(next, cluster.at);
  if (seconds < staleSeconds) return [];
  return doubt(`revision ${origin.number} was replaced ${formatAge(seconds)} ago, and may no longer work`);
});

function hasOlderImage({ isFromOwnHistory }: PlanEffect, change: WorkloadChange): boolean {
  const isEarlier = isFromOwnHistory || findOrigin(change) !== undefined;
  return change.containers.some(
    ({ before, after }) => before.image !== after.image && (isEarlier || isDowngrade(before.image, after.image)),
  );
}

/** Any other new image is shown or confirmed with its value. That of a runbook is not, and its age is unknown. */
function mayBeOlder(plan: PlanEffect, { step, resource, source }: Edit): boolean {
  if (step.type === 'aws.change' || isRestored(source) || source === 'runbook') return true;
  const change = findWorkloadChange(plan, resource);
  return change !== undefined && hasOlderImage(plan, change);
}

/** A pipeline can migrate a database without leaving a trace, so only the team can say that older code still works. */
const olderCode: SafetyRule = {
  id: 'older-code',
  check(plan) {
    const edits = listCodeChanges(plan.effects).filter((edit) => mayBeOlder(plan, edit));
    const warnOf = (resources: readonly Resource[], doubt: string) =>
      resources
        .filter((resource) => !plan.cluster.findDeclaration?.(resource)?.safeToRollBack)
        .flatMap((resource) =>
          warn(`${nameResource(resource)} is not declared safe to roll back, so check that ${doubt}`),
        );
    return [
      ...warnOf(
        [...edits.map(({ resource }) => resource), ...listSupersededWorkloads(plan)],
        'its older code still works with its data',
      ),
      ...warnOf(listStartedWorkloads(plan), 'no newer code has replaced it while it was stopped'),
    ];
  },
};

function checkOlderImage(effect: PlanEffect, change: WorkloadChange): Objection[] {
  const found = hasOlderImage(effect, change) ? findMigration(effect.cluster, change.workload) : undefined;
  if (found === undefined) return [];
  // Pods of the older version that are ready already work with whatever another workload has migrated.
  const isTolerated = findOrigin(change)?.availability === 'now' && !found.isOwn;
  return (found.isLikely && !isTolerated ? adviseAgainst : warn)(`${found.message}, and a rollback does not undo that`);
}

const schemaSetting = /(?:schema|migrations?|db|database|flyway|alembic)[-_.]?(?:version|revision|target|level)$/i;

function checkOlderSchema({ cluster, revertedChangeAt }: PlanEffect, change: WorkloadChange): Objection[] {
  // A version that is not a number may be older too.
  const setting = change.containers
    .flatMap(({ changedSettings }) => changedSettings)
    .find(
      ({ name, before, after }) => schemaSetting.test(name) && before && after && !(Number(after) > Number(before)),
    );
  if (setting === undefined) return [];
  const message = `${change.name} would go back to an earlier ${setting.name}`;
  const since = listMigrationJobs(cluster, change.workload).find(({ job }) => {
    const createdAt = parseInstant(job.metadata.creationTimestamp);
    return revertedChangeAt && createdAt && createdAt >= revertedChangeAt;
  });
  return since === undefined
    ? warn(`${message}, which does not undo a migration that has run since`)
    : adviseAgainst(`${message}, but Job ${since.job.metadata.name} has migrated the database since the change`);
}

function checkRecreatedImage({ cluster }: PlanEffect, workload: Deployment): Objection[] {
  const { template } = workload.spec;
  return listMigrationJobs(cluster, { object: workload, normalized: workload, template }).flatMap((run) =>
    run.template.spec.containers.flatMap(({ image }) => {
      const own = template.spec.containers.find((container) => getRepository(container.image) === getRepository(image));
      if (own === undefined || own.image === image || isDowngrade(own.image, image)) return [];
      return warn(
        `Job ${run.job.metadata.name} ran the migrations of ${image}, and ${workload.metadata.name} would run ${own.image}`,
      );
    }),
  );
}

function checkOlderCode({ plan, cluster }: PlanEffect): Objection[] {
  return (plan.action ? listOlderCode(plan.action, plan.target) : []).flatMap((resource) => {
    const view = findAwsView(cluster, resource);
    const found = view && findAwsMigration(view);
    if (found === undefined) return [];
    return (found.isLikely ? adviseAgainst : warn)(`${found.message}, and a rollback does not undo that`);
  });
}

/** Evidence of a migration counts even for a workload that is declared safe to roll back. Its absence shows nothing. */
const migration: SafetyRule = {
  id: 'migration',
  check: (effect) => [
    ...effect.workloads.flatMap((change) => checkOlderImage(effect, change)),
    ...checkOlderCode(effect),
    ...listReturningWorkloads(effect).flatMap((change) => checkOlderSchema(effect, change)),
    ...listRecreatedWorkloads(effect).flatMap((workload) => checkRecreatedImage(effect, workload)),
    ...effect.objects
      .filter(({ after }) => after.kind === 'Job' && asRecord(after.spec).suspend === true)
      .flatMap(({ before }) => effect.workloads.filter(({ workload }) => workload.object === before))
      .filter(({ before }) => isMigrationJob(before))
      .flatMap(({ name }) =>
        warn(`Job ${name} looks like a migration, so suspending it may leave the schema half changed`),
      ),
  ],
};

const partialRevert: SafetyRule = {
  id: 'partial-revert',
  check: ({ plan }) =>
    plan.reverses?.omitted
      ? warn('this undoes only a part of the release, and whether the rest works without it is not known')
      : [],
};

/** The rules about returning to an earlier state. */
export const rollbackRules = [revisionHealth, migration, olderCode, revisionNotAtFault, revisionAge, partialRevert];
