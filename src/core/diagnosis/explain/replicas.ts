// Compares the failing pods of a workload with those that work.

import { parseInstant, secondsBetween } from '../../../contracts/common/time.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { listConfigReferences } from '../../evidence/cluster/configuration/references.ts';
import { getStartTime, hasLostReadiness } from '../../evidence/cluster/pods/health.ts';
import { findLoggedFailure } from '../../evidence/cluster/pods/logged-failure.ts';
import { findMount } from '../../evidence/cluster/pods/mounts.ts';
import { isReady } from '../../evidence/cluster/pods/pod-state.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { getActivity } from '../../evidence/logs/container-log.ts';
import { isAboutContainer } from '../../evidence/logs/error-kinds.ts';
import { listNewPatterns, type WorkloadPattern } from '../../evidence/logs/workload-patterns.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Workload } from '../graph/workload.ts';

/** Some pods that fail, and one with the same template that works. */
interface Replicas {
  failing: readonly Pod[];
  working: Pod;
  evidence: Evidence;
}

/** Pods that started within this time of each other have read the same settings. */
const sameStartSeconds = 10;
/** A replica that has logged the same error this often is not working either. */
const minReplicaErrors = 3;

/** Lists the new errors of a workload. A warning counts if it reports a failed request. */
const listNewErrors = (cluster: ClusterState, { view }: Workload): WorkloadPattern[] =>
  listNewPatterns(cluster, view).filter(({ severity, entry }) => severity !== 'warning' || (entry.status ?? 0) >= 500);

const isLoggedBy = ({ logs, templates }: WorkloadPattern, pod: Pod): boolean =>
  logs.some(
    (log) =>
      log.container.pod === pod &&
      [...templates].some((key) => (log.templates.get(key)?.length ?? 0) >= minReplicaErrors),
  );

/**
 * Finds that at most half of the replicas fail, although they started as a working one did. The members of a StatefulSet
 * or DaemonSet are not compared, because each has its own data, role or node.
 */
export function compareReplicas(cluster: ClusterState, workload: Workload): Replicas | undefined {
  const { view } = workload;
  if (['StatefulSet', 'DaemonSet', 'Job', 'CronJob'].includes(view.kind) || view.olderPods.length > 0) return undefined;
  const ownErrors = workload.errors.filter((error) => error.age === 'new' && isAboutContainer(error));
  const errors = [...listNewErrors(cluster, workload), ...ownErrors];
  const { failing = [], rest = [] } = Object.groupBy(view.pods, (pod) =>
    !isReady(pod) || errors.some((error) => isLoggedBy(error, pod)) ? 'failing' : 'rest',
  );
  const isShared = workload.errors.some(
    (error) => (error.callee?.component || isAboutContainer(error)) && error.pods.some((pod) => rest.includes(pod)),
  );
  const working = rest.find((pod) => view.unready.length > 0 || getActivity(cluster, view, pod).is === 'working');
  if (failing.length === 0 || failing.length > rest.length || isShared || !working) return undefined;

  // A pod that started last and never worked may have read a newer ConfigMap or Secret, as its replacement would.
  const hasWorked = (pod: Pod) => (isReady(pod) ? errors.some(({ since }) => since) : hasLostReadiness(pod));
  const isNewest = (pod: Pod) =>
    rest.every((other) => secondsBetween(getStartTime(other), getLoadTime(cluster, workload, pod)) > sameStartSeconds);
  if (failing.some((pod) => !hasWorked(pod) && isNewest(pod))) return undefined;
  const names = failing.map(({ metadata }) => metadata.name).join(', ');
  const message = `works with the same template; of ${view.pods.length} replicas, the failure is only in ${names}`;
  return { failing, working, evidence: { from: citeObject(working), message } };
}

/**
 * Returns when a pod got what it fails on. A container that crashes reads its settings again at every start, but keeps
 * the `emptyDir` volumes with which its pod was created.
 */
function getLoadTime(cluster: ClusterState, { view }: Workload, pod: Pod) {
  if (!view.problems.some((problem) => problem.pod === pod && problem.symptom !== 'not-ready'))
    return getStartTime(pod);
  const { podContainer, signal } = findLoggedFailure(cluster, view).failure ?? {};
  const mount = podContainer && signal?.path ? findMount(view.template, podContainer.spec, signal.path) : undefined;
  return (mount?.source === 'emptyDir' && parseInstant(pod.metadata.creationTimestamp)) || cluster.at;
}

/** Whether a ConfigMap or Secret of a workload is known to have changed since one of its pods started. */
export function hasNewerConfiguration(cluster: ClusterState, { view }: Workload, pod: Pod): boolean {
  const changes = cluster.signals('changes', view.namespace);
  const references = listConfigReferences(view.template);
  return (changes.is === 'found' ? changes.items : []).some(
    ({ at, object }) =>
      at > getStartTime(pod) && references.some(({ kind, name }) => kind === object.kind && name === object.name),
  );
}
