import type { AwsLink } from '../../../contracts/aws/evidence.ts';
import { isLoopback } from '../../../contracts/common/hosts.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { CitedLine } from '../../../contracts/diagnosis/evidence.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { citeObject, toCitedLine } from '../../../views/diagnosis/provenance.ts';
import { type AwsAddress, findAwsAddresses, parseProviderId } from '../../evidence/aws/addresses.ts';
import { getServicesByName } from '../../evidence/cluster/network/resolve.ts';
import { listWorkloadSummaries, type WorkloadSummary } from '../../evidence/cluster/network/services.ts';
import { findCondition } from '../../evidence/cluster/pods/pod-state.ts';
import { findStages, hasStarted } from '../../evidence/cluster/workloads/stages.ts';
import { toTarget } from '../../evidence/finding.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { detectErrorProducts } from '../../evidence/graph/data-stores.ts';
import { findDependencyPath } from '../../evidence/graph/dependency-path.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { dependencyErrorKinds, findDependencyErrors } from '../../evidence/graph/errors.ts';
import { listTemplateSettings } from '../../evidence/graph/template-settings.ts';
import type { LogSignalKind } from '../../evidence/logs/signal.ts';
import { createClusterState } from '../../evidence/state/cluster-state.ts';
import { asRecord, parseNodes } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { showsNewFailure } from '../graph/cluster-condition.ts';
import { findHostingNodes } from '../scope.ts';

/** A link to an AWS resource that has not been read yet. */
export type Lead = Omit<AwsLink, 'resource'> & {
  address: AwsAddress;
  /** The port that `error` names. */
  port?: number | undefined;
};

const maxLeads = 50;
const maxNodeGroups = 3;

/**
 * Lists the AWS resources that failing workloads and nodes depend on, and then those on the path of the alerting object.
 * Addresses come from settings, ExternalName Services and logged errors. Secrets are never read.
 *
 * @param alerting - The name of the workload, Service or node that the alert is about.
 */
export function listLeads(
  record: ClusterStateRecord,
  namespace: string | undefined,
  alerting: string | undefined,
): Lead[] {
  const cluster = createClusterState(record);
  const namespaces = [namespace, ...(record.calledNamespaces ?? [])];
  const workloads = namespaces.flatMap((name) => listWorkloadSummaries(cluster, name));
  const starts = [...workloads.map(({ object }) => object), ...(getServicesByName(cluster, namespace)?.values() ?? [])];
  const path = findDependencyPath(
    cluster,
    starts.filter(({ metadata }) => metadata.name === alerting),
  );
  // Parsing the logs of every workload is the costly part, and most clusters never name AWS.
  const isLogged = record.reads.some(({ result }) => result.is === 'text' && result.text.includes('amazonaws.com'));
  const leads = [
    ...workloads
      .flatMap((workload) => listDependencyLeads(cluster, workload, isLogged))
      .filter(({ isFailing, object }) => isFailing || path.has(toTargetKey(object))),
    ...listHostLeads(cluster, workloads, { namespace, alerting }),
  ];
  const rank = ({ error, isFailing }: Lead) => Number(error !== undefined) + Number(isFailing === true);
  return leads.sort((a, b) => rank(b) - rank(a)).slice(0, maxLeads);
}

/** The errors that the state of a server can explain, unlike a wrong password or a missing table. */
const outageKinds: readonly LogSignalKind[] = [
  'connection-refused',
  'connection-lost',
  'timed-out',
  'read-only',
  'too-many-connections',
  'upstream-error',
];

