import { MendgateError } from '../../../../../src/contracts/common/errors.ts';
import { addSeconds } from '../../../../../src/contracts/common/time.ts';
import { formatQuery } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { SignalType } from '../../../../../src/contracts/diagnosis/signals.ts';
import type { Kind, KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import type { collectClusterState } from '../../../../../src/core/diagnosis/collect/collect.ts';
import type { Cluster } from '../../../../../src/core/platform/ports/cluster.ts';
import { object } from '../../../../support/builders/network.ts';
import { node } from '../../../../support/builders/nodes.ts';
import { collectedAt } from '../../../../support/builders/objects.ts';
import { type Fixture, isObject } from './fixtures.ts';

export interface ClusterContents {
  fixtures: readonly Fixture[];
  signals?: Partial<Record<SignalType, unknown[]>>;
}

/** Serves the fixtures, with three healthy nodes by default. With `allowedNamespace`, other reads are forbidden. */
export function createFakeCluster(
  { fixtures, signals }: ClusterContents,
  allowedNamespace?: string,
): Parameters<typeof collectClusterState>[0]['cluster'] {
  const provided = fixtures.filter(isObject);
  const logs = new Map(
    fixtures.flatMap((fixture) => (isObject(fixture) ? [] : [[formatQuery(fixture.query), fixture.result] as const])),
  );
  const namesOfKind = (kind: Kind) =>
    new Set(provided.filter((item) => item.kind === kind).map(({ metadata }) => metadata.name));
  const namespaces = [...new Set(provided.flatMap(({ metadata }) => metadata.namespace ?? []))];
  const objects: KubeObject[] = [
    ...provided,
    ...['node-1', 'node-2', 'node-3'].filter((item) => !namesOfKind('Node').has(item)).map((item) => node(item)),
    ...namespaces.filter((item) => !namesOfKind('Namespace').has(item)).map((item) => object('Namespace', item)),
  ].map((item) => JSON.parse(JSON.stringify(item)) as KubeObject);
  const list: Cluster['list'] = async (kind, namespace) => {
    const isForbidden = allowedNamespace !== undefined && namespace !== allowedNamespace;
    if (isForbidden) throw new MendgateError('Forbidden', `cannot list ${kind}`, 'Grant the list permission.');
    return objects.filter(
      (item) => item.kind === kind && (namespace === undefined || item.metadata.namespace === namespace),
    );
  };
  return {
    list,
    get: async ({ kind, namespace, name }) =>
      (await list(kind, namespace)).find(({ metadata }) => metadata.name === name),
    logs: async (query) => {
      const result = logs.get(formatQuery({ verb: 'logs', ...query }));
      if (result?.is !== 'text') return undefined;
      const { text, ages } = result;
      if (!query.timestamps || ages === undefined) return text;
      const lines = text.split('\n');
      return ages
        .map((age, index) => `${addSeconds(collectedAt, -age).replace('Z', '000000Z')} ${lines[index]}\n`)
        .join('');
    },
    ...(signals && { signals: { read: async (type: SignalType) => signals[type] ?? [] } as never }),
  };
}
