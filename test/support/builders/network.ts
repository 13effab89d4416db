import { ClusterStateRecord, type RecordedQuery } from '../../../src/contracts/diagnosis/cluster-state.ts';
import { type Kind, type KubeObject, kinds } from '../../../src/contracts/kubernetes/core.ts';
import { failedRead } from './failed-read.ts';
import { collectedAt, container, deployment, log, pod, replicaSetName, running, template } from './objects.ts';

type UnknownRecord = Record<string, unknown>;
const allKinds = Object.keys(kinds) as Kind[];

/** A cluster in which every kind was listed, except those in `unreadable`. */
export function cluster(
  objects: readonly KubeObject[],
  options: { reads?: readonly RecordedQuery[]; unreadable?: Partial<Record<Kind, string>> } = {},
): ClusterStateRecord {
  const ofKind = Map.groupBy(objects, ({ kind }) => kind);
  const lists = allKinds.map((kind): RecordedQuery => {
    const reason = options.unreadable?.[kind];
    const matching = ofKind.get(kind) ?? [];
    return {
      query: { verb: 'list', kind },
      result: reason === undefined ? { is: 'objects', objects: matching } : failedRead(reason),
    };
  });
  const record = {
    schema: 'mendgate.cluster-state/1',
    source: 'test',
    at: collectedAt,
    reads: [...lists, ...(options.reads ?? [])],
  };
  // Round-trip through JSON to drop undefined fields, as storage does.
  return ClusterStateRecord.parse(JSON.parse(JSON.stringify(record)));
}

export const object = (
  kind: Kind,
  name: string,
  rest: UnknownRecord = {},
  namespace: string | undefined = 'shop',
): KubeObject => {
  const { group, version, namespaced } = kinds[kind];
  const { metadata, ...fields } = rest;
  return {
    apiVersion: group === '' ? version : `${group}/${version}`,
    kind,
    metadata: { name, ...(namespaced ? { namespace } : {}), ...(metadata as UnknownRecord | undefined) },
    ...fields,
  };
};
export const configMap = (name: string, data: Record<string, string>): KubeObject =>
  object('ConfigMap', name, { data });
export const namespace = (name: string): KubeObject => object('Namespace', name);

export interface AppOptions {
  env?: Record<string, string>;
  container?: UnknownRecord;
  spec?: UnknownRecord;
  labels?: Record<string, string>;
  /** Makes the pod unready or omits it. */
  pod?: 'unhealthy' | 'none';
}
/** A Deployment with one revision and one ready pod. */
export function app(name: string, options: AppOptions = {}): KubeObject[] {
  const env = Object.entries(options.env ?? {}).map(([key, value]) => ({ name: key, value }));
  const containers = [container({ env, ...options.container })];
  const podTemplate = template(name, containers);
  const labels = { app: name, ...options.labels };
  const ready = options.pod !== 'unhealthy';
  const appPod = pod(podName(name), {
    set: replicaSetName(name, 1),
    containers,
    ready,
    labels,
    statuses: [running('app', { ready })],
  });
  return [
    ...deployment(
      name,
      [{ number: 1, template: { ...podTemplate, metadata: { labels } }, available: 1 }],
      options.spec && { spec: options.spec },
    ),
    ...(options.pod === 'none' ? [] : [appPod]),
  ];
}
const podName = (name: string): string => `${name}-0a1b2c-x7k2p`;
/** The log of the pod created by `app`. */
export const appLog = (name: string, text: string): RecordedQuery => log(pod(podName(name)), text, false);
