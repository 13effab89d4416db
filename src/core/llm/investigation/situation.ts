// Decides whether a model is asked again.

import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { InvestigationResult, Situation } from '../../../contracts/llm/investigation.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { isDecisive } from '../../diagnosis/result.ts';
import { listResourceWorkloads } from '../../diagnosis/subjects.ts';
import { getAlertResource } from '../../diagnosis/symptoms.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { getClusterState } from '../../evidence/state/cluster-state.ts';
import { toMessageShape } from '../../platform/common/variable-words.ts';
import { deriveId, hashJson } from '../../platform/store/hash.ts';
import { listCandidates } from '../fixes/candidates.ts';
import type { PlanHistory } from '../plan-history.ts';
import type { Background } from './context.ts';
import { getChangeId } from './reads/changes.ts';
import type { InvestigationSubject } from './subject.ts';

/**
 * Describes what a decision depends on. Its state is the findings and fixes of the rules, the recorded changes, the results
 * of earlier plans and a user's hint. Newer logs and metrics, and the weak findings that follow from them, do not change it.
 */
export function describeSituation(
  subject: InvestigationSubject,
  { alerts = [], plans, hint = '' }: Background,
  more: readonly string[],
): Situation {
  const { clusterState, diagnosis } = subject;
  const changes = clusterState.reads.flatMap(({ result }) => (result.is === 'changes' ? result.items : []));
  const state = [
    diagnosis.findings.filter(isDecisive).map(({ cause, object }) => `${cause.id} ${toTargetKey(object)}`),
    listCandidates(subject).flatMap(({ id, isProposed }) => (isProposed ? id : [])),
    changes.filter(({ type }) => type !== undefined).map(getChangeId),
    plans ? listResults(plans) : [],
    [hint],
    more,
  ];
  const errors = (diagnosis.observations ?? []).flatMap((item) =>
    item.type === 'log' && item.severity === 'error' && item.age !== 'usual' ? toMessageShape(item.example) : [],
  );
  const resources = new Map(alerts.map((alert) => [JSON.stringify(getAlertResource(alert) ?? alert.title), alert]));
  return {
    state: deriveId(hashJson(state.map((part) => [...new Set(part)].sort()))),
    alerts: hashEach(alerts.map(({ title, severity, condition }) => `${title} ${severity} ${condition === 'no-data'}`)),
    subjects: hashEach([...resources.values()].flatMap((alert) => listSubjects(alert, subject))),
    errors: hashEach(errors),
  };
}

const hashEach = (texts: readonly string[]): string[] => [...new Set(texts)].map((text) => deriveId(text)).sort();

/** A plan that was withdrawn or has expired shows nothing about the fault, so the answer that proposed it still holds. */
function listResults({ proposals, operations, episodes = [], rejections = [] }: PlanHistory): string[] {
  const hasResult = ({ id, status, dryRun }: Proposal) =>
    status === 'rejected' || dryRun?.ok === false || operations.some(({ proposal }) => proposal === id);
  return [
    ...proposals.filter(hasResult).map(({ id }) => `${id} ${episodes.find((item) => item.id === id)?.outcome}`),
    ...rejections.flatMap(({ incident, proposal }) => (incident ? proposal : [])),
  ];
}

/** Alerts name one workload in many ways: by a pod, a Service, a route or its own name. */
function listSubjects(alert: Alert, { clusterState }: InvestigationSubject): string[] {
  const resource = getAlertResource(alert);
  if (resource === undefined) return [alert.title];
  const workloads = listResourceWorkloads(getClusterState(clusterState), resource);
  // An alert about a whole namespace or cluster does not say what fails, so only its title tells it from another.
  const isBroad = resource.kind === 'Namespace' || resource.name === '*';
  return workloads.length > 0 ? workloads.map(toObjectKey) : [isBroad ? alert.title : toTargetKey(resource)];
}

/** Identifies the message that asks about a situation. */
export const hashSituation = (situation: Situation): string => deriveId(hashJson(situation));

/**
 * Whether an earlier result answers the present situation. One fault raises several alerts, minutes apart. A further
 * alert is taken for the fault that the model has found, unless it is about another resource or comes with a new error.
 */
export function isAnsweredBy(now: Situation, { situation: earlier, finding }: InvestigationResult): boolean {
  if (earlier?.state !== now.state) return false;
  const hasNoNew = (part: 'alerts' | 'subjects' | 'errors') => now[part].every((hash) => earlier[part].includes(hash));
  if (!hasNoNew('subjects')) return false;
  // That nothing needs doing holds only until anything new is seen.
  if (finding?.needsNoAction) return hasNoNew('alerts') && hasNoNew('errors');
  return hasNoNew('alerts') || (finding !== null && hasNoNew('errors'));
}