function listDependencyLeads(cluster: ClusterState, workload: WorkloadSummary, isLogged: boolean): Lead[] {
  const { object } = workload;
  const configured = listConfigured(cluster, workload);
  if (configured.length === 0 && !isLogged) return [];
  const result = findDependencyErrors(cluster, object, dependencyErrorKinds);
  const errors = result === undefined || 'is' in result ? [] : [result.primary, ...result.errors];
  const logged = errors.flatMap(({ signal: { from, line, context = '' } }) =>
    findAwsAddresses(`${line} ${context}`).map((address) => ({
      address,
      proof: toCitedLine({ from, message: `an error names ${address.text}` }),
      isFromLog: true as const,
    })),
  );
  const found = [...Map.groupBy([...configured, ...logged], ({ address }) => address.text).values()].flatMap((same) =>
    same.slice(0, 1),
  );
  const staged = findStages(cluster, object);
  const isFailing =
    errors.length > 0 || (staged !== undefined && showsNewFailure(cluster, staged) && hasStarted(staged));
  const [primary] = errors.filter(({ signal }, index) => index === 0 && outageKinds.includes(signal.kind));
  function isAbout({ text }: AwsAddress): boolean {
    if (primary === undefined) return false;
    const { signal, dependency } = primary;
    if (`${dependency.name} ${signal.line} ${signal.context}`.includes(text)) return true;
    // Many drivers log only a private IP address, or none. The type of server then decides, if there is only one.
    if (isLoopback(signal.host ?? '')) return false;
    const products = detectErrorProducts(signal);
    const service = dataStores.find(
      ({ ports, product }) => ports.includes(signal.port ?? 0) || products.some(({ name }) => product.test(name)),
    )?.inHostname;
    const candidates = found.filter(({ address }) => service !== undefined && address.text.includes(service));
    return dependency.scope === 'unknown' && candidates.length === 1 && candidates[0]?.address.text === text;
  }
  return found.map((lead) => ({
    ...lead,
    role: 'dependency',
    object: toTarget(object),
    ...(isFailing && { isFailing }),
    ...(primary &&
      isAbout(lead.address) && {
        error: toCitedLine({ from: primary.signal.from, message: primary.signal.line }),
        port: primary.signal.port,
      }),
  }));
}

const dataStores = [
  { ports: [6379, 11211], product: /redis|memcache/i, inHostname: '.cache.' },
  { ports: [5432, 3306, 1433, 1521], product: /sql|postgres|oracle/i, inHostname: '.rds.' },
];

/** Lists the AWS addresses in the settings of a workload, and in the ExternalName Services that it calls. */
export function listConfigured(cluster: ClusterState, { object, template }: WorkloadSummary) {
  const { namespace } = object.metadata;
  const getConfigMap = (name: string) => {
    const result = cluster.get({ kind: 'ConfigMap', namespace, name });
    return result.is === 'found' ? result.object : undefined;
  };
  const find = (value: unknown, source: KubeObject, location: string): { address: AwsAddress; proof: CitedLine }[] =>
    findAwsAddresses(String(value)).map((address) => ({
      address,
      proof: toCitedLine({ from: citeObject(source), message: `${location} points to ${address.text}` }),
    }));
  return [
    ...listTemplateSettings(template, namespace, getConfigMap)
      .flat()
      .flatMap(({ value, configMap = object, location }) => find(value, configMap, location)),
    ...getDependencyEdges(cluster, object).flatMap(({ destination }) =>
      destination.to === 'service'
        ? find(asRecord(destination.service.spec).externalName, destination.service, 'externalName')
        : [],
    ),
  ];
}

/** Lists the instances of nodes that are not ready and, if pods cannot be scheduled, one instance of each node group. */
function listHostLeads(
  cluster: ClusterState,
  workloads: readonly WorkloadSummary[],
  { namespace, alerting }: Record<'namespace' | 'alerting', string | undefined>,
): Lead[] {
  const listed = cluster.list('Node', undefined);
  const hosts = parseNodes(listed.is === 'found' ? listed.objects : []).valid.flatMap((node) => {
    const address = parseProviderId(asRecord(node.spec).providerID);
    const proof = toCitedLine({ from: citeObject(node), message: `runs on ${address?.ref.name}` });
    return address ? { node, lead: { role: 'host' as const, address, proof } } : [];
  });
  if (hosts.length === 0) return [];
  const used = namespace === undefined ? undefined : findHostingNodes(cluster, namespace);
  const own = hosts.flatMap(({ node, lead }): Lead[] => {
    const isFailing = findCondition(node.status?.conditions, 'Ready')?.status !== 'True';
    const isWanted = (isFailing && used?.has(node.metadata.name) !== false) || node.metadata.name === alerting;
    return isWanted ? [{ ...lead, object: toTarget(node), ...(isFailing && { isFailing }) }] : [];
  });
  const getGroup = ({ node: { metadata } }: (typeof hosts)[number]) =>
    metadata.labels?.['eks.amazonaws.com/nodegroup'] ?? metadata.labels?.['alpha.eksctl.io/nodegroup-name'];
  const samples = [...Map.groupBy(hosts.filter(getGroup), getGroup).values()].flatMap((same) => same.slice(0, 1));
  const unscheduled = workloads.filter(({ object }) => findStages(cluster, object)?.stages.has('scheduling'));
  const forPods = unscheduled.flatMap(({ object }) =>
    samples
      .slice(0, maxNodeGroups)
      .map(({ lead }) => ({ ...lead, object: toTarget(object), isFailing: true as const })),
  );
  return [...own, ...forPods];
}
