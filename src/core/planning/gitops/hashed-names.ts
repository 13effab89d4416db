// Kustomize appends a hash of its content to the name of a generated ConfigMap. An edit in Git therefore replaces the
// object, and changes every reference to it.

import type { KubeObject, ObjectRef } from '../../../contracts/kubernetes/core.ts';
import { longRunningKinds } from '../../evidence/cluster/workloads/kinds.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';

/** Source: `encode` in Kustomize's api/hasher, which replaces five hexadecimal digits to avoid words. */
const hashSuffix = /-[24-9bcdfghkmt]{10}$/;

/** Returns the name of a ConfigMap without its hash, or undefined if the object is none or has no hash. */
export const findGeneratorName = ({ kind, name }: { kind: string; name: string }): string | undefined =>
  kind === 'ConfigMap' && hashSuffix.test(name) ? name.replace(hashSuffix, '') : undefined;

/** Whether a ConfigMap is from the same generator as another. */
export const isGenerationOf = ({ kind, metadata }: KubeObject, other: { kind: string; name: string }): boolean =>
  findGeneratorName(other) !== undefined &&
  findGeneratorName({ kind, name: metadata.name }) === findGeneratorName(other);

/** Reads an object that Git deploys. For a generated ConfigMap, that is the generation which workloads use now. */
export async function readDeployedObject(cluster: Cluster, ref: ObjectRef): Promise<KubeObject | undefined> {
  if (findGeneratorName(ref) === undefined) return cluster.get(ref);
  const generations = (await cluster.list(ref.kind, ref.namespace)).filter((item) => isGenerationOf(item, ref));
  const workloads = await Promise.all(
    [...longRunningKinds, 'CronJob' as const].map((kind) => cluster.list(kind, ref.namespace)),
  );
  const specs = JSON.stringify(workloads.flat().map(({ spec }) => spec));
  const used = generations.filter(({ metadata }) => specs.includes(`"${metadata.name}"`));
  const isOriginal = ({ metadata }: KubeObject) => metadata.name === ref.name;
  return used.find(isOriginal) ?? used[0] ?? generations.find(isOriginal) ?? generations[0];
}
