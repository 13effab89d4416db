import { analyzeRejection, findAdmissionRejection, toRejectionEvidence } from '../../model/admission/rejections.ts';
import { createFinding } from '../../model/finding.ts';
import type { Analyzer } from '../../model/types.ts';
import { workloadKinds } from '../../model/workloads/kinds.ts';
import { getWorkloadView } from '../../model/workloads/workload-view.ts';

/** Matches the stable part of a violation, such as `maximum memory usage per Container is 512Mi`. */
const LIMIT_RANGE_VIOLATION =
  /((?:minimum|maximum) \S{1,100} usage|\S{1,100} max limit to request ratio) per (Container|Pod|PersistentVolumeClaim) is ([\w.]{1,40})/gi;

/** Detects pods that are rejected by the namespace's LimitRange. */
export const outsideLimitRange: Analyzer & { id: 'workload.outside-limit-range' } = {
  id: 'workload.outside-limit-range',
  title: 'FailedCreate: requests or limits violate a LimitRange',
  version: 1,
  failureModes: [50, 67],
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  recommendations: ['workload.set-resources', 'quota.set-limits'],
  followUpQueries(cluster, candidate) {
    const result = getWorkloadView(cluster, candidate);
    const isRejected = result.is === 'found' && findAdmissionRejection(cluster, result.view, ['out-of-range']);
    return isRejected ? [{ verb: 'list', kind: 'LimitRange', namespace: candidate.metadata.namespace }] : [];
  },
  analyze: analyzeRejection(['out-of-range'], (cluster, view, rejection) => {
    const bounds = [...rejection.error.detail.matchAll(LIMIT_RANGE_VIOLATION)].map(
      ([, constraint = '', scope = '', value = '']) => `${constraint} per ${scope} ${value.replace(/\.$/, '')}`,
    );
    return createFinding(outsideLimitRange, cluster, {
      view,
      confidence: 0.95,
      evidence: [toRejectionEvidence(rejection)],
      facts: { bounds: [...new Set(bounds.map((bound) => bound.toLowerCase()))].sort() },
      recommendations: [
        {
          id: 'workload.set-resources',
          message:
            bounds.length > 0
              ? `Set requests and limits within the LimitRange: ${bounds.join(', ')}`
              : "Set an explicit limit for each request: the namespace's default limit is lower than the request",
        },
        { id: 'quota.set-limits', message: 'Or widen the LimitRange if it should not restrict this workload' },
      ],
    });
  }),
};

const COMPUTE_RESOURCE = /\b(?:(?:requests|limits)\.)?(?:cpu|memory|ephemeral-storage)\b/g;

/** Detects pods that are rejected because they omit a request or limit that a quota tracks. */
export const resourcesRequired: Analyzer & { id: 'workload.resources-required' } = {
  id: 'workload.resources-required',
  title: 'FailedCreate: ResourceQuota requires requests or limits',
  version: 1,
  failureModes: [50, 63],
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  recommendations: ['workload.set-resources', 'quota.set-limits'],
  analyze: analyzeRejection(['resources-required'], (cluster, view, rejection) => {
    const { name: quota = '', detail } = rejection.error;
    const resources = [...new Set(detail.match(COMPUTE_RESOURCE) ?? [])].sort();
    return createFinding(resourcesRequired, cluster, {
      view,
      confidence: 0.95,
      evidence: [toRejectionEvidence(rejection)],
      facts: { quota, resources },
      recommendations: [
        {
          id: 'workload.set-resources',
          message: `Set ${resources.join(', ') || 'requests and limits'} on every container, as required by quota ${quota}`,
        },
        { id: 'quota.set-limits', message: 'Or add a LimitRange with defaults to the namespace' },
      ],
    });
  }),
};
