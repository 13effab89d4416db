import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { findLoggedFailure } from '../../../evidence/cluster/pods/logged-failure.ts';
import { getRecentTermination, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';

/** Detects a port conflict from a bind error in the log or from two containers that declare the same port. */
export const portInUse = defineCause({
  id: 'pod.port-in-use',
  title: 'Listen port is already in use',
  summary: 'cannot listen because its port is already in use',
  describe: ({ port }) => ({
    title: named`Port ${port} is already in use`,
    summary: named`cannot listen because another process has port ${port}`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { port: z.number().optional(), container: z.string() },
  recommendations: ['workload.set-command', 'workload.set-env'],
  detect: forWorkload((cluster, view) => {
    if (view.problems.length === 0) return { is: 'healthy' };
    const { failure, unknown } = findLoggedFailure(cluster, view);
    // The log shows a different cause.
    if (failure !== undefined && failure.signal.kind !== 'port-in-use') return { is: 'healthy' };
    const podContainer =
      failure?.podContainer ??
      view.problems
        .flatMap(({ pod }) => listContainers(pod))
        .find(({ status, spec }) => {
          const termination = getRecentTermination(status, cluster.at);
          return (
            termination !== undefined &&
            termination.exitCode <= 125 &&
            termination.reason !== 'OOMKilled' &&
            findPortConflict(view, spec.name) !== undefined
          );
        });
    if (podContainer === undefined) return unknown ?? { is: 'healthy' };
    const { name } = podContainer.spec;
    const conflict = findPortConflict(view, name, failure?.signal.port);
    const port = failure?.signal.port ?? conflict?.port;
    const usesHostNetwork = view.template.spec.hostNetwork === true;
    const evidence: Evidence[] = [
      {
        from: citeObject(podContainer.pod),
        role: 'context',
        message: `container ${name}: exit ${getRecentTermination(podContainer.status, cluster.at)?.exitCode ?? '?'}, ${podContainer.status.restartCount} restarts`,
      },
    ];
    if (failure !== undefined) evidence.push({ from: failure.signal.from, message: failure.signal.line });
    if (conflict !== undefined)
      evidence.push({
        from: citeObject(podContainer.pod),
        message: `containers ${name} and ${conflict.name} both declare port ${conflict.port} on the same pod IP`,
      });
    const holder =
      conflict === undefined
        ? usesHostNetwork
          ? 'another process on the node'
          : 'another process in the pod'
        : `container ${conflict.name}`;
    return createFinding({
      view,
      container: name,
      confidence: failure === undefined ? 'possible' : 'confirmed',
      evidence,
      facts: { container: name, port },
      recommendations: [
        {
          id: 'workload.set-command',
          message: `Change the listen port of ${name}: ${port ?? 'the current port'} is in use by ${holder}`,
        },
      ],
      pods: view.problems.map(({ pod }) => pod),
    });
  }),
  producedBy: templateFields.application,
});

/** Finds another container in the pod that declares `port` or, if omitted, any port of the named container. */
function findPortConflict(view: WorkloadView, name: string, port?: number): { name: string; port: number } | undefined {
  const declared = (findContainer(view.template, name)?.ports ?? []).map((item) => item.containerPort);
  const ports = port === undefined ? declared : [port];
  for (const other of view.template.spec.containers) {
    const overlap = other.name === name ? undefined : other.ports?.find((item) => ports.includes(item.containerPort));
    if (overlap !== undefined) return { name: other.name, port: overlap.containerPort };
  }
  return undefined;
}
