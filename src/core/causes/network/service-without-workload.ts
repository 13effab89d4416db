import * as z from 'zod';
import {
  areCallersUnaffected,
  buildCallerLogQueries,
  findCallerErrors,
} from '../../model/dependencies/caller-errors.ts';
import { toCallerTargets } from '../../model/dependencies/edges.ts';
import { describeCallers, findServiceCallers } from '../../model/dependencies/inferred-edges.ts';
import { createFinding, formatObjectRef } from '../../model/finding.ts';
import { listRoutesToService } from '../../model/network/routes.ts';
import { getServiceSelector, isMultiClusterService } from '../../model/network/services.ts';
import { defineCause } from '../cause.ts';
import { findClosestWorkload, hasMatchingWorkload, isOperatorManaged } from './selector-matches-nothing.ts';
import { forService, parseService } from './service-helpers.ts';

/** Detects a Service whose workload was removed. Reported only if the Service still has callers or routes. */
export const serviceWithoutWorkload = defineCause({
  id: 'service.no-workload',
  title: 'Service is in use but has no backing workload',
  kinds: ['Service'],
  requiredKinds: ['Pod', 'Service', 'Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'],
  facts: { selector: z.record(z.string(), z.string()) },
  recommendations: ['reference.create', 'escalate'],
  followUpQueries(cluster, candidate) {
    const service = parseService(candidate);
    if (service === undefined || getServiceSelector(service).length === 0 || hasMatchingWorkload(cluster, service))
      return [];
    return buildCallerLogQueries(cluster, findServiceCallers(cluster, service));
  },
  detect: forService((cluster, service) => {
    const selector = getServiceSelector(service);
    if (
      selector.length === 0 ||
      hasMatchingWorkload(cluster, service) ||
      findClosestWorkload(cluster, service) !== undefined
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
      confidence: errors.length > 0 ? 0.92 : 0.75,
      evidence: [
        { from: formatObjectRef(service), message: `no pod or workload in the namespace has the labels ${labels}` },
        ...describeCallers(callers),
        ...routes
          .slice(0, 2)
          .map((route) => ({ from: formatObjectRef(route), message: 'routes requests to the Service' })),
        ...errors,
      ],
      facts: { selector: Object.fromEntries(selector) },
      affects: toCallerTargets(callers),
      recommendations: [
        {
          id: 'reference.create',
          message: `Redeploy the workload for ${name} with pod labels ${labels} in namespace ${namespace}`,
        },
        { id: 'escalate', message: `If ${name} was removed on purpose, remove its address from its callers` },
      ],
    });
  }),
});
