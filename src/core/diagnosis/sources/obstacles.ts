// A fault that keeps a fix from being made prolongs the incident, although no failing request leads to it.

import { WebhookConfiguration } from '../../../contracts/kubernetes/cluster.ts';
import { listKnown } from '../../actions/edit.ts';
import { listBlockedWrites } from '../../evidence/cluster/admission/refused-writes.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { runAnalyzer } from '../analyze-candidate.ts';
import { webhookUnreachable } from '../causes/admission/webhooks.ts';
import type { Hypothesis, SourceResult } from '../hypothesis.ts';

/** Finds the faults that the errors of the incident's refused plans name. Each affects what its plan would have restored. */
export function analyzeObstacles(cluster: ClusterState): SourceResult | undefined {
  if (cluster.refusedWrites === undefined) return undefined;
  const configurations = webhookUnreachable.kinds.flatMap((kind) => listKnown(cluster, kind, undefined));
  const hypotheses = configurations.flatMap((configuration): Hypothesis[] => {
    const webhooks = WebhookConfiguration.safeParse(configuration).data?.webhooks ?? [];
    const affected = webhooks.flatMap(({ name }) => listBlockedWrites(cluster, name)).flatMap((item) => item.affected);
    const result = affected.length > 0 ? runAnalyzer(webhookUnreachable, cluster, configuration) : undefined;
    return result?.is === 'finding' ? [{ analysis: result.analysis, affected, urgency: 'outage' }] : [];
  });
  return { hypotheses, evidenceGaps: [] };
}
