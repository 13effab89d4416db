import type { Container, KubeObject, Pod, Service } from '../../../../contracts/kubernetes/core.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { filterFailingChecks, listObjectChecks } from '../../../evidence/cluster/probes/checks.ts';
import type { Detection, NoFinding } from '../../../evidence/finding.ts';
import { findCallerErrors } from '../../../evidence/graph/caller-errors.ts';
import { findServiceCallers } from '../../../evidence/graph/inferred-edges.ts';
import { parseServices } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';

/** The pods of a new Service may not have been created yet. */
const graceSeconds = 60;

/** Adapts a Service check to an analyzer function. Skips terminating and malformed Services, and new ones without failed calls. */
export const forService =
  <R extends Detection>(analyze: (cluster: ClusterState, service: Service) => R) =>
  (cluster: ClusterState, candidate: KubeObject): R | NoFinding => {
    const service = parseService(candidate);
    if (service === undefined || candidate.metadata.deletionTimestamp) return { is: 'healthy' };
    const isDue =
      (ageSeconds(candidate.metadata.creationTimestamp, cluster.at) ?? graceSeconds) >= graceSeconds ||
      filterFailingChecks(listObjectChecks(cluster, candidate)).length > 0 ||
      findCallerErrors(cluster, findServiceCallers(cluster, service)).length > 0;
    return isDue ? analyze(cluster, service) : { is: 'healthy' };
  };

/** Parses an object as a Service. Returns undefined if it is malformed. */
export const parseService = (candidate: KubeObject): Service | undefined => parseServices([candidate]).valid[0];

/** A port declared in a container spec. */
export interface DeclaredPort {
  name: string | undefined;
  number: number;
  protocol: string;
}

/** Keywords for health, metrics and admin ports, which do not serve application traffic. */
export const auxiliaryPortPattern =
  /health|live|ready|probe|metric|monitor|prom|admin|manage|status|debug|pprof|telemetry/i;
/** Whether a port serves application traffic, judging by its name. */
export const isApplicationPort = ({ name }: DeclaredPort): boolean => !auxiliaryPortPattern.test(name ?? '');

/** Includes native sidecars, which are init containers with `restartPolicy: Always`. */
const listLongRunningContainers = ({ spec }: Pod): Container[] => [
  ...spec.containers,
  ...(spec.initContainers ?? []).filter(
    (container) => (container as { restartPolicy?: unknown }).restartPolicy === 'Always',
  ),
];

/** Lists the ports declared by a pod's containers and native sidecars. */
export const listDeclaredPorts = (pod: Pod): DeclaredPort[] =>
  listLongRunningContainers(pod).flatMap((container) =>
    (container.ports ?? []).map(({ name, containerPort, protocol }) => ({
      name,
      number: containerPort,
      protocol: protocol ?? 'TCP',
    })),
  );

/** Whether a port number appears in a probe, variable, argument or annotation. Pods can listen on undeclared ports. */
export function mentionsPort(pod: Pod, port: number): boolean {
  const settings = listLongRunningContainers(pod).map(
    ({ env, args, command, readinessProbe, livenessProbe, startupProbe }) => [
      (env ?? []).map((variable) => variable.value ?? ''),
      args,
      command,
      readinessProbe,
      livenessProbe,
      startupProbe,
    ],
  );
  return new RegExp(`(?<!\\d)${RegExp.escape(String(port))}(?!\\d)`).test(
    JSON.stringify([settings, pod.metadata.annotations]),
  );
}

/** Formats a port for display, such as `http 8080` or `dns 53/UDP`. */
export const formatDeclaredPort = ({ name, number, protocol }: DeclaredPort): string =>
  `${name === undefined ? '' : `${name} `}${number}${protocol === 'TCP' ? '' : `/${protocol}`}`;
