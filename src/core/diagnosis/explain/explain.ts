// Says why each failure happens: by what the rules found at its source, or by what the failure looks like from its path.

import type { CitedLine } from '../../../contracts/diagnosis/evidence.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { formatValue } from '../../../views/alerts/query.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { toCitedLine } from '../../../views/diagnosis/provenance.ts';
import { type Evidence, toTarget } from '../../evidence/finding.ts';
import { isSameTarget } from '../../evidence/format.ts';
import { isDataStoreTemplate } from '../../evidence/graph/data-stores.ts';
import { isAboutContainer } from '../../evidence/logs/error-kinds.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { toMessageShape } from '../../platform/common/variable-words.ts';
import { omitUndefined } from '../causes/cause.ts';
import { confidences, getGrade, indirectFactor, minGrades, reachesGrade } from '../causes/confidence.ts';
import { hasFixes } from '../causes/derive.ts';
import { getCause } from '../causes/registry.ts';
import type { Decision, Refutation } from '../decisions.ts';
import { isAwsComponent } from '../graph/aws-component.ts';
import {
  type Component,
  isCertainlyFailing,
  isFailing,
  listMainErrors,
  listNeighbors,
  listReachable,
  type RuleResult,
} from '../graph/component.ts';
import type { Graph } from '../graph/graph.ts';
import { isMeasuredToFail } from '../graph/signals.ts';
import { hasOwnCause, isActionable, isBystander } from '../graph/source.ts';
import { isWorkload, type Workload } from '../graph/workload.ts';
import { addDecisions, addEvidence, type Hypothesis, isSymptomOnly, listOtherTargets } from '../hypothesis.ts';
import { type Failure, type Location, listHosts, listMembers, type NearbyFault } from '../locate.ts';
import { quoteObservation, rankObservations } from '../observations.ts';
import { createUrgencyRating } from '../rank/urgency.ts';
import type { Alerting } from '../symptoms.ts';
import { adviseOnSecurityGroup } from './aws-access.ts';
import { explainOutdatedPassword } from './aws-login.ts';
import { explainByContention, explainByNewClient } from './blocking-client.ts';
import {
  type Explanation,
  isWorkloadFailure,
  quoteObservations,
  type RunningFailure,
  type WorkloadFailure,
} from './explanation.ts';
import { explainByFailingDependency } from './failing-dependency.ts';
import { explainByFunctionLimit } from './function-limits.ts';
import { explainOverload } from './overload.ts';
import { explainRefusedLogin } from './refused-login.ts';
import { findRefutation } from './refute.ts';
import { compareReplicas } from './replicas.ts';
import { explainBySaturation } from './saturation.ts';
import { explainBySharedNode, findFailureOfNode } from './shared-node.ts';
import {
  explainByLostReadiness,
  explainBySilentConsumer,
  explainBySilentServer,
  explainBySilentSource,
  explainByStaleClient,
} from './silent-dependency.ts';
import {
  explainByBadReplicas,
  explainByInternalFailure,
  explainByIsolatedPod,
  explainByOwnState,
} from './stuck-pods.ts';
import { describeSource } from './unknown-cause.ts';

type Explanations = Explanation | Explanation[] | undefined;

/** Adapts an explainer that needs the pods and logs of Kubernetes workloads. */
const forWorkloads = (explain: (failure: WorkloadFailure) => Explanations) => (failure: RunningFailure) =>
  isWorkloadFailure(failure) ? explain(failure) : undefined;

/** The first that applies and is not refuted is taken: what sets some pods apart, then what an error or a database states, then what started or rose at the onset, then what stopped. */
const explainers: readonly ((failure: RunningFailure) => Explanations)[] = [
  forWorkloads(explainRefusedLogin),
  explainOutdatedPassword,
  forWorkloads(explainByBadReplicas),
  forWorkloads(explainByIsolatedPod),
  explainByFailingDependency,
  forWorkloads(explainByContention),
  forWorkloads(explainByNewClient),
  forWorkloads(explainOverload),
  explainBySaturation,
  explainByFunctionLimit,
  explainBySilentConsumer,
  forWorkloads(explainByLostReadiness),
  forWorkloads(explainBySilentServer),
  forWorkloads(explainByStaleClient),
  forWorkloads(explainBySilentSource),
  forWorkloads(explainByInternalFailure),
];

