import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { normalizeWorkload } from '../../../evidence/cluster/workloads/normalize.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import { parseServices } from '../../../evidence/state/parse.ts';
import { defineCause } from '../cause.ts';
import { scaleUp } from '../fixes/rollouts.ts';
import { listApiServerBackends } from './backends.ts';

/** Detects a workload that is scaled to zero although the API server depends on its Service. */
export const apiBackendScaledToZero = defineCause({
  id: 'workload.api-backend-scaled-to-zero',
  title: 'Admission webhook or aggregated API backend is scaled to zero',
  summary: 'is scaled to zero although the API server sends it requests',
  kinds: ['Deployment', 'StatefulSet'],
  requiredKinds: ['Service', 'ValidatingWebhookConfiguration', 'MutatingWebhookConfiguration', 'APIService'],
  facts: { service: z.string() },
  recommendations: ['workload.scale'],
  detect(cluster, candidate) {
    const parsed = normalizeWorkload(candidate);
    if ('reason' in parsed || parsed.value.spec.replicas !== 0) return { is: 'healthy' };
    const listed = cluster.list('Service', candidate.metadata.namespace);
    if (listed.is === 'unknown') return { is: 'healthy' };
    const labels = parsed.value.spec.template.metadata?.labels ?? {};
    const services = parseServices(listed.objects).valid.filter(({ spec }) => {
      const selector = Object.entries(spec.selector ?? {});
      return selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
    });
    const backends = listApiServerBackends(cluster).filter(({ service }) =>
      services.some(({ metadata }) => metadata.name === service.name && metadata.namespace === service.namespace),
    );
    const [first] = backends;
    if (first === undefined) return { is: 'healthy' };
    return createFinding({
      view: candidate,
      confidence: 'confirmed',
      evidence: [
        { from: citeObject(candidate), message: 'has 0 replicas' },
        ...backends.slice(0, 3).map(({ source, service }) => ({
          from: citeObject(source),
          message: `routes API server requests to Service ${service.namespace}/${service.name}, which has no other pods`,
        })),
      ],
      facts: { service: first.service.name },
      recommendations: [
        { id: 'workload.scale', message: `Scale ${candidate.metadata.name} back to its previous replica count` },
      ],
      affects: backends.map(({ source }) => toTarget(source)),
    });
  },
  faultyFields: ['replicas'],
  fixes: [scaleUp],
});
