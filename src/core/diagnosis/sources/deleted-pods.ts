import { addSeconds, type Instant, parseInstant } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord, DeletedPod } from '../../../contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult, EvidenceGap } from '../../../contracts/diagnosis/diagnosis.ts';
import type { CitedLine } from '../../../contracts/diagnosis/evidence.ts';
import type { KubeObject, PodTemplate } from '../../../contracts/kubernetes/core.ts';
import {
  citeObject,
  citeQuery,
  type Provenance,
  refersTo,
  toCitedLine,
  toEvidenceGap,
} from '../../../views/diagnosis/provenance.ts';
import { findFailedRun, listJobRuns, readCronJob } from '../../evidence/cluster/batch/runs.ts';
import { findContainer } from '../../evidence/cluster/configuration/environment.ts';
import { normalizeWorkload } from '../../evidence/cluster/workloads/normalize.ts';
import { getWorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { parseLogEntries } from '../../evidence/logs/entries.ts';
import { extractLogSignals } from '../../evidence/logs/extract.ts';
import { createClusterState } from '../../evidence/state/cluster-state.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { runAnalyzer } from '../analyze-candidate.ts';
import { jobFailed } from '../causes/batch/job-failed.ts';
import { limitGrade, maxGrades } from '../causes/confidence.ts';
import { deletedPodFact } from '../causes/derive.ts';
import { getCause, getCausesForKind, isSymptom } from '../causes/registry.ts';
import type { Hypothesis, SourceResult } from '../hypothesis.ts';
import { hasReadyPod, isCurrentPod } from '../stored-logs/requests.ts';
import type { ClusterAnalysis } from './cluster.ts';

interface StoredLog {
  container: string;
  from: Provenance;
  text: string;
  ages?: number[] | undefined;
  endedAt: Instant;
}

/** A process exits within a few entries of logging its fatal error. */
const tailEntries = 5;

/**
 * Applies the log rules to the stored logs of deleted pods.
 *
 * @returns A hypothesis on the owner if nothing shows that it has recovered since. Otherwise, for a pod that an alert names,
 * a gap that says how the pod ended.
 */
export function analyzeDeletedPods(
  record: ClusterStateRecord,
  cluster: ClusterState,
  { workloads, isGapInScope }: ClusterAnalysis,
): SourceResult {
  const byOwner = new Map<string, Hypothesis>();
  const evidenceGaps: EvidenceGap[] = [...(record.storedLogs?.gaps ?? [])];
  for (const pod of record.storedLogs?.deletedPods ?? []) {
    const owner = workloads.find((workload) => toObjectKey(workload) === toTargetKey(pod.owner));
    const logs = listLogs(record, pod);
    const endedAt =
      logs
        .map((log) => log.endedAt)
        .sort()
        .at(-1) ?? '';
    const failed = logs.filter((log) => endsWithError(log, record.at));
    const analysis = findCause(record, pod, failed, owner);
    const recovery = owner && describeRecovery(cluster, owner, pod, endedAt);
    if (analysis !== undefined && recovery === undefined)
      byOwner.set(toTargetKey(pod.owner), { analysis, affected: [], explains: (other) => isVagueResult(other, pod) });
    else if (pod.isAlerting || recovery === undefined) {
      const observations = analysis?.evidence ?? (failed.length > 0 ? failed : logs).map(quoteLastLine);
      const end = analysis ? `its stored log ends with: ${analysis.cause.title}` : 'no rule explains its stored log';
      const reason = [`pod ${pod.name} no longer exists, and ${end}`, recovery].filter(Boolean).join('; ');
      evidenceGaps.push({
        ...toEvidenceGap(citeObject({ kind: 'Pod', ...pod }), reason),
        observations: observations.map((line) => withLogStore(cluster, line)),
      });
    }
  }
  return { hypotheses: [...byOwner.values()], evidenceGaps: evidenceGaps.filter(isGapInScope) };
}

/** Whether a hypothesis says no more than that pods of the same owner have failed. */
const isVagueResult = ({ analysis: { object, cause, suspects }, affected }: Hypothesis, { owner }: DeletedPod) =>
  toTargetKey(object) === toTargetKey(owner) &&
  (cause.id === jobFailed.id || getCause(cause.id)?.category === 'unknown') &&
  suspects === undefined &&
  affected.length === 0;

const listLogs = ({ reads, at }: ClusterStateRecord, { namespace, name }: DeletedPod): StoredLog[] =>
  reads.flatMap(({ query, result }) => {
    if (query.verb !== 'logs' || query.namespace !== namespace || query.pod !== name || result.is !== 'text') return [];
    const endedAt = addSeconds(at, -(result.ages?.at(-1) ?? 0));
    return { ...result, container: query.container, from: citeQuery(query), endedAt };
  });

/** An error that the process survived does not explain its end. */
const endsWithError = ({ text, ages }: StoredLog, at: Instant): boolean =>
  extractLogSignals(text, at, ages).some(({ belowErrorLevel, fromEnd }) => !belowErrorLevel && fromEnd < tailEntries) ||
  parseLogEntries(text, at, ages)
    .slice(-tailEntries)
    .some(({ level, request }) => level === 'error' && request === undefined);

/** The rules read a log through its pod, so they are shown the pod as it was when these containers had just exited. */
function findCause(
  record: ClusterStateRecord,
  deleted: DeletedPod,
  logs: readonly StoredLog[],
  owner: KubeObject | undefined,
): AnalysisResult | undefined {
  if (logs.length === 0) return undefined;
  const parsed = owner && normalizeWorkload(owner);
  const pod = rebuildPod(deleted, logs, parsed && 'value' in parsed ? parsed.value.spec.template : undefined);
  const reads = record.reads.map(({ query, result }) =>
    query.verb === 'list' && query.kind === 'Pod' && (query.namespace ?? deleted.namespace) === deleted.namespace
      ? { query, result: result.is === 'objects' ? { ...result, objects: [...result.objects, pod] } : result }
      : { query, result },
  );
  const cluster = createClusterState({ ...record, reads });
  const [best] = getCausesForKind('Pod')
    .map((cause) => runAnalyzer(cause, cluster, pod))
    .flatMap((result) => (result.is === 'finding' ? result.analysis : []))
    .filter(({ evidence }) => evidence.some((line) => logs.some(({ from }) => from.label === line.from)))
    .sort((a, b) => Number(isSymptom(a)) - Number(isSymptom(b)) || b.confidence - a.confidence);
  if (best === undefined) return undefined;
  // The status of the rebuilt pod was not observed.
  const observed = best.evidence.filter(({ ref }) => !refersTo(ref, pod));
  const message = `the pod no longer exists; its stored log ends at ${logs[0]?.endedAt}`;
  const { container } = best.object;
  return {
    ...limitGrade(best, maxGrades.deletedPod),
    object: { ...deleted.owner, ...(container && { container }) },
    evidence: [...observed, toCitedLine({ from: citeObject(pod), message })],
    facts: { ...best.facts, [deletedPodFact]: deleted.name },
  };
}

const rebuildPod = (
  { namespace, name }: DeletedPod,
  logs: readonly StoredLog[],
  template?: PodTemplate,
): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace, name, labels: template?.metadata?.labels ?? {} },
  spec: {
    ...template?.spec,
    initContainers: [],
    containers: logs.map(({ container }) => (template && findContainer(template, container)) ?? { name: container }),
  },
  status: {
    phase: 'Running',
    containerStatuses: logs.map(({ container, endedAt }) => ({
      name: container,
      ready: false,
      restartCount: 0,
      state: { terminated: { exitCode: 1, reason: 'Error', finishedAt: endedAt } },
    })),
  },
});

