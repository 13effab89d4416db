import { type ClusterStateRecord, hasCluster } from '../../contracts/diagnosis/cluster-state.ts';
import type { StartingWorkload } from '../../contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { getClusterState } from '../evidence/state/cluster-state.ts';
import { memoizeByObject } from '../evidence/state/list-cache.ts';
import type { ClusterState } from '../evidence/types.ts';
import type { SourceResult } from './hypothesis.ts';
import { getScopeNamespace, type Scope } from './scope.ts';
import { analyzeAws } from './sources/aws.ts';
import { analyzeCluster } from './sources/cluster.ts';
import { analyzeDeletedPods } from './sources/deleted-pods.ts';
import { analyzeRules } from './sources/user-rules.ts';

/** What the evidence shows within a scope, whatever the alerts are. */
export interface Survey extends SourceResult {
  record: ClusterStateRecord;
  cluster: ClusterState;
  /** Set if the scope is limited to it. */
  namespace: string | undefined;
  /** The top-level workloads of that namespace, or of the cluster. */
  workloads: readonly KubeObject[];
  starting: readonly StartingWorkload[];
  isInScope(object: Target): boolean;
}

const getSurveys = memoizeByObject((_record: ClusterStateRecord) => new Map<string, Survey>());

/** Runs every source of hypotheses that needs no alert. The result is kept for as long as the record is. */
export function surveyEvidence(record: ClusterStateRecord, scope: Scope): Survey {
  const surveys = getSurveys(record);
  const key = JSON.stringify(scope);
  const survey = surveys.get(key) ?? runSources(record, scope);
  surveys.set(key, survey);
  return survey;
}

function runSources(record: ClusterStateRecord, scope: Scope): Survey {
  const { aws, probes, rules = [], notExamined, source } = record;
  const cluster = getClusterState(record);
  const inCluster = hasCluster(record) && !probes && !notExamined ? analyzeCluster(record, scope) : undefined;
  const sources: (SourceResult | undefined)[] = notExamined
    ? [{ hypotheses: [], evidenceGaps: [{ source, reason: notExamined }] }]
    : [
        inCluster,
        inCluster && analyzeDeletedPods(record, cluster, inCluster),
        inCluster && analyzeRules(cluster, rules, { scope, isWanted: inCluster.isExamined }),
        aws && analyzeAws(aws, record),
        probes && { hypotheses: probes.issues, evidenceGaps: probes.gaps },
      ];
  return {
    record,
    cluster,
    namespace: getScopeNamespace(scope),
    hypotheses: sources.flatMap((result) => result?.hypotheses ?? []),
    evidenceGaps: sources.flatMap((result) => result?.evidenceGaps ?? []),
    workloads: inCluster?.workloads ?? [],
    starting: inCluster?.starting ?? [],
    isInScope: inCluster?.isInScope ?? (() => true),
  };
}
