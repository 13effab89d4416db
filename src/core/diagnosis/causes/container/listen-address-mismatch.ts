import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject, citeQuery, type Provenance } from '../../../../views/diagnosis/provenance.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { listContainers, type PodContainer } from '../../../evidence/cluster/pods/pod-state.ts';
import {
  getProbeTarget,
  isConnectFailure,
  listProbeFailures,
  probeNames,
  resolvePort,
} from '../../../evidence/cluster/probes/container-probes.ts';
import { isLoopbackOnly, parseListenPorts } from '../../../evidence/cluster/probes/listeners.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { listClientErrors } from '../../../evidence/graph/client-errors.ts';
import { toEventEvidence } from '../../../evidence/state/events.ts';
import type { ClusterState, UnknownResult } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { findOnly } from '../fix.ts';
import { followServedPort } from '../fixes/probes.ts';
import { getValue } from '../fixes/settings.ts';
import { onWorkload } from '../fixes/workloads.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';

interface ListenMismatch {
  podContainer: PodContainer;
  /** The port that the manifest directs traffic to. */
  expectedPort: number;
  /** Equal to `expectedPort` if the application listens on the loopback interface only. */
  actualPort: number;
  probe: string;
  connectionError: Evidence;
  log: Provenance;
}

/** Detects an application that logs an unexpected listen port or binds only to loopback. */
export const listenAddressMismatch = defineCause({
  id: 'pod.listen-address-mismatch',
  title: 'Application does not listen on the expected port or address',
  summary: 'does not listen on the port or address at which it is called',
  describe: ({ expectedPort }) => ({
    title: named`Application cannot be reached on port ${expectedPort}`,
    summary: named`does not listen on port ${expectedPort} of its pod's address, where it is called`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { container: z.string(), expectedPort: z.number(), actualPort: z.number() },
  recommendations: ['workload.set-env', 'workload.set-probe'],
  detect: forWorkload((cluster, view, candidate) => {
    if (view.problems.length === 0 && listClientErrors(cluster, candidate).length === 0) return { is: 'healthy' };
    let gap: UnknownResult | undefined;
    const pods = view.problems.length > 0 ? view.problems.map(({ pod }) => pod) : view.pods;
    for (const podContainer of pods.flatMap(listContainers)) {
      const found =
        view.problems.length > 0
          ? findFromProbes(cluster, podContainer)
          : findFromClientErrors(cluster, candidate, podContainer);
      if (found === undefined) continue;
      if ('is' in found) {
        gap ??= found;
        continue;
      }
      const { expectedPort, actualPort, probe } = found;
      const { name } = podContainer.spec;
      const spec = findContainer(view.template, name) ?? podContainer.spec;
      const portVariable = (spec.env ?? []).find((item) => item.value === String(actualPort))?.name;
      const isLoopback = actualPort === expectedPort;
      const message = isLoopback
        ? `Configure ${name} to listen on 0.0.0.0:${expectedPort}: 127.0.0.1 is reachable only from inside the pod`
        : portVariable === undefined
          ? `Configure ${name} to listen on ${expectedPort}`
          : `Set ${portVariable} of ${name} to ${expectedPort}, the port used by ${probe} and other clients`;
      return createFinding({
        view,
        container: name,
        confidence: 'confirmed',
        evidence: [
          found.connectionError,
          { from: found.log, message: `listening on ${isLoopback ? '127.0.0.1:' : ''}${actualPort}` },
          {
            from: citeObject(podContainer.pod),
            message: `${probe} connects to port ${expectedPort}${portVariable === undefined ? '' : `; ${portVariable} is ${actualPort}`}`,
          },
        ],
        facts: { container: name, expectedPort, actualPort },
        recommendations: [
          { id: 'workload.set-env', message },
          ...(isLoopback
            ? []
            : [
                {
                  id: 'workload.set-probe' as const,
                  message: `Change the ports, probes and Services of ${name} to ${actualPort}`,
                },
              ]),
        ],
        pods,
      });
    }
    return gap ?? { is: 'healthy' };
  }),
  producedBy: [...probeNames, 'ports', ...templateFields.application],
  fixes: [
    { action: 'workload.set-probe', derive: onWorkload(followServedPort) },
    {
      action: 'workload.set-env',
      derive: onWorkload(({ container, previous, facts }) => {
        const isLoopback = facts.actualPort === facts.expectedPort;
        const pattern = isLoopback
          ? new RegExp(`(?:127\\.0\\.0\\.1|localhost)(?=$|:${RegExp.escape(String(facts.actualPort))}$)`)
          : new RegExp(`(?<=^|:)${RegExp.escape(String(facts.actualPort))}$`);
        const matching = (container.env ?? []).filter(({ value }) => pattern.test(value ?? ''));
        const own = matching.filter(({ name }) =>
          /LISTEN|BIND|^(?:(?:HTTP|APP|SERVER|GRPC)_)?(?:PORT|HOST|ADDR(?:ESS)?)$|^ASPNETCORE_/i.test(name),
        );
        const variable = findOnly(own.length > 0 || isLoopback ? own : matching);
        if (variable?.value === undefined) return undefined;
        // The application has worked with this value, so the other side changed.
        if (getValue(previous, variable.name) === variable.value) return undefined;
        const value = variable.value.replace(pattern, isLoopback ? '0.0.0.0' : String(facts.expectedPort));
        return {
          params: { container: container.name, name: variable.name, value },
          source: 'state',
          reason: `Probes and clients connect to port ${facts.expectedPort} of the pod IP.`,
        };
      }),
    },
  ],
});

function findFromProbes(cluster: ClusterState, podContainer: PodContainer): ListenMismatch | UnknownResult | undefined {
  const failures = listProbeFailures(cluster, podContainer);
  if ('is' in failures) return failures;
  for (const { probe, event } of failures) {
    const target = getProbeTarget(podContainer.spec, probe);
    const expectedPort = target === undefined ? undefined : resolvePort(podContainer.spec, target.port);
    if (expectedPort === undefined || !isConnectFailure(event.message, expectedPort)) continue;
    const logged = findLoggedPort(cluster, podContainer, expectedPort);
    if (logged === undefined) continue;
    const connectionError = toEventEvidence(event);
    return { podContainer, expectedPort, probe, connectionError, ...logged };
  }
  return undefined;
}

/** Returns the listen port from the container's log if it does not accept traffic for the expected port. */
function findLoggedPort(
  cluster: ClusterState,
  { pod, spec }: PodContainer,
  expectedPort: number,
): Pick<ListenMismatch, 'actualPort' | 'log'> | undefined {
  const query = { namespace: pod.metadata.namespace ?? '', pod: pod.metadata.name, container: spec.name };
  for (const previous of [false, true]) {
    const log = cluster.logs({ ...query, previous });
    if (log.is !== 'found') continue;
    const ports = parseListenPorts(log.text);
    const other = ports.find((port) => !(spec.ports ?? []).some((item) => item.containerPort === port));
    const actualPort = ports.includes(expectedPort)
      ? isLoopbackOnly(log.text, expectedPort)
        ? expectedPort
        : undefined
      : other;
    if (actualPort !== undefined) return { actualPort, log: citeQuery({ verb: 'logs', ...query, previous }) };
  }
  return undefined;
}

/** Without a readiness probe the pod is always ready, so only client errors reveal the mismatch. */
function findFromClientErrors(
  cluster: ClusterState,
  candidate: KubeObject,
  podContainer: PodContainer,
): ListenMismatch | undefined {
  const declared = (podContainer.spec.ports ?? []).filter(({ protocol = 'TCP' }) => protocol === 'TCP');
  if (declared.length === 0 || podContainer.spec.readinessProbe !== undefined) return undefined;
  for (const { client, signal, dependency } of listClientErrors(cluster, candidate)) {
    const [first, ...otherPorts] = dependency.service?.spec.ports ?? [];
    const target = first?.targetPort ?? first?.port;
    const expectedPort =
      target === undefined || otherPorts.length > 0 ? undefined : resolvePort(podContainer.spec, target);
    if (signal.kind !== 'connection-refused' || !declared.some((item) => item.containerPort === expectedPort)) continue;
    const logged = expectedPort === undefined ? undefined : findLoggedPort(cluster, podContainer, expectedPort);
    if (expectedPort === undefined || logged === undefined) continue;
    return {
      podContainer,
      expectedPort,
      probe: client.metadata.name,
      connectionError: { from: signal.from, message: signal.line },
      ...logged,
    };
  }
  return undefined;
}
