import * as z from 'zod';
import { type Pod, Service } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { readObject } from '../../../actions/objects/define.ts';
import { correctTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { getServicesByName } from '../../../evidence/cluster/network/resolve.ts';
import { listRoutesToService } from '../../../evidence/cluster/network/routes.ts';
import {
  getServiceSelector,
  listSelectedWorkloads,
  listServicePods,
  matchesServiceSelector,
  type WorkloadSummary,
} from '../../../evidence/cluster/network/services.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { getProbeTarget, probeNames, resolvePort } from '../../../evidence/cluster/probes/container-probes.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { buildCallerLogQueries, findCallerErrors, unreachableKinds } from '../../../evidence/graph/caller-errors.ts';
import { isDataStorePort } from '../../../evidence/graph/data-stores.ts';
import { type Caller, toCallerTargets } from '../../../evidence/graph/edges.ts';
import { findServiceCallers } from '../../../evidence/graph/inferred-edges.ts';
import { findRecentFieldChange } from '../../../evidence/state/recent-changes.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Detected, defineCause } from '../cause.ts';
import { askInteger, type FixContext, pickOnly } from '../fix.ts';
import { getStableLabels } from '../fixes/objects.ts';
import { listDisplacedWorkloads, listPorts, listServicesOf, pickExclusiveSelector } from '../fixes/services.ts';
import { named } from '../wording.ts';
import { findRefusedPort } from './refused-port.ts';
import {
  auxiliaryPortPattern,
  type DeclaredPort,
  formatDeclaredPort,
  forService,
  isApplicationPort,
  listDeclaredPorts,
  mentionsPort,
  parseService,
} from './service-helpers.ts';

type Port = NonNullable<Service['spec']['ports']>[number];
interface Mismatch {
  port: Port;
  target: number | string;
  suggested: DeclaredPort | undefined;
  /** The port number matches but the protocol differs. */
  protocol: boolean;
  /** True for a named port, which must be declared. A numeric port can be open without being declared. */
  isCertain: boolean;
}

const facts = {
  suggestedProtocol: z.string().optional(),
  suggestedPort: z.union([z.string(), z.number()]).optional(),
  port: z.number(),
  targetPort: z.union([z.string(), z.number()]),
};

/** Detects a Service whose `targetPort` or protocol does not match what its pods listen on. */
export const targetPortNotServed = defineCause({
  id: 'service.target-port-not-served',
  title: 'Service targetPort does not match a container port',
  summary: 'sends traffic to a port that its pods do not serve',
  describe: ({ targetPort, port }) => ({
    title: named`The pods do not serve target port ${targetPort}`,
    summary: named`forwards port ${port} to port ${targetPort}, which its pods do not serve`,
  }),
  kinds: ['Service'],
  requiredKinds: ['Pod', 'Service'],
  facts,
  recommendations: ['service.set-port'],
  followUpQueries(cluster, candidate) {
    const service = parseService(candidate);
    const mismatch = service === undefined ? undefined : findMismatch(cluster, service);
    return service === undefined || mismatch === undefined
      ? []
      : buildCallerLogQueries(cluster, findServiceCallers(cluster, service));
  },
  detect: forService((cluster, service) => {
    const callers = findServiceCallers(cluster, service);
    const mismatch = findMismatch(cluster, service);
    if (mismatch === undefined) return analyzeRefusedConnections(cluster, service, callers);
    const { port, target, suggested, protocol, isCertain, pod } = mismatch;
    const errors = findCallerErrors(cluster, filterCallersByPort(callers, port.port), unreachableKinds);
    const change = findRecentFieldChange(cluster, service, 'spec.ports');
    // Port declarations are optional. Without errors or a recent change, require a reliable suggestion that no other
    // Service targets. Otherwise, assume that the Service uses an undeclared port.
    const hasEvidence = errors.length > 0 || (change !== undefined && suggested !== undefined);
    const isCalled = callers.length + listRoutesToService(cluster, service).length > 0;
    // On a multi-port Service, a target equal to the port is probably deliberate.
    const isDeliberate = Number(target) === port.port && (service.spec.ports ?? []).length > 1;
    const isProbedAlternative =
      isCalled &&
      !isDeliberate &&
      suggested !== undefined &&
      isApplicationPort(suggested) &&
      isProbedPort(pod, suggested);
    const isSuggestionReliable =
      suggested !== undefined && (protocol || suggested.number === port.port || isProbedAlternative);
    if (
      !isCertain &&
      !hasEvidence &&
      !(isSuggestionReliable && !isTargetOfOtherService(cluster, service, pod, suggested))
    )
      return { is: 'healthy' };
    const requested = `${target}${(port.protocol ?? 'TCP') === 'TCP' ? '' : `/${port.protocol}`}`;
    const declared = listDeclaredPorts(pod).map(formatDeclaredPort).join(', ') || 'none';
    const evidence: Evidence[] = [
      {
        from: citeObject(service),
        message: `port ${port.port} targets ${protocol ? `${port.protocol ?? 'TCP'} ` : ''}port ${requested} of the pods`,
      },
      { from: citeObject(pod), message: `declared ports: ${declared}` },
      ...(change === undefined ? [] : [change]),
      ...errors,
    ];
    const suggestedPort =
      suggested === undefined
        ? undefined
        : typeof target === 'string'
          ? (suggested.name ?? suggested.number)
          : suggested.number;
    const [displaced] = listDisplacedWorkloads(cluster, service, target);
    const message = protocol
      ? `Set the protocol of port ${port.port} of ${service.metadata.name} to ${suggested?.protocol}, which its pods use on port ${suggested?.number}`
      : `Set targetPort of port ${port.port} of ${service.metadata.name} to ${suggestedPort ?? 'the port its pods listen on'}${suggestedPort === undefined ? '' : ', which its pods expose'}`;
    return createFinding({
      view: service,
      confidence: 'confirmed',
      evidence,
      facts: {
        port: port.port,
        targetPort: target,
        suggestedPort,
        ...(protocol && suggested !== undefined ? { suggestedProtocol: suggested.protocol } : {}),
      },
      affects: toCallerTargets(callers),
      isLatent:
        (service.spec.ports ?? []).length > 1 &&
        !hasEvidence &&
        filterCallersByPort(callers, port.port).length + listRoutesToService(cluster, service).length === 0,
      recommendations: displaced
        ? [
            {
              id: 'service.set-selector',
              message: `Check the selector of ${service.metadata.name}: it does not select ${displaced.object.metadata.name}`,
            },
          ]
        : [
            {
              id: 'service.set-port',
              message,
              params: { port: port.port, ...(suggestedPort === undefined ? {} : { targetPort: suggestedPort }) },
            },
          ],
    });
  }),
  producedBy: ['ports'],
  fixes: [
    {
      action: 'service.set-selector',
      derive: (context) => {
        const workload = pickOnly(findChangedSide(context).displaced);
        const selector = workload?.hasReplicas
          ? pickExclusiveSelector(context.cluster, workload, [getStableLabels(workload.object)])
          : undefined;
        return (
          selector && {
            params: { selector },
            source: 'linked',
            reason: `The selector is wrong, not the port: ${workload?.object.metadata.name} serves port ${context.facts.targetPort} and is not selected.`,
          }
        );
      },
    },
    {
      action: 'service.set-port',
      derive: (context) => {
        const { port, suggestedPort, suggestedProtocol } = context.facts;
        const { displaced, released, isShared } = findChangedSide(context);
        if (displaced.length > 0) return undefined;
        if (suggestedPort === undefined || released !== undefined || isShared || isForOtherTraffic(context))
          return {
            params: { port },
            inputs: [
              {
                ...askInteger('targetPort', 'The port that the pods listen on'),
                suggestions: [suggestedPort ?? []].flat().map(String),
              },
            ],
            reason: 'The evidence does not show that this Service should use another port of these pods.',
          };
        return {
          params: {
            port,
            targetPort: suggestedPort,
            ...(suggestedProtocol !== undefined && { protocol: suggestedProtocol }),
          },
          source: 'linked',
          reason: `The pods serve port ${suggestedPort}.`,
        };
      },
    },
  ],
});

/** Looks for evidence that the selector or the pods are wrong, and the target port is right. */
function findChangedSide(context: FixContext<{ targetPort: number | string }>) {
  const {
    cluster,
    analysis,
    facts: { targetPort },
  } = context;
  const service = readObject(cluster, analysis.object, Service);
  if (service === undefined) return { displaced: [] };
  const selected = listSelectedWorkloads(cluster, service);
  const { name } = service.metadata;
  return {
    displaced: listDisplacedWorkloads(cluster, service, targetPort),
    /** The workload whose last release removed the port. */
    released: selected.find((workload) => {
      const result = getWorkloadView(cluster, workload.object);
      const template = result.is === 'found' ? result.view.earlier[0]?.template : undefined;
      const hasPort = (item: WorkloadSummary) =>
        listPorts(item).some((port) => port.number === targetPort || port.name === targetPort);
      return template !== undefined && hasPort({ ...workload, template }) && !hasPort(workload);
    }),
    /** Whether the pods have a Service of their own, and this one has an unrelated name. */
    isShared: selected.some(
      (workload) =>
        !name.includes(workload.object.metadata.name) &&
        !workload.object.metadata.name.includes(name) &&
        listServicesOf(cluster, workload).length > 1,
    ),
  };
}

/** Whether the suggested port serves something else than the Service's port does: monitoring, or a data store's protocol. */
function isForOtherTraffic({
  cluster,
  analysis,
  facts,
}: FixContext<{ port: number; suggestedPort: string | number | undefined }>): boolean {
  const service = readObject(cluster, analysis.object, Service);
  const port = service?.spec.ports?.find((item) => item.port === facts.port);
  const suggested = (service ? listSelectedWorkloads(cluster, service) : [])
    .flatMap(listPorts)
    .find(({ name, number }) => name === facts.suggestedPort || number === facts.suggestedPort);
  if (port === undefined || suggested === undefined || suggested.number === port.port) return false;
  if (suggested.name !== undefined && suggested.name === port.name) return false;
  const labels = `${service?.metadata.name} ${port.name} ${port.targetPort}`;
  return isDataStorePort(suggested.number)
    ? isDataStorePort(port.port) ||
        webPorts.includes(port.port) ||
        /http|web|grpc/.test(`${port.name} ${port.targetPort}`)
    : auxiliaryPortPattern.test(suggested.name ?? '') && !auxiliaryPortPattern.test(labels);
}
const webPorts = [80, 443, 8000, 8080, 8443];

/** Errors from callers of other ports are not evidence about this port. */
const filterCallersByPort = (callers: readonly Caller[], port: number): Caller[] =>
  callers.filter(({ edge }) => (edge.address.port ?? port) === port);

function analyzeRefusedConnections(
  cluster: ClusterState,
  service: Service,
  callers: readonly Caller[],
): Detected<typeof facts> {
  const refused = findRefusedPort(cluster, service);
  if (refused === undefined) return { is: 'healthy' };
  const { port, target, pod, suggested, refusals } = refused;
  const portFacts = suggested === undefined ? {} : { suggestedPort: suggested.number };
  return createFinding({
    view: service,
    confidence: suggested === undefined ? 'possible' : 'confirmed',
    evidence: [
      { from: citeObject(service), message: `port ${port.port} targets port ${target} of the pods` },
      suggested?.line ?? {
        from: citeObject(pod),
        message: `declares no application port, and its spec does not mention ${target}`,
      },
      ...refusals,
    ],
    facts: { port: port.port, targetPort: target, ...portFacts },
    affects: toCallerTargets(callers),
    recommendations: [
      {
        id: 'service.set-port',
        message: `Set targetPort of port ${port.port} of ${service.metadata.name} to ${suggested === undefined ? 'the port its pods listen on' : `${suggested.number}, where its pods listen`}`,
        params: { port: port.port, ...(suggested === undefined ? {} : { targetPort: suggested.number }) },
      },
    ],
  });
}

function findMismatch(cluster: ClusterState, service: Service): (Mismatch & { pod: Pod }) | undefined {
  if (getServiceSelector(service).length === 0) return undefined;
  const selectedPods = listServicePods(cluster, service);
  const [pod, ...others] = selectedPods.is === 'unknown' ? [] : selectedPods.pods;
  if (pod === undefined) return undefined;
  for (const port of service.spec.ports ?? []) {
    const mismatch = checkPort(service, port, pod);
    // All pods must mismatch, because a rollout may be adding the port.
    if (mismatch !== undefined && others.every((item) => checkPort(service, port, item) !== undefined))
      return { ...mismatch, pod };
  }
  return undefined;
}

function checkPort(service: Service, port: Port, pod: Pod): Mismatch | undefined {
  const target = port.targetPort ?? port.port;
  const protocol = port.protocol ?? 'TCP';
  const declared = listDeclaredPorts(pod);
  const isNamed = typeof target === 'string' && !/^\d{1,5}$/.test(target);
  const matching = declared.filter((candidate) =>
    isNamed ? candidate.name === target : candidate.number === Number(target),
  );
  if (matching.some((candidate) => candidate.protocol === protocol)) return undefined;
  const [other] = matching;
  // DNS servers use TCP and UDP on one port but often declare only one of them.
  const hasBothProtocols = (service.spec.ports ?? []).some(
    (candidate) => candidate !== port && (candidate.targetPort ?? candidate.port) === target,
  );
  if (other !== undefined && !isNamed && hasBothProtocols) return undefined;
  if (other !== undefined) return { port, target, suggested: other, protocol: true, isCertain: isNamed };
  if (!isNamed && (!declared.some(isApplicationPort) || mentionsPort(pod, Number(target)))) return undefined;
  return { port, target, suggested: suggestPort(service, port, declared), protocol: false, isCertain: isNamed };
}

/** Picks the intended port among those not already targeted: by name, by number, or the only one left. */
function suggestPort(service: Service, port: Port, declared: readonly DeclaredPort[]): DeclaredPort | undefined {
  const usedTargets = (service.spec.ports ?? [])
    .filter((candidate) => candidate !== port)
    .map((candidate) => String(candidate.targetPort ?? candidate.port));
  const unused = declared.filter(
    (candidate) =>
      candidate.protocol === (port.protocol ?? 'TCP') &&
      !usedTargets.includes(String(candidate.number)) &&
      !usedTargets.includes(candidate.name ?? ''),
  );
  const names = unused.flatMap((candidate) => candidate.name ?? []);
  const similar = typeof port.targetPort === 'string' ? correctTypo(port.targetPort, names) : undefined;
  return (
    unused.find(
      (candidate) => candidate.name !== undefined && (candidate.name === port.name || candidate.name === similar),
    ) ??
    unused.find((candidate) => candidate.number === port.port) ??
    (unused.length === 1 ? unused[0] : undefined)
  );
}

const isProbedPort = (pod: Pod, suggested: DeclaredPort): boolean =>
  isReady(pod) &&
  pod.spec.containers.some((container) =>
    probeNames.some((probe) => {
      const target = getProbeTarget(container, probe);
      return target !== undefined && resolvePort(container, target.port) === suggested.number;
    }),
  );

const isTargetOfOtherService = (cluster: ClusterState, service: Service, pod: Pod, suggested: DeclaredPort): boolean =>
  [...(getServicesByName(cluster, service.metadata.namespace)?.values() ?? [])].some(
    (other) =>
      other.metadata.name !== service.metadata.name &&
      matchesServiceSelector(other, { labels: pod.metadata.labels ?? {} }) &&
      (other.spec.ports ?? []).some((port) => {
        const target = port.targetPort ?? port.port;
        return target === suggested.number || target === suggested.name;
      }),
  );
