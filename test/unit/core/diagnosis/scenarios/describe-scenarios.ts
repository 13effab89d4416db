import { describe, expect, test } from 'vitest';
import { collectClusterState } from '../../../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import type { Scope } from '../../../../../src/core/diagnosis/scope.ts';
import { collectedAt } from '../../../../support/builders/objects.ts';
import { revalidateBothWays } from '../../../../support/builders/revalidation.ts';
import { type ClusterContents, createFakeCluster } from './fake-cluster.ts';

export interface Scenario extends ClusterContents {
  /** The expected findings as `Kind/name cause`, in rank order. Empty for a healthy cluster. */
  expected: readonly string[];
  /** Only this namespace may be read. */
  allowedNamespace?: string;
}

const settings = { ignoredAnnotations: [], logLines: 200, maxFollowUpQueries: 200 };

/**
 * Defines one test per scenario. Evidence is collected from a fake cluster, so only the logs that the engine requests
 * are analyzed.
 */
export const describeScenarios = (title: string, rows: Readonly<Record<string, Scenario>>): void => {
  describe(title, () => {
    test.each(Object.entries(rows))('%s', async (_, { expected, allowedNamespace, ...scenario }) => {
      const scope: Scope = allowedNamespace === undefined ? {} : { namespace: allowedNamespace };
      const cluster = createFakeCluster(scenario, allowedNamespace);
      const record = await collectClusterState({
        cluster,
        source: 'test',
        at: collectedAt,
        scope,
        settings,
      });
      const { findings, evidenceGaps } = diagnose(record, scope);
      const first = findings[0]?.analysis;
      const found = findings.map((item) => `${item.object.kind}/${item.object.name} ${item.cause.id}`);
      expect([...found, ...evidenceGaps.map(({ source }) => source)]).toEqual(expected);
      if (first === undefined) return;
      const { onDemand, collected } = await revalidateBothWays(first, { cluster, at: collectedAt });
      expect(onDemand).toEqual(collected);
    });
  });
};
