import type { Kind, Pod, PodTemplate } from '../../../contracts/kubernetes/core.ts';
import { asRecord } from '../../model/cluster-state/parse.ts';
import { listConfigReferences } from '../../model/configuration/references.ts';
import { findPodProblem } from '../../model/pods/health.ts';
import type { ClusterState } from '../../model/types.ts';
import type { Revision } from '../../model/workloads/revisions.ts';
import { diffTemplates } from '../../model/workloads/template-diff.ts';
import { getWorkloadView } from '../../model/workloads/workload-view.ts';
import { listAllContainers, listItems, listWorkloadPods, type Workload } from './workload.ts';

/** Returns the evidence that an earlier revision cannot run now. A dry run detects none of it. */
export function findRollbackObstacle(
  cluster: ClusterState,
  workload: Workload,
  revision: Revision,
): string | undefined {
  const failure = findRevisionFailure(cluster, workload, revision);
  if (failure !== undefined) return `revision ${revision.number} fails too (${failure})`;
  const missing = findMissingReference(cluster, workload, revision.template);
  if (missing !== undefined) return `revision ${revision.number} needs ${missing}, which no longer exists`;
  const changesImage = diffTemplates(revision.template, workload.template).some(({ field }) => field === 'image');
  return changesImage ? describeAppliedMigration(cluster, workload) : undefined;
}

/** Describes the problem of a revision whose remaining pods all fail. */
export function findRevisionFailure(
  cluster: ClusterState,
  { object }: Workload,
  { replicaSet }: Revision,
): string | undefined {
  const problems = listWorkloadPods(cluster, object)
    .filter(({ metadata }) => {
      const hash = metadata.labels?.['controller-revision-hash'];
      return [metadata.ownerReferences?.[0]?.name, hash, `${object.metadata.name}-${hash}`].includes(replicaSet);
    })
    .map((pod) => findPodProblem(pod, cluster.at));
  return problems.includes(undefined) ? undefined : problems[0]?.message;
}

/** Secrets are never read, so they are not checked. */
function findMissingReference(cluster: ClusterState, { object }: Workload, template: PodTemplate): string | undefined {
  const get = (kind: Kind, name: string) => cluster.get({ kind, namespace: object.metadata.namespace, name });
  for (const { kind, name, key, container } of listConfigReferences(template)) {
    const found = kind === 'ConfigMap' ? get(kind, name) : undefined;
    if (found?.is === 'absent') return `ConfigMap ${name}`;
    // Check keys only for environment variables. Volumes can use `binaryData`, which is not collected.
    if (
      found?.is === 'found' &&
      key !== undefined &&
      container !== undefined &&
      !Object.hasOwn(found.object.data ?? {}, key)
    )
      return `key ${key} of ConfigMap ${name}`;
  }
  const { serviceAccountName, priorityClassName, volumes } = template.spec;
  if (
    typeof serviceAccountName === 'string' &&
    serviceAccountName !== 'default' &&
    get('ServiceAccount', serviceAccountName).is === 'absent'
  )
    return `ServiceAccount ${serviceAccountName}`;
  if (
    typeof priorityClassName === 'string' &&
    cluster.get({ kind: 'PriorityClass', name: priorityClassName }).is === 'absent'
  )
    return `PriorityClass ${priorityClassName}`;
  const claim = listItems(volumes)
    .map((volume) => asRecord(volume.persistentVolumeClaim).claimName)
    .find((name) => typeof name === 'string' && get('PersistentVolumeClaim', name).is === 'absent');
  return claim === undefined ? undefined : `PVC ${claim}`;
}

/** What each tool logs when it changes a schema. */
const appliedMigration = [
  /Running upgrade \S{0,80} ?-> /, // Alembic
  /Applying \w{1,80}\.\w{1,200}\.\.\. OK/, // Django
  /\bapplied [1-9]\d{0,4} migrations?\b/i, // Flyway, sql-migrate
  /ChangeSet .{1,300} ran successfully/, // Liquibase
  /: migrated \(\d|== Migrated \d|\bMigrated: /, // Rails, Sequelize, Ecto, Laravel
  /\bappl(?:ying|ied) migration[ :]{1,2}['"`]?\w{0,9}\d/i, // Entity Framework, Prisma
  /Migration \S{1,200} has been +executed successfully/, // TypeORM
  /Batch \d{1,6} run: [1-9]/, // Knex
  /\b\d{1,20}\/u \w|successfully migrated database to/, // golang-migrate, goose
];

/** Describes a schema migration that the current release logged. Older code may not work with the new schema. */
export function describeAppliedMigration(cluster: ClusterState, { object }: Workload): string | undefined {
  const result = getWorkloadView(cluster, object);
  for (const pod of result.is === 'found' ? result.view.pods : []) {
    if (!cluster.hasLogQuery(pod.metadata)) continue;
    for (const { name } of listAllContainers(pod)) {
      const line = readLog(cluster, pod, name)
        .split('\n')
        .find((text) => appliedMigration.some((pattern) => pattern.test(text)));
      if (line !== undefined)
        return `${name} has migrated the database ("${line.trim().slice(0, 200)}"), and a rollback does not undo that`;
    }
  }
  return undefined;
}

/** Returns the collected log of a container's previous and current run. */
export function readLog(cluster: ClusterState, { metadata }: Pod, container: string): string {
  return [true, false]
    .map((previous) => cluster.logs({ namespace: metadata.namespace ?? '', pod: metadata.name, container, previous }))
    .flatMap((log) => (log.is === 'found' ? [log.text] : []))
    .join('\n');
}
