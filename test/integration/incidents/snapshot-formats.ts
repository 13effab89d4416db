import * as yaml from 'yaml';
import { findKind } from '../../../src/adapters/snapshot/kinds.ts';
import { getApiVersion, Kind, type KubeObject, kinds, Pod } from '../../../src/contracts/kubernetes/core.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';

/** All objects and logs of a cluster. */
export interface ClusterContents {
  objects: KubeObject[];
  logs: { namespace: string; pod: string; container: string; previous: boolean; text: string }[];
}
/** File contents keyed by path. */
export type Files = Record<string, string>;

export async function readClusterContents(cluster: Cluster): Promise<ClusterContents> {
  const buildListFiles = await Promise.all(Kind.options.map((kind) => cluster.list(kind)));
  const objects = buildListFiles.flat();
  const logs: ClusterContents['logs'] = [];
  for (const object of objects.filter((item) => item.kind === 'Pod')) {
    const { spec, metadata } = Pod.parse(object);
    for (const { name: container } of [...(spec.initContainers ?? []), ...spec.containers])
      for (const previous of [false, true]) {
        const query = { namespace: metadata.namespace ?? '', pod: metadata.name, container, previous };
        const text = await cluster.logs({ ...query, lines: 500 });
        if (text !== undefined) logs.push({ ...query, text });
      }
  }
  return { objects, logs };
}

const list = (kind: Kind, items: KubeObject[]) => ({ kind: `${kind}List`, apiVersion: getApiVersion(kind), items });
const json = (value: unknown): string => JSON.stringify(value, null, 2);
const listNamespaces = ({ objects }: ClusterContents): string[] => [
  ...new Set([
    ...objects.flatMap((item) => item.metadata.namespace ?? []),
    ...objects.filter((item) => item.kind === 'Namespace').map((item) => item.metadata.name),
  ]),
];

function buildListFiles(
  contents: ClusterContents,
  includedKinds: readonly Kind[],
  path: (kind: Kind, namespace?: string) => string,
  serialize: typeof json,
) {
  const files: Files = {};
  for (const kind of includedKinds) {
    const all = contents.objects.filter((item) => findKind(item.apiVersion, item.kind) === kind);
    if (!kinds[kind].namespaced) files[path(kind)] = serialize(list(kind, all));
    else
      for (const namespace of listNamespaces(contents))
        files[path(kind, namespace)] = serialize(
          list(
            kind,
            all.filter((item) => item.metadata.namespace === namespace),
          ),
        );
  }
  return files;
}

/** `kubectl cluster-info dump -A -o json`. Source: kubectl, pkg/cmd/clusterinfo. */
export function clusterInfoDump(contents: ClusterContents): Files {
  const includedKinds: Kind[] = ['Node', 'Event', 'Service', 'DaemonSet', 'Deployment', 'ReplicaSet', 'Pod'];
  const files = buildListFiles(
    contents,
    includedKinds,
    (kind, namespace) => `${namespace === undefined ? '' : `${namespace}/`}${kinds[kind].plural}.json`,
    json,
  );
  for (const { namespace, pod, container, previous, text } of contents.logs) {
    if (previous) continue;
    const path = `${namespace}/${pod}/logs.txt`;
    const mark = (word: string) => `==== ${word} logs for container ${container} of pod ${namespace}/${pod} ====\n`;
    files[path] = `${files[path] ?? ''}${mark('START')}${text}${mark('END')}`;
  }
  return files;
}

/** Folder names that differ from the API resource name. Source: troubleshoot, pkg/collect/cluster_resources.go. */
const bundleFolders: Partial<Record<Kind, string>> = {
  PodDisruptionBudget: 'pod-disruption-budgets',
  Ingress: 'ingress',
  NetworkPolicy: 'network-policy',
  ResourceQuota: 'resource-quota',
  StorageClass: 'storage-classes',
  PersistentVolume: 'pvs',
  PersistentVolumeClaim: 'pvcs',
};
const bundleKinds: readonly Kind[] = [
  ...([
    'Namespace',
    'Pod',
    'PodDisruptionBudget',
    'Service',
    'Deployment',
    'StatefulSet',
    'ReplicaSet',
    'DaemonSet',
  ] as const),
  ...([
    'Job',
    'CronJob',
    'Ingress',
    'NetworkPolicy',
    'ResourceQuota',
    'StorageClass',
    'PriorityClass',
    'Node',
  ] as const),
  ...(['LimitRange', 'Event', 'PersistentVolume', 'PersistentVolumeClaim', 'EndpointSlice', 'ServiceAccount'] as const),
  ...(['Lease', 'ConfigMap'] as const),
];

/** Builds the output of `kubectl support-bundle`. */
export function supportBundle(contents: ClusterContents): Files {
  const root = 'support-bundle-2026-03-03T10_00_00/cluster-resources';
  const folder = (kind: Kind): string => bundleFolders[kind] ?? kinds[kind].plural;
  const path = (kind: Kind, namespace?: string) =>
    `${root}/${folder(kind)}${namespace === undefined ? '' : `/${namespace}`}.json`;
  const files = buildListFiles(contents, bundleKinds, path, json);
  for (const kind of bundleKinds) files[`${root}/${folder(kind)}-errors.json`] = 'null';
  for (const { namespace, pod, container, previous, text } of contents.logs)
    files[`${root}/pods/logs/${namespace}/${pod}/${container}${previous ? '-previous' : ''}.log`] = text;
  return files;
}

const mustGatherKinds: readonly Kind[] = [
  ...(['Pod', 'Service', 'DaemonSet', 'Deployment', 'ReplicaSet', 'StatefulSet', 'HorizontalPodAutoscaler'] as const),
  ...([
    'Job',
    'CronJob',
    'ConfigMap',
    'Event',
    'EndpointSlice',
    'PersistentVolumeClaim',
    'PodDisruptionBudget',
  ] as const),
];
const toYaml = (value: unknown): string => yaml.stringify(value, { aliasDuplicateObjects: false, lineWidth: 0 });

/** Builds the output of `oc adm must-gather`: YAML and timestamped logs. Source: oc, pkg/cli/admin/inspect. */
export function mustGather(contents: ClusterContents, loggedAt = '2026-03-03T09:59:01.000Z'): Files {
  const root = 'must-gather.local.5512/quay-io-openshift-release-dev-sha256-9f1e';
  const group = (kind: Kind): string => kinds[kind].group || 'core';
  const files = buildListFiles(
    contents,
    mustGatherKinds,
    (kind, namespace) => `${root}/namespaces/${namespace}/${group(kind)}/${kinds[kind].plural}.yaml`,
    toYaml,
  );
  for (const object of contents.objects) {
    const kind = findKind(object.apiVersion, object.kind);
    const { namespace, name } = object.metadata;
    if (kind === 'Pod') files[`${root}/namespaces/${namespace}/pods/${name}/${name}.yaml`] = toYaml(object);
    if (kind === 'Node' || kind === 'PersistentVolume' || kind === 'StorageClass')
      files[`${root}/cluster-scoped-resources/${group(kind)}/${kinds[kind].plural}/${name}.yaml`] = toYaml(object);
  }
  for (const { namespace, pod, container, previous, text: log } of contents.logs) {
    const file = `${container}/${container}/logs/${previous ? 'previous' : 'current'}.log`;
    files[`${root}/namespaces/${namespace}/pods/${pod}/${file}`] = log.replace(
      /^(?=.)/gm,
      loggedAt.replace('Z', '000042Z '),
    );
  }
  return files;
}
