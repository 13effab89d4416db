import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { formatQuery } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import type { SignalType } from '../../../../src/contracts/diagnosis/signals.ts';
import type { Kind, KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { collectClusterState } from '../../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import type { Scope } from '../../../../src/core/diagnosis/scope.ts';
import type { Cluster } from '../../../../src/core/ports.ts';
import { object } from '../builders/network.ts';
import { node } from '../builders/nodes.ts';
import { AT } from '../builders/objects.ts';
import { type Fixture, isObject } from './fixtures.ts';

export interface Scenario {
  /** The expected findings as `Kind/name cause`, in rank order. Empty for a healthy cluster. */
  expected: readonly string[];
  fixtures: readonly Fixture[];
  /** Only this namespace may be read. */
  allowedNamespace?: string;
  signals?: Partial<Record<SignalType, unknown[]>>;
}

const settings = { ignoredAnnotations: [], logLines: 200, maxFollowUpQueries: 200, maxRounds: 3 };

/**
 * Defines one test per scenario. Evidence is collected from a fake cluster, so only the logs that the engine requests
 * are analyzed.
 */
export const describeScenarios = (title: string, rows: Readonly<Record<string, Scenario>>): void => {
  describe(title, () => {
    test.each(Object.entries(rows))('%s', async (_, { expected, allowedNamespace, ...scenario }) => {
      const scope: Scope = allowedNamespace === undefined ? {} : { namespace: allowedNamespace };
      const record = await collectClusterState({
        cluster: createFakeCluster(scenario, allowedNamespace),
        source: 'test',
        at: AT,
        scope,
        settings,
      });
      const { findings, evidenceGaps } = diagnose(record, scope, () => []).diagnosis;
      const found = findings.map((item) => `${item.object.kind}/${item.object.name} ${item.cause.id}`);
      expect([...found, ...evidenceGaps.map(({ source }) => source)]).toEqual(expected);
    });
  });
};

function createFakeCluster(
  { fixtures, signals }: Pick<Scenario, 'fixtures' | 'signals'>,
  allowedNamespace: string | undefined,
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
      return result?.is === 'text' ? result.text : undefined;
    },
    ...(signals && { signals: { read: async (type: SignalType) => signals[type] ?? [] } as never }),
  };
}
