import * as z from 'zod';
import { createFinding, formatObjectRef, toTarget } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';
import { listMeshRoutingErrors } from './mesh.ts';
import { forService } from './service-helpers.ts';

/** A few errors are normal while a new Service propagates to the sidecars. */
const minOccurrences = 3;

/** Detects a Service that sidecar proxies repeatedly fail to route to. */
export const meshRouteInvalid = defineCause({
  id: 'service.mesh-route-invalid',
  title: 'Service mesh routes to a host, port or subset that does not exist',
  summary: 'has a mesh route to a host, port or subset that does not exist',
  kinds: ['Service'],
  requiredKinds: ['Service', 'Pod'],
  facts: { subset: z.string().optional() },
  recommendations: ['configuration.set-value'],
  detect: forService((cluster, service) => {
    const errors = listMeshRoutingErrors(cluster).filter(
      (error) => error.count >= minOccurrences && formatObjectRef(error.service) === formatObjectRef(service),
    );
    const [first] = errors;
    if (first === undefined) return { is: 'healthy' };
    const { name } = service.metadata;
    const { subset } = first;
    return createFinding({
      view: service,
      confidence: 'confirmed',
      evidence: errors.slice(0, 3).map(({ line }) => line),
      facts: subset === undefined ? {} : { subset },
      affects: errors.map(({ caller }) => toTarget(caller)),
      recommendations: [
        {
          id: 'configuration.set-value',
          message:
            subset === undefined
              ? `Correct the host, port and subset in the VirtualService and DestinationRule for ${name}`
              : `Match the labels of subset ${subset} of ${name} to its pods (DestinationRule), or stop routing to it (VirtualService)`,
        },
      ],
    });
  }),
});
