// Lists what a diagnosis could not read, find or explain.

import type { EvidenceGap, Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { formatAwsRef } from '../../views/aws/resources.ts';
import { formatResource } from '../../views/common/resource.ts';
import { buildUnexplainedGap } from '../../views/diagnosis/gaps.ts';
import { toTargetKey } from '../evidence/format.ts';
import { listDoubts } from './doubts.ts';
import type { Graph } from './graph/graph.ts';
import { isIndirect } from './hypothesis.ts';
import type { Selection } from './rank/rank.ts';
import { type Alerting, isAlerting } from './symptoms.ts';

/** Lists the gaps of a diagnosis. The first one is the most likely reason why it has no finding. */
export function listGaps(
  graph: Graph,
  selection: Selection,
  findings: readonly Finding[],
  alerting: Alerting | undefined,
): EvidenceGap[] {
  if (graph.record.notExamined !== undefined) return [...graph.evidenceGaps];
  const collected = findings.length === 0 ? addUnexplainedAlarm(graph) : graph.evidenceGaps;
  const doubts = selection.findings.every(isIndirect) ? listDoubts(graph, selection, alerting) : [];
  if (alerting === undefined) return [...doubts, ...collected];
  const unlocated = listUnlocated(findings, alerting).map(({ resource, notExamined }) => ({
    source: formatResource(resource),
    reason: `${formatResource(resource)} was not examined: ${notExamined}`,
  }));
  return [
    ...collected.filter((gap) => concernsAlerts(gap, alerting)),
    ...unlocated,
    ...doubts,
    ...listAlertGaps(alerting),
    ...listAwsDependencyGaps(graph, findings, alerting),
    ...collected.filter((gap) => !concernsAlerts(gap, alerting)),
  ];
}

/** Lists the subjects of alerts that the evidence does not cover and that no finding explains. */
export const listUnlocated = (findings: readonly Finding[], { subjects }: Alerting): Alerting['subjects'] =>
  subjects.filter(({ notExamined, isExplainedBy }) => notExamined !== undefined && !findings.some(isExplainedBy));

/** Returns a test for the objects that some findings are on or affect. */
export function createReportedTest(findings: readonly Finding[]): (object: Target) => boolean {
  const reported = new Set(findings.flatMap(({ object, affected }) => [object, ...affected]).map(toTargetKey));
  return (object) => reported.has(toTargetKey(object));
}

/** Finding no cause does not show that an AWS resource is healthy. If it could not be read, the reason for that comes first. */
function addUnexplainedAlarm({ record: { aws }, alarmed, evidenceGaps }: Graph): readonly EvidenceGap[] {
  if (!aws || !alarmed || aws.resources.length + aws.alarms.length === 0) return evidenceGaps;
  // Nor does an alert show that it is unhealthy.
  const reason = 'no cause was found for its alert';
  const gap = { ...buildUnexplainedGap(aws.subject, ''), source: formatAwsRef(aws.subject), reason };
  return aws.resources.length > 0 ? [gap, ...evidenceGaps] : [...evidenceGaps, gap];
}

/** An unread AWS resource matters only if one of the workloads that use it fails. */
function listAwsDependencyGaps({ record }: Graph, findings: readonly Finding[], { subjects }: Alerting): EvidenceGap[] {
  const { objects: clients = [], gaps = [] } = record.aws?.behind ?? {};
  const isReported = createReportedTest(findings);
  return clients.some((client) => isReported(client) || isAlerting(client, subjects)) ? gaps : [];
}

function listAlertGaps({ subjects, firing }: Alerting): EvidenceGap[] {
  const reason = 'the alert names no resource to examine; add the labels namespace and workload to it';
  return [
    ...(subjects.length === 0 ? [{ source: 'alert', reason }] : []),
    // The evidence about an AWS resource has its own gap for an alarm, and a cluster's alarms need no access to AWS.
    ...firing.flatMap(({ query, alarm }) =>
      query?.gap !== undefined && query.result === undefined && alarm === undefined
        ? { source: `query of the alert ${query.title}`, reason: query.gap }
        : [],
    ),
  ];
}

/** Whether a gap is about an alerting resource, or is a failed list, which may be why that resource was not found. */
function concernsAlerts({ ref }: EvidenceGap, { subjects }: Alerting): boolean {
  if (ref?.type === 'list') return true;
  if (ref === undefined || !('name' in ref)) return false;
  return subjects.some(
    ({ resource: { kind, name } }) => ref.name?.startsWith(name) || (kind === 'Namespace' && ref.namespace === name),
  );
}
