// The one search for the component in which a failure starts.

import { isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { hasKind, isAboutContainer, isTimeout, outageKinds } from '../../evidence/logs/error-kinds.ts';
import { isRecognized } from '../../evidence/logs/pattern.ts';
import { hasFixes } from '../causes/derive.ts';
import { isSymptomOnly } from '../hypothesis.ts';
import {
  type Component,
  type Edge,
  edgeBases,
  isAsFrequent,
  isCertainlyFailing,
  isFailing,
  isReported,
  listMainErrors,
  listReachable,
  type RuleResult,
} from './component.ts';
import { isWorkload } from './workload.ts';

const listOwnResults = ({ results }: Component): RuleResult[] => results.filter(({ isEffect }) => !isEffect);

/** Whether a rule names a cause on a component that is no effect of another fault. */
export const hasOwnCause = (component: Component): boolean =>
  listOwnResults(component).some(({ category }) => category === 'cause');

/** Whether a result is enough to act on: it names a cause, or infers one that has a fix. */
export const isActionable = ({ category, analysis }: RuleResult): boolean =>
  category === 'cause' || (category === 'inferred' && hasFixes(analysis));

/**
 * Searches from a component for the nearest one that has a cause of its own or, without one, whose failure leads no further.
 *
 * @param options - With `isAlerting`, the start counts as failing even if it shows nothing.
 * @returns The edges that lead there. Empty if the failure starts where it shows.
 */
export function findSource(start: Component, { isAlerting = false } = {}): Edge[] {
  const paths = new Map<Component, Edge[]>([[start, []]]);
  const listNext = (from: Component) => listLeads(from, isAlerting && from === start);
  let frontier = [start];
  for (;;) {
    const next = frontier.flatMap((from) =>
      listNext(from).flatMap((edge) => {
        if (paths.has(edge.to)) return [];
        paths.set(edge.to, [...(paths.get(from) ?? []), edge]);
        return edge.to;
      }),
    );
    const ends = next.filter((component) => listNext(component).length === 0);
    // If no component is left, those of the last step lead back to earlier ones.
    const source =
      ends.find(hasOwnCause) ?? ends.find(hasSymptom) ?? ends[0] ?? (next.length > 0 ? undefined : frontier[0]);
    if (source !== undefined) return paths.get(source) ?? [];
    frontier = next;
  }
}

/**
 * Lists the ways to the other faults along a path. A caller can have two failing dependencies, or a faulty release and
 * a failing dependency, and each needs its own fix.
 *
 * @param edges - The way from the start to its source.
 */
export function findOtherSources(start: Component, edges: readonly Edge[]): Edge[][] {
  const members = [start, ...edges.map(({ to }) => to)];
  const isIndependent = ({ to }: Edge) =>
    !listReachable([to], 'calls', 'feeds', 'needs').some((item) => members.includes(item));
  return members.flatMap((from, index) =>
    (index < edges.length ? listNamedFailures(from) : listLeadsOfOlderPods(from))
      .filter(isIndependent)
      .map((edge) => [...edges.slice(0, index), edge, ...findSource(edge.to)]),
  );
}

/** Lists the failing dependencies that the errors of a component name. */
function listNamedFailures(from: Component): Edge[] {
  const named = listMainErrors(from).flatMap(({ callee }) => (callee?.isAssumed ? [] : (callee?.component ?? [])));
  return [...new Set(named)].filter(isCertainlyFailing).map((to) => ({ to, type: 'calls', basis: 'error' }));
}

/** A cause in the new pods of a rollout does not explain why none of the older pods is ready. A dependency can. */
function listLeadsOfOlderPods(source: Component): Edge[] {
  const older = isWorkload(source) ? source.view.olderPods : [];
  if (older.length === 0 || older.some(isReady) || !hasOwnCause(source)) return [];
  const edges = source.edges.filter(({ basis, isRuledOut }) => basis === 'configuration' && !isRuledOut);
  return passThrough(source, edges).filter((edge) => hasOwnCause(edge.to) && canAffect(source, edge));
}

const hasSymptom = ({ results }: Component): boolean => results.some(({ category }) => category !== 'unknown');

/** Lists the edges to the components that can explain the failure of one. Only the strongest basis that has any counts. */
function listLeads(from: Component, isAlerting: boolean): Edge[] {
  for (const basis of listUsableBases(from, isAlerting)) {
    const edges = from.edges.filter((edge) => edge.basis === basis && edge.to !== from && !edge.isRuledOut);
    const leads =
      basis === 'error' || basis === 'configuration'
        ? selectFailing(from, passThrough(from, edges))
        : edges.filter(({ to }) => basis === 'signal' || isReported(to));
    if (leads.length > 0) return leads;
  }
  return [];
}

/** Says which edges the search may follow from a component. The more is known about its failure, the fewer they are. */
function listUsableBases(from: Component, isAlerting: boolean): readonly Edge['basis'][] {
  const own = listOwnResults(from);
  if (from.health === 'down' && own.some((result) => !isSymptomOnly(result))) return [];
  const causes = own.filter(({ category }) => category === 'cause');
  // A running workload that passes an error on can look as if it had met that error itself.
  if (causes.length > 0) return causes.every(({ analysis }) => 'dependency' in analysis.facts) ? ['error'] : [];
  const mayBeAnyDependency = !own.some(isActionable) && failsWithoutReason(from, isAlerting);
  return edgeBases.filter((basis) => basis !== 'configuration' || mayBeAnyDependency);
}

/** Whether a component runs and fails, and its errors do not say why. */
function failsWithoutReason(from: Component, isAlerting: boolean): boolean {
  const hasReason = listMainErrors(from).some((error) => error.callee !== undefined || isAboutContainer(error));
  const isFailingWorkload = !from.isRoute && from.health !== 'down' && (isAlerting || isFailing(from));
  return isFailingWorkload && (from.isUnready || !hasReason);
}

/** Adds what lies behind routes, and behind the poolers and proxies that stay quiet while their servers fail. */
function passThrough(from: Component, edges: readonly Edge[]): Edge[] {
  const isRequest = ({ type }: Edge) => type === 'calls' || type === 'feeds';
  const reached = new Map(edges.filter(isRequest).map((edge) => [edge.to, edge]));
  for (const [component, edge] of reached) {
    const isQuiet = component.isRoute || !(isFailing(component) || isReported(component));
    for (const { to, isToClient } of isQuiet ? component.edges.filter(isRequest) : [])
      if (!isToClient && to !== from && !reached.has(to)) reached.set(to, { ...edge, to });
  }
  return [...reached.values()];
}

/** Selects the dependencies that a rule or platform reports, or else the one whose errors and signals fit best. */
function selectFailing(from: Component, edges: readonly Edge[]): Edge[] {
  const reported = edges.filter((edge) => isReported(edge.to) && canAffect(from, edge));
  const inUse = reported.filter(({ to }) => !to.results.some(({ isLatent }) => isLatent));
  if (inUse.length > 0) return inUse;
  // Errors that a running workload logs do not explain why another cannot run.
  const unreported = from.health === 'down' ? [] : edges.filter(({ to }) => !isReported(to));
  const best = selectByErrors(from, unreported);
  return best ? [best] : reported;
}

/** Whether the reported problem of a dependency can be behind a failure. One that no error points to must be current. */
function canAffect(from: Component, { to, basis }: Edge): boolean {
  if (basis === 'error') return true;
  const isCurrent = to.results.every(({ isLatent, isChronic }) => !isLatent && (!isChronic || from.isUnready));
  return isCurrent && (from.isUnready || (isFailing(to) && !isBystander(to, from)));
}

/**
 * Whether the evidence refutes that the fault of a dependency is behind the failure of a caller: no error of the caller
 * is about a call, and the dependency still serves or has been failing for long.
 * The fault itself is real, and is still reported.
 */
export const isBystander = (dependency: Component, caller: Component): boolean =>
  dependency !== caller &&
  failsInOwnCode(caller) &&
  (isMostlyReady(dependency) || (hasOnlyChronicFaults(dependency) && !caller.isUnready));

const hasOnlyChronicFaults = ({ results }: Component): boolean =>
  results.length > 0 && results.every(({ isChronic }) => isChronic);

/** Whether a workload has lost no more than half of its pods, so that the others take its requests. */
function isMostlyReady(component: Component): boolean {
  const pods =
    isWorkload(component) && component.isUnready ? [...component.view.pods, ...component.view.olderPods] : [];
  return pods.length > 0 && 2 * pods.filter(isReady).length >= pods.length;
}

/** Whether a component logs errors, and none of them is about a call. */
const failsInOwnCode = ({ errors }: Component): boolean =>
  errors.length > 0 &&
  !errors.some((error) => error.callee !== undefined || hasKind(error, ...outageKinds) || isTimeout(error));

/** Selects a degraded dependency, then one with new errors, then one with errors of unknown age, and last one with a single error. */
function selectByErrors(from: Component, edges: readonly Edge[]): Edge | undefined {
  const [error] = listMainErrors(from);
  // In a young log, a routine error can look new. The one behind the failed requests is more frequent.
  const failing = edges
    .filter(({ to }) => isFailing(to))
    .sort((a, b) => (b.to.errors[0]?.count ?? 0) - (a.to.errors[0]?.count ?? 0));
  // Errors of unknown age may be routine, so they must be of a known kind or be pointed to, or be the only lead.
  const isLead = ({ to, basis }: Edge) => error === undefined || basis === 'error' || to.errors.some(isRecognized);
  const hasNothingElse = error === undefined && !from.isUnready;
  // Healthy software logs an error now and then, so that does not take a failure away from where it was seen.
  const isRareLead = ({ to }: Edge) =>
    to.rareErrors.some((rare) => isRecognized(rare) || !(isFailing(from) || isReported(from)));
  return (
    failing.find(({ to }) => to.health !== 'healthy') ??
    failing.find((edge) => isCertainlyFailing(edge.to) && (isLead(edge) || isAsFrequent(edge.to.errors[0], error))) ??
    failing.find(isLead) ??
    edges.find((edge) => hasNothingElse && isRareLead(edge))
  );
}
