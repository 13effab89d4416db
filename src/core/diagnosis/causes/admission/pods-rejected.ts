import * as z from 'zod';
import { shortenAround } from '../../../../text/excerpt.ts';
import { listAllContainers } from '../../../actions/workloads/workload.ts';
import { parseAdmissionError } from '../../../evidence/cluster/admission/rejection-messages.ts';
import {
  analyzeRejection,
  findPodRejection,
  toRejectionEvidence,
} from '../../../evidence/cluster/admission/rejections.ts';
import { mergeSecurityContexts } from '../../../evidence/cluster/pods/pod-state.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';
import { askFor } from '../fix.ts';
import { onWorkload } from '../fixes/workloads.ts';
import { templateFields } from '../template-fields.ts';

/** Fallback that reports the API server's error when no specific analyzer explains a pod rejection. */
export const podsRejected = defineCause({
  id: 'workload.pods-rejected',
  title: 'FailedCreate: the API server rejects the pods',
  summary: 'cannot create pods because the API server rejects them',
  category: 'symptom',
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  facts: {},
  recommendations: ['escalate'],
  detect: forWorkload((cluster, view) => {
    const rejection = findPodRejection(cluster, view);
    if (rejection === undefined) return { is: 'healthy' };
    const isTerminating = parseAdmissionError(rejection.message)?.is === 'namespace-terminating';
    return createFinding({
      view,
      confidence: 'likely',
      evidence: [toRejectionEvidence(rejection)],
      facts: {},
      ...(isTerminating && view.namespace !== undefined
        ? { causedBy: [{ kind: 'Namespace', name: view.namespace }] }
        : {}),
    });
  }),
});

/** Detects rejections by Pod Security admission, a PodSecurityPolicy or OpenShift security context constraints. */
export const podSecurityViolation = defineCause({
  id: 'workload.pod-security-violation',
  title: 'FailedCreate: security context not allowed in this namespace',
  summary: 'cannot create pods because the namespace does not allow its security context',
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  facts: { rule: z.string() },
  recommendations: ['workload.set-security-context', 'escalate'],
  detect: analyzeRejection(['security-level', 'security-constraint'], (_, view, rejection) => {
    const { is, name = 'pod security policy', detail } = rejection.error;
    const rule = is === 'security-level' ? `level ${name}` : name.toLowerCase();
    return createFinding({
      view,
      confidence: 'confirmed',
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
  producedBy: ['securityContext', 'hostNetwork', 'hostPID', 'hostIPC', ...templateFields.volumes],
  fixes: [
    {
      action: 'workload.set-security-context',
      derive: onWorkload(({ template, facts }) => {
        const needsPrivileges = /"(?:privileged|host(?:Network|PID|IPC))":true|"(?:hostPath|hostPort|add)":/.test(
          JSON.stringify(template.spec),
        );
        if (needsPrivileges || !facts.rule.includes('restricted')) return undefined;
        const settings = listAllContainers(template).map((container) => mergeSecurityContexts(template, container));
        if (settings.every(({ runAsUser, runAsNonRoot }) => runAsUser ?? runAsNonRoot))
          return {
            params: { restricted: true },
            source: 'state',
            reason: 'The containers already run as non-root users and request no privileges.',
          };
        return askFor(
          { restricted: true },
          { name: 'runAsUser', type: 'integer', description: 'A non-root user ID that the images support' },
        );
      }),
    },
  ],
});

/**
 * Extracts unique fields from text such as `must set securityContext.runAsNonRoot=true`. Older admission plugins do not
 * list them, so their message is used as is.
 */
function summarizeRequiredFields(detail: string): string {
  const fields = [...detail.matchAll(/must set securityContext\.([\w.]{1,60}(?:=\S{1,60}| to "\w{1,40}"))/g)].map(
    ([, field = '']) => field.replace(/ to /, '=').replace(/\)?[;,]?$/, ''),
  );
  return fields.length > 0
    ? [...new Set(fields)].map((field) => `\`${field}\``).join(', ')
    : shortenAround(detail, 400);
}
