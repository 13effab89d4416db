import type { Resource } from '../../contracts/common/resource.ts';
import {
  type AnalysisResult,
  type Diagnosis,
  type Finding,
  isHealthyResult,
  type StartingWorkload,
} from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { getUnexplained, isUnexplained } from '../../views/diagnosis/gaps.ts';
import { discountIncomplete, minGrades, reachesGrade } from './causes/confidence.ts';
import { getCause } from './causes/registry.ts';
import { type Decision, explainDecisions } from './decisions.ts';
import { listMissingSignals } from './doubts.ts';
import { createReportedTest, listGaps, listUnlocated } from './gaps.ts';
import type { Graph } from './graph/graph.ts';
import { addEvidence, listAffected } from './hypothesis.ts';
import { findIdleResource } from './idle.ts';
import { listFindingGaps } from './incomplete-evidence.ts';
import { listObservations } from './observed.ts';
import { identifyPod } from './pod-context.ts';
import { selectWorkload } from './present-state.ts';
import type { Selection } from './rank/rank.ts';
import { withLogStore } from './sources/deleted-pods.ts';
import { type Alerting, isAlerting } from './symptoms.ts';

/** Keeps a stored diagnosis small while a whole cluster restarts. */
const maxStarting = 50;
const maxUnrelatedExamples = 5;

/** A finding with the result that plans are built from. It has no `actions` until planning suggests them. */
export interface AnalyzedFinding extends Finding {
  analysis: AnalysisResult;
  decisions?: readonly Decision[];
}

/** A diagnosis with what planning needs. `toDiagnosis` gives the part that is stored and shown. */
export interface DiagnosisResult
  extends Omit<Diagnosis, 'schema' | 'findings'>,
    Pick<Incident, 'unrelated' | 'located'> {
  findings: AnalyzedFinding[];
  /** The workload whose state shows how the incident goes on. */
  workload?: Target | undefined;
  /** The resources of alerts that the evidence does not cover. Each also has an evidence gap. */
  unlocated: Resource[];
}

/**
 * Returns the public form of a result.
 *
 * @param options - With `explain`, each finding says what the stages decided about it.
 */
export const toDiagnosis = (
  { source, healthy, findings, evidenceGaps, starting, idle, missingSignals, observations }: DiagnosisResult,
  { explain = false } = {},
): Diagnosis => ({
  schema: 'mendgate.diagnosis/1',
  source,
  healthy,
  findings: findings.map(({ analysis: _, decisions = [], ...finding }) => ({
    ...finding,
    ...(explain && { explanation: explainDecisions(decisions) }),
  })),
  ...(observations && { observations }),
  evidenceGaps,
  ...(starting && { starting }),
  ...(idle && { idle }),
  ...(missingSignals && { missingSignals }),
});

/** Whether a finding has a fix or names a likely cause. The others come and go with the latest logs and metrics. */
export const isDecisive = (finding: Finding): boolean => hasFix(finding) || namesLikelyCause(finding);

/** A fix that still needs a value from the approver counts too. */
const hasFix = ({ actions }: Finding): boolean =>
  actions.some(({ executable, inputs }) => executable || inputs !== undefined);

function namesLikelyCause({ cause, confidence }: Finding): boolean {
  const category = getCause(cause.id)?.category;
  return reachesGrade({ confidence }, minGrades.isDecisive) && (category === undefined || category === 'inferred');
}

