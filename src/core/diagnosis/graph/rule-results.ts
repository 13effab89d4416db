// What the rules for known causes say about each Kubernetes object, and which other objects they hold responsible.

import type { AnalysisResult, EvidenceGap } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { buildUnexplainedGap } from '../../../views/diagnosis/gaps.ts';
import { toCitedLine } from '../../../views/diagnosis/provenance.ts';
import type { WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { memoizeByObject } from '../../evidence/state/list-cache.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { type CandidateReport, isUnhealthy } from '../analyze-candidate.ts';
import { limitGrade, maxGrades } from '../causes/confidence.ts';
import { databaseNoLeader, databaseReadOnly } from '../causes/dependency/database.ts';
import { analyzedKinds, getCategory, isSymptom } from '../causes/registry.ts';
import { addEvidence } from '../hypothesis.ts';
import { type AwsDependency, isEffectOfAws } from './aws-links.ts';
import { isChronic } from './chronic.ts';
import { lazy, type RuleResult } from './component.ts';
import { breakCycles, findEffects } from './effects.ts';
import { dateNodeFault, describeUnreadPods, indexFaultyHosts } from './hosts.ts';
import { reportOtherContainers } from './other-containers.ts';
import { describeSharedTraits, describeSurroundings } from './related-pods.ts';

/** The results of the rules in a cluster, by object. */
export interface RuleResults {
  /** The objects that are unhealthy or have a result. */
  reported: readonly Target[];
  /** Unready workloads that share a node which could not be read. They are gaps that point to that node, and have no results. */
  unexplained: readonly (EvidenceGap & { object: Target })[];
  getReport(object: Target): CandidateReport | undefined;
  /** Lists what an object is reported for if its failure starts there: all its causes or, without any, its symptoms as one. */
  listResults(object: Target): readonly RuleResult[];
  /** Lists the objects whose fault a rule says to be the reason for that of an object. */
  listCauses(object: Target): readonly Target[];
  /** Lists the nodes, node daemons and parts of the control plane that a workload relies on, and that have a fault. */
  listFaultyHosts(workload: Target, view: WorkloadView | undefined): readonly Target[];
  /** Lists the workloads that were examined and have a pod on a node. */
  listWorkloadsOn(node: string | undefined): readonly WorkloadView[];
  listAwsDependencies(object: Target): readonly AwsDependency[];
}

/** Indexes the reports of all candidates. */
export function indexRuleResults(
  cluster: ClusterState,
  all: readonly CandidateReport[],
  awsDependencies: readonly AwsDependency[],
): RuleResults {
  const reports = breakCycles(all.filter((item) => isUnhealthy(item) || item.analyses.length > 0 || item.fallback));
  const byKey = new Map([...all, ...reports].map((report) => [toObjectKey(report.candidate), report]));
  const effects = findEffects(reports);
  const affecting = Map.groupBy(
    reports.flatMap((report) => [...report.affects.values()].flat().map((affected) => ({ affected, report }))),
    ({ affected }) => toTargetKey(affected),
  );
  const clients = Map.groupBy(awsDependencies, ({ link }) => toTargetKey(link.object));
  const unexplained = listOnUnreadableNode(cluster, reports);
  const reported = new Set(reports.filter((report) => !unexplained.includes(report)));
  const getWorkloadsByNode = lazy(() => groupByNode(all.flatMap(({ view }) => view ?? [])));
  const getReport = (object: Target) => byKey.get(toTargetKey(object));
  const listAwsDependencies = (object: Target) => clients.get(toTargetKey(object)) ?? [];
  const listResults = memoizeByObject((report: CandidateReport): RuleResult[] => {
    const servers = listAwsDependencies(toTarget(report.candidate));
    const isEffect = (analysis: AnalysisResult) =>
      effects.has(analysis) || servers.some((server) => isEffectOfAws(analysis, server));
    return selectResults(cluster, report, reports, isEffect);
  });
  return {
    reported: [...reported].map(({ candidate }) => toTarget(candidate)),
    unexplained: unexplained.map((report) => toUnexplainedGap(cluster, report, reports)),
    getReport,
    listResults(object) {
      const report = getReport(object);
      return report && reported.has(report) ? listResults(report) : [];
    },
    listCauses(object) {
      const report = getReport(object);
      const own = [...(report?.analyses ?? []), report?.fallback].flatMap((item) => (item && effects.get(item)) || []);
      const declared = affecting.get(toTargetKey(object))?.map((item) => item.report) ?? [];
      const [first] = own.filter((other) => other !== report);
      return (first ? [first] : declared).map(({ candidate }) => toTarget(candidate));
    },
    listFaultyHosts: indexFaultyHosts(cluster, reports),
    listWorkloadsOn: (node) => getWorkloadsByNode().get(node) ?? [],
    listAwsDependencies,
  };
}

function groupByNode(views: readonly WorkloadView[]): Map<string | undefined, WorkloadView[]> {
  const placed = views.flatMap((view) => {
    const nodes = new Set([...view.pods, ...view.olderPods].flatMap(({ spec }) => spec.nodeName ?? []));
    return [...nodes].map((node) => ({ node, view }));
  });
  const groups = Map.groupBy(placed, ({ node }) => node);
  return new Map([...groups].map(([node, group]) => [node, group.map(({ view }) => view)]));
}

function selectResults(
  cluster: ClusterState,
  report: CandidateReport,
  reports: readonly CandidateReport[],
  isEffect: (analysis: AnalysisResult) => boolean,
): RuleResult[] {
  const { analyses, fallback } = report;
  const independent = analyses.filter((analysis) => !isSymptom(analysis) && !isEffect(analysis));
  // What its clients say about a server whose pods fail is less specific than why those fail.
  const named = independent.filter(
    (analysis) =>
      getCategory(analysis) === 'cause' && !(isUnhealthy(report) && serverStates.includes(analysis.analyzer)),
  );
  const causes = (named.length > 0 ? named : independent).sort(compareConfidence);
  const [symptom = fallback, ...others] = analyses.toSorted(compareConfidence);
  const context = (analyses.length > 0 ? describeSharedTraits : describeSurroundings)(cluster, report, reports);
  function toResult(original: AnalysisResult, analysis = original): RuleResult {
    const cited = addEvidence(analysis, [...context, ...describeUnreadPods(cluster, analysis)].map(toCitedLine));
    return {
      analysis: hasUnreadableCause(cluster, report, original) ? limitGrade(cited, maxGrades.unreadableCause) : cited,
      context: context.map(toCitedLine),
      category: getCategory(analysis),
      isEffect: isEffect(original),
      isLatent: report.latentCauses?.includes(analysis.cause.id) ?? false,
      isChronic: isChronic(cluster, report, analysis),
      hasDependents: (report.affects.get(original)?.length ?? 0) > 0,
      ...dateNodeFault(report, analysis),
    };
  }
  // The fallback of a ready workload quotes its own failing calls, which may explain its symptoms.
  const symptoms = isUnhealthy(report) || fallback === undefined ? others : [...others, fallback];
  const selected =
    causes.length > 0
      ? causes.map((cause) => ({ ...toResult(cause), symptoms: analyses.filter(isSymptom) }))
      : [symptom ?? []].flat().map((first) => toResult(first, withSymptoms(first, symptoms)));
  const containers = reportOtherContainers(
    cluster,
    report,
    selected.map(({ analysis }) => analysis),
  );
  return [...selected, ...containers.map((analysis) => toResult(analysis))];
}

const serverStates = [databaseReadOnly.id, databaseNoLeader.id];

const compareConfidence = (a: AnalysisResult, b: AnalysisResult): number => b.confidence - a.confidence;

/** Merges an object's other symptoms into one result by appending the first evidence line of each. */
function withSymptoms(analysis: AnalysisResult, others: readonly AnalysisResult[]): AnalysisResult {
  const messages = new Set(analysis.evidence.map(({ message }) => message));
  const lines = others.flatMap(({ evidence }) => evidence.slice(0, 1));
  return addEvidence(
    analysis,
    lines.filter(({ message }) => !messages.has(message)),
  );
}

/** Whether an object that could not be read might explain a result. */
const hasUnreadableCause = (cluster: ClusterState, { causedBy }: CandidateReport, analysis: AnalysisResult): boolean =>
  (causedBy.get(analysis) ?? []).some(({ kind, namespace }) =>
    analyzedKinds.some((known) => known === kind && cluster.list(known, namespace).is === 'unknown'),
  );

/** Several workloads that are unready on one unreadable node suggest a node failure, so none of them is named as the cause. */
function listOnUnreadableNode(cluster: ClusterState, reports: readonly CandidateReport[]): CandidateReport[] {
  if (reports.length === 0 || cluster.list('Node', undefined).is === 'found') return [];
  const byNode = Map.groupBy(reports, ({ view, analyses }) => {
    const nodes = new Set(
      view?.problems.map(({ pod, symptom }) => (symptom === 'not-ready' ? pod.spec.nodeName : undefined)),
    );
    return nodes.size === 1 && analyses.length === 0 ? [...nodes][0] : undefined;
  });
  return [...byNode].flatMap(([node, group]) => (node !== undefined && group.length > 1 ? group : []));
}

function toUnexplainedGap(cluster: ClusterState, report: CandidateReport, reports: readonly CandidateReport[]) {
  const object = toTarget(report.candidate);
  const problems = report.view?.problems ?? [];
  const suffix = problems.length > 1 ? ` (and ${problems.length - 1} more pods)` : '';
  const observations = describeSurroundings(cluster, report, reports).map(toCitedLine);
  return {
    object,
    ...buildUnexplainedGap(object, `${problems[0]?.message ?? report.view?.shortfall ?? ''}${suffix}`),
    ...(observations.length > 0 && { observations }),
  };
}
