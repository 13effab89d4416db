// Says why each failure happens, as far as the evidence states it. What only might be the cause is a lead.

import { isSameTarget } from '../../evidence/format.ts';
import { isDataStoreTemplate } from '../../evidence/graph/data-stores.ts';
import { getAwsCause } from '../causes/aws/registry.ts';
import { confidences } from '../causes/confidence.ts';
import { hasFixes } from '../causes/derive.ts';
import { type Component, isFailing, listReachable, type RuleResult } from '../graph/component.ts';
import type { Graph } from '../graph/graph.ts';
import { isActionable, isBystander } from '../graph/source.ts';
import { isWorkload } from '../graph/workload.ts';
import type { Hypothesis } from '../hypothesis.ts';
import { type Failure, type Location, listHosts } from '../locate.ts';
import type { Alerting } from '../symptoms.ts';
import { explainOutdatedPassword, listRefusedTasks } from './aws-login.ts';
import { explainByComparison } from './comparisons.ts';
import { explainByContention } from './contention.ts';
import { type Explanation, isWorkloadFailure, type RunningFailure, toResult } from './explanation.ts';
import { explainByFailingDependency } from './failing-dependency.ts';
import { explainByFunctionLimit } from './function-limits.ts';
import { buildHypotheses, linkNearby } from './hypotheses.ts';
import { addLeads, listLeads, listSecretReaders } from './leads.ts';
import { explainOverload } from './overload.ts';
import { observeFailure } from './running-failure.ts';
import { explainBySaturation } from './saturation.ts';
import { describeUnexplained } from './unknown-cause.ts';

/** Each of these reports what a database, an error or a metric states. The first that applies is taken. */
const explainers: readonly ((failure: RunningFailure) => Explanation | undefined)[] = [
  explainOutdatedPassword,
  explainByFailingDependency,
  (failure) => (isWorkloadFailure(failure) ? (explainByContention(failure) ?? explainOverload(failure)) : undefined),
  explainBySaturation,
  explainByFunctionLimit,
];

/** Returns the hypotheses about all failures, and links the faults that lie near the alerts to them. */
export function explainFailures(graph: Graph, location: Location, alerting: Alerting | undefined): Hypothesis[] {
  const sources = location.failures.flatMap(({ reason, source }) => (reason === 'alert' ? source : []));
  const hypotheses = location.failures.flatMap((failure) => {
    const isAlerting = failure.reason === 'alert';
    const running = observeFailure(graph, failure, (isAlerting && alerting?.firing) || []);
    const otherSources = isAlerting && !failure.isSecondFault ? sources : [];
    const results = explainFailure(graph, failure, running, otherSources);
    // A refused login can be reported on either of its sides.
    return buildHypotheses(graph, failure, running, results).map((item, index) =>
      index === 0 ? addLeads(item, [...listSecretReaders(failure), ...listRefusedTasks(failure)]) : item,
    );
  });
  return [...hypotheses, ...graph.otherResults].map((item) => linkNearby(graph, location, item));
}

/**
 * Lists what is known about the source of one failure, the best result first.
 *
 * @param running - Absent if the source does not run.
 * @param otherSources - Where the failures of the other alerts start.
 */
function explainFailure(
  graph: Graph,
  failure: Failure,
  running: RunningFailure | undefined,
  otherSources: readonly Component[],
): readonly RuleResult[] {
  const { source } = failure;
  // 1. Other pods show that the fault is not in the workload: its neighbors fail too, or its replicas work elsewhere.
  const compared = isWorkload(source) ? explainByComparison(graph, source) : undefined;
  if (compared !== undefined) return [compared];
  // 2. If the source runs, report what the evidence states about it, or else only where the failure starts.
  const leads = running ? listLeads(running) : [];
  const explanation = running && (findStatement(running) ?? describeUnexplained(running, failure, leads));
  // 3. A known cause on the same path says more.
  const isNeeded =
    explanation !== undefined && running !== undefined && !hasKnownCause(running, failure, otherSources, explanation);
  const [first, ...rest] = isNeeded
    ? [toResult(explanation), ...source.results.filter(saysMoreThanFailure)]
    : source.results;
  // 4. Add what else was seen, with the actions that a user or a model can choose.
  return first ? [namesCause(first) ? first : addLeads(first, leads), ...rest] : [];
}

const findStatement = (running: RunningFailure): Explanation | undefined =>
  explainers
    .values()
    .map((explain) => explain(running))
    .find(Boolean);

const saysMoreThanFailure = ({ category, analysis }: RuleResult): boolean => category === 'cause' || hasFixes(analysis);

const namesCause = ({ category, analysis }: RuleResult): boolean =>
  category === 'cause' && !getAwsCause(analysis.analyzer)?.isSymptom;

/** Whether a rule has found a present fault on the path that says more than an explanation, and is not its effect. */
function hasKnownCause(
  running: RunningFailure,
  { relays, source }: Failure,
  otherSources: readonly Component[],
  { cause, confidence }: Explanation,
): boolean {
  const isUnknown = cause.category === 'unknown';
  // A relay that calls a data store knows more about the error than that server, unless an explainer says why it fails.
  const mayBeRelay = isUnknown && isWorkload(running.source) && isDataStoreTemplate(running.source.view.template);
  const path = listReachable([...running.components, ...otherSources], 'needs').filter(
    (item) => mayBeRelay || !relays.some(({ resource }) => isSameTarget(item.resource, resource)),
  );
  const hosts = isUnknown ? [] : running.components.flatMap((item) => listHosts(item, running.onset));
  const saysMore = (result: RuleResult) =>
    isUnknown
      ? isActionable(result) || (!isFailing(source) && result.category === 'symptom' && hasFixes(result.analysis))
      : result.category === 'cause' && result.analysis.confidence > confidences[confidence];
  return [...path, ...hosts]
    .filter((item) => !isBystander(item, running.source))
    .flatMap(({ results }) => results)
    .filter(({ isEffect, isLatent, isChronic }) => !isEffect && !isLatent && !isChronic)
    .some((result) => !cause.explains?.includes(result.analysis.analyzer) && saysMore(result));
}
