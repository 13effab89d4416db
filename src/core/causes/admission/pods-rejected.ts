import { parseAdmissionError } from '../../model/admission/rejection-messages.ts';
import { analyzeRejection, findPodRejection, toRejectionEvidence } from '../../model/admission/rejections.ts';
import { createFinding } from '../../model/finding.ts';
import type { Analyzer } from '../../model/types.ts';
import { workloadKinds } from '../../model/workloads/kinds.ts';
import { forWorkload } from '../../model/workloads/workload-view.ts';

/** Detects pods that are denied by an admission webhook or a ValidatingAdmissionPolicy. */
export const deniedByPolicy: Analyzer & { id: 'workload.denied-by-policy' } = {
  id: 'workload.denied-by-policy',
  title: 'FailedCreate: denied by an admission policy',
  version: 1,
  failureModes: [50],
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  recommendations: ['workload.roll-back', 'escalate'],
  analyze: analyzeRejection(['webhook-denied', 'policy-denied'], (cluster, view, rejection) => {
    const { name = '', detail } = rejection.error;
    return createFinding(deniedByPolicy, cluster, {
      view,
      confidence: 0.92,
      evidence: [toRejectionEvidence(rejection)],
      // Facts must be stable, so omit the policy's message: it contains the generated pod name.
      facts: { policy: name },
      recommendations: [
        {
          id: 'workload.roll-back',
          message: `Update the pod template to comply with ${name}: ${detail.slice(0, 400)}`,
        },
        { id: 'escalate', message: `Or ask the owner of ${name} for an exception` },
      ],
    });
  }),
};

/** Fallback that reports the API server's error when no specific analyzer explains a pod rejection. */
export const podsRejected: Analyzer & { id: 'workload.pods-rejected' } = {
  id: 'workload.pods-rejected',
  title: 'FailedCreate: the API server rejects the pods',
  version: 1,
  category: 'symptom',
  failureModes: [50],
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  recommendations: ['escalate'],
  analyze: forWorkload((cluster, view) => {
    const rejection = findPodRejection(cluster, view);
    if (rejection === undefined) return { is: 'healthy' };
    const isTerminating = parseAdmissionError(rejection.message)?.is === 'namespace-terminating';
    return createFinding(podsRejected, cluster, {
      view,
      confidence: 0.8,
      evidence: [toRejectionEvidence(rejection)],
      facts: {},
      ...(isTerminating && view.namespace !== undefined
        ? { causedBy: [{ kind: 'Namespace', name: view.namespace }] }
        : {}),
    });
  }),
};

/** Detects rejections by Pod Security admission, a PodSecurityPolicy or OpenShift security context constraints. */
export const podSecurityViolation: Analyzer & { id: 'workload.pod-security-violation' } = {
  id: 'workload.pod-security-violation',
  title: 'FailedCreate: security context not allowed in this namespace',
  version: 1,
  failureModes: [50, 66],
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  recommendations: ['workload.set-security-context', 'escalate'],
  analyze: analyzeRejection(['security-level', 'security-constraint'], (cluster, view, rejection) => {
    const { is, name = 'pod security policy', detail } = rejection.error;
    const rule = is === 'security-level' ? `level ${name}` : name.toLowerCase();
    return createFinding(podSecurityViolation, cluster, {
      view,
      confidence: 0.95,
      evidence: [toRejectionEvidence(rejection)],
      facts: { rule },
      recommendations: [
        {
          id: 'workload.set-security-context',
          message: `Update the security context to meet the namespace's requirements (${rule}): ${summarizeRequiredFields(detail)}`,
        },
        {
          id: 'escalate',
          message:
            'If the workload needs these privileges, move it to a dedicated namespace instead of relaxing this one',
        },
      ],
    });
  }),
};

/**
 * Extracts unique fields from text such as `must set securityContext.runAsNonRoot=true`. Older admission plugins do not
 * list them, so their message is used as is.
 */
function summarizeRequiredFields(detail: string): string {
  const fields = [...detail.matchAll(/must set securityContext\.([\w.]{1,60}(?:=\S{1,60}| to "\w{1,40}"))/g)].map(
    ([, field = '']) => field.replace(/ to /, '=').replace(/\)?[;,]?$/, ''),
  );
  return fields.length > 0 ? [...new Set(fields)].join(', ') : detail.slice(0, 400);
}