/** Returns the hypotheses about all failures, and links the faults that lie near the alerts to them. */
export function explainFailures(
  graph: Graph,
  { failures, nearby }: Location,
  alerting: Alerting | undefined,
): { hypotheses: Hypothesis[]; refutations: Refutation[] } {
  const sources = failures.flatMap(({ reason, source }) => (reason === 'alert' ? source : []));
  const explained = failures.map((failure) => {
    const alerts =
      failure.reason === 'alert' ? { sources, firing: alerting?.firing ?? [] } : { sources: [], firing: [] };
    const running = observeFailure(graph, failure, alerts.firing);
    const rules = checkRuleResults(graph, failure.source);
    const found = running && findExplanation(running);
    const explanation =
      rules.replacement ??
      (running && weighExplanation(found?.explanation, running, failure, failure.isSecondFault ? [] : alerts.sources));
    return {
      hypotheses: buildHypotheses(graph, failure, { running, explanation, standing: rules.standing }),
      refutations: [...rules.refutations, ...(found?.refutations ?? [])],
    };
  });
  const all = [...explained.flatMap(({ hypotheses }) => hypotheses), ...graph.otherResults];
  return {
    hypotheses: all.map((item) =>
      linkNearby(item, nearby, (node) => failures.some((failure) => failsOnNode(graph, failure, node))),
    ),
    refutations: explained.flatMap(({ refutations }) => refutations).filter(({ object }) => graph.isInScope(object)),
  };
}

/** Drops the results of a component that are refuted. What refutes them can be an explanation itself. */
function checkRuleResults({ cluster }: Graph, source: Component) {
  const refute = (analysis: RuleResult['analysis']) => findRefutation(cluster, source, analysis);
  const local = source.results.find(({ analysis }) => refute(analysis)?.assumption === 'affects-every-pod');
  return {
    standing: source.results.filter(({ analysis }) => !refute(analysis)),
    refutations: source.results
      .flatMap(({ analysis, symptoms = [] }) => [analysis, ...symptoms])
      .flatMap((item) => refute(item) ?? []),
    replacement: isWorkload(source) ? explainByControls(cluster, source, local) : undefined,
  };
}

/**
 * Explains a failure by the neighbors that share it, or by a replica that does not.
 *
 * @param local - The result that such a replica refutes. Its error still says how the others fail.
 */
function explainByControls(cluster: ClusterState, source: Workload, local: RuleResult | undefined) {
  const shared = findFailureOfNode(source);
  if (shared) return toResult(explainBySharedNode(cluster, source, shared));
  const explanation = local && explainByOwnState(cluster, source);
  const result = explanation && toResult(explanation);
  return local && result && { ...result, analysis: addEvidence(result.analysis, local.analysis.evidence) };
}

/** Returns the first explanation that applies and is not refuted, and the refutations of those before it. */
function findExplanation(running: RunningFailure): { explanation?: Explanation; refutations: Refutation[] } {
  const refutations: Refutation[] = [];
  for (const explain of explainers)
    for (const explanation of [explain(running) ?? []].flat()) {
      const { analysis } = toResult(explanation);
      const subject = listReachable([running.source], 'calls', 'feeds').find(({ resource }) =>
        isSameTarget(resource, analysis.object),
      );
      const refutation = findRefutation(running.cluster, subject, analysis);
      if (refutation === undefined) return { explanation, refutations };
      refutations.push(refutation);
    }
  return { refutations };
}

/** Whether a rule has recognized a present fault on something that the start of a failure depends on. */
const hasKnownFaultOnPath = ({ start, source }: Failure): boolean =>
  listReachable([start], 'calls', 'feeds', 'needs')
    .filter((component) => !isBystander(component, source))
    .flatMap(({ results }) => results)
    .some(
      ({ category, analysis, isLatent, isChronic }) =>
        category !== 'unknown' && !isLatent && !isChronic && reachesGrade(analysis, minGrades.precedesUnexplained),
    );

/** What is left to say about a failure after the refutations. */
interface Conclusions {
  running: RunningFailure | undefined;
  explanation: RuleResult | undefined;
  /** The results of the rules on the source. */
  standing: readonly RuleResult[];
}

