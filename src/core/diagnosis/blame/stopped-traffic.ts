// When the way to a workload breaks, nothing logs an error. Its requests only stop.

import type { Instant } from '../../../contracts/common/time.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { listSelectedWorkloads, selectsWorkload } from '../../evidence/cluster/network/services.ts';
import { findStages } from '../../evidence/cluster/workloads/stages.ts';
import type { WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { findDependencyPath } from '../../evidence/graph/dependency-path.ts';
import { getActivity } from '../../evidence/logs/container-log.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import { parseServices } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { listDifferences } from '../changes/differences.ts';
import { listVersions } from '../changes/exposure.ts';
import { routingKinds } from '../changes/timing.ts';
import { showsNewFailure } from '../graph/cluster-condition.ts';

/** A workload whose ready pods have all stopped logging their work. */
interface StoppedTraffic {
  /** When it last worked. */
  since: Instant;
  evidence: Evidence;
  /** The changed Services that lead to it, or did before. */
  services: KubeObject[];
}

/** Finds a workload that the alerting objects are, or lead or led to, and whose requests stopped before the alert. */
export function findStoppedTraffic(
  cluster: ClusterState,
  objects: readonly KubeObject[],
  alertedAt: Instant = cluster.at,
): StoppedTraffic | undefined {
  const path = findDependencyPath(cluster, objects, ({ kind }) => routingKinds.includes(kind));
  const changes = [...new Set(objects.map(({ metadata }) => metadata.namespace))]
    .flatMap((namespace) => listDifferences(cluster, namespace))
    .filter(({ target, type }) => target.kind === 'Service' && type === 'updated')
    .map((difference) => ({ ...difference, versions: parseServices(listVersions(difference)).valid }));
  const backends = changes
    .flatMap(({ target, versions }) => (path.has(toTargetKey(target)) ? versions : []))
    .flatMap((service) => listSelectedWorkloads(cluster, service));
  const workloads = [...backends, ...path.values()].flatMap(({ object }) => object ?? []);
  for (const workload of new Map(workloads.map((item) => [toObjectKey(item), item])).values()) {
    const staged = findStages(cluster, workload);
    if (staged === undefined || showsNewFailure(cluster, staged)) continue;
    const { view } = staged;
    const silence = findSilence(cluster, view);
    if (silence === undefined || silence.since > alertedAt) continue;
    const { since } = silence;
    return {
      since,
      evidence: { from: citeObject(view), message: `is ready, but has logged none of its usual work since ${since}` },
      services: changes.flatMap(({ object, versions }) =>
        object && versions.some((service) => selectsWorkload(service, view)) ? object : [],
      ),
    };
  }
  return undefined;
}

function findSilence(cluster: ClusterState, view: WorkloadView) {
  const activities = view.pods.map((pod) => getActivity(cluster, view, pod));
  if (activities.some(({ is }) => is === 'working')) return undefined;
  return activities
    .filter((activity) => activity.is === 'silent')
    .sort((a, b) => compareStrings(a.since, b.since))
    .at(-1);
}
