import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import { blameChanges } from './changes/blame.ts';
import { followFailures } from './follow/follow.ts';
import { linkToAlerts } from './link.ts';
import { mergeHypotheses, selectHypotheses } from './merge.ts';
import { orderHypotheses } from './order.ts';
import { buildResult, type DiagnosisResult } from './result.ts';
import { surveyEvidence } from './survey.ts';
import { locateAlerts, resolveScope, type Symptoms } from './symptoms.ts';

/**
 * Explains symptoms from collected evidence about a cluster, AWS resources or probed services. It does no I/O, and the
 * same input always gives the same result. The workflow, the API, the CLI and the scores all call it.
 *
 * @see docs/concepts/diagnosis.md
 */
export function diagnose(evidence: ClusterStateRecord, symptoms: Symptoms): DiagnosisResult {
  // 1. Each source adds its hypotheses. This needs no alert, so the incidents of a storm share it.
  const survey = surveyEvidence(evidence, resolveScope(evidence, symptoms));
  // 2. Find what the alerts are about.
  const alerting = symptoms.alerts && locateAlerts(survey, symptoms);
  // 3. Link hypotheses to the alerting objects that they can reach.
  const linked = alerting ? linkToAlerts(survey.cluster, survey.hypotheses, alerting) : survey.hypotheses;
  // 4. Follow errors and signals to where the failure starts.
  const followed = followFailures(survey, linked, alerting);
  // 5. Add the changes that may have caused each failure.
  const blamed = blameChanges(survey.cluster, followed, alerting);
  // 6. Let causes replace their effects.
  const merged = mergeHypotheses(blamed);
  // 7. Order them, most urgent first.
  const ordered = orderHypotheses(merged);
  // 8. Keep those that explain the symptoms, and say what is still unknown.
  return buildResult(survey, selectHypotheses(ordered, survey, alerting), alerting);
}