function buildHypotheses(
  graph: Graph,
  failure: Failure,
  { running, explanation, standing }: Conclusions,
): Hypothesis[] {
  const rateUrgency = createUrgencyRating(graph);
  const { source, relays } = failure;
  const replaced = standing.filter((result) => explanation && replaces(explanation, result));
  const results = [...(explanation ? [explanation] : []), ...standing.filter((result) => !replaced.includes(result))];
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
  const effects = [...replaced, ...relays.flatMap((relay) => relay.results.filter((result) => !isKept(result)))];
  const main = toHypothesis(source, first, affected.sort(compareTargets));
  const explains = getCause(first.analysis.analyzer)?.explains ?? [];
  const isOnPath = (object: Target) => running?.components.some(({ resource }) => isSameTarget(resource, object));
  return [
    {
      ...main,
      analysis: addEvidence(main.analysis, [
        ...replaced.flatMap(({ context = [] }) => context),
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

/** Describes the last component that shows a failure itself. Undefined if that does not run, because the rules explain those. */
function observeFailure({ cluster }: Graph, failure: Failure, firing: Alerting['firing']): RunningFailure | undefined {
  const { reason, onset, start } = failure;
  const members = listMembers(failure).filter(isFailing);
  const source = hasOwnCause(failure.source) ? failure.source : (members.at(-1) ?? start);
  const hasImpact = reason === 'alert' || members.some(isCertainlyFailing);
  if (source.health === 'down' || source.isRoute || (reason === 'report' && (hasOwnCause(source) || !hasImpact)))
    return undefined;
  const errors = listMainErrors(source);
  // One failed request often logs a general line beside the one with the reason.
  const error = errors.find((item) => item.callee !== undefined || isAboutContainer(item)) ?? errors[0];
  const isAlike = (component: Component) => isWorkload(component) === isWorkload(source);
  return {
    cluster,
    onset,
    components: listReachable([failure.isSecondFault ? source : start], 'calls', 'feeds').filter(isAlike),
    relays: members.filter((member) => member !== source && isAlike(member)),
    source,
    error,
    callee: error?.callee,
    hasImpact,
    backlog: source === start ? findBacklog(source, firing) : undefined,
  };
}

/** How exporters name the work that waits in a queue. */
const backlogName =
  /backlog|lag|depth|ready_?messages|messages_?ready|queue_?(?:length|size|messages)|key_size|waiting|pending/i;

/** Quotes the signal or the alert that shows work to be waiting in a queue. */
function findBacklog(queue: Component, firing: Alerting['firing']): Evidence | undefined {
  if (listNeighbors(queue, 'feeds').length === 0) return undefined;
  if (isAwsComponent(queue)) {
    const names = queue.signals.flatMap(({ name, role, isWorse }) => (role === 'backlog' && isWorse ? name : []));
    return quoteObservations(queue, (item) => item.type === 'signal' && names.includes(item.name))[0];
  }
  const [line] = firing.flatMap(({ title = '', query }) => {
    const { rule, violation } = query?.result ?? {};
    const value = violation?.value === undefined ? '' : `, with a median of ${formatValue(violation.value)}`;
    return backlogName.test(`${title} ${rule?.measures[0]?.query}`) ? `${title || query?.title} is firing${value}` : [];
  });
  return line === undefined ? undefined : { from: { label: 'alert' }, message: line };
}

/** Returns an explanation or, without one, what shows at the source, unless a rule knows better on the same path. */
function weighExplanation(
  found: Explanation | undefined,
  running: RunningFailure,
  { relays, reason, source }: Failure,
  others: readonly Component[],
): RuleResult | undefined {
  // Without an alert or failing requests, errors that nothing explains are only a reason not to call their workload healthy.
  const isShown = reason !== 'errors' && (reason !== 'report' || source.results.length === 0);
  const explanation = found ?? (isShown ? describeUnexplained(running, source) : undefined);
  if (explanation === undefined) return undefined;
  const result = toResult(explanation);
  const restsOnRareError = result.category === 'unknown' && !isFailing(source);
  const isBetter = (other: RuleResult) =>
    !(
      other.isEffect ||
      other.isLatent ||
      other.isChronic ||
      explanation.cause.explains?.includes(other.analysis.analyzer)
    ) &&
    (result.category === 'cause'
      ? other.category === 'cause' && other.analysis.confidence > result.analysis.confidence
      : isActionable(other) || (restsOnRareError && other.category === 'symptom' && hasFixes(other.analysis)));
  const knowsBetter = (rival: Component) =>
    !isBystander(rival, running.source) &&
    rival.results.some(
      (other) => isBetter(other) && (rival !== source || !findRefutation(running.cluster, rival, other.analysis)),
    );
  // A relay that calls a data store knows more about the error than that server, unless an explainer says why it fails.
  const rivals = listReachable([...running.components, ...others], 'needs').filter(
    (rival) =>
      !relays.some(({ resource }) => isSameTarget(rival.resource, resource)) ||
      (result.category === 'unknown' && isDataStore(running.source)),
  );
  const hosts =
    result.category === 'unknown' ? [] : running.components.flatMap((item) => listHosts(item, running.onset));
  return [...rivals, ...hosts].some(knowsBetter) ? undefined : result;
}

/** Says what shows at the located source, which may be no more than a single error. */
function describeUnexplained(running: RunningFailure, source: Component): Explanation | undefined {
  const [error] = source.errors.length === 0 && !source.isUnready ? source.rareErrors : [];
  if (error === undefined || source.results.length > 0)
    return source === running.source && canBeSource(running) ? describeSource(running) : undefined;
  const relays = source === running.source ? running.relays : [...running.relays, running.source];
  const failure = { ...running, relays, source, error, callee: error.callee };
  return explainByFailingDependency(failure) ?? describeSource(failure);
}

/** A rule that describes a symptom knows more, unless the error shows which connection may be blocked. */
function canBeSource(failure: RunningFailure): boolean {
  const { cluster, source, relays } = failure;
  if (source.results.some(isSymptomOnly)) return adviseOnSecurityGroup(failure) !== undefined;
  // What an alarm measures is no finding by itself.
  if (!isWorkload(source))
    return (
      source.errors.length > 0 ||
      (relays.length > 0 && source.observations.some((item) => item.type === 'signal' && item.isWorse))
    );
  const { view } = source;
  return isMeasuredToFail(cluster, view) || (view.unready.length + view.problems.length === 0 && isFailing(source));
}

const isDataStore = (component: Component): boolean =>
  isWorkload(component) && isDataStoreTemplate(component.view.template);

/** Whether an explanation leaves nothing for the result of a rule to say. */
const replaces = ({ category, analysis }: RuleResult, result: RuleResult): boolean =>
  isRestatement(result) ||
  (category === 'cause' && result.category === 'inferred') ||
  // The fixes of a symptom change all pods, although one of them works as it is.
  (analysis.facts.hasWorkingReplica === true && isSymptomOnly(result));

/** Whether a result says no more than that its object fails. */
const isRestatement = ({ category, analysis }: RuleResult): boolean => category !== 'cause' && !hasFixes(analysis);

function toResult({ cause, object, title, confidence, evidence, facts, recommendations }: Explanation): RuleResult {
  return {
    category: cause.category ?? 'cause',
    analysis: {
      analyzer: cause.id,
      version: cause.version,
      object: 'metadata' in object ? toTarget(object) : object,
      cause: { id: cause.id, title },
      confidence: confidences[confidence],
      evidence: evidence.map(toCitedLine),
      facts: omitUndefined(facts),
      recommendations: recommendations.map((item) => ({ ...item })),
      failureStats: { restarts: 0, longestGapSeconds: 0 },
    },
  };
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

/** A cause that is inferred from the lack of another is too weak to explain a failure elsewhere. */
function linkNearby(
  hypothesis: Hypothesis,
  nearby: readonly NearbyFault[],
  failsOn: (node: Target) => boolean,
): Hypothesis {
  const { analysis, affected, link, category } = hypothesis;
  const isAbout = ({ resource }: NearbyFault) =>
    [analysis.object, ...affected].some((item) => isSameTarget(item, resource));
  const fault = link || category === 'inferred' ? undefined : nearby.find(isAbout);
  if (fault === undefined || fault.alerting.some((resource) => isAbout({ ...fault, resource }))) return hypothesis;
  const { via, alerting: objects } = fault;
  const linked = addDecisions(
    { ...hypothesis, link: { via, objects } },
    { type: 'linked', via, ...(failsOn(analysis.object) && { hasFailingPods: true }) },
  );
  if (via === 'path') return linked;
  const message = 'the alerting workloads depend on this, but no error shows that it causes their failure';
  const confidence = Math.floor(analysis.confidence * indirectFactor * 100) / 100;
  return {
    ...linked,
    analysis: { ...addEvidence(analysis, [{ from: 'alert', message }]), confidence, isIndirect: true },
  };
}
