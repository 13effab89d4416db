import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import { blameChanges } from './blame/blame.ts';
import { blameOverwrittenFix } from './blame/overwritten-fix.ts';
import { explainFailures } from './explain/explain.ts';
import { buildGraph } from './graph/graph.ts';
import { locateFailures } from './locate.ts';
import { rankHypotheses } from './rank/rank.ts';
import { buildResult, type DiagnosisResult } from './result.ts';
import { locateAlerts, resolveScope, type Symptoms } from './symptoms.ts';

/**
 * Explains symptoms from collected evidence about a cluster, AWS resources or probed services. It does no I/O, and the
 * same input always gives the same result. The workflow, the API, the CLI and the scores all call it.
 *
 * @see docs/concepts/diagnosis.md
 */
export function diagnose(evidence: ClusterStateRecord, symptoms: Symptoms): DiagnosisResult {
  // 1. Build the graph of what was observed, and find the resources of the alerts in it.
  const graph = buildGraph(evidence, resolveScope(evidence, symptoms));
  const alerting = symptoms.alerts && locateAlerts(graph, symptoms);
  // 2. Follow each failure to the component where it starts.
  const location = locateFailures(graph, alerting);
  // 3. Say why it starts there, as far as the evidence states it.
  const explained = explainFailures(graph, location, alerting);
  // 4. Add the changes that may have caused it.
  const blamed = blameChanges(graph, location, explained, alerting);
  // 5. Keep what explains the symptoms, the most urgent first. A fault that is back is explained by what undid its fix.
  const ranked = blameOverwrittenFix(graph, rankHypotheses(graph, blamed, alerting), alerting);
  return buildResult(graph, ranked, alerting);
}
