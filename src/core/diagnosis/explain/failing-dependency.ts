import { findContention } from '../../evidence/databases/contention.ts';
import { findAddressCheck } from '../../evidence/graph/address-checks.ts';
import {
  fitsBusyServer,
  getMessage,
  hasKind,
  isServerFault,
  isTimeout,
  outageKinds,
} from '../../evidence/logs/error-kinds.ts';
import { describeCertificateError } from '../causes/dependency/tls.ts';
import { dependencyFailing } from '../causes/requests/registry.ts';
import type { Component, CurrentError } from '../graph/component.ts';
import { isWorkload } from '../graph/workload.ts';
import type { Explanation, RunningFailure } from './explanation.ts';
import { describeAddress, describeEndedFailure, type Explainer, quoteError } from './explanation.ts';

/** A TLS alert is sent by the side that refuses a certificate, so the side that logs its receipt owns it. Source: RFC 8446, section 6.2. */
const receivedAlert = /\balert (?:bad certificate|certificate \w+|unknown ca)|remote error: tls/i;

/** Names the certificate, or the dependency outside the cluster, that the errors are about. No action can fix either. */
export const explainByFailingDependency: Explainer<Component> = (failure) => {
  const { cluster, source, error, callee, hasImpact } = failure;
  if (error && hasKind(error, 'certificate-refused') && receivedAlert.test(getMessage(error)))
    return explainOwnCertificate(failure, error);
  if (
    error === undefined ||
    callee === undefined ||
    hasKind(error, 'lookup-failed') ||
    !(isWorkload(source) ? isServerFault(error) : hasKind(error, ...outageKinds))
  )
    return undefined;
  const certificate = hasKind(error, 'certificate-refused')
    ? describeCertificateError(error.entry.texts.join('\n'))
    : undefined;
  if (callee.component !== undefined && certificate === undefined) return undefined;
  const name = callee.component?.resource.name ?? callee.address.host;
  // A database that reports what its clients wait for is not failing.
  const isContended = findContention(cluster, isWorkload(source) ? [source.object] : []).some(
    ({ database }) => database.name === name,
  );
  if (isContended && fitsBusyServer(error) !== 'no') return undefined;
  const check = findAddressCheck(cluster, callee.address);
  const isConfirmed = check?.result === 'fails';
  const isGuess = callee.isAssumed && !isConfirmed;
  if (isGuess && certificate === undefined) return undefined;
  const server = isGuess ? 'a dependency' : name;
  // A check that has just failed shows that the fault goes on, even if nothing logs it any longer.
  const endedAt = isConfirmed ? undefined : error.endedAt;
  const present = isTimeout(error) ? 'does not answer in time' : 'is failing';
  const question = endedAt ? 'had an outage' : 'has an outage, and check for firewall changes';
  const advice = certificate
    ? `For ${isGuess ? 'the server that it calls' : name}, ${certificate.advice}`
    : `Ask the owner of ${name} whether it ${question}${isWorkload(source) ? '. It is outside the cluster' : ''}`;
  return {
    cause: dependencyFailing,
    // It can be the client's trust store or address that is wrong, but never its fault that a certificate has expired.
    object: (certificate?.reason === 'expired' && callee.component?.resource) || source.resource,
    title: certificate
      ? `The TLS certificate of ${server} is refused: ${certificate.reason}`
      : `External dependency ${name} ${endedAt ? describeEndedFailure(endedAt) : present}`,
    // A check of the address confirms what the error only suggests.
    confidence: !hasImpact ? 'weak' : isConfirmed ? 'confirmed' : isGuess ? 'possible' : 'likely',
    evidence: [
      quoteError(failure, error),
      ...(isConfirmed ? [check.evidence] : []),
      ...describeAddress(callee),
      ...(check && !isConfirmed ? [check.evidence] : []),
    ],
    facts: { dependency: name },
    recommendations: [{ id: 'escalate', message: advice }],
  };
};

/** Only the client says why it refuses the certificate. */
function explainOwnCertificate(failure: RunningFailure, error: CurrentError): Explanation {
  const { resource } = failure.source;
  const refusal = failure.relays.at(-1)?.errors.find((item) => hasKind(item, 'certificate-refused'));
  const { reason, advice } = describeCertificateError((refusal ?? error).entry.texts.join('\n'));
  return {
    cause: dependencyFailing,
    object: resource,
    title: `The TLS certificate of ${resource.name} is refused: ${reason}`,
    confidence: 'likely',
    evidence: [refusal ?? [], error].flat().map((item) => quoteError(failure, item)),
    facts: { dependency: resource.name },
    recommendations: [{ id: 'escalate', message: `For ${resource.name}, ${advice}` }],
  };
}
