import { externalDependencyFailing } from '../../causes/requests/registry.ts';
import { isWaiting } from '../callees.ts';
import { describeAddress, type Explainer, quoteError } from './explanation.ts';

/** Names the dependency outside the cluster that the errors are about. Nothing in the cluster can fix it. */
export const explainByExternalDependency: Explainer = (trail) => {
  const { source, error, callee, hasImpact } = trail;
  if (error === undefined || callee === undefined || callee.component !== undefined) return undefined;
  const { host } = callee.address;
  const isCertificate = error.matches.some(({ kind }) => kind === 'certificate-refused');
  const title = isCertificate
    ? `The TLS certificate of ${host} is not accepted`
    : `External dependency ${host} ${isWaiting(error) ? 'does not answer in time' : 'is failing'}`;
  const advice = isCertificate
    ? 'to replace its certificate'
    : 'whether it has an outage, and check for firewall changes';
  return {
    cause: externalDependencyFailing,
    object: source.object,
    title,
    confidence: (hasImpact ? 0.78 : 0.4) - (callee.isAssumed ? 0.12 : 0),
    evidence: [quoteError(trail, error), ...describeAddress(callee)],
    facts: { dependency: host },
    recommendations: [{ id: 'escalate', message: `Ask the owner of ${host} ${advice}. It is outside the cluster` }],
  };
};
