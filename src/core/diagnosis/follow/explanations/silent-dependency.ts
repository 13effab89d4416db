import { secondsBetween } from '../../../../contracts/common/time.ts';
import { citeObject } from '../../../../contracts/diagnosis/provenance.ts';
import { getStartTime, hasLostReadiness } from '../../../evidence/cluster/pods/health.ts';
import type { Evidence } from '../../../evidence/finding.ts';
import { getActivity } from '../../../evidence/logs/container-log.ts';
import { compareStrings } from '../../../evidence/state/cluster-state.ts';
import { notAnswering } from '../../causes/requests/registry.ts';
import { findCallee } from '../callees.ts';
import { type Component, type CurrentError, isTroubled } from '../components.ts';
import { type Explainer, type Explanation, quoteFailure } from './explanation.ts';

/** A pod that started closer to the onset than this is not known to have worked. */
const minWorkedSeconds = 10;
/** A consumer that stopped longer than this before or after the onset stopped for another reason. */
const maxGapSeconds = 120;

/** A server that reports a timeout of a lock or a statement has answered. */
const isUnanswered = ({ matches }: CurrentError): boolean => matches.some(({ kind }) => kind === 'timed-out');

/** Finds a dependency that callers wait for in vain, or a consumer that stopped working, although it waits for nothing. */
export const explainBySilence: Explainer = (trail) => {
  const { cluster, components, source, callee, onset, hasImpact } = trail;
  if (!hasImpact) return undefined;
  for (const consumer of callee ? [] : source.consumers) {
    const activities = consumer.view.pods.map((pod) => getActivity(cluster, consumer.view, pod));
    const stops = activities.flatMap((activity) => (activity.is === 'silent' ? activity : []));
    const [last] = stops.sort((a, b) => compareStrings(b.since, a.since));
    if (last === undefined || stops.length < activities.length) continue;
    if (Math.max(secondsBetween(last.since, onset.earliest), secondsBetween(onset.latest, last.since)) > maxGapSeconds)
      continue;
    const silence = { from: last.from, message: `has logged none of its usual work since ${last.since}` };
    return toExplanation(consumer, 'has stopped taking work from its queue', [silence, ...quoteFailure(trail, source)]);
  }
  const isWorking = ({ view }: Component) => view.pods.some((pod) => getActivity(cluster, view, pod).is === 'working');
  const isUnready = trail.relays.length > 0 && source.view.pods.every(hasLostReadiness);
  if (isUnready && source.errors.length === 0 && source.dependencies.every(isWorking)) {
    const affected = [source, ...trail.relays.slice(-1)];
    return toExplanation(
      source,
      'has stopped answering its readiness probe',
      affected.flatMap((item) => quoteFailure(trail, item)),
    );
  }
  const server = callee?.component;
  const waitsFor = (caller: Component) =>
    caller.errors.some((error) => isUnanswered(error) && findCallee(cluster, caller, error)?.component === server);
  if (server === undefined || callee?.isAssumed || !waitsFor(source)) return undefined;
  const callers = components.filter(({ dependencies }) => dependencies.includes(server));
  const hasWorked = server.view.pods.every(
    (pod) => secondsBetween(getStartTime(pod), onset.latest) >= minWorkedSeconds,
  );
  // A server that waits for one of its own looks the same.
  const mayBeWaiting = !server.dependencies.every(isWorking);
  if (!hasWorked || mayBeWaiting || isWorking(server) || callers.some((item) => !isTroubled(item) && isWorking(item)))
    return undefined;
  const quiet = { from: citeObject(server.object), message: 'is ready, but logs neither work nor errors' };
  const waiting = [...new Set([source, ...callers.filter(waitsFor)])].slice(0, 2);
  return toExplanation(server, 'does not answer', [...waiting.flatMap((item) => quoteFailure(trail, item)), quiet]);
};

const toExplanation = ({ object, view }: Component, what: string, evidence: Evidence[]): Explanation => ({
  cause: notAnswering,
  object,
  title: `${view.name} ${what}`,
  confidence: 0.62,
  evidence,
  facts: { dependency: view.name },
  recommendations: [
    { id: 'escalate', message: `If it recurs after a restart, take a thread dump of ${view.name} and check its node` },
  ],
});
