import * as z from 'zod';
import { type Pod, Service } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { readObject } from '../../../actions/objects/define.ts';
import {
  getServiceSelector,
  listSelectedWorkloads,
  type WorkloadSummary,
} from '../../../evidence/cluster/network/services.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { findServiceCallers } from '../../../evidence/graph/inferred-edges.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { getStableLabels } from '../fixes/objects.ts';
import { listPorts, mayServe, selectWorkloads } from '../fixes/services.ts';
import { named } from '../wording.ts';
import { forService, isApplicationPort, listDeclaredPorts } from './service-helpers.ts';

/** Ignores tags and digests so that versions of one application compare equal. */
const listImageRepositories = ({ template }: WorkloadSummary): string[] =>
  template.spec.containers.map((container) =>
    (container.image ?? '').replace(/@.{0,200}$/, '').replace(/:[\w.-]{1,128}$/, ''),
  );

const servesPort = ({ template }: WorkloadSummary, service: Service): boolean => {
  const declared = listDeclaredPorts({ spec: template.spec } as Pod);
  return (service.spec.ports ?? []).some((port) => {
    const target = port.targetPort ?? port.port;
    return declared.some((candidate) => candidate.name === target || candidate.number === Number(target));
  });
};

/** Finds a selected workload that runs a different application and exposes none of the Service's target ports. */
function findUnrelatedWorkload(
  cluster: ClusterState,
  service: Service,
): { intended: WorkloadSummary; unrelated: WorkloadSummary } | undefined {
  const selected = listSelectedWorkloads(cluster, service).filter(
    (workload) => workload.hasReplicas && !['Job', 'CronJob'].includes(workload.object.kind),
  );
  const intended = selected.find((workload) => servesPort(workload, service));
  // A named target port excludes pods that do not declare it.
  const hasNumericTarget = (service.spec.ports ?? []).some((port) =>
    Number.isInteger(Number(port.targetPort ?? port.port)),
  );
  if (intended === undefined || !hasNumericTarget) return undefined;
  const unrelated = selected.find(
    (workload) =>
      !servesPort(workload, service) &&
      // If it declares no ports, require the Service name to identify the intended workload.
      (listDeclaredPorts({ spec: workload.template.spec } as Pod).length > 0 ||
        intended.object.metadata.name === service.metadata.name) &&
      !listImageRepositories(workload).some((image) => listImageRepositories(intended).includes(image)),
  );
  return unrelated === undefined ? undefined : { intended, unrelated };
}

/** Detects a Service that sends part of its traffic to an unrelated application. */
export const selectorTooBroad = defineCause({
  id: 'service.selector-too-broad',
  title: 'Service selector also matches an unrelated workload',
  summary: 'also sends traffic to the pods of an unrelated workload',
  describe: ({ unrelated }) => ({
    title: named`The selector also matches ${unrelated}`,
    summary: named`also sends traffic to the pods of ${unrelated}`,
  }),
  kinds: ['Service'],
  requiredKinds: ['Pod', 'Service', 'Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'],
  facts: { intended: z.string(), unrelated: z.string() },
  recommendations: ['service.set-selector'],
  detect: forService((cluster, service) => {
    // Headless Services are used for discovery and do not balance traffic.
    if (getServiceSelector(service).length === 0 || (service.spec as { clusterIP?: unknown }).clusterIP === 'None')
      return { is: 'healthy' };
    const mixed = findUnrelatedWorkload(cluster, service);
    if (mixed === undefined) return { is: 'healthy' };
    const { intended, unrelated } = mixed;
    const [key, value] =
      Object.entries(intended.labels).find(([item, labelValue]) => unrelated.labels[item] !== labelValue) ?? [];
    const label = key === undefined ? 'a label unique to the intended pods' : `${key}=${value}`;
    return createFinding({
      view: service,
      confidence: findServiceCallers(cluster, service).length > 0 ? 'confirmed' : 'possible',
      evidence: [
        {
          from: citeObject(service),
          message: `selector ${getServiceSelector(service)
            .map((item) => item.join('='))
            .join(',')}`,
        },
        { from: citeObject(intended.object), message: 'exposes the target port' },
        {
          from: citeObject(unrelated.object),
          message: 'is also selected, but runs a different image and exposes none of the target ports',
        },
      ],
      facts: { intended: intended.object.metadata.name, unrelated: unrelated.object.metadata.name },
      recommendations: [
        { id: 'service.set-selector', message: `Add ${label} to the selector of ${service.metadata.name}` },
      ],
    });
  }),
  fixes: [
    {
      action: 'service.set-selector',
      derive: ({ analysis, facts, cluster }) => {
        const service = readObject(cluster, analysis.object, Service);
        if (service === undefined) return undefined;
        const intended = listSelectedWorkloads(cluster, service).filter(
          (workload) =>
            workload.hasReplicas && listPorts(workload).some(isApplicationPort) && mayServe(workload, service),
        );
        const [first] = intended;
        if (first === undefined) return undefined;
        // Every workload that serves the port stays selected, including a canary.
        const selector = Object.entries({ ...getStableLabels(first.object), ...first.labels })
          .filter(
            ([key, value]) => !/version$|chart$/.test(key) && intended.every(({ labels }) => labels[key] === value),
          )
          .map(([key, value]) => ({ ...service.spec.selector, [key]: value }))
          .find((labels) => selectWorkloads(cluster, service, labels).length === intended.length);
        return (
          selector && {
            params: { selector },
            source: 'linked',
            reason: `The added label excludes ${facts.unrelated}, which does not serve the port.`,
          }
        );
      },
    },
  ],
});
