import type { V1PodSpec } from '@kubernetes/client-node';
import type { Json } from '../../../src/contracts/common/json.ts';

/** A Kubernetes object as an application declares it. */
export type Manifest = {
  apiVersion: string;
  kind: string;
  metadata: { name: string; namespace?: string };
} & Record<string, Json>;

/** The keys that lead to a field. A list item is selected by its `name`, or by its index if it has none. */
export type Path = readonly string[];

/** Stands for the suffix of an installation's namespaces, which is also the port of its partner. */
export const suffixPlaceholder = 'xxxxx';

/** Returns `Kind/name`, which is unique in an application. */
export const getId = ({ kind, metadata }: Pick<Manifest, 'kind' | 'metadata'>): string => `${kind}/${metadata.name}`;

/** Whether the value is an object or a list. */
export const isContainer = (value: Json | undefined): value is Json[] | Record<string, Json> =>
  typeof value === 'object' && value !== null;

/** Lists the fields of an object, or the items of a list, with their path segments. */
export function listChildren(value: Json | undefined): [segment: string, value: Json][] {
  if (!isContainer(value)) return [];
  if (!Array.isArray(value)) return Object.entries(value);
  return value.map((item, index) => [String(getField(item, ['name']) ?? index), item]);
}

/** Returns the value at a path, or undefined if there is none. */
export function getField(value: Json | undefined, [segment, ...rest]: Path): Json | undefined {
  return segment === undefined ? value : getField(listChildren(value).find(([key]) => key === segment)?.[1], rest);
}

/** Returns a copy with the field set, or removed if `value` is undefined. Missing parents become objects. */
export function setField(
  parent: Json | undefined,
  [segment, ...rest]: Path,
  value: Json | undefined,
): Json | undefined {
  if (segment === undefined) return value;
  const children = new Map(listChildren(parent));
  const child = setField(children.get(segment), rest, value);
  if (child === undefined) children.delete(segment);
  else children.set(segment, child);
  return Array.isArray(parent) ? [...children.values()] : Object.fromEntries(children);
}

/** Lists every field at any depth. */
export function listFields(value: Json, parent: Path = []): { path: Path; value: Json }[] {
  return listChildren(value).flatMap(([segment, child]) => {
    const path = [...parent, segment];
    return [{ path, value: child }, ...listFields(child, path)];
  });
}

/** Returns the path of a workload's pod template. */
export const getTemplatePath = ({ kind }: Manifest): Path =>
  kind === 'CronJob' ? ['spec', 'jobTemplate', 'spec', 'template'] : ['spec', 'template'];

/** Returns a workload's pod specification, or undefined for other objects. */
export const getPodSpec = (manifest: Manifest): V1PodSpec | undefined =>
  getField(manifest, [...getTemplatePath(manifest), 'spec']) as V1PodSpec | undefined;

/** Whether the object is a workload whose pods keep running. */
export const isServer = ({ kind }: Manifest): boolean => kind === 'Deployment' || kind === 'StatefulSet';

/** Lists the paths at which a workload names the ConfigMap or Secret with this ID as a source of files or variables. */
export function listReferences(workload: Manifest, id: string): Path[] {
  const getKind = (path: Path) => {
    const field = path.slice(-2).join('.');
    return /^configMap\w*\.name$/.test(field) ? 'ConfigMap' : /^secret\w*\.(secretN|n)ame$/.test(field) && 'Secret';
  };
  return listFields(workload).flatMap(({ path, value }) => (`${getKind(path)}/${value}` === id ? [path] : []));
}

/** Returns a PersistentVolume for a claim. The node has no storage provisioner, so each claim gets a directory. */
export function buildVolume(namespace: string, claim: string): Manifest {
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: `${namespace}-${claim}` },
    spec: {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      claimRef: { namespace, name: claim },
      hostPath: { path: `/var/lib/volumes/${namespace}-${claim}`, type: 'DirectoryOrCreate' },
    },
  };
}
