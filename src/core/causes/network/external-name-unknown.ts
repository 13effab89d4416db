import { findSimilarName } from '../../model/configuration/nearest-name.ts';
import { findServiceCallers } from '../../model/dependencies/inferred-edges.ts';
import { createFinding, formatObjectRef } from '../../model/finding.ts';
import { getServicesByName, resolveAddress } from '../../model/network/resolve.ts';
import type { Analyzer } from '../../model/types.ts';
import { forService } from './service-helpers.ts';

/** Detects an ExternalName Service that points to a nonexistent Service. Names outside the cluster are not checked. */
export const externalNameUnknown: Analyzer = {
  id: 'service.external-name-unknown',
  title: 'ExternalName points to a Service that does not exist',
  version: 1,
  failureModes: [110],
  kinds: ['Service'],
  requiredKinds: ['Service'],
  recommendations: ['configuration.set-value', 'reference.create'],
  analyze: forService((cluster, service) => {
    const { externalName } = service.spec as { externalName?: unknown };
    if (service.spec.type !== 'ExternalName' || typeof externalName !== 'string') return { is: 'healthy' };
    const host = externalName.toLowerCase().replace(/\.$/, '');
    // Search domains do not apply to a CNAME target, so only fully qualified names refer to a Service.
    if (!host.includes('.svc.')) return { is: 'healthy' };
    const destination = resolveAddress(cluster, { text: host, host }, service.metadata.namespace);
    if (destination.to !== 'missing') return { is: 'healthy' };
    const similar = findSimilarName(destination.name, [
      ...(getServicesByName(cluster, destination.namespace)?.keys() ?? []),
    ]);
    const isCalled = findServiceCallers(cluster, service).length > 0;
    return createFinding(externalNameUnknown, cluster, {
      view: service,
      confidence: isCalled ? 0.92 : 0.8,
      evidence: [
        {
          from: formatObjectRef(service),
          message: `externalName ${host}: ${destination.missing === 'namespace' ? `namespace ${destination.namespace}` : `Service ${destination.name} in namespace ${destination.namespace}`} does not exist`,
        },
      ],
      facts: { externalName: host },
      recommendations: [
        {
          id: 'configuration.set-value',
          message:
            similar === undefined
              ? `Set externalName of ${service.metadata.name} to an existing Service`
              : `Set externalName of ${service.metadata.name} to ${host.replace(destination.name, similar)}`,
        },
      ],
    });
  }),
};