/** Says why the log of a deleted pod is no longer about its workload, if that is so. */
function describeRecovery(cluster: ClusterState, owner: KubeObject, { name }: DeletedPod, endedAt: Instant) {
  if (owner.kind === 'Job' || owner.kind === 'CronJob') {
    const runs = listJobRuns(cluster, owner);
    const [newest] = runs.is === 'found' ? runs.runs : [];
    if (newest !== undefined && !name.startsWith(`${newest.metadata.name}-`.slice(0, 58))) return 'a later run exists';
    if (newest !== undefined)
      return findFailedRun(cluster, owner).is === 'failed' ? undefined : 'its Job is not failing';
    const succeededAt = parseInstant(readCronJob(owner)?.status?.lastSuccessfulTime) ?? '';
    return succeededAt > endedAt ? 'a later run succeeded' : undefined;
  }
  const result = getWorkloadView(cluster, owner);
  if (result.is !== 'found') return undefined;
  if (hasReadyPod(result.view)) return `${owner.metadata.name} has ready pods now`;
  return isCurrentPod(result.view, name) ? undefined : `${owner.metadata.name} has a newer revision`;
}

const quoteLastLine = ({ from, text }: StoredLog) =>
  toCitedLine({
    from,
    message: `last line: ${text.trimEnd().split('\n').at(-1)?.slice(0, 300)}`,
  });

/** Adds the store and its link to evidence that quotes a stored log. */
export function withLogStore<L extends CitedLine>(cluster: ClusterState, line: L): L {
  if (line.ref?.type !== 'log') return line;
  const { namespace = '', name: pod, container = '', previous = false } = line.ref;
  const stored = cluster.peekLog({ namespace, pod, container, previous })?.stored;
  return stored ? { ...line, stored } : line;
}
