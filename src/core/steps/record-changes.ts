import * as z from 'zod';
import { withIamRegions } from '../../contracts/aws/resources.ts';
import type { HistorySettings, Recording } from '../../contracts/changes/history.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import { detectProblems } from '../diagnosis/detection/detect.ts';
import { recordRegion } from '../evidence/history/aws/record-region.ts';
import { getAwsHistory } from '../evidence/history/list-changes.ts';
import {
  isBeingRead,
  isRecordable,
  type ReadResult,
  readWithLease,
  recordCluster,
} from '../evidence/history/record-cluster.ts';
import { retrySeconds } from '../evidence/history/unreadable.ts';
import { listConnectedClusters } from '../platform/access/tenancy/clusters.ts';
import { isPrimaryTenant } from '../platform/access/tenancy/tenants.ts';
import type { InventoryCluster } from '../platform/ports/cluster.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { judgeReleases } from '../releases/judge.ts';
import type { RunTarget } from '../releases/run.ts';
import { defineStep, type StepPorts } from './step.ts';

/**
 * Records the changes in each of a tenant's clusters and AWS Regions that is due, raises alerts for the problems that it
 * sees, and judges releases. `recheckSeconds` in its result is set if a release should not wait for the next period.
 * `periodSeconds` is how often the caller runs it. Runs may overlap, so that a slow cluster does not delay the others.
 * `only` limits a run to one result of {@link listRecordedTargets}.
 */
export const recordChanges = defineStep({
  id: 'record-changes',
  name: 'Record changes',
  input: z.strictObject({ tenant: z.string(), periodSeconds: z.number().default(60), only: z.string().optional() }),
  async run(ports, { tenant, periodSeconds, only }) {
    const run = { tenant, periodSeconds, settings: (await ports.settings.read(tenant, 'history')).value };
    const { clusters, regions } = await findTargets(ports, tenant);
    const isSelected = (target: string) => (only ?? target) === target;
    const rechecks: Instant[] = [];
    const judge = async (target: Pick<RunTarget, 'cluster' | 'region'>) => {
      const recheckAt = await judgeReleases(ports, { tenant, settings: run.settings, ...target });
      if (recheckAt !== undefined) rechecks.push(recheckAt);
    };
    const results = await Promise.allSettled([
      ...clusters
        .filter(({ id }) => isSelected(id))
        .map((cluster) => recordIfDue(ports, run, cluster).finally(() => judge({ cluster: cluster.id }))),
      ...regions
        .filter((region) => isSelected(getAwsHistory(region)))
        .map((region) =>
          recordRegionIfDue(ports, run, region, clusters).finally(() =>
            judge({ cluster: getAwsHistory(region), region }),
          ),
        ),
    ]);
    // A target that cannot be read is stored as such, and is not a failure of Mendgate.
    for (const result of results)
      if (
        result.status === 'rejected' &&
        !(result.reason instanceof MendgateError && result.reason.code !== 'Internal')
      )
        throw result.reason;
    const [recheckAt] = rechecks.sort();
    return {
      read: results.filter((result) => result.status === 'fulfilled' && result.value !== undefined).length,
      ...(recheckAt && { recheckSeconds: Math.max(0, secondsBetween(ports.clock.now(), recheckAt)) }),
    };
  },
});

type Run = { tenant: string; periodSeconds: number; settings: HistorySettings };

/** They are visited even if the history is turned off, so that their alerts resolve. */
async function findTargets(ports: StepPorts<'record-changes'>, tenant: string) {
  const { regions } = ports.aws;
  const hasAws = regions.length > 0 && (await isPrimaryTenant(ports.store, tenant));
  return {
    clusters: await listConnectedClusters(ports, tenant),
    regions: hasAws ? withIamRegions(regions) : [],
  };
}

/** Lists the names of the histories of a tenant's clusters and AWS Regions. It contacts none of them. */
export async function listRecordedTargets(ports: StepPorts<'record-changes'>, tenant: string): Promise<string[]> {
  const { clusters, regions } = await findTargets(ports, tenant);
  return [...clusters.map(({ id }) => id), ...regions.map(getAwsHistory)];
}

/** Runs are not exactly one period apart, so the nearest one reads. */
function isDue(recording: Recording | undefined, { settings, periodSeconds }: Run, now: Instant): boolean {
  if (isBeingRead(recording, now)) return false;
  if (recording?.scheduledAt === undefined) return true;
  const seconds = recording.unread ? Math.min(settings.intervalSeconds, retrySeconds) : settings.intervalSeconds;
  return Math.abs(secondsBetween(recording.scheduledAt, now)) >= seconds - periodSeconds / 2;
}

async function recordRegionIfDue(
  ports: StepPorts<'record-changes'>,
  run: Run,
  region: string,
  clusters: readonly InventoryCluster[],
) {
  const [cluster, getKey] = [getAwsHistory(region), ports.aws.getRedactionKey];
  const recording = await loadItem(ports.store, schemas.recording, keys.recording(run.tenant, cluster));
  if (!run.settings.enabled || getKey === undefined || !isDue(recording?.value, run, ports.clock.now()))
    return undefined;
  const result = await recordRegion(ports, {
    ...run,
    cluster,
    region,
    clusters,
    recording,
    getKey,
    isForIncident: false,
  });
  return result === 'busy' ? undefined : result;
}

async function recordIfDue(
  ports: StepPorts<'record-changes'>,
  run: Run,
  { id: cluster, namespaces }: InventoryCluster,
): Promise<ReadResult | undefined> {
  const { tenant, settings } = run;
  if (!settings.enabled) {
    await detectProblems(ports, { tenant, cluster }, undefined);
    return undefined;
  }
  const recording = await loadItem(ports.store, schemas.recording, keys.recording(tenant, cluster));
  if (!isDue(recording?.value, run, ports.clock.now())) return undefined;
  const request = { tenant, cluster, settings, recording, namespaces, isForIncident: false };
  const client = await ports.clusters
    .open(cluster, 'reader', { session: 'change-history' })
    // A role that cannot be assumed, or a deleted cluster, is stored like any other failed read.
    .catch((error: unknown) => readWithLease<never>(ports, request, () => Promise.reject(error)));
  if (client === 'busy' || !isRecordable(client)) return undefined;
  const result = await recordCluster(ports, { ...request, client });
  if (result === 'busy') return undefined;
  const read = { client, namespaces, settings: settings.detection, unsettled: result.unsettled };
  await detectProblems(ports, { tenant, cluster }, settings.detection.enabled ? read : undefined);
  return result;
}
