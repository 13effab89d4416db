import * as z from 'zod';
import { FieldDiff } from '../../../contracts/changes/change.ts';
import { listOtherParts, revertActionIds } from '../../../contracts/changes/revert.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { parseInstant, secondsBetween } from '../../../contracts/common/time.ts';
import type { Deployment, KubeObject, Pod, PodTemplate } from '../../../contracts/kubernetes/core.ts';
import type { ActionCall } from '../../../contracts/remediation/plan.ts';
import { getRepository } from '../../../shared/kubernetes/image.ts';
import type { AwsView } from '../../evidence/aws/view.ts';
import { listConfigReferences } from '../../evidence/cluster/configuration/references.ts';
import { getPodOwner } from '../../evidence/cluster/nodes/node-pods.ts';
import { listContainers } from '../../evidence/cluster/pods/pod-state.ts';
import { normalizeWorkload } from '../../evidence/cluster/workloads/normalize.ts';
import { isOwner } from '../../evidence/cluster/workloads/ownership.ts';
import { getWorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { readLog } from '../../evidence/logs/read.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import { asRecord, parsePods } from '../../evidence/state/parse.ts';
import type { ClusterState, LogQuery } from '../../evidence/types.ts';
import { listKnown } from '../edit.ts';
import { getRevisions, listAllContainers, type Workload } from '../workloads/workload.ts';
import { hasSameCode } from './effects/code-changes.ts';
import { hasRun } from './images.ts';

/** What each tool logs when it changes a schema. */
const appliedMigration = [
  /Running upgrade \S{0,80} ?-> [\w ,.-]{0,160}/, // Alembic
  /Applying \w{1,80}\.\w{1,200}\.\.\. OK/, // Django
  /\bapplied [1-9]\d{0,4} migrations?\b/i, // Flyway, sql-migrate
  /ChangeSet \S{1,300} ran successfully/, // Liquibase
  /: migrated \(\d|== Migrated \d|\bMigrated: /, // Rails, Sequelize, Ecto, Laravel
  /\bappl(?:ying|ied) migration[ :]{1,2}['"`]?\w{0,9}\d\w{0,80}/i, // Entity Framework, Prisma
  /Migration \S{1,200} has been +executed successfully/, // TypeORM
  /Batch \d{1,6} run: [1-9]/, // Knex
  /\b\d{1,20}\/u \w{1,80}|successfully migrated database to/, // golang-migrate, goose
  /\b(?:migrat|upgrad)(?:ed|ing) (?:the )?(?:database schema|database|schema)(?: from \S{1,40}(?: \S{1,40})?)? to (?:version )?v?\d{1,20}/i,
  /\b(?:database|schema) (?:was )?(?:migrated|upgraded)(?: from \S{1,40}(?: \S{1,40})?)? to (?:version )?v?\d{1,20}/i,
  /\bmigration \w{0,9}\d[\w.-]{0,80} (?:applied|completed|succeeded)|\b[1-9]\d{0,4} migrations? applied/i,
];
/** What a tool that is not listed above may log while it changes a schema. */
const startedMigration =
  /\b(?:migrating|(?:running|executing) migration)[ :'"`]{1,4}\w{0,9}\d[\w.-]{0,80}|\bmigration \w{0,9}\d[\w.-]{0,80} (?:finished|done)|\b(?:ALTER|DROP) TABLE\b/i;
/** Package managers also say "up to date", so it counts only with its subject. */
const nothingToMigrate =
  /\bno (?:pending |new )?(?:migrations?|changes?)\b|\b(?:already|database|db|migrations?|schemas?)\b.{0,80}up[ -]to[ -]date|nothing to migrate|\b0 migrations/i;
const migrationName = /migrat|flyway|liquibase|alembic|(?:db|schema)[-_: ](?:upgrade|update|sync)/i;

/** A hook runs shortly before the revision that it belongs to is created. */
const hookSeconds = 3600;
const maxLogQueries = 10;

const isMigrator = ({
  name,
  image,
  command,
  args,
}: Partial<Record<'name' | 'image' | 'command' | 'args', unknown>>): boolean =>
  migrationName.test(JSON.stringify([name, image, command, args]));

/** Whether a Job or one of its containers is named like a migration. */
export const isMigrationJob = ({ metadata, spec }: Deployment): boolean =>
  migrationName.test(metadata.name) || spec.template.spec.containers.some(isMigrator);

/** Lists what two parts of one application would share: an image, a Secret or ConfigMap, or the label of a release. */
function listLinks(object: KubeObject, template: PodTemplate): string[] {
  const labels = { ...template.metadata?.labels, ...object.metadata.labels };
  return [
    ...template.spec.containers.map(({ image }) => getRepository(image)),
    ...listConfigReferences(template)
      .filter(({ name }) => name !== 'kube-root-ca.crt')
      .map(({ kind, name }) => `${kind}/${name}`),
    ...['app', 'release', 'app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/part-of'].flatMap(
      (key) => (labels[key] ? [`label/${labels[key]}`] : []),
    ),
  ];
}

/** Lists where a migration of the workload's current release may have run: its own pods, related pods and Jobs. */
function listRuns(cluster: ClusterState, workload: Workload) {
  const { object, template } = workload;
  const { namespace, name } = object.metadata;
  const { current, earlier } = getRevisions(cluster, workload);
  // Later revisions with the same images, such as restarts, belong to the same release.
  const images = (item: PodTemplate) =>
    listAllContainers(item)
      .map(({ image }) => image)
      .join();
  const previous = earlier.findIndex((revision) => images(revision.template) !== images(template));
  const releasedAt = (previous > 0 ? earlier[previous - 1] : current)?.createdAt;
  const links = listLinks(object, template);
  const isRelated = (other: KubeObject, spec: PodTemplate) => {
    const createdAt = parseInstant(other.metadata.creationTimestamp);
    const isOld = releasedAt && createdAt && secondsBetween(createdAt, releasedAt) > hookSeconds;
    return (
      !isOld &&
      (other.metadata.name.startsWith(`${name}-`) || listLinks(other, spec).some((link) => links.includes(link)))
    );
  };
  const view = getWorkloadView(cluster, object);
  const { pods: own = [], olderPods = [] } = view.is === 'found' ? view.view : {};
  const pods = parsePods(listKnown(cluster, 'Pod', namespace)).valid;
  const jobs = listKnown(cluster, 'Job', namespace).flatMap((job) => {
    const parsed = normalizeWorkload(job);
    if (!('value' in parsed) || !isRelated(job, parsed.value.spec.template)) return [];
    const runs = pods.filter(({ metadata }) => isOwner(job, metadata.ownerReferences));
    return isMigrationJob(parsed.value) && Number(asRecord(job.status).succeeded) > 0
      ? [{ job, template: parsed.value.spec.template, pods: runs }]
      : [];
  });
  const related = pods.filter((pod) => !own.includes(pod) && !olderPods.includes(pod) && isRelated(pod, pod));
  return { own, jobs, others: [...new Set([...jobs.flatMap((job) => job.pods), ...related])] };
}

/** Lists the related Jobs that have succeeded and are named like a migration. It needs no logs. */
export const listMigrationJobs = (
  cluster: ClusterState,
  workload: Workload,
): { job: KubeObject; template: PodTemplate }[] => listRuns(cluster, workload).jobs;

/** Lists the logs that `findMigration` reads. The oldest pod of each owner is the one that would have migrated. */
export function listMigrationLogs(cluster: ClusterState, workload: Workload): LogQuery[] {
  const { own, others } = listRuns(cluster, workload);
  const byOwner = Map.groupBy([...own, ...others], (pod) => getPodOwner(pod).name);
  const getTime = ({ metadata }: Pod) => metadata.creationTimestamp ?? '';
  return [...byOwner.values()]
    .flatMap((pods) => pods.toSorted((a, b) => compareStrings(getTime(a), getTime(b))).slice(0, 1))
    .flatMap(listContainers)
    .filter(({ pod, spec }) => hasRun([pod], spec.image))
    .flatMap(({ pod: { metadata }, spec, status }) =>
      (status.restartCount > 0 ? [false, true] : [false]).map((previous) => ({
        namespace: metadata.namespace ?? '',
        pod: metadata.name,
        container: spec.name,
        previous,
      })),
    )
    .slice(0, maxLogQueries);
}

/** Evidence of a schema migration. It is not `isLikely` if a tool only ran, and its log does not show a change. */
export interface Migration {
  message: string;
  isLikely: boolean;
  /** Whether it ran in the workload's own pods. */
  isOwn: boolean;
}

/** Finds a schema migration that came with a workload's current release, wherever it ran. */
export function findMigration(cluster: ClusterState, workload: Workload): Migration | undefined {
  const { own, others, jobs } = listRuns(cluster, workload);
  const readLogs = (pod: Pod, containers = listAllContainers(pod)) =>
    cluster.hasLogQuery(pod.metadata)
      ? containers
          .map(({ name }) => readLog(cluster, pod, name).trim())
          .join('\n')
          .trim()
      : '';
  let started: Migration | undefined;
  for (const pod of [...own, ...others]) {
    for (const container of listAllContainers(pod)) {
      const log = readLogs(pod, [container]);
      // Only the match is quoted, because the rest of a live log line can hold a secret.
      const [match] = appliedMigration.flatMap((pattern) => pattern.exec(log)?.[0] ?? []);
      const isOwn = own.includes(pod);
      const { kind, name } = getPodOwner(pod);
      const where = isOwn ? container.name : `${kind} ${name}`;
      if (match !== undefined)
        return { message: `${where} has migrated the database ("${match}")`, isLikely: true, isOwn };
      const [hint] = startedMigration.exec(log) ?? [];
      if (hint !== undefined)
        started ??= { message: `${where} may have migrated the database ("${hint}")`, isLikely: false, isOwn };
    }
  }
  for (const { job, pods } of jobs) {
    const log = pods.map((pod) => readLogs(pod)).join('');
    // A log that was not requested yet is read when the plan is built.
    const isRead = pods.length === 0 || pods.some(({ metadata }) => cluster.hasLogQuery(metadata));
    const isLikely = isRead && (startedMigration.test(log) || !/up[ -]to[ -]date/i.test(log));
    if (!nothingToMigrate.test(log))
      return {
        message: `Job ${job.metadata.name} ran the database migrations of this release`,
        isLikely,
        isOwn: false,
      };
  }
  if (started !== undefined) return started;
  const init = own
    .flatMap(listContainers)
    .filter(({ init, spec, status }) => init && isMigrator(spec) && status.state?.terminated?.exitCode === 0)
    .find(({ pod, spec }) => !nothingToMigrate.test(readLogs(pod, [spec])));
  return (
    init && { message: `init container ${init.spec.name} may have migrated the database`, isLikely: false, isOwn: true }
  );
}

/** Finds the lines of the patterns above in CloudWatch Logs, whose search is literal and case-sensitive. */
export const migrationTerms = ['igrat', 'pgrad', 'Applying', 'ChangeSet', ' run: ', ' TABLE'];

/** Lists the AWS resources that a call takes back to older code: by an alias, or a task definition with other images. */
export function listOlderCode(call: Pick<ActionCall, 'id' | 'params'>, target: Resource): Resource[] {
  if (call.id !== revertActionIds.revert) return call.id === 'lambda.roll-back-alias' ? [target] : [];
  const own = { object: target, fields: z.array(FieldDiff).safeParse(call.params.fields).data };
  return [own, ...listOtherParts(call)].flatMap(({ object, fields = [] }) => {
    const isVersion = fields.some(({ path: [key] }) => key === 'aliases' || key === 'taskDefinition');
    return isVersion && !hasSameCode(fields) ? object : [];
  });
}

/** Finds a schema migration in the logs or containers of an AWS resource. One in a separate task or pipeline is not seen. */
export function findAwsMigration({ ref, logs, settings }: AwsView): Migration | undefined {
  const log = logs.map(({ message }) => message).join('\n');
  const [match] = appliedMigration.flatMap((pattern) => pattern.exec(log)?.[0] ?? []);
  if (match) return { message: `${ref.name} has migrated the database ("${match}")`, isLikely: true, isOwn: true };
  const hasMigrator = [settings?.containers].flat().map(asRecord).some(isMigrator) && !nothingToMigrate.test(log);
  if (!hasMigrator && !startedMigration.test(log)) return undefined;
  return { message: `${ref.name} may have migrated the database`, isLikely: false, isOwn: true };
}
