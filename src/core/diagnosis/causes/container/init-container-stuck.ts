import * as z from 'zod';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { resolveAddress } from '../../../evidence/cluster/network/resolve.ts';
import { listSelectedWorkloads } from '../../../evidence/cluster/network/services.ts';
import { findRunningInitContainer } from '../../../evidence/cluster/pods/health.ts';
import { getRecentTermination, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';

/** Reports an init container that hangs or keeps failing. Log-based analyzers determine the cause. */
export const initContainerStuck = defineCause({
  id: 'pod.init-container-stuck',
  title: 'Init container does not complete',
  summary: 'cannot start because an init container does not finish',
  describe: ({ container }) => ({
    title: named`Init container ${container} does not complete`,
    summary: named`cannot start until init container ${container} has finished`,
  }),
  category: 'symptom',
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet'],
  facts: { container: z.string() },
  recommendations: ['escalate', 'workload.set-command'],
  detect: forWorkload((cluster, view) => {
    const stuck = view.problems.flatMap(({ pod, message }) => {
      if (pod.status?.phase !== 'Pending') return [];
      const failing = listContainers(pod).find(
        ({ init, status }) => init && getRecentTermination(status, cluster.at) !== undefined,
      );
      const podContainer = failing ?? findRunningInitContainer(pod);
      return podContainer === undefined ? [] : [{ podContainer, message, fails: failing !== undefined }];
    });
    const [first] = stuck;
    if (first === undefined) return { is: 'healthy' };
    const { name, command = [], args = [] } = first.podContainer.spec;
    const commandLine = [...command, ...args].join(' ').slice(0, 200);
    return createFinding({
      view,
      container: name,
      confidence: first.fails ? 'likely' : 'possible',
      evidence: [
        {
          from: citeObject(first.podContainer.pod),
          message: `${first.message}${commandLine === '' ? '' : `; command: ${commandLine}`}`,
        },
      ],
      facts: { container: name },
      recommendations: [
        {
          id: 'escalate',
          message: `Check the command and logs to see ${first.fails ? `why ${name} fails` : `what ${name} is waiting for`}`,
        },
      ],
      pods: stuck.map(({ podContainer }) => podContainer.pod),
      causedBy: findAwaitedObjects(cluster, view, commandLine),
    });
  }),
  producedBy: ['name', ...templateFields.settings],
});

/** Finds the Jobs and Services named in a command line, and the workloads behind those Services. */
function findAwaitedObjects(cluster: ClusterState, { namespace }: WorkloadView, commandLine: string): Target[] {
  const hosts = new Set(commandLine.toLowerCase().match(/[a-z0-9][a-z0-9.-]{1,252}/g) ?? []);
  const jobs = cluster.list('Job', namespace);
  const awaitedJobs = jobs.is === 'found' ? jobs.objects.filter(({ metadata }) => hosts.has(metadata.name)) : [];
  const services = [...hosts].flatMap((host): Target[] => {
    const destination = resolveAddress(cluster, { text: host, host }, namespace);
    if (destination.to === 'missing')
      return [{ kind: 'Service', namespace: destination.namespace, name: destination.name }];
    if (destination.to !== 'service') return [];
    const service = { ...destination.service, kind: 'Service' };
    return [
      toTarget(service),
      ...listSelectedWorkloads(cluster, destination.service).map(({ object }) => toTarget(object)),
    ];
  });
  return [...awaitedJobs.map(toTarget), ...services];
}
