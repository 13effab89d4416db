import { applyPatch, type Operation } from 'rfc6902';
import { getApiPath } from '../../../src/adapters/kubernetes/api-paths.ts';
import { Kind } from '../../../src/contracts/kubernetes/core.ts';
import { requestOrThrow } from '../../k8s/api.ts';
import { type KubeClient, patchTypes } from '../../k8s/kube.ts';
import { simulatedAnnotation } from '../kubelet/simulate.ts';
import { getObjectPath } from '../object-ref.ts';
import type { Change, Manifest } from '../scenario.ts';

const simulationPatch = { metadata: { annotations: { [simulatedAnnotation]: 'yes' } } };

/**
 * Applies one change through the Kubernetes API.
 *
 * @param simulatedWorkloads - Workloads whose new pods KWOK must ignore, so that a failing pod is never briefly ready.
 */
export async function applyChange(
  admin: KubeClient,
  change: Exclude<Change, { settle: true }>,
  simulatedWorkloads: ReadonlySet<string>,
): Promise<void> {
  if ('create' in change)
    return createObject(
      admin,
      simulatedWorkloads.has(formatManifestRef(change.create)) ? withSimulatedPods(change.create) : change.create,
    );
  if ('remove' in change) {
    await requestOrThrow(admin, 'DELETE', getObjectPath(change.remove), { propagationPolicy: 'Background' });
    return;
  }
  const path = getObjectPath(change.target);
  const strategic = { type: patchTypes.strategic };
  if ('status' in change) {
    if (change.target.startsWith('Node ')) await requestOrThrow(admin, 'PATCH', path, simulationPatch, strategic);
    await requestOrThrow(admin, 'PATCH', `${path}/status`, { status: change.status }, strategic);
    return;
  }
  const simulated = simulatedWorkloads.has(change.target);
  if ('patch' in change) {
    await requestOrThrow(
      admin,
      'PATCH',
      path,
      simulated ? deepMerge(change.patch, { spec: { template: simulationPatch } }) : change.patch,
      strategic,
    );
    return;
  }
  const object = JSON.parse((await requestOrThrow(admin, 'GET', path)).text) as Manifest;
  const patchError = applyPatch(object, structuredClone(change.jsonPatch) as Operation[]).find(
    (result) => result !== null,
  );
  if (patchError) throw new Error(`${change.target}: ${patchError.message}`);
  await requestOrThrow(admin, 'PUT', path, simulated ? withSimulatedPods(object) : object);
}

/** Creates an object from its manifest. */
export async function createObject(admin: KubeClient, object: Manifest): Promise<void> {
  await requestOrThrow(admin, 'POST', getApiPath(Kind.parse(object.kind), object.metadata.namespace), object);
}

const formatManifestRef = ({ kind, metadata }: Manifest): string =>
  `${kind} ${metadata.namespace === undefined ? '' : `${metadata.namespace}/`}${metadata.name}`;
const withSimulatedPods = (object: Manifest): Manifest =>
  deepMerge(object, { spec: { template: simulationPatch } }) as Manifest;

type Fields = Record<string, unknown>;
const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
function deepMerge(a: Fields, b: Fields): Fields {
  const result: Fields = { ...a };
  for (const [key, value] of Object.entries(b)) {
    const existing = result[key];
    result[key] = isFields(existing) && isFields(value) ? deepMerge(existing, value) : value;
  }
  return result;
}
