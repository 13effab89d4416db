// Which of a workload's dependencies an error is about.

import { isLoopback } from '../../../contracts/common/hosts.ts';
import { findDnsServiceForWorkload, findDnsSettingsProblem } from '../../evidence/cluster/network/dns.ts';
import { selectsWorkload } from '../../evidence/cluster/network/services.ts';
import { toNameStem } from '../../evidence/graph/attribution.ts';
import { detectEdgeProducts, detectErrorProducts } from '../../evidence/graph/data-stores.ts';
import { isEncrypted, isExternalHost } from '../../evidence/graph/dependency.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { getLoggedEdges } from '../../evidence/graph/inferred-edges.ts';
import { getMessage, hasGatewayStatus, hasKind, isServerFault, isTimeout } from '../../evidence/logs/error-kinds.ts';
import type { LogPattern } from '../../evidence/logs/pattern.ts';
import { isDependencySignal } from '../../evidence/logs/resolved.ts';
import { isThrown } from '../../evidence/logs/severity.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { hasWord } from '../changes/field-weight.ts';
import { type Callee, isCertainlyFailing, isReported } from './component.ts';
import type { Workload } from './workload.ts';

type WorkloadCallee = Callee<Workload>;

const requestPath = /\b(?:GET|HEAD|POST|PUT|PATCH|DELETE) \/\S*/g;

/** Finds the dependency that an error is about. A failed lookup never reached the host that it names. */
export function findCallee(cluster: ClusterState, caller: Workload, error: LogPattern): WorkloadCallee | undefined {
  const named = findNamedCallee(cluster, caller, error);
  if (!hasKind(error, 'lookup-failed')) return named;
  // A headless Service without ready pods has no records, so its lookup can end with any error.
  return findFaultyResolver(cluster, caller) ?? (named?.component?.isUnready ? named : named && omitServer(named));
}

const omitServer = ({ address }: WorkloadCallee): WorkloadCallee => ({ address, products: [] });

/** Finds the DNS server of the cluster, if a workload uses it and it shows a fault. */
function findFaultyResolver(cluster: ClusterState, { view, dependencies }: Workload): WorkloadCallee | undefined {
  if (findDnsSettingsProblem(cluster, view)?.shortNamesOnly === false) return undefined;
  const component = dependencies.find(
    (item) => findDnsServiceForWorkload(cluster, item.object) && (isReported(item) || isCertainlyFailing(item)),
  );
  return component && { address: { text: component.view.name, host: component.view.name }, component, products: [] };
}

/** Finds the dependency that an error names by its address, its client library or its setting, or the only one that fits. */
function findNamedCallee(cluster: ClusterState, caller: Workload, error: LogPattern): WorkloadCallee | undefined {
  const callees = listCallees(cluster, caller);
  const [message, whole] = [getMessage(error), error.entry.texts.join('\n')];
  const products = detectErrorProducts({ line: message, context: whole });
  const mentions = (word: string, text = message) => word !== '' && hasWord(text.toLowerCase(), word);
  const byAddress = (callee: WorkloadCallee) => listAddresses(callee).some((address) => mentions(address));
  const byPort = ({ address, component }: WorkloadCallee) =>
    !component && error.matches.some(({ port }) => port !== undefined && port === address.port);
  const byProduct = (callee: WorkloadCallee) => callee.products.some((product) => products.includes(product));
  // Any error can quote the path of a request, such as `/api/orders`. Only for a failed call does it show who was called.
  const textWithNames = isFailedCall(error) ? message : message.replace(requestPath, '');
  const byName = ({ address, component }: WorkloadCallee) =>
    component !== undefined && mentions(address.host.split('.')[0] ?? '', textWithNames);
  const bySetting = ({ edge }: WorkloadCallee) =>
    edge !== undefined &&
    edge.name !== '' &&
    (mentions(toNameStem(edge.name), textWithNames) || hasWord(whole, edge.name));
  const named = [byAddress, byPort, byProduct, byName, bySetting]
    .map((test) => pickOnly(callees.filter(test)))
    .find(Boolean);
  if (named !== undefined) return named;
  const { host, port } = error.matches.find((match) => match.host && isExternalHost(match.host)) ?? {};
  if (host !== undefined) return { address: { text: host, host, ...(port !== undefined && { port }) }, products };
  const only = products.length === 0 ? pickOnly(listFitting(callees, error)) : undefined;
  return only && { ...only, isAssumed: true };
}

const isFailedCall = (error: LogPattern): boolean =>
  isServerFault(error) || error.matches.some(({ kind }) => isDependencySignal(kind)) || hasGatewayStatus(error);

/** Lists the dependencies that an error can come from, if it shows a protocol but no data store. */
function listFitting(callees: readonly WorkloadCallee[], error: LogPattern): readonly WorkloadCallee[] {
  if (hasKind(error, 'certificate-refused')) {
    const encrypted = callees.filter(({ address }) => isEncrypted(address));
    // The address of a database does not show whether it uses TLS.
    return encrypted.length > 0 ? encrypted : callees;
  }
  // An HTTP status, or a stack trace without the driver of a data store, shows that the call went to a web server.
  const isWebCall = hasKind(error, 'upstream-error') || (isTimeout(error) && isThrown(error.entry));
  return isWebCall ? callees.filter(({ products }) => products.length === 0) : [];
}

function listCallees(cluster: ClusterState, { object, dependencies }: Workload): WorkloadCallee[] {
  return [...getDependencyEdges(cluster, object), ...getLoggedEdges(cluster, object)].flatMap((edge) => {
    const { address, destination } = edge;
    const service = destination.to === 'service' ? destination.service : undefined;
    const component = service && dependencies.find(({ view }) => selectsWorkload(service, view));
    const isOutside =
      service?.spec.type === 'ExternalName' ||
      (destination.to === 'unresolved' && !isLoopback(address.host) && !/^0\.0\.0\.0$|\.svc\b/.test(address.host));
    return component || isOutside ? { address, edge, component, products: detectEdgeProducts(cluster, edge) } : [];
  });
}

const listAddresses = ({ address, edge, component }: WorkloadCallee): string[] =>
  [
    // A short name is also an ordinary word.
    address.host.includes('.') ? address.host : `${address.host}:${address.port}`,
    edge?.destination.to === 'service' ? edge.destination.service.spec.clusterIP : undefined,
    ...(component?.view.pods.map(({ status }) => status?.podIP) ?? []),
  ].filter((name) => typeof name === 'string');

/** Returns the first of several addresses of one server. */
const pickOnly = (callees: readonly WorkloadCallee[]): WorkloadCallee | undefined =>
  new Set(callees.map(({ address, component }) => component ?? address.host)).size === 1 ? callees[0] : undefined;
