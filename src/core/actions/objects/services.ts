import * as z from 'zod';
import { Service } from '../../../contracts/kubernetes/core.ts';
import type { Action } from '../action.ts';
import {
  defineObjectEdit,
  draftCreation,
  formatPairs,
  ObjectName,
  PodLabels,
  PortNumber,
  PortReference,
  TransportProtocol,
} from './define.ts';

const serviceEdit = { risk: 'high', group: 'routing', kinds: ['Service'], schema: Service } as const;

const setSelector = defineObjectEdit({
  ...serviceEdit,
  id: 'service.set-selector',
  title: 'Update the Service selector',
  params: z.strictObject({ selector: PodLabels }),
  edit({ metadata, spec }, { selector }) {
    spec.selector = selector;
    return {
      title: `Set the selector of Service ${metadata.name} to ${formatPairs(selector)}`,
      solution: 'The Service sends its traffic to the pods with these labels. No pod is restarted.',
    };
  },
});

const setPort = defineObjectEdit({
  ...serviceEdit,
  id: 'service.set-port',
  title: 'Update a Service port',
  params: z.strictObject({
    port: PortNumber,
    newPort: PortNumber.optional(),
    targetPort: PortReference,
    protocol: TransportProtocol.optional(),
  }),
  edit({ metadata, spec }, { port, newPort, ...fields }) {
    const [entry, ...others] = (spec.ports ?? []).filter((candidate) => candidate.port === port);
    if (entry === undefined || others.length > 0)
      return { refused: `Service ${metadata.name} does not have exactly one port ${port}` };
    Object.assign(entry, fields, { port: newPort ?? port });
    if (newPort !== undefined)
      return {
        title: `Change port ${port} of Service ${metadata.name} to ${newPort}`,
        solution: `Port ${port} no longer answers. No pod is restarted.`,
      };
    return {
      title: `Forward port ${port} of Service ${metadata.name} to ${entry.protocol ?? 'TCP'} port ${fields.targetPort}`,
      solution: `Clients keep using port ${port}. No pod is restarted.`,
    };
  },
});

const setTraffic = defineObjectEdit({
  ...serviceEdit,
  id: 'service.set-traffic',
  title: 'Update the Service traffic policy',
  params: z.strictObject({ internalTrafficPolicy: z.enum(['Cluster', 'Local']) }),
  edit({ metadata, spec }, { internalTrafficPolicy }) {
    spec.internalTrafficPolicy = internalTrafficPolicy;
    return {
      title: `Set internalTrafficPolicy of Service ${metadata.name} to ${internalTrafficPolicy}`,
      solution: `Clients reach the pods on ${internalTrafficPolicy === 'Local' ? 'their own' : 'any'} node.`,
    };
  },
});

const setExternalName = defineObjectEdit({
  ...serviceEdit,
  id: 'service.set-external-name',
  title: 'Update the target of an ExternalName Service',
  params: z.strictObject({ externalName: ObjectName }),
  edit({ metadata, spec }, { externalName }) {
    if (spec.type !== 'ExternalName') return { refused: `Service ${metadata.name} is not of type ExternalName` };
    spec.externalName = externalName;
    return {
      title: `Point Service ${metadata.name} to ${externalName}`,
      solution: 'Clients use the new target once their DNS cache expires.',
    };
  },
});

const NewService = z.strictObject({
  selector: PodLabels,
  ports: z
    .array(z.strictObject({ name: ObjectName, port: PortNumber, targetPort: PortNumber, protocol: TransportProtocol }))
    .min(1)
    .max(20),
  headless: z.boolean(),
});

const createService: Action<z.infer<typeof NewService>> = {
  id: 'service.create',
  title: 'Recreate a missing Service',
  risk: 'high',
  group: 'missing-objects',
  rules: [{ kind: 'Service', verbs: ['create'] }],
  reads: [],
  params: NewService,
  build({ selector, ports, headless }, { cluster, target: { namespace, name } }) {
    const summary = {
      title: `Create Service ${name} on port ${ports.map(({ port }) => port).join(', ')}`,
      solution: `The Service selects ${formatPairs(selector)} and is reachable only inside the cluster. Add it to your manifests too.`,
    };
    const spec = { selector, ports, ...(headless && { clusterIP: 'None' }) };
    return draftCreation(cluster, summary, { apiVersion: 'v1', kind: 'Service', metadata: { namespace, name }, spec });
  },
};

/** The actions on Services. */
export const serviceActions: readonly Action[] = [setSelector, setPort, setTraffic, setExternalName, createService];
