import { type Kind, kinds } from '../../../src/contracts/kubernetes/core.ts';
import type { Change, ObjectRefString } from '../scenario.ts';

type Fields = Record<string, unknown>;

/** Patches the pod template of an existing workload. */
export const patchPodSpec = (target: ObjectRefString, spec: Fields): Change => ({
  target,
  patch: { spec: { template: { spec } } },
});

/** Patches the container named after the workload. To select another, append its name: `Deployment books/cart app`. */
export function patchContainer(target: ObjectRefString, fields: Fields): Change {
  const [kind, ref = '', name] = target.split(' ');
  const containerName = name ?? ref.split('/').at(-1);
  return patchPodSpec(`${kind} ${ref}`, { containers: [{ name: containerName, ...fields }] });
}

/** Sets a container's image. */
export const setImage = (target: ObjectRefString, value: string): Change => patchContainer(target, { image: value });
/** Sets a container's memory request and limit. */
export const setMemory = (target: ObjectRefString, amount: string): Change =>
  patchContainer(target, { resources: { limits: { memory: amount }, requests: { memory: amount } } });
/** Sets environment variables. A null value removes the variable. */
export const setEnv = (target: ObjectRefString, variables: Record<string, string | null>): Change =>
  patchContainer(target, {
    env: Object.entries(variables).map(([name, value]) =>
      value === null ? { name, $patch: 'delete' } : { name, value },
    ),
  });
/** Sets a workload's replica count. */
export const scale = (target: ObjectRefString, replicas: number): Change => ({ target, patch: { spec: { replicas } } });
/** Restarts a workload like `kubectl rollout restart`. */
export const restart = (target: ObjectRefString): Change => ({
  target,
  patch: {
    spec: { template: { metadata: { annotations: { 'kubectl.kubernetes.io/restartedAt': '2026-03-11T13:40:00Z' } } } },
  },
});

/** The kinds that `kubectl cluster-info dump` collects. */
const clusterInfoKinds: readonly Kind[] = ['Pod', 'Service', 'Event', 'Node', 'Deployment', 'ReplicaSet', 'DaemonSet'];

/** Hides every kind that `kubectl cluster-info dump` omits. */
export const missingFromClusterInfoDump: Readonly<Partial<Record<Kind, 'not collected'>>> = Object.fromEntries(
  (Object.keys(kinds) as Kind[])
    .filter((kind) => !clusterInfoKinds.includes(kind))
    .map((kind) => [kind, 'not collected']),
);
