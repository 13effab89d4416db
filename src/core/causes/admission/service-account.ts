import { analyzeRejection, findAdmissionRejection, toRejectionEvidence } from '../../model/admission/rejections.ts';
import { createFinding, formatObjectRef } from '../../model/finding.ts';
import { findLineInUnhealthyPods } from '../../model/logs/search.ts';
import type { Analyzer } from '../../model/types.ts';
import { workloadKinds } from '../../model/workloads/kinds.ts';
import { forWorkload, getWorkloadView } from '../../model/workloads/workload-view.ts';

/** Detects pods that are rejected because their ServiceAccount does not exist. */
export const serviceAccountMissing: Analyzer & { id: 'workload.service-account-missing' } = {
  id: 'workload.service-account-missing',
  title: 'FailedCreate: ServiceAccount not found',
  version: 1,
  failureModes: [50, 65],
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  recommendations: ['reference.create', 'workload.roll-back'],
  // The existing accounts show whether the name is misspelled.
  followUpQueries(cluster, candidate) {
    const result = getWorkloadView(cluster, candidate);
    const isRejected = result.is === 'found' && findAdmissionRejection(cluster, result.view, ['account-missing']);
    return isRejected ? [{ verb: 'list', kind: 'ServiceAccount', namespace: candidate.metadata.namespace }] : [];
  },
  analyze: analyzeRejection(['account-missing'], (cluster, view, rejection) => {
    const { serviceAccountName } = view.template.spec;
    const account = rejection.error.name ?? (typeof serviceAccountName === 'string' ? serviceAccountName : 'default');
    const previousAccount = view.earlier.find((revision) => revision.availability !== 'unknown')?.template.spec
      .serviceAccountName;
    const changed = typeof previousAccount === 'string' && previousAccount !== account;
    return createFinding(serviceAccountMissing, cluster, {
      view,
      confidence: 0.95,
      evidence: [toRejectionEvidence(rejection)],
      facts: { account },
      recommendations: [
        ...(changed
          ? [
              {
                id: 'workload.roll-back',
                message: `Restore ServiceAccount ${previousAccount} from the previous revision`,
              } as const,
            ]
          : []),
        {
          id: 'reference.create',
          message: `Create ServiceAccount ${account} in ${view.namespace ?? 'its namespace'} with only its original roles`,
        },
      ],
    });
  }),
};

const TOKEN_FILE_MISSING =
  /\/var\/run\/secrets\/kubernetes\.io\/serviceaccount\/(?<file>token|ca\.crt|namespace)\b.{0,80}(?:no such file|not found|does not exist|not exist)|(?:ENOENT|no such file|not found|FileNotFound).{0,120}\/var\/run\/secrets\/kubernetes\.io\/serviceaccount\/(?:token|ca\.crt|namespace)\b/i;

/** Detects applications that fail to read the ServiceAccount token or its related files. */
export const tokenNotMounted: Analyzer & { id: 'workload.token-not-mounted' } = {
  id: 'workload.token-not-mounted',
  title: 'ServiceAccount token is not mounted',
  version: 1,
  failureModes: [64, 65],
  kinds: workloadKinds,
  requiredKinds: ['Pod'],
  recommendations: ['workload.set-volumes', 'workload.roll-back'],
  analyze: forWorkload((cluster, view) => {
    const { automountServiceAccountToken, serviceAccountName } = view.template.spec;
    const match = findLineInUnhealthyPods(cluster, view, 'kubernetes.io/serviceaccount/', TOKEN_FILE_MISSING);
    if (match === undefined) return { is: 'healthy' };
    const isDisabled = automountServiceAccountToken === false;
    const account = typeof serviceAccountName === 'string' ? serviceAccountName : 'default';
    return createFinding(tokenNotMounted, cluster, {
      view,
      container: match.query.container,
      confidence: isDisabled ? 0.95 : 0.88,
      evidence: [
        { from: match.from, message: match.line },
        ...(isDisabled
          ? [
              {
                from: formatObjectRef({ ...view.object, kind: view.kind }),
                message: 'automountServiceAccountToken is false in the pod template',
              },
            ]
          : []),
      ],
      facts: { account },
      recommendations: [
        {
          id: 'workload.set-volumes',
          message: isDisabled
            ? 'Set automountServiceAccountToken to true in the template'
            : `Set automountServiceAccountToken to true in the template to override ServiceAccount ${account}`,
        },
      ],
      pods: view.problems.map(({ pod }) => pod),
    });
  }),
};
