import { citeObject } from '../../../contracts/diagnosis/provenance.ts';
import { findSharedTraits, isTelling } from '../../evidence/cluster/pods/shared-traits.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { listPodsWithLogs } from '../../evidence/logs/workload-signals.ts';
import { failureStartsHere } from '../causes/requests/registry.ts';
import { isThrottled } from '../graph/aws.ts';
import { isAwsComponent } from '../graph/aws-component.ts';
import { isCertainlyFailing, isFailing, isReported } from '../graph/component.ts';
import { isWorkload, type Workload } from '../graph/workload.ts';
import { type Explanation, quoteError, quoteFailure, quoteObservations, type RunningFailure } from './explanation.ts';

/** Says where a failure starts and what shows there, if nothing says why. A silent dependency may still be at fault. */
export function describeSource(failure: RunningFailure): Explanation {
  const { source, relays, error, callee } = failure;
  const { name } = source.resource;
  const isCertain = [...relays, source].some(isCertainlyFailing);
  const called = callee?.component?.resource.name;
  // A managed service has no log, so only its client can state the reason.
  const reported = isAwsComponent(source) && !error ? relays.at(-1)?.errors[0] : undefined;
  const question = error ? 'what this log line means' : 'why it fails';
  const advice = called
    ? `Find out why the calls of ${name} to ${called} fail: no error of ${called} was seen`
    : `Ask the owner of ${name} ${question}${error || reported ? '' : ': no log that was read gives a reason'}`;
  const isLimited = isAwsComponent(source) && !error && isThrottled(source);
  const limitAdvice = `Find the limit at which ${name} throttles requests. One key, partition or short burst can reach it`;
  const state = isLimited ? 'throttled' : 'failing for an unknown reason';
  const shown = quoteFailure(failure, source);
  const others = source.errors.filter((item) => item !== error).map((item) => quoteError(failure, item));
  const signals = quoteObservations(source, ({ type }) => ['signal', 'event', 'check'].includes(type));
  return {
    cause: failureStartsHere,
    object: source.resource,
    title: called
      ? `Calls from ${name} to ${called} fail`
      : isCertain
        ? `${name} is ${state}`
        : `The only errors that were seen are in ${name}`,
    confidence: 'weak',
    evidence: [
      ...shown,
      ...(reported ? [quoteError(failure, reported)] : []),
      ...(isWorkload(source) ? describeFailingPods(failure, source) : []),
      ...others.slice(0, 1),
      ...signals.filter(({ message }) => message !== shown[0]?.message).slice(0, 3),
      ...(isWorkload(source) ? describeDependencies(failure, source) : []),
    ],
    facts: {},
    recommendations: [{ id: 'escalate', message: isLimited ? limitAdvice : advice }],
  };
}

/** Says what sets the pods that log the error apart from the others. */
function describeFailingPods({ cluster, error }: RunningFailure, source: Workload): Evidence[] {
  const failing = (source.errors.find((item) => item === error) ?? source.failedRequests)?.pods ?? [];
  const others = listPodsWithLogs(cluster, source.view).filter((pod) => !failing.includes(pod));
  const [trait] = findSharedTraits(cluster, failing, others).filter(isTelling);
  return trait ? [trait.evidence] : [];
}

function describeDependencies({ cluster }: RunningFailure, { view, dependencies }: Workload): Evidence[] {
  const names = dependencies
    .filter((item) => !isFailing(item) && !isReported(item) && listPodsWithLogs(cluster, item.view).length > 0)
    .map((item) => item.view.name);
  const message = `what it calls repeats no new error: ${names.slice(0, 5).join(', ')}`;
  return names.length > 0 ? [{ from: citeObject(view), role: 'context', message }] : [];
}
