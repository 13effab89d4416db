// Turns the results about a failure into hypotheses, with what they affect and the evidence from their path.

import type { CitedLine } from '../../../contracts/diagnosis/evidence.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { isSameTarget } from '../../evidence/format.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import { toMessageShape } from '../../platform/common/variable-words.ts';
import { getGrade, indirectFactor, minGrades, reachesGrade } from '../causes/confidence.ts';
import { hasFixes } from '../causes/derive.ts';
import { getCause, needsSymptom } from '../causes/registry.ts';
import type { Decision } from '../decisions.ts';
import { isAwsComponent } from '../graph/aws-component.ts';
import { type Component, isFailing, listNeighbors, listReachable, type RuleResult } from '../graph/component.ts';
import type { Graph } from '../graph/graph.ts';
import { isBystander } from '../graph/source.ts';
import { isWorkload } from '../graph/workload.ts';
import { addDecisions, addEvidence, type Hypothesis, isSymptomOnly, listOtherTargets } from '../hypothesis.ts';
import { type Failure, type Location, listMembers, type NearbyFault } from '../locate.ts';
import { quoteObservation, rankObservations } from '../observations.ts';
import { createUrgencyRating } from '../rank/urgency.ts';
import { findFailureOfNode } from './comparisons.ts';
import type { RunningFailure } from './explanation.ts';
import { compareReplicas } from './replicas.ts';

/** Whether a rule has recognized a present fault on something that the start of a failure depends on. */
const hasKnownFaultOnPath = ({ start, source }: Failure): boolean =>
  listReachable([start], 'calls', 'feeds', 'needs')
    .filter((component) => !isBystander(component, source))
    .flatMap(({ results }) => results)
    .some(
      ({ category, analysis, isLatent, isChronic }) =>
        category !== 'unknown' && !isLatent && !isChronic && reachesGrade(analysis, minGrades.precedesUnexplained),
    );

/** Turns the results about a source into hypotheses. The first one also stands for the components that relay the failure. */
export function buildHypotheses(
  graph: Graph,
  failure: Failure,
  running: RunningFailure | undefined,
  results: readonly RuleResult[],
): Hypothesis[] {
  const rateUrgency = createUrgencyRating(graph);
  const { source, relays } = failure;
  const explanation = results.find(({ analysis }) => needsSymptom(analysis));
  const unreported = source.results.filter(
    (own) => !results.some(({ analysis }) => analysis.cause === own.analysis.cause),
  );
  const toHypothesis = (component: Component, result: RuleResult, affected: readonly Target[] = []): Hypothesis => {
    const { category, analysis } = result;
    const found = { type: 'found', cause: analysis.cause.id, category, grade: getGrade(analysis) } as const;
    const urgency = result === explanation ? 'outage' : rateUrgency(component, result, affected);
    // The errors of ready pods may be harmless if a known fault can account for the failure.
    const isDoubtful =
      category === 'unknown' && urgency === 'outage' && !component.isUnready && hasKnownFaultOnPath(failure);
    return {
      analysis: withObservations(result, component),
      category,
      affected,
      urgency: isDoubtful ? 'possible-outage' : urgency,
      decisions: [found],
    };
  };
  // What can be fixed on a relay is given up only for something that is known about the source.
  const isKnown = results.some((result) => result !== explanation || result.category !== 'unknown');
  const isKept = (result: RuleResult) =>
    results.length === 0 || result.outlastsCause === true || (!isKnown && hasFixes(result.analysis));
  const kept = relays.flatMap((relay) => relay.results.filter(isKept).map((result) => toHypothesis(relay, result)));
  const [first, ...rest] = results;
  if (first === undefined) return kept;

  const neighbors = (isWorkload(source) && findFailureOfNode(source)?.neighbors) || [];
  const affected = listOtherTargets(
    [
      ...relays,
      ...neighbors,
      ...(first === explanation && !isFailing(source) && source !== failure.start ? [] : [source]),
    ].map(({ resource }) => resource),
    first.analysis.object,
  );
  const effects = [...unreported, ...relays.flatMap((relay) => relay.results.filter((result) => !isKept(result)))];
  const main = toHypothesis(source, first, affected.sort(compareTargets));
  const explains = getCause(first.analysis.analyzer)?.explains ?? [];
  const isOnPath = (object: Target) => running?.components.some(({ resource }) => isSameTarget(resource, object));
  return [
    {
      ...main,
      analysis: addEvidence(main.analysis, [
        ...unreported.flatMap(({ context = [] }) => context),
        ...quoteEffects(failure, first, effects),
        ...quoteAwsFaults(source),
      ]),
      ...(first === explanation && {
        explains: ({ analysis }: Hypothesis) =>
          (explains.includes(analysis.analyzer) && isOnPath(analysis.object) === true) ||
          neighbors.some(({ resource }) => isSameTarget(resource, analysis.object)),
      }),
      decisions: [
        ...describePath(failure),
        ...describeMove(source, first),
        ...(main.decisions ?? []),
        ...effects.map(describeEffect),
      ],
    },
    ...rest.map((result) => toHypothesis(source, result)),
    ...kept,
  ];
}

const maxQuotedErrors = 2;
const maxQuotedSignals = 3;

/**
 * Adds the errors of a component to a result that names no cause, because they may be all that says why it fails. A rule
 * for an AWS resource reads one or two metrics, so its result also gets the others that moved.
 */
