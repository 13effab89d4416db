import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { getPodConstraints } from './constraints.ts';
import type { NodeInfo } from './node-resources.ts';

/** A port that a pod binds on its node. */
export interface HostPort {
  port: number;
  protocol: string;
  address: string;
}

/** Lists a pod's host ports. With `hostNetwork`, this includes every container port. */
export function listHostPorts(pod: Pick<Pod, 'spec'>): HostPort[] {
  const usesHostNetwork = getPodConstraints(pod)?.hostNetwork === true;
  return pod.spec.containers.flatMap(({ ports }) =>
    (ports ?? []).flatMap((declared) => {
      const port = typeof declared.hostPort === 'number' && declared.hostPort > 0 ? declared.hostPort : undefined;
      const hostPort = port ?? (usesHostNetwork ? declared.containerPort : undefined);
      const address = typeof declared.hostIP === 'string' && declared.hostIP !== '' ? declared.hostIP : anyAddress;
      return hostPort === undefined ? [] : [{ port: hostPort, protocol: declared.protocol ?? 'TCP', address }];
    }),
  );
}
const anyAddress = '0.0.0.0';
const isConflict = (a: HostPort, b: HostPort): boolean =>
  a.port === b.port &&
  a.protocol === b.protocol &&
  (a.address === b.address || a.address === anyAddress || b.address === anyAddress);

/** Finds a pod on the node that already uses one of the requested host ports. */
export function findHostPortConflict(
  requested: readonly HostPort[],
  nodeInfo: Pick<NodeInfo, 'pods'>,
): { port: HostPort; pod: Pod } | undefined {
  if (requested.length === 0) return undefined;
  for (const pod of nodeInfo.pods ?? []) {
    const usedPorts = listHostPorts(pod);
    const port = requested.find((candidate) => usedPorts.some((other) => isConflict(candidate, other)));
    if (port !== undefined) return { port, pod };
  }
  return undefined;
}
