// Which of a workload's dependencies an error is about.

import { isLoopback } from '../../../contracts/common/hosts.ts';
import type { Address } from '../../evidence/cluster/network/address.ts';
import { selectsWorkload } from '../../evidence/cluster/network/services.ts';
import { toNameStem } from '../../evidence/graph/attribution.ts';
import { detectDataStoreProducts, detectEdgeProducts } from '../../evidence/graph/data-stores.ts';
import { isEncrypted, isExternalHost } from '../../evidence/graph/dependency.ts';
import { type DependencyEdge, getDependencyEdges } from '../../evidence/graph/edges.ts';
import { getLoggedEdges } from '../../evidence/graph/inferred-edges.ts';
import type { DominantError } from '../../evidence/logs/dominant-errors.ts';
import { isDependencySignal } from '../../evidence/logs/resolved.ts';
import type { LogSignalKind } from '../../evidence/logs/signal.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { hasWord } from '../changes/field-weight.ts';
import type { Component } from './components.ts';

/** What a failed call went to. */
export interface Callee {
  address: Address;
  /** Absent if the address is only known from the error. */
  edge?: DependencyEdge;
  /** Absent if it is outside the cluster. */
  component?: Component | undefined;
  /** Set if the error names nothing, and no other dependency fits it. */
  isAssumed?: true;
}

/** Finds the dependency that an error names by its address, its client library or its setting, or the only one that fits. */
export function findCallee(cluster: ClusterState, caller: Component, error: DominantError): Callee | undefined {
  const { entry, matches } = error;
  const callees = listCallees(cluster, caller);
  const [message, whole] = [`${entry.texts[0]}\n${entry.exception ?? ''}`.toLowerCase(), entry.texts.join('\n')];
  const products = detectDataStoreProducts(whole);
  const listProducts = ({ edge }: Required<Pick<Callee, 'edge'>>) => detectEdgeProducts(cluster, edge);
  const tests: ((callee: (typeof callees)[number]) => boolean)[] = [
    (callee) => listAddresses(callee).some((name) => hasWord(message, name)),
    ({ address, component }) => !component && matches.some(({ port }) => port !== undefined && port === address.port),
    (callee) => listProducts(callee).some((product) => products.includes(product)),
    ({ edge: { name }, address }) =>
      hasWord(message, address.host.split('.')[0] ?? '') ||
      (name !== '' && (hasWord(message, toNameStem(name)) || hasWord(whole, name))),
  ];
  const named = tests.map((test) => pickOnlyHost(callees.filter(test))).find(Boolean);
  if (named !== undefined) return named;
  const { host, port } = matches.find((match) => match.host && isExternalHost(match.host)) ?? {};
  if (host !== undefined) return { address: { text: host, host, ...(port !== undefined && { port }) } };
  // An HTTP status, or a stack trace without the driver of a data store, shows that the call went to a web server.
  const isWebCall =
    matches.some(({ kind }) => kind === 'upstream-error') || (isWaiting(error) && entry.texts.length > 2);
  const web = callees.filter((callee) => listProducts(callee).length === 0);
  const encrypted = callees.filter(({ address }) => isEncrypted(address));
  // The address of a database does not show whether it uses TLS.
  const fitting = isCertificateError(error) ? (encrypted.length > 0 ? encrypted : callees) : isWebCall ? web : [];
  const only = products.length === 0 ? pickOnlyHost(fitting) : undefined;
  return only && { ...only, isAssumed: true };
}

function listCallees(cluster: ClusterState, { object, dependencies }: Component) {
  return [...getDependencyEdges(cluster, object), ...getLoggedEdges(cluster, object)].flatMap((edge) => {
    const { address, destination } = edge;
    const service = destination.to === 'service' ? destination.service : undefined;
    const component = service && dependencies.find(({ view }) => selectsWorkload(service, view));
    const isOutside =
      service?.spec.type === 'ExternalName' ||
      (destination.to === 'unresolved' && !isLoopback(address.host) && !/^0\.0\.0\.0$|\.svc\b/.test(address.host));
    return component || isOutside ? { address, edge, component } : [];
  });
}

const listAddresses = ({ address, edge, component }: Callee): string[] =>
  [
    // A short name is also an ordinary word.
    address.host.includes('.') ? address.host : `${address.host}:${address.port}`,
    edge?.destination.to === 'service' ? edge.destination.service.spec.clusterIP : undefined,
    ...(component?.view.pods.map(({ status }) => status?.podIP) ?? []),
  ].filter((name) => typeof name === 'string');

const pickOnlyHost = <C extends Callee>(callees: readonly C[]): C | undefined =>
  new Set(callees.map(({ address, component }) => component ?? address.host)).size === 1 ? callees[0] : undefined;

/** Whether an error says that time ran out. */
export const isWaiting = ({ matches, entry }: DominantError): boolean =>
  matches.some(({ kind }) => kind === 'timed-out') || entry.texts.some((text) => /timed? ?out(?![a-z=(])/i.test(text));

/** Whether an error is about a TLS certificate. */
export const isCertificateError = ({ matches }: DominantError): boolean =>
  matches.some(({ kind }) => kind === 'certificate-refused');

/** These say that a request failed, and not why. */
const outcomeKinds: readonly LogSignalKind[] = ['requests-failed', 'crashed'];
/** What a client logs when its server is busy, whatever the reason. */
const busyKinds: readonly LogSignalKind[] = [
  'timed-out',
  'connection-lost',
  'too-many-connections',
  'upstream-error',
  'rate-limited',
];

/** Whether an error is about the container itself, such as its disk or its memory. */
export const isLocal = ({ matches }: DominantError): boolean =>
  matches.some(({ kind }) => !isDependencySignal(kind) && !outcomeKinds.includes(kind));

/** Whether an error states no reason that rules out a busy server. */
export const fitsBusyServer = ({ matches }: DominantError): boolean =>
  matches.every(({ kind }) => busyKinds.includes(kind) || outcomeKinds.includes(kind));