function withObservations(result: RuleResult, component: Component): RuleResult['analysis'] {
  const { analysis } = result;
  if (!isSymptomOnly(result) && !isAwsComponent(component)) return analysis;
  const ranked = rankObservations(component.observations);
  // A rule may have quoted another occurrence of an error.
  const isQuoted = (example: string) =>
    analysis.evidence.some(({ message }) => toMessageShape(message).includes(toMessageShape(example)));
  const hasServingPods = component.health === 'down' && component.condition.hasWorkingPredecessor;
  const errors = ranked
    .flatMap((item) =>
      item.type === 'log' && item.age !== 'usual' && (item.severity === 'error' || item.age === 'new') ? item : [],
    )
    // One error of a pod that runs does not say why the others cannot.
    .filter((item) => !hasServingPods || item.isBeforeCrash || item.age === 'new' || item.count > 1)
    .slice(0, maxQuotedErrors)
    .filter(({ example }) => !isQuoted(example));
  const signals = ranked
    .filter(({ type }) => type === 'signal' && isAwsComponent(component))
    .slice(0, maxQuotedSignals);
  return addEvidence(analysis, [...errors, ...signals].map(quoteObservation));
}

/** How many of a cause's effects are quoted in its evidence. */
const maxQuotedEffects = 2;

/** Quotes what links the source to its clients and, unless a rule has the cause, the first line of some effects. */
function quoteEffects({ allEdges, source, relays }: Failure, result: RuleResult, effects: readonly RuleResult[]) {
  const isExplained = result.category === 'cause' && source.results.includes(result);
  const lines = effects
    .flatMap(({ analysis }) => analysis.evidence.slice(0, 1))
    .filter((line) => !isExplained && !result.analysis.evidence.some(({ from }) => from === line.from));
  const traffic = isAwsComponent(source)
    ? relays.flatMap((relay) =>
        rankObservations(relay.observations.filter(({ type }) => type === 'signal')).slice(0, 2),
      )
    : [];
  const links = allEdges.flatMap(({ evidence }) => (evidence ? [evidence] : []));
  return [
    ...links.slice(0, maxQuotedEffects).flat(),
    ...lines.slice(0, maxQuotedEffects),
    // A load balancer and its only target group have the same metrics.
    ...new Map(traffic.map(quoteObservation).map((line) => [line.message, line])).values(),
  ];
}

/** Quotes the faults of the AWS resources that an object relies on. They are context, because no error points to them. */
function quoteAwsFaults(source: Component): CitedLine[] {
  const resources = isAwsComponent(source)
    ? []
    : listNeighbors(source, 'calls', 'needs', 'runs-on').filter(isAwsComponent);
  return resources.flatMap(({ results, view }) =>
    results.map(({ analysis: { cause, evidence } }) => ({
      from: formatAwsRef(view.ref),
      message: `${cause.title}: ${evidence
        .slice(0, 2)
        .map(({ message }) => message)
        .join('; ')}`,
    })),
  );
}

const compareTargets = (a: Target, b: Target): number =>
  compareStrings(a.namespace ?? '', b.namespace ?? '') ||
  compareStrings(a.name, b.name) ||
  compareStrings(a.kind, b.kind);

const describePath = (failure: Failure): Decision[] =>
  failure.edges.map(({ to, basis }, index) => ({
    type: 'followed',
    from: (listMembers(failure)[index] ?? failure.start).resource,
    to: to.resource,
    basis,
  }));

const describeMove = ({ resource }: Component, { analysis: { object } }: RuleResult): Decision[] =>
  isSameTarget(resource, object) ? [] : [{ type: 'moved', from: resource, to: object }];

const describeEffect = ({ analysis: { object, cause } }: RuleResult): Decision => ({
  type: 'replaced',
  object,
  title: cause.title,
});

/** Whether an alerting workload has a pod on a node that is not ready, or that fails while its replicas work. */
function failsOnNode({ cluster }: Graph, { reason, start }: Failure, { kind, name }: Target): boolean {
  if (reason !== 'alert' || kind !== 'Node') return false;
  return (isWorkload(start) ? [start] : listNeighbors(start, 'calls', 'needs').filter(isWorkload))
    .flatMap((workload) => compareReplicas(cluster, workload)?.failing ?? workload.view.unready)
    .some(({ spec }) => spec.nodeName === name);
}

/** Links a fault that lies near the alerts to them. An inferred cause is too weak to explain a failure elsewhere. */
export function linkNearby(graph: Graph, { failures, nearby }: Location, hypothesis: Hypothesis): Hypothesis {
  const { analysis, affected, link, category } = hypothesis;
  const isAbout = ({ resource }: NearbyFault) =>
    [analysis.object, ...affected].some((item) => isSameTarget(item, resource));
  const fault = link || category === 'inferred' ? undefined : nearby.find(isAbout);
  if (fault === undefined || fault.alerting.some((resource) => isAbout({ ...fault, resource }))) return hypothesis;
  const { via, alerting: objects } = fault;
  const hasFailingPods = failures.some((failure) => failsOnNode(graph, failure, analysis.object));
  const linked = addDecisions(
    { ...hypothesis, link: { via, objects } },
    { type: 'linked', via, ...(hasFailingPods && { hasFailingPods }) },
  );
  if (via === 'path') return linked;
  const message = 'the alerting workloads depend on this, but no error shows that it causes their failure';
  const confidence = Math.floor(analysis.confidence * indirectFactor * 100) / 100;
  return {
    ...linked,
    analysis: { ...addEvidence(analysis, [{ from: 'alert', message }]), confidence, isIndirect: true },
  };
}
