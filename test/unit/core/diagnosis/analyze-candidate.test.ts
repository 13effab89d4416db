import { expect, test } from 'vitest';
import { analyzeCandidate } from '../../../../src/core/diagnosis/analyze-candidate.ts';
import { getCausesForKind } from '../../../../src/core/diagnosis/causes/registry.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { clusterRecord, container, crashLoopStatus, pod, replicaSetName } from '../../../support/builders/objects.ts';
import { cartWithNewRevision } from '../../../support/builders/verdicts.ts';

test('reports an analyzer that throws as an evidence gap and runs the others', () => {
  const small = container({ resources: { limits: { memory: '64Mi' } } });
  const killed = pod('cart-b', {
    set: replicaSetName('cart', 2),
    containers: [small],
    statuses: [crashLoopStatus('app', 137, 'OOMKilled')],
  });
  const objects = [...cartWithNewRevision([small]), killed];
  const [cart] = objects;
  if (cart === undefined) throw new Error('no workload');
  const [baseAnalyzer] = getCausesForKind('Deployment');
  if (baseAnalyzer === undefined) throw new Error('no analyzer');
  const broken = {
    ...baseAnalyzer,
    id: 'pod.breaks',
    analyze: () => {
      throw new TypeError('x is not\na function');
    },
  };
  const { evidenceGaps, analyses } = analyzeCandidate(createClusterState(clusterRecord(objects)), cart, [
    broken,
    ...getCausesForKind('Deployment'),
  ]);
  expect(evidenceGaps).toMatchObject([
    { source: 'pod.breaks of deployment/shop/cart', reason: 'failed: x is not a function' },
  ]);
  expect(analyses.map((item) => item.cause.id)).toContain('pod.memory-limit-exceeded');
});
