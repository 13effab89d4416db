import { isAwsResource } from '../../../contracts/common/resource.ts';
import { type ClusterStateRecord, hasCluster } from '../../../contracts/diagnosis/cluster-state.ts';
import type { EvidenceGap, StartingWorkload } from '../../../contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { toTarget } from '../../evidence/finding.ts';
import { toTargetKey } from '../../evidence/format.ts';
import type { Onset } from '../../evidence/logs/rates.ts';
import { toServingViews } from '../../evidence/metrics/serving-workloads.ts';
import { getClusterState } from '../../evidence/state/cluster-state.ts';
import { memoizeByObject } from '../../evidence/state/list-cache.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Hypothesis, SourceResult } from '../hypothesis.ts';
import { getScopeNamespace, type Scope } from '../scope.ts';
import { analyzeCluster } from '../sources/cluster.ts';
import { analyzeDeletedPods } from '../sources/deleted-pods.ts';
import { analyzeObstacles } from '../sources/obstacles.ts';
import { observeAws } from './aws.ts';
import { buildClusterComponent } from './cluster.ts';
import type { Component } from './component.ts';
import { type AlertOnset, dateAlerts } from './onset.ts';
import { indexRuleResults } from './rule-results.ts';
import { isMeasuredToFail } from './signals.ts';

/** What the evidence shows within a scope, whatever the alerts are. A component is built when it is first needed. */
export interface Graph {
  record: ClusterStateRecord;
  cluster: ClusterState;
  /** Set if the scope is limited to it. */
  namespace: string | undefined;
  /** The top-level workloads of that namespace, or of the cluster. */
  workloads: readonly KubeObject[];
  /** Returns a component. Without an onset, it is compared with the time before the longest delay of an alert. */
  get(item: KubeObject | Target, onset?: Onset): Component;
  /** The resources on which a rule, their platform or a measurement reports a problem. */
  reported: readonly Target[];
  /** The AWS resources that were read. */
  awsResources: readonly Target[];
  /** If the alerts are about AWS resources themselves: those resources, and what their alarms say about the start of the failure. */
  alarmed: { resources: readonly Target[]; onset: AlertOnset } | undefined;
  /** The results of deleted pods, refused plans and probes, which say themselves where the fault is. */
  otherResults: readonly Hypothesis[];
  starting: readonly StartingWorkload[];
  evidenceGaps: readonly EvidenceGap[];
  isInScope(object: Target): boolean;
}

const getGraphs = memoizeByObject((_record: ClusterStateRecord) => new Map<string, Graph>());

/** Builds the graph of a record. It needs no alert and is kept for as long as the record is, so the incidents of a storm share it. */
export function buildGraph(record: ClusterStateRecord, scope: Scope): Graph {
  const graphs = getGraphs(record);
  const key = JSON.stringify(scope);
  const graph = graphs.get(key) ?? createGraph(record, scope);
  graphs.set(key, graph);
  return graph;
}

function createGraph(record: ClusterStateRecord, scope: Scope): Graph {
  const { probes, notExamined, source } = record;
  const cluster = getClusterState(record);
  const inCluster = hasCluster(record) && !probes && !notExamined ? analyzeCluster(record, scope) : undefined;
  const aws = record.aws && !notExamined ? observeAws(record.aws, record) : undefined;
  const rules = indexRuleResults(cluster, inCluster?.reports ?? [], aws?.dependencies ?? []);
  const components = new Map<string, Component>();
  function get(item: KubeObject | Target, onset: Onset = dateAlerts([], record.at)): Component {
    const resource = 'metadata' in item ? toTarget(item) : item;
    const key = `${toTargetKey(resource)} ${onset.earliest} ${onset.latest}`;
    const getNeighbor = (neighbor: KubeObject | Target) => get(neighbor, onset);
    const component =
      components.get(key) ??
      (isAwsResource(resource) ? aws?.buildComponent(resource, onset, getNeighbor) : undefined) ??
      buildClusterComponent({ cluster, rules, get: getNeighbor }, item, onset);
    components.set(key, component);
    return component;
  }
  const others: (SourceResult | undefined)[] = [
    inCluster && analyzeDeletedPods(record, cluster, inCluster),
    inCluster && analyzeObstacles(cluster),
    probes && !notExamined ? { hypotheses: probes.issues, evidenceGaps: probes.gaps } : undefined,
  ];
  const workloads = inCluster?.workloads ?? [];
  const measured = toServingViews(cluster, workloads).filter(
    (view) => rules.listResults(toTarget(view)).length === 0 && isMeasuredToFail(cluster, view),
  );
  return {
    record,
    cluster,
    namespace: getScopeNamespace(scope),
    workloads,
    get,
    reported: [...rules.reported, ...measured.map(toTarget), ...(aws?.reported ?? [])],
    alarmed: aws?.alarmed,
    awsResources: aws?.resources ?? [],
    otherResults: others.flatMap((result) => result?.hypotheses ?? []),
    starting: inCluster?.starting ?? [],
    evidenceGaps: [
      ...(notExamined ? [{ source, reason: notExamined }] : []),
      ...(inCluster?.listGaps(rules.unexplained) ?? []),
      ...others.flatMap((result) => result?.evidenceGaps ?? []),
      ...(aws ? (record.aws?.gaps ?? []) : []),
    ],
    isInScope: inCluster?.isInScope ?? (() => true),
  };
}
