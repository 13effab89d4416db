import type { Alert } from '../../contracts/alerts/alert.ts';
import type { AlertQuery } from '../../contracts/alerts/query.ts';
import type { Resource } from '../../contracts/common/resource.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { EarlierResults } from '../../contracts/diagnosis/earlier-results.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { formatResource } from '../../views/common/resource.ts';
import { toTargetKey } from '../evidence/format.ts';
import type { Graph } from './graph/graph.ts';
import { dateAlerts } from './graph/onset.ts';
import { type Hypothesis, listAffected } from './hypothesis.ts';
import type { Scope } from './scope.ts';
import { locateSubject, type Subject } from './subjects.ts';
import { selectSuspectMembers } from './suspect-members.ts';

type AlertLocation = Pick<Alert, 'resource' | 'namespace' | 'workload' | 'service' | 'host'>;

/** An alert, and what its own query showed. A resolved one says what to examine, but is no sign of a failure. */
export interface ObservedAlert extends AlertLocation, Pick<Alert, 'severity' | 'condition' | 'startedAt' | 'alarm'> {
  title?: string;
  query?: AlertQuery | undefined;
  isResolved?: boolean;
}

/** What to explain: some alerts or, without `alerts`, every unhealthy object in the scope. */
export interface Symptoms extends Scope {
  alerts?: readonly ObservedAlert[] | undefined;
  earlier?: EarlierResults | undefined;
}

/** Alerts, located in the evidence. */
export interface Alerting {
  firing: readonly ObservedAlert[];
  earlier?: EarlierResults | undefined;
  /** One for each distinct resource. */
  subjects: readonly (Subject & { resource: Resource })[];
  /** The objects that the resources stand for. */
  objects: readonly KubeObject[];
}

/** Returns what an alert is about. An alert with only a namespace is about everything in it. */
export function getAlertResource(alert: AlertLocation): Resource | undefined {
  const { resource, namespace, workload, service } = alert;
  if (resource !== undefined) return resource;
  if (workload !== undefined) return { kind: 'Workload', namespace, name: workload };
  if (service !== undefined) return { kind: 'Application', namespace, name: service };
  return namespace === undefined ? undefined : { kind: 'Namespace', name: namespace };
}

/** Returns the scope to examine. The cause of an alert may be anywhere in what was read for it. */
export function resolveScope({ reads }: ClusterStateRecord, { alerts, earlier: _, ...scope }: Symptoms): Scope {
  if (alerts === undefined) return scope;
  const namespace = reads.find(({ query }) => query.verb === 'list' && query.kind === 'Pod')?.query.namespace;
  const { disabledCauses } = scope;
  return { ...(namespace !== undefined && { namespace }), ...(disabledCauses && { disabledCauses }) };
}

/** Finds the resources of alerts in the evidence, and the workloads whose faults have kept the incident from ending. */
export function locateAlerts(graph: Graph, { alerts = [], earlier }: Symptoms): Alerting {
  const distinct = new Map(alerts.map(listReadings).map((readings) => [readings.map(toTargetKey).join(), readings]));
  const located = [...distinct.values()].flatMap((readings) => locateFirst(graph, readings) ?? []);
  const remaining = (earlier?.otherFaults ?? [])
    .map((resource) => ({ resource, ...locateSubject(graph, resource) }))
    .filter(({ notExamined }) => notExamined === undefined);
  const firing = alerts.filter(({ isResolved }) => !isResolved);
  const subjects = [
    ...new Map([...located, ...remaining].map((subject) => [toTargetKey(subject.resource), subject])).values(),
  ].map((subject) =>
    subject.members && firing.length > 0
      ? { ...subject, objects: selectSuspectMembers(graph, subject.members, dateAlerts(firing, graph.record.at)) }
      : subject,
  );
  return {
    firing,
    earlier,
    subjects,
    objects: [...new Set(subjects.flatMap(({ objects = [] }) => objects))],
  };
}

/** Lists what an alert can be about, most specific first. A `service` label is often a team or a product. */
export function listReadings(alert: AlertLocation): Resource[] {
  const { host, namespace } = alert;
  const first = getAlertResource(alert);
  if (first?.kind !== 'Application') return first ? [first] : [];
  return [
    first,
    ...(host ? [{ kind: 'Host', name: host }] : []),
    ...(namespace ? [{ kind: 'Namespace', name: namespace }] : []),
  ];
}

/** Takes the first reading that names something. An application that was deleted or has a finding is still meant. */
function locateFirst(graph: Graph, readings: readonly Resource[]): Alerting['subjects'][number] | undefined {
  const [first, ...others] = readings.map((resource) => ({ resource, ...locateSubject(graph, resource) }));
  if (!first?.notExamined || first.objects?.length !== 0 || first.deleted?.length) return first;
  const other = others.find(({ notExamined }) => notExamined === undefined);
  if (other === undefined || graph.reported.some((object) => isAlerting(object, [first]))) return first;
  const assumption = `${formatResource(first.resource)} was not found, so the alert is assumed to be about ${formatResource(other.resource)}.`;
  return { ...other, assumption };
}

/** Whether a hypothesis is on, affects or is linked to one of the subjects. */
export function isLinked(hypothesis: Hypothesis, subjects: readonly Subject[]): boolean {
  const { object, evidence } = hypothesis.analysis;
  const explanation = { object, evidence, affected: listAffected(hypothesis) };
  return subjects.some(({ isExplainedBy }) => isExplainedBy(explanation));
}

/** Whether one of the subjects stands for an object. */
export const isAlerting = (object: Target, subjects: readonly Subject[]): boolean =>
  subjects.some(({ isExplainedBy }) => isExplainedBy({ object, affected: [], evidence: [] }));
