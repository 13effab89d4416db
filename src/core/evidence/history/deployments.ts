import type { DeploymentReport } from '../../../contracts/api/changes.ts';
import type { Principal } from '../../../contracts/auth/principal.ts';
import type { Change } from '../../../contracts/changes/change.ts';
import { isSafeRevision } from '../../../contracts/changes/commits.ts';
import type { DeployedRelease, DeploymentUsage } from '../../../contracts/changes/history.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { identifyRepository, RepositoryId } from '../../../contracts/gitops/repository.ts';
import { tenantLogId } from '../../../contracts/incidents/audit-log.ts';
import { sanitizeLine } from '../../../text/text.ts';
import { describeCredential } from '../../../views/auth/principal.ts';
import { shortenRevision } from '../../../views/changes/commits.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { commit } from '../../platform/store/commit.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { createItem, schemas, upsertItem } from '../../platform/store/schemas.ts';
import { createChangeItem, type HistoryRef } from './list-changes.ts';

/** Per UTC day and cluster. A diagnosis reads 500 changes, and reports must not displace the recorded ones. */
const quotas = { namespace: 100, project: 1000 };
/** How many releases are kept. Those of a namespace share one item. */
const keptReleases = { workload: 4, namespace: 400 };

/**
 * Adds a reported deployment to the history. `project` owns its namespace.
 *
 * @throws MendgateError `Throttled` if the day's quota is used up, or `Conflict` if the history is turned off.
 */
export async function recordDeployment(
  { store, clock, ids, settings }: Pick<Ports, 'store' | 'clock' | 'ids' | 'settings'>,
  caller: Principal,
  { cluster, project, ...report }: DeploymentReport & { cluster: string; project: string | undefined },
): Promise<Change> {
  const { tenant } = caller;
  const { enabled, intervalSeconds, retentionDays } = (await settings.read(tenant, 'history')).value;
  if (!enabled)
    throw new MendgateError('Conflict', 'the change history is turned off', 'Set enabled in the history settings.');
  const { namespace, workload } = report;
  const [id, at] = [ids.next(), clock.now()];
  const deployed = readCode(report);
  const change = { ...toChange(report, caller, at), ...(deployed && { deployed }) };
  const latestKey = keys.latestDeployments(tenant, cluster, namespace);
  const key = keys.deploymentUsage(tenant, cluster, project);
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await loadItem(store, schemas.deploymentUsage, key);
    const latest = await loadItem(store, schemas.latestDeployments, latestKey);
    const items = addRelease(latest?.value.items ?? [], workload, deployed && { ...deployed, workload, at });
    // Retention finds a cluster's history through its recording, which is missing if the cluster was never read.
    const recordingKey = keys.recording(tenant, cluster);
    const recording = { tenant, cluster, intervalSeconds, retentionDays, partialReads: [], openGaps: [] };
    const isFirst = (await store.get(recordingKey)) === undefined;
    return {
      output: null,
      writes: [
        ...(isFirst ? [createItem(schemas.recording, recordingKey, recording)] : []),
        upsertItem(schemas.deploymentUsage, key, stored, countDeployment(stored?.value, namespace, at)),
        upsertItem(schemas.latestDeployments, latestKey, latest, { items }),
        createChangeItem({ tenant, cluster }, id, change),
      ],
      log: [
        {
          at,
          actor: { kind: 'user', id: caller.id },
          event: 'deployment_reported',
          subject: id,
          detail: { cluster, namespace, workload },
        },
      ],
    };
  });
  return change;
}

/** Lists the latest releases that were reported for a workload, newest first. */
export async function listReleases(
  store: Store,
  { tenant, cluster }: HistoryRef,
  { namespace = '', name }: { namespace?: string | undefined; name: string },
): Promise<DeployedRelease[]> {
  const latest = await loadItem(store, schemas.latestDeployments, keys.latestDeployments(tenant, cluster, namespace));
  return latest?.value.items.filter(({ workload }) => workload === name) ?? [];
}

/** A repeated report is not a release. After one without code, the earlier releases no longer say what was replaced. */
function addRelease(items: DeployedRelease[], workload: string, release: DeployedRelease | undefined) {
  const others = items.filter((item) => item.workload !== workload);
  if (release === undefined) return others;
  const earlier = items.filter((item) => item.workload === workload);
  const [last, ...older] = earlier;
  const own =
    last?.revision === release.revision ? [{ ...last, ...release, at: last.at }, ...older] : [release, ...earlier];
  return [...own.slice(0, keptReleases.workload), ...others].slice(0, keptReleases.namespace);
}

/** Only the host and path of a URL are kept, because a pipeline's URL can contain a token. */
function readCode({ repository, version, commit }: DeploymentReport): Change['deployed'] {
  if (repository === undefined) return commit === undefined ? undefined : { revision: commit };
  if (commit === undefined && (!isSafeRevision(version) || redactText(version) !== version)) return undefined;
  const name = RepositoryId.safeParse(repository).data ?? identifyRepository(repository);
  return { repository: name, revision: commit ?? version };
}

/** No Kubernetes object has the kind `Workload`, so no rule can take the report for an edit of one. */
function toChange(report: DeploymentReport, { name, credential }: Principal, at: Instant): Change {
  const { namespace, workload, version, commit = version, description, author } = report;
  const release = commit.startsWith(version) ? version : `${version} (commit ${shortenRevision(commit)})`;
  const clean = (text: string) => redactText(sanitizeLine(text));
  const reporter = credential?.method === 'service-token' ? describeCredential(credential) : name;
  return {
    at,
    by: clean(author === undefined ? reporter : `${author}, according to ${reporter}`),
    object: { kind: 'Workload', namespace, name: workload },
    message: clean(`CI reported the deployment of ${release}${description === undefined ? '' : `: ${description}`}`),
  };
}

function countDeployment(usage: DeploymentUsage | undefined, namespace: string, at: Instant): DeploymentUsage {
  const day = at.slice(0, 10);
  const counts = new Map(Object.entries(usage?.day === day ? usage.counts : {}));
  const count = counts.get(namespace) ?? 0;
  const total = [...counts.values()].reduce((sum, value) => sum + value, 0);
  if (count < quotas.namespace && total < quotas.project)
    return { day, counts: Object.fromEntries(counts.set(namespace, count + 1)) };
  throw new MendgateError(
    'Throttled',
    count < quotas.namespace
      ? `${total} deployments were reported today for this project in this cluster, which is the limit`
      : `${count} deployments were reported today in namespace ${namespace}, which is the limit`,
    'Report each deployment once. The quota starts again at 00:00 UTC.',
    { retryAfterSeconds: Math.ceil(secondsBetween(at, addSeconds(`${day}T00:00:00.000Z`, 86_400))) },
  );
}
