import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { Cause } from '../../../src/core/diagnosis/causes/cause.ts';
import { createClusterState } from '../../../src/core/evidence/state/cluster-state.ts';
import type { CauseResult } from '../../../src/core/evidence/types.ts';
import { deployment, type RevisionOptions, template } from './objects.ts';

/** Runs the analyzer on the object named `cart`, or else on the first object of the kind. */
export function analyzeFixture(analyzer: Cause, record: ClusterStateRecord, kind = 'Deployment'): CauseResult {
  const cluster = createClusterState(record);
  for (const read of record.reads) {
    if (read.query.verb !== 'list' || read.query.kind !== kind || read.result.is !== 'objects') continue;
    const candidate = read.result.objects.find((item) => item.metadata.name === 'cart') ?? read.result.objects[0];
    if (candidate !== undefined) return analyzer.analyze(cluster, candidate);
  }
  throw new Error(`no ${kind} to analyze`);
}

export const verdictFacts = (verdict: CauseResult) => (verdict.is === 'finding' ? verdict.analysis.facts : verdict.is);
export const verdictEvidence = (verdict: CauseResult): string =>
  verdict.is === 'finding' ? verdict.analysis.evidence.map((item) => item.message).join('\n') : '';

/** The `cart` Deployment with a healthy first revision and a second one that has these containers. */
export const cartWithNewRevision = (
  containers: Record<string, unknown>[],
  firstRevision: Partial<RevisionOptions> = {},
  overrides: Record<string, unknown> = {},
) =>
  deployment(
    'cart',
    [
      { number: 1, template: template('cart'), available: 2, ...firstRevision },
      { number: 2, template: template('cart', containers), age: 600 },
    ],
    overrides,
  );
