import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { hasLostReadiness } from '../../evidence/cluster/pods/health.ts';
import { findSharedTraits, isTelling } from '../../evidence/cluster/pods/shared-traits.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { getMessage, hasKind } from '../../evidence/logs/error-kinds.ts';
import { listPodsWithLogs } from '../../evidence/logs/workload-signals.ts';
import { failureStartsHere } from '../causes/requests/registry.ts';
import { isThrottled, runsCode } from '../graph/aws.ts';
import { isAwsComponent } from '../graph/aws-component.ts';
import { isCertainlyFailing, isFailing, isReported } from '../graph/component.ts';
import { isMeasuredToFail } from '../graph/signals.ts';
import { isWorkload, type Workload } from '../graph/workload.ts';
import { isSymptomOnly } from '../hypothesis.ts';
import type { Failure } from '../locate.ts';
import { adviseOnAwsAccess, adviseOnSecurityGroup } from './aws-access.ts';
import {
  describeAddress,
  describeEndedFailure,
  type Explanation,
  quoteError,
  quoteFailure,
  quoteObservations,
  type RunningFailure,
} from './explanation.ts';
import { explainByFailingDependency } from './failing-dependency.ts';
import type { Lead } from './leads.ts';

/** Says what shows at the located source, which may be no more than a single error. */
export function describeUnexplained(
  running: RunningFailure,
  { reason, source }: Failure,
  leads: readonly Lead[],
): Explanation | undefined {
  const hasLead = running.hasImpact && leads.some(({ evidence }) => evidence);
  // Without an alert, failing requests or a lead, errors are only a reason not to call their workload healthy.
  if ((reason === 'errors' && !hasLead) || (reason === 'report' && source.results.length > 0)) return undefined;
  const [error] = source.errors.length === 0 && !source.isUnready ? source.rareErrors : [];
  if (error === undefined || source.results.length > 0)
    return source === running.source && canBeSource(running) ? describeSource(running) : undefined;
  const relays = source === running.source ? running.relays : [...running.relays, running.source];
  const failure = { ...running, relays, source, error, callee: error.callee };
  return explainByFailingDependency(failure) ?? describeSource(failure);
}

/** A rule that describes a symptom knows more, unless the error shows which connection may be blocked. */
function canBeSource(failure: RunningFailure): boolean {
  const { cluster, source, relays, backlog } = failure;
  if (source.results.some(isSymptomOnly)) return adviseOnSecurityGroup(failure) !== undefined;
  // What an alarm measures is no finding by itself.
  if (!isWorkload(source))
    return (
      source.errors.length > 0 ||
      (relays.length > 0 && source.observations.some((item) => item.type === 'signal' && item.isWorse))
    );
  const { view } = source;
  // A pod that has only just lost its readiness has no result of a rule yet.
  const isRunning = view.problems.length === 0 && view.unready.every(hasLostReadiness);
  return isMeasuredToFail(cluster, view) || (isRunning && (isFailing(source) || backlog !== undefined));
}

/** Says where a failure starts and what shows there, if nothing says why. A silent dependency may still be at fault. */
function describeSource(failure: RunningFailure): Explanation {
  const { source, relays, error, callee, backlog } = failure;
  // A managed service has no log, so only its client can state the reason.
  const reported = isAwsComponent(source) && !error ? relays.at(-1)?.errors[0] : undefined;
  const { title, advice } = wordFailure(failure, reported !== undefined);
  const shown = [...quoteFailure(failure, source), ...(backlog ? [backlog] : [])];
  const others = source.errors.filter((item) => item !== error).map((item) => quoteError(failure, item));
  const signals = quoteObservations(source, ({ type }) => ['signal', 'event', 'check'].includes(type));
  return {
    cause: failureStartsHere,
    object: source.resource,
    title,
    confidence: 'weak',
    evidence: [
      ...shown,
      ...(reported ? [quoteError(failure, reported)] : []),
      ...(callee?.isAssumed ? describeAddress(callee) : []),
      ...(isWorkload(source) ? describeFailingPods(failure, source) : []),
      ...others.slice(0, 1),
      ...signals.filter(({ message }) => message !== shown[0]?.message).slice(0, 3),
      ...(isWorkload(source) ? describeDependencies(failure, source) : []),
    ],
    facts: {},
    recommendations: [{ id: 'escalate', message: adviseOnAwsAccess(failure) ?? advice }],
  };
}

/** The name of an error, such as `States.Timeout` or `ValidationException`. */
const errorName = /\b[A-Z]\w{1,40}(?:(?:\.[A-Z]\w{1,60}){1,3}|Error|Exception)\b/;

/**
 * Says how a source fails, and what to find out.
 *
 * @param isReportedByClient - Whether a client has logged a reason that the source cannot log.
 */
function wordFailure(
  { source, relays, error, callee, backlog }: RunningFailure,
  isReportedByClient: boolean,
): { title: string; advice: string } {
  const { name } = source.resource;
  const isAws = isAwsComponent(source);
  // The signals of an AWS resource show whether it still fails. A workload can fail without logging it again.
  const ended = isAws && error?.endedAt && describeEndedFailure(error.endedAt);
  if (error && hasKind(error, 'lookup-failed'))
    return {
      title: `DNS lookups of ${name} ${ended || 'fail'}`,
      advice: `Check the DNS server that ${name} uses, the network path to it, and the name servers of the name that was looked up`,
    };
  const called = callee?.isAssumed ? undefined : callee?.component?.resource.name;
  if (called)
    return {
      title: `Calls from ${name} to ${called} ${ended || 'fail'}`,
      advice: `Find out why the calls of ${name} to ${called} fail: no error of ${called} was seen`,
    };
  // AWS states the reason for a failure of a managed service. An application can log anything.
  const reason = isAws && error && !runsCode(source.view) ? errorName.exec(getMessage(error))?.[0] : undefined;
  if (reason)
    return {
      title: `${name} ${ended || 'fails'}: ${reason}`,
      advice: `Correct what the message of ${reason} describes`,
    };
  if (isAws && !error && isThrottled(source))
    return {
      title: `${name} is throttled`,
      advice: `Find the limit at which ${name} throttles requests. One key, partition or short burst can reach it`,
    };
  if (backlog && !error)
    return {
      title: `Work is waiting in ${name}`,
      advice: `Find out whether the consumers of ${name} are busy or have stopped`,
    };
  const question = error ? 'what this log line means' : 'why it fails';
  return {
    title: [...relays, source].some(isCertainlyFailing)
      ? `${name} ${ended || 'is failing for an unknown reason'}`
      : `The only errors that were seen are in ${name}`,
    advice: `Ask the owner of ${name} ${question}${error || isReportedByClient ? '' : ': no log that was read gives a reason'}`,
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