/** Numbers the findings and their evidence, and lists what was not read, not found or not explained. */
export function buildResult(graph: Graph, selection: Selection, alerting: Alerting | undefined): DiagnosisResult {
  // If nothing was examined, one evidence gap says so, and no alert is reported as located or unlocated.
  const examined = graph.record.notExamined === undefined ? alerting : undefined;
  const findings = toFindings(graph, selection, alerting);
  const idle = examined && findings.length === 0 ? findIdleResource(graph, examined) : undefined;
  // An idle resource is not unhealthy, although its alert fires.
  const evidenceGaps = listGaps(graph, selection, findings, alerting).filter((gap) => !(idle && isUnexplained(gap)));
  const starting = listStarting(graph, findings, alerting);
  const unexplained = evidenceGaps.filter(isUnexplained).map((gap) => getUnexplained(gap).object);
  const observations = listObservations(graph, findings, unexplained, alerting);
  const missingSignals = alerting ? listMissingSignals(graph, selection, alerting) : [];
  return {
    source: graph.record.source,
    healthy: isHealthyResult({ findings, evidenceGaps, starting }),
    findings,
    evidenceGaps,
    ...(starting.length > 0 && { starting }),
    ...(idle && { idle }),
    ...(observations.length > 0 && { observations }),
    ...(missingSignals.length > 0 && { missingSignals }),
    unrelated: summarizeUnrelated(selection),
    unlocated: examined ? listUnlocated(findings, examined).map(({ resource }) => resource) : [],
    workload: alerting && selectWorkload(graph.cluster, findings, alerting),
    ...describeLookup(graph, examined?.subjects),
  };
}

/** Lists the workloads of the alerts or of the scope that are still starting, unless a finding covers them. */
function listStarting(graph: Graph, findings: readonly Finding[], alerting: Alerting | undefined): StartingWorkload[] {
  const isReported = createReportedTest(findings);
  return graph.starting
    .filter(({ object }) => (alerting ? isAlerting(object, alerting.subjects) : graph.isInScope(object)))
    .filter(({ object }) => !isReported(object))
    .slice(0, maxStarting);
}

function summarizeUnrelated({ unrelated }: Selection): Incident['unrelated'] {
  const examples = unrelated
    .slice(0, maxUnrelatedExamples)
    .map(({ analysis: { object, cause } }) => ({ object, cause }));
  return examples.length === 0 ? undefined : { count: unrelated.length, examples };
}

/** Says which resource was examined, if the alerts do not identify it. */
function describeLookup({ record: { aws } }: Graph, subjects: Alerting['subjects'] = []): Pick<Incident, 'located'> {
  if (aws?.named || aws?.assumption) return { located: { resource: aws.subject, assumption: aws.assumption } };
  const guess = subjects.find(({ assumption }) => assumption);
  return guess ? { located: { resource: guess.resource, assumption: guess.assumption } } : {};
}

/** Turns the selected hypotheses into findings, and numbers their evidence from `e1` across all of them. */
function toFindings(graph: Graph, { findings }: Selection, alerting: Alerting | undefined): AnalyzedFinding[] {
  const { record, cluster } = graph;
  let evidenceCount = 0;
  const toEvidence = (line: AnalysisResult['evidence'][number]) => {
    evidenceCount += 1;
    return withLogStore(cluster, { id: `e${evidenceCount}`, ...line, ...identifyPod(cluster, line) });
  };
  return findings.map((hypothesis, index) => {
    const { analysis, gaps } = completeAnalysis(graph, hypothesis.analysis, alerting);
    const { object, cause, confidence, facts } = analysis;
    // The facts of a connector probe are its fixes, which `actions` lists.
    const showsFacts = !record.probes && Object.keys(facts).length > 0;
    return {
      rank: index + 1,
      object,
      cause,
      confidence,
      ...(showsFacts && { facts }),
      evidence: analysis.evidence.map(toEvidence),
      ...(gaps.length > 0 && { gaps }),
      affected: listAffected(hypothesis),
      actions: [],
      analysis,
      decisions: hypothesis.decisions ?? [],
    };
  });
}

/** Adds the evidence for where the alert's requests enter, and lowers the confidence if a part of the evidence is missing. */
function completeAnalysis(graph: Graph, analysis: AnalysisResult, alerting: Alerting | undefined) {
  const entry = alerting?.subjects.find((subject) => subject.entry)?.entry;
  const withEntry = addEvidence(analysis, entry?.evidence ?? []);
  const gaps = listFindingGaps(graph, withEntry, alerting);
  return { analysis: gaps.length > 0 ? discountIncomplete(withEntry) : withEntry, gaps };
}
