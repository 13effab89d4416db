// Decides which components a diagnosis reports observations of.

import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { Observation } from '../../contracts/diagnosis/observation.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { toTarget } from '../evidence/finding.ts';
import { listRelatedWorkloads } from './collect/related-workloads.ts';
import { observeScaling } from './graph/cluster-observations.ts';
import { listReachable } from './graph/component.ts';
import type { Graph } from './graph/graph.ts';
import { dateAlerts } from './graph/onset.ts';
import { isWorkload } from './graph/workload.ts';
import { findOnset } from './locate.ts';
import { selectObservations } from './observations.ts';
import { describeAlarms } from './sources/aws.ts';
import type { Alerting } from './symptoms.ts';

const maxFindings = 3;
const maxComponents = 60;
const maxAlarms = 2;

/**
 * Lists the most important observations of the failing objects and their ConfigMaps and, for alerts, of all that their
 * resources depend on or serve. Without a failure or an alert there are none, however much a healthy system logs.
 *
 * @param unexplained - The objects that fail without a finding.
 */
export function listObservations(
  graph: Graph,
  findings: readonly Finding[],
  unexplained: readonly Target[],
  alerting: Alerting | undefined,
): Observation[] {
  const { cluster, record, alarmed } = graph;
  const { firing = [], objects = [], subjects = [] } = alerting ?? {};
  const explained = findings.slice(0, maxFindings).flatMap(({ object, affected }) => [object, ...affected]);
  const items = [
    ...[...explained, ...unexplained].map(({ container: _, ...resource }) => resource),
    ...objects,
    ...listRelatedWorkloads(cluster, objects),
    ...subjects.flatMap(({ members = [] }) => members),
    ...(alerting || alarmed ? graph.awsResources : []),
  ].slice(0, maxComponents);
  const onset = findOnset(graph, items, alarmed?.onset ?? dateAlerts(firing, record.at));
  const starts = items.map((item) => graph.get(item, onset));
  const components = alerting ? listReachable(starts, 'calls', 'feeds', 'needs') : listReachable(starts, 'needs');
  const observations = components.flatMap((component) => [
    ...component.observations,
    ...(isWorkload(component)
      ? observeScaling(cluster, component.resource, onset, component.condition.failingSince)
      : []),
  ]);
  const resources = [...objects.map(toTarget), ...(alarmed && record.aws ? [record.aws.subject] : [])];
  return [
    ...selectObservations(observations, { resources, onset }, [...explained, ...resources]),
    ...(findings.length === 0 ? observeAlarms(graph) : []),
  ];
}

/** Without a cause, the history of an alarm may be all that says what is wrong. */
function observeAlarms({ alarmed, record: { aws } }: Graph): Observation[] {
  if (!aws || !alarmed) return [];
  return describeAlarms(aws)
    .slice(0, maxAlarms)
    .map(({ from, message }) => ({ type: 'check', resource: aws.subject, from, message: `${from}: ${message}` }));
}
