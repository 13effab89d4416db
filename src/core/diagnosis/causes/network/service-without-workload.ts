import * as z from 'zod';
import type { Service } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listRoutesToService } from '../../../evidence/cluster/network/routes.ts';
import {
  countEndpoints,
  getServiceSelector,
  isMultiClusterService,
} from '../../../evidence/cluster/network/services.ts';
import { createFinding } from '../../../evidence/finding.ts';
import {
  areCallersUnaffected,
  buildCallerLogQueries,
  findCallerErrors,
} from '../../../evidence/graph/caller-errors.ts';
import { toCallerTargets } from '../../../evidence/graph/edges.ts';
import { describeCallers, findServiceCallers } from '../../../evidence/graph/inferred-edges.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { findClosestWorkload, hasMatchingWorkload, isOperatorManaged } from './selector-matches-nothing.ts';
import { forService, parseService } from './service-helpers.ts';

/** A Service without a selector needs EndpointSlices that someone else maintains. The API server maintains its own. */
const lacksBackends = (cluster: ClusterState, service: Service): boolean =>
  getServiceSelector(service).length > 0
    ? !hasMatchingWorkload(cluster, service)
    : service.spec.type !== 'ExternalName' &&
      service.metadata.name !== 'kubernetes' &&
      cluster.list('EndpointSlice', service.metadata.namespace).is === 'found' &&
      !countEndpoints(cluster, service);

/** Detects a Service whose workload or selector was removed. Reported only if the Service still has callers or routes. */
export const serviceWithoutWorkload = defineCause({
  id: 'service.no-workload',
  title: 'Service is in use but has no backing workload',
  summary: 'has clients, but no workload behind it',
  kinds: ['Service'],
  requiredKinds: ['Pod', 'Service', 'EndpointSlice', 'Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'],
  facts: { selector: z.record(z.string(), z.string()) },
  recommendations: ['reference.create', 'escalate'],
  followUpQueries(cluster, candidate) {
    const service = parseService(candidate);
    if (service === undefined || !lacksBackends(cluster, service)) return [];
    return buildCallerLogQueries(cluster, findServiceCallers(cluster, service));
  },
  detect: forService((cluster, service) => {
    const selector = getServiceSelector(service);
    if (
      !lacksBackends(cluster, service) ||
      (selector.length > 0 && findClosestWorkload(cluster, service) !== undefined)
    )
      return { is: 'healthy' };
    const callers = findServiceCallers(cluster, service);
    const routes = listRoutesToService(cluster, service);
    const errors = findCallerErrors(cluster, callers);
    if (
      errors.length === 0 &&
      (isOperatorManaged(service) || isMultiClusterService(service) || callers.length + routes.length === 0)
    )
      return { is: 'healthy' };
    if (errors.length + routes.length === 0 && areCallersUnaffected(cluster, callers)) return { is: 'healthy' };
    const labels = selector.map(([key, value]) => `${key}=${value}`).join(',');
    const { name, namespace = '' } = service.metadata;
    return createFinding({
      view: service,
      confidence: errors.length > 0 ? 'confirmed' : 'likely',
      evidence: [
        {
          from: citeObject(service),
          message: labels
            ? `no pod or workload in the namespace has the labels ${labels}`
            : 'has no selector and no endpoints',
        },
        ...describeCallers(callers),
        ...routes.slice(0, 2).map((route) => ({ from: citeObject(route), message: 'routes requests to the Service' })),
        ...errors,
      ],
      facts: { selector: Object.fromEntries(selector) },
      // Databases that elect a leader maintain the endpoints of the Service with their name.
      causedBy: labels ? undefined : [{ kind: 'StatefulSet', namespace, name }],
      affects: toCallerTargets(callers),
      recommendations: [
        {
          id: 'reference.create',
          message: labels
            ? `Redeploy the workload for ${name} with pod labels ${labels} in namespace ${namespace}`
            : `Give ${name} a selector, or restore its EndpointSlice or the controller that maintains it`,
        },
        { id: 'escalate', message: `If ${name} was removed on purpose, remove its address from its callers` },
      ],
    });
  }),
});
