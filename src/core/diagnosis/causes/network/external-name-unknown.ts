import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { correctTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { getServicesByName, listVisibleServices, resolveAddress } from '../../../evidence/cluster/network/resolve.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { findServiceCallers } from '../../../evidence/graph/inferred-edges.ts';
import { defineCause } from '../cause.ts';
import { askText } from '../fix.ts';
import { isServing } from '../fixes/objects.ts';
import { named } from '../wording.ts';
import { forService } from './service-helpers.ts';

/** Detects an ExternalName Service that points to a nonexistent Service. Names outside the cluster are not checked. */
export const externalNameUnknown = defineCause({
  id: 'service.external-name-unknown',
  title: 'ExternalName points to a Service that does not exist',
  summary: 'points to a Service that does not exist',
  describe: ({ externalName }) => ({ summary: named`points to ${externalName}, which does not exist` }),
  kinds: ['Service'],
  requiredKinds: ['Service'],
  facts: { externalName: z.string() },
  recommendations: ['configuration.set-value', 'reference.create'],
  detect: forService((cluster, service) => {
    const { externalName } = service.spec as { externalName?: unknown };
    if (service.spec.type !== 'ExternalName' || typeof externalName !== 'string') return { is: 'healthy' };
    const host = externalName.toLowerCase().replace(/\.$/, '');
    // Search domains do not apply to a CNAME target, so only fully qualified names refer to a Service.
    if (!host.includes('.svc.')) return { is: 'healthy' };
    const destination = resolveAddress(cluster, { text: host, host }, service.metadata.namespace);
    if (destination.to !== 'missing') return { is: 'healthy' };
    const similar = correctTypo(destination.name, [
      ...(getServicesByName(cluster, destination.namespace)?.keys() ?? []),
    ]);
    const isCalled = findServiceCallers(cluster, service).length > 0;
    return createFinding({
      view: service,
      confidence: isCalled ? 'confirmed' : 'likely',
      evidence: [
        {
          from: citeObject(service),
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
  fixes: [
    {
      action: 'service.set-external-name',
      derive: ({ facts, cluster }) => {
        const [name = '', namespace = '', ...domain] = facts.externalName.split('.');
        const services = listVisibleServices(cluster).filter(
          (service) => service.spec.type !== 'ExternalName' && isServing(cluster, service),
        );
        const similar = correctTypo(
          name,
          services.filter(({ metadata }) => metadata.namespace === namespace).map(({ metadata }) => metadata.name),
        );
        if (similar === undefined)
          return {
            params: {},
            inputs: [askText('externalName', 'The DNS name to point to')],
            reason: `No Service in ${namespace} has a similar name.`,
          };
        return {
          params: { externalName: [similar, namespace, ...domain].join('.') },
          source: 'typo',
          reason: `${similar} is the only Service with a nearly identical name.`,
        };
      },
    },
  ],
});
