import { getApiPath } from '../../../src/adapters/kubernetes/api-paths.ts';
import { Kind } from '../../../src/contracts/kubernetes/core.ts';
import { type KubeClient, patchTypes, requestOrThrow } from '../../k8s/api.ts';
import type { Manifest } from './manifests.ts';

/** An API write. Objects are named as in `Deployment shop/cart` or `Node worker-1`. Patches are strategic merge patches. */
export type Change =
  | { target: string; patch: Record<string, unknown> }
  | { target: string; status: Record<string, unknown> }
  | { create: Manifest }
  | { remove: string };

/** KWOK does not overwrite the status of a node with this annotation. */
const simulationPatch = { metadata: { annotations: { 'fault.sim/played': 'yes' } } };
const strategic = { type: patchTypes.strategic };

/** Applies one change through the Kubernetes API. */
export async function applyChange(admin: KubeClient, change: Change): Promise<void> {
  if ('create' in change) return createObject(admin, change.create);
  if ('remove' in change) {
    await requestOrThrow(admin, 'DELETE', getObjectPath(change.remove), { propagationPolicy: 'Background' });
    return;
  }
  const path = getObjectPath(change.target);
  if ('patch' in change) {
    await requestOrThrow(admin, 'PATCH', path, change.patch, strategic);
    return;
  }
  if (change.target.startsWith('Node ')) await requestOrThrow(admin, 'PATCH', path, simulationPatch, strategic);
  await requestOrThrow(admin, 'PATCH', `${path}/status`, { status: change.status }, strategic);
}

/** Creates an object from its manifest. */
export async function createObject(admin: KubeClient, object: Manifest): Promise<void> {
  await requestOrThrow(admin, 'POST', getApiPath(Kind.parse(object.kind), object.metadata.namespace), object);
}

/** Returns the API path of `Kind namespace/name` or `Kind name`. */
export function getObjectPath(ref: string): string {
  const [kind, qualifiedName = ''] = ref.split(' ');
  const [name = '', namespace] = qualifiedName.split('/').reverse();
  return getApiPath(Kind.parse(kind), namespace, name);
}
