import { citeObject } from '../../../../contracts/diagnosis/provenance.ts';
import { findSharedTraits, isTelling } from '../../../evidence/cluster/pods/shared-traits.ts';
import { listPodsWithLogs } from '../../../evidence/logs/workload-signals.ts';
import { toMetricEvidence } from '../../../evidence/metrics/degraded-workload.ts';
import { failureStartsHere } from '../../causes/requests/registry.ts';
import { isTroubled } from '../components.ts';
import type { Trail } from '../trail.ts';
import { type Explanation, quoteError, quoteFailure } from './explanation.ts';

/** Says where the trail ends and what shows there, if nothing says why. A silent dependency may still be at fault. */
export function describeSource(trail: Trail): Explanation {
  const { cluster, source, error, callee, hasImpact } = trail;
  const { object, view, errors, changes, dependencies } = source;
  const failing = error?.pods ?? source.failedRequests?.pods ?? [];
  const others = listPodsWithLogs(cluster, view).filter((pod) => !failing.includes(pod));
  const untroubled = dependencies
    .filter((item) => !isTroubled(item))
    .filter((item) => listPodsWithLogs(cluster, item.view).length > 0)
    .map((item) => item.view.name);
  const [quoted] = error || source.failedRequests ? [] : source.symptoms;
  const called = callee?.component?.view.name;
  const advice = called
    ? `Find out why the calls of ${view.name} to ${called} fail: ${called} logs no errors`
    : `Ask the owner of ${view.name} ${error ? 'what this log line means' : 'why it fails: it logs no reason'}`;
  return {
    cause: failureStartsHere,
    object,
    title: called
      ? `Calls from ${view.name} to ${called} fail`
      : hasImpact
        ? `${view.name} is failing for an unknown reason`
        : `The only errors are in ${view.name}`,
    confidence: hasImpact ? (error ? 0.55 : 0.45) : 0.3,
    evidence: [
      ...quoteFailure(trail, source),
      ...findSharedTraits(cluster, failing, others)
        .filter(isTelling)
        .slice(0, 1)
        .map(({ evidence }) => evidence),
      ...errors
        .filter((item) => item !== error)
        .slice(0, 1)
        .map((item) => quoteError(trail, item)),
      ...toMetricEvidence(
        view,
        changes.filter(({ metric }) => metric.name !== quoted?.metric.name),
      ),
      ...(untroubled.length > 0
        ? [
            {
              from: citeObject(view),
              role: 'context' as const,
              message: `what it calls repeats no new error: ${untroubled.slice(0, 5).join(', ')}`,
            },
          ]
        : []),
    ],
    facts: {},
    recommendations: [{ id: 'escalate', message: advice }],
  };
}
