import * as z from 'zod';
import type { HistorySettings } from '../../contracts/changes/history.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { secondsBetween } from '../../contracts/common/time.ts';
import { detectProblems } from '../diagnosis/detection/detect.ts';
import { isBeingRead, isRecordable, type ReadResult, recordCluster } from '../evidence/history/record-cluster.ts';
import { listConnectedClusters } from '../platform/access/tenancy/clusters.ts';
import type { InventoryCluster } from '../platform/ports/cluster.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { defineStep, type StepPorts } from './step.ts';

/**
 * Records the changes in each of a tenant's clusters that is due, and raises alerts for the problems that it sees.
 * `periodSeconds` is how often the caller runs it. Runs may overlap, so that a slow cluster does not delay the others.
 */
export const recordChanges = defineStep({
  id: 'record-changes',
  name: 'Record changes',
  input: z.strictObject({ tenant: z.string(), periodSeconds: z.number().default(60) }),
  async run(ports, { tenant, periodSeconds }) {
    const settings = (await ports.settings.read(tenant, 'history')).value;
    const clusters = await listConnectedClusters(ports, tenant);
    const results = await Promise.allSettled(
      clusters.map((cluster) => recordIfDue(ports, { tenant, periodSeconds, settings }, cluster)),
    );
    // A cluster that cannot be read shows as a gap in its history, and is not a failure of Mendgate.
    for (const result of results)
      if (
        result.status === 'rejected' &&
        !(result.reason instanceof MendgateError && result.reason.code !== 'Internal')
      )
        throw result.reason;
    return { read: results.filter((result) => result.status === 'fulfilled' && result.value !== undefined).length };
  },
});

async function recordIfDue(
  ports: StepPorts<'record-changes'>,
  { tenant, periodSeconds, settings }: { tenant: string; periodSeconds: number; settings: HistorySettings },
  { id: cluster, namespaces }: InventoryCluster,
): Promise<ReadResult | undefined> {
  if (!settings.enabled) {
    await detectProblems(ports, { tenant, cluster }, undefined);
    return undefined;
  }
  const recording = await loadItem(ports.store, schemas.recording, keys.recording(tenant, cluster));
  const now = ports.clock.now();
  const { scheduledAt } = recording?.value ?? {};
  // Runs are not exactly one period apart, so the nearest one reads.
  const isDue =
    scheduledAt === undefined ||
    Math.abs(secondsBetween(scheduledAt, now)) >= settings.intervalSeconds - periodSeconds / 2;
  if (!isDue || isBeingRead(recording?.value, now)) return undefined;
  const client = await ports.clusters.open(cluster, 'reader', { session: 'change-history' });
  if (!isRecordable(client)) return undefined;
  const request = { tenant, cluster, client, settings, recording, namespaces, isForIncident: false };
  const result = await recordCluster(ports, request);
  if (result === 'busy') return undefined;
  const read = { client, namespaces, settings: settings.detection, unsettled: result.unsettled };
  await detectProblems(ports, { tenant, cluster }, settings.detection.enabled ? read : undefined);
  return result;
}
