import * as z from 'zod';
import { APIService } from '../../../../contracts/kubernetes/cluster.ts';
import type { KubeObject, Service } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { selectsWorkload } from '../../../evidence/cluster/network/services.ts';
import { ageSeconds, findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { normalizeWorkload } from '../../../evidence/cluster/workloads/normalize.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import { formatCondition } from '../../../evidence/format.ts';
import { createListParser, parseServices } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';

const parseApiServices = createListParser(APIService);
/** Allows for a rollout of the backend. */
const graceSeconds = 60;

/** Detects an aggregated API whose APIService has the condition Available=False. */
export const apiUnavailable = defineCause({
  id: 'api.unavailable',
  title: 'APIService is unavailable',
  summary: 'is unavailable, so requests to that API fail',
  kinds: ['APIService'],
  requiredKinds: ['Service'],
  facts: { reason: z.string() },
  recommendations: ['workload.restart', 'escalate'],
  detect(cluster, candidate) {
    const [api] = parseApiServices([candidate]).valid;
    const available = findCondition(api?.status?.conditions, 'Available');
    if (api === undefined || available?.status !== 'False') return { is: 'healthy' };
    if ((ageSeconds(available.lastTransitionTime, cluster.at) ?? graceSeconds) < graceSeconds) return { is: 'healthy' };
    const { name } = candidate.metadata;
    const service = api.spec?.service;
    const backend = service?.name === undefined ? '' : `${service.namespace ?? ''}/${service.name}`;
    const message = available.message ?? '';
    const isTlsError = /x509|certificate|tls:/i.test(message);
    // Only autoscalers and `kubectl top` use the metrics API.
    const isUnused = api.spec?.group === 'metrics.k8s.io' && !hasAutoscalers(cluster);
    return createFinding({
      view: candidate,
      confidence: isUnused ? 'possible' : 'confirmed',
      evidence: [
        { from: citeObject(candidate), message: formatCondition(available) },
        {
          from: citeObject(candidate),
          message: `is served by Service ${backend}; namespace deletion is blocked while it is unavailable`,
        },
      ],
      facts: { reason: available.reason ?? '' },
      causedBy: backend === '' ? [] : listBackendTargets(cluster, service?.namespace, service?.name ?? ''),
      recommendations: [
        isTlsError
          ? {
              id: 'secret.rotate',
              message: `Renew the serving certificate of ${backend}, or update the caBundle of ${name}`,
            }
          : { id: 'workload.restart', message: `Restore the pods behind Service ${backend}` },
        { id: 'escalate', message: `If the backend was removed on purpose, delete APIService ${name}` },
      ],
    });
  },
});

function hasAutoscalers(cluster: ClusterState): boolean {
  const listResult = cluster.list('HorizontalPodAutoscaler', undefined);
  return listResult.is === 'unknown' || listResult.objects.length > 0;
}

/** Returns the Service and its workloads as possible root causes. */
function listBackendTargets(cluster: ClusterState, namespace: string | undefined, name: string): Target[] {
  const serviceTarget: Target = { kind: 'Service', ...(namespace !== undefined && { namespace }), name };
  const listResult = cluster.list('Service', namespace);
  const service =
    listResult.is === 'found'
      ? parseServices(listResult.objects).valid.find((object) => object.metadata.name === name)
      : undefined;
  if (service === undefined) return [serviceTarget];
  const workloads = longRunningKinds.flatMap((kind) => {
    const result = cluster.list(kind, namespace);
    return result.is === 'unknown' ? [] : result.objects.filter((object) => isBackend(object, service));
  });
  return [serviceTarget, ...workloads.map(toTarget)];
}

function isBackend(workload: KubeObject, service: Service): boolean {
  const parsed = normalizeWorkload(workload);
  const { namespace } = workload.metadata;
  return 'value' in parsed && selectsWorkload(service, { namespace, template: parsed.value.spec.template });
}
