// Selects what an overview shows of the evidence about a topic.

import type { Change } from '../../../contracts/changes/change.ts';
import { isAwsResource, type Resource } from '../../../contracts/common/resource.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { CitedLine } from '../../../contracts/diagnosis/evidence.ts';
import type { QuestionOverview } from '../../../contracts/llm/overview.ts';
import { buildChangeReport, toChangeView } from '../../../views/changes/report.ts';
import { describeGap } from '../../../views/diagnosis/gaps.ts';
import { longRunningKinds } from '../../evidence/cluster/workloads/kinds.ts';
import { toTarget } from '../../evidence/finding.ts';
import { isSameTarget, toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { findDependencyPath, listServices } from '../../evidence/graph/dependency-path.ts';
import { createClusterState } from '../../evidence/state/cluster-state.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { findObject } from '../../llm/fixes/targets.ts';
import { splitInstalled } from '../../llm/investigation/reads/changes.ts';
import { findView, listConfigMaps } from '../../llm/investigation/reads/focus.ts';
import { isLineInScope, isResourceInScope } from '../../llm/investigation/reads/scope.ts';
import { countReplicas } from '../../llm/investigation/render.ts';
import type { InvestigationSubject } from '../../llm/investigation/subject.ts';
import { keepFirst } from '../../platform/common/keep-first.ts';
import type { FoundTopic } from './topic.ts';

const limits = { workloads: 10, findings: 5, evidence: 2, observations: 5, gaps: 5 };
const changeLimits = { items: 20, length: 20_000 };

/**
 * Builds an overview. Of a workload, it shows what the workload depends on too.
 *
 * @param record - Contains only what is in scope.
 */
export function buildOverview(
  { gaps, ...topic }: FoundTopic,
  { scope, diagnosis }: InvestigationSubject,
  record: ClusterStateRecord,
  history: { changes: Change[]; gaps: string[] },
): Omit<QuestionOverview, 'incidents' | 'notes'> {
  const { subjects } = topic;
  const cluster = createClusterState(record);
  const isRelevant = createRelevanceTest(cluster, subjects);
  const isVisible = (line: Pick<CitedLine, 'ref'>) => isLineInScope(scope, line);

  const listed = record.reads.flatMap(({ result }) => (result.is === 'objects' ? result.objects : []));
  const replicas = countReplicas(
    keepFirst(
      listed.filter(({ kind }) => longRunningKinds.some((item) => item === kind)),
      toObjectKey,
    ),
  )
    .map(({ object, ready, desired }) => ({ object: toTarget(object), ready, desired }))
    .filter(({ object }) => isRelevant(object));
  const isNamed = (object: Resource) => subjects.some((subject) => isSameTarget(subject, object));
  const workloads = [
    ...replicas.filter(({ object }) => isNamed(object)),
    ...replicas.filter(({ object, ready, desired }) => !isNamed(object) && ready < desired),
  ];

  const visible = keepFirst(diagnosis.findings, ({ object, cause }) => `${toTargetKey(object)} ${cause.id}`).filter(
    ({ object }) => isResourceInScope(scope, object),
  );
  const related = visible.filter(({ object, affected }) => [object, ...affected].some(isRelevant));
  const involved = related.flatMap(({ object, affected }) => [object, ...affected]);
  const findings = related.slice(0, limits.findings).map(({ object, cause, evidence }) => ({
    object,
    title: cause.title,
    evidence: evidence
      .filter(isVisible)
      .slice(0, limits.evidence)
      .map(({ from, message, note }) => ({ from, message, note })),
  }));

  const relevant = history.changes.filter(({ object }) => isRelevant(object));
  const { single, installed } = splitInstalled(relevant);
  // What was installed together is listed only if nothing else has changed.
  const changes = (single.length > 0 ? single : installed).map((change) => toChangeView(change, { maxFields: 5 }));
  const report = buildChangeReport({ until: record.at, changes, gaps: history.gaps }, changeLimits);
  const unread = [record.notExamined ?? [], diagnosis.evidenceGaps.filter(isVisible).map(describeGap)].flat();
  return {
    ...topic,
    workloads: workloads.slice(0, limits.workloads),
    readyWorkloads: replicas.length - workloads.length,
    findings,
    otherFindings: visible.length - findings.length,
    observations: (diagnosis.observations ?? [])
      .filter((item) => isVisible(item) && isResourceInScope(scope, item.resource))
      .filter(({ resource }) => isRelevant(resource) || involved.some((item) => isSameTarget(item, resource)))
      .slice(0, limits.observations),
    changes: { ...report, omitted: report.omitted + (single.length > 0 ? installed.length : 0) },
    gaps: [...new Set([...gaps, ...unread])].slice(0, limits.gaps),
  };
}

/** Returns a test for what belongs to some subjects: all in a namespace, and the dependencies and configuration of a workload. */
function createRelevanceTest(cluster: ClusterState, subjects: readonly Resource[]): (item: Resource) => boolean {
  if (subjects.length === 0 || subjects.some(isAwsResource)) return () => true;
  const workloads = subjects.flatMap((subject) =>
    subject.kind === 'Namespace' ? [] : (findObject(cluster, subject) ?? []),
  );
  const services = workloads.flatMap((object) => listServices(cluster, object));
  const path = [...findDependencyPath(cluster, [...workloads, ...services]).values()];
  const settings = path.flatMap(({ object }) => (object ? listConfigMaps(cluster, findView(cluster, object)) : []));
  // An autoscaler or a deployment that CI reports has the name of its workload, but another kind.
  const toName = ({ namespace, name }: Resource) => `${namespace}/${name}`;
  const names = new Set([...subjects, ...path.map(({ target }) => target), ...settings.map(toTarget)].map(toName));
  const namespaces = subjects.flatMap(({ kind, name }) => (kind === 'Namespace' ? name : []));
  return (item) => names.has(toName(item)) || namespaces.includes(item.namespace ?? '');
}
