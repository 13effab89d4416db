import * as z from 'zod';
import { llmAnalyzerId } from '../../contracts/remediation/plan.ts';
import { defineCause } from '../causes/cause.ts';
import { createFinding, formatObjectRef } from '../model/finding.ts';
import { getWorkloadView } from '../model/workloads/workload-view.ts';
import { analyzeCandidate } from './analyze-candidate.ts';

/**
 * The precondition of every LLM-generated plan: the same revision of the same workload is still unhealthy. A model's
 * reasoning cannot be repeated reliably, so revalidation and verification run this check instead. It is not in the
 * registry of causes.
 */
export const llmPrecondition = defineCause({
  id: llmAnalyzerId,
  title: 'The failure',
  version: 1,
  kinds: ['Deployment'],
  requiredKinds: [],
  facts: { uid: z.string().nullable(), replicaSet: z.string().nullable() },
  recommendations: [],
  detect(cluster, candidate) {
    const result = getWorkloadView(cluster, candidate);
    if (result.is !== 'found') return result.is === 'idle' ? { is: 'healthy' } : result;
    const { view } = result;
    if (view.unknownRevisions !== undefined) return view.unknownRevisions;
    const message =
      view.problems[0]?.message ?? view.shortfall ?? analyzeCandidate(cluster, candidate).analyses[0]?.cause.title;
    if (message === undefined) return { is: 'healthy' };
    return createFinding({
      view,
      confidence: 0,
      evidence: [{ from: formatObjectRef(candidate), message }],
      facts: { uid: candidate.metadata.uid ?? null, replicaSet: view.current?.replicaSet ?? null },
      pods: view.pods,
    });
  },
});
