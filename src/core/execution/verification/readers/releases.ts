// Reads when the affected workloads were changed shortly before a fix.

import { addSeconds } from '../../../../contracts/common/time.ts';
import { listChanges } from '../../../evidence/history/list-changes.ts';
import { isSameObject } from '../../executors/kubernetes/client.ts';
import { baselinePeriod, type Round, toElapsed } from './round.ts';
import { listWatched } from './workloads.ts';

/** Returns the times of the recorded changes on the timeline, oldest first. */
export async function readReleases(round: Round): Promise<number[]> {
  const { ports, subject, startedAt: to } = round;
  const { tenant, cluster } = subject;
  if (cluster === undefined) return [];
  const workloads = listWatched(round, 'affected').map(({ object }) => object);
  const query = { tenant, cluster, from: addSeconds(to, -baselinePeriod.maxSeconds), to };
  const namespaces = [...new Set(workloads.map(({ namespace }) => namespace))];
  const histories = await Promise.all(namespaces.map((namespace) => listChanges(ports.store, { ...query, namespace })));
  const times = histories
    .flatMap(({ changes }) => changes)
    .filter(({ object }) => workloads.some((workload) => isSameObject(workload, object)))
    .map(({ at }) => toElapsed(round, at));
  return [...new Set(times)].sort((a, b) => a - b);
}
