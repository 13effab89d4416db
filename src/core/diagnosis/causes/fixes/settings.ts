import type { Container, Service } from '../../../../contracts/kubernetes/core.ts';
import { isEvidentTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { parseAddresses } from '../../../evidence/cluster/network/address.ts';
import { resolveAddress } from '../../../evidence/cluster/network/resolve.ts';
import { type DependencyEdge, getDependencyEdges } from '../../../evidence/graph/edges.ts';
import { splitSettingName } from '../../../evidence/graph/setting-addresses.ts';
import { hasPlaceholder } from '../../../platform/common/redaction.ts';
import { askFor, type Fix, type FixContext, type FixValues, findOnly } from '../fix.ts';
import { wasEditedAfter } from './changed-side.ts';
import { listNames, onWorkload, type WorkloadContext } from './workloads.ts';

/** Where a wrong address is configured. */
type AddressFacts = { location: string; host: string };
/** Returns the host to use, given the configured address. */
type FindHost<F> = (context: WorkloadContext<F>, edge: DependencyEdge) => string | undefined;

/** Corrects the host or port of a dependency in an environment variable. */
export const correctVariableAddress = <F extends AddressFacts>(findHost: FindHost<F>): Fix<F> => ({
  action: 'workload.set-env',
  derive: onWorkload((context) =>
    context.facts.location.startsWith('env ') ? proposeAddress(context, findHost) : undefined,
  ),
});

/** Corrects the host or port of a dependency in an argument. */
export const correctArgumentAddress = <F extends AddressFacts>(findHost: FindHost<F>): Fix<F> => ({
  action: 'workload.set-command',
  derive: onWorkload((context) => (context.facts.location === 'args' ? proposeAddress(context, findHost) : undefined)),
});

function proposeAddress<F extends AddressFacts>(
  context: WorkloadContext<F>,
  findHost: FindHost<F>,
): FixValues | undefined {
  const { cluster, workload, facts, container, previous } = context;
  const edge = getDependencyEdges(cluster, workload.object).find(
    ({ location, address }) => location === facts.location && address.host === facts.host,
  );
  if (edge === undefined) return undefined;
  const { host, port, portSetting, isDefaultPort } = edge.address;
  const at = (name: string) => ({ container: container.name, ...(edge.location !== 'args' && { name }) });
  const before = getValue(previous, edge.name);
  if (
    before !== undefined &&
    !hasPlaceholder(before) &&
    isServed(context, before) &&
    before !== getValue(container, edge.name)
  )
    return {
      params: { ...at(edge.name), value: before },
      source: 'history',
      reason: 'The last healthy revision used this address, and its Service exists.',
    };
  const written = port === undefined || isDefaultPort || portSetting !== undefined ? host : `${host}:${port}`;
  const input = { name: 'value', description: `The address to use instead of ${written}` };
  const ask = askFor({ ...at(edge.name), replace: written }, input);
  // An address that has worked is not misspelled: its Service was changed or deleted.
  if (hasOtherSideChanged(context, edge)) return { ...ask, reason: `${written} has not changed, but its Service has.` };
  const intended = findHost(context, edge);
  const destination =
    intended === undefined
      ? undefined
      : resolveAddress(cluster, { ...edge.address, host: intended }, context.namespace);
  if (intended === undefined || destination?.to !== 'service') return ask;
  if (intended !== host && !isMisspelled(edge, destination.service))
    return { ...ask, inputs: [{ ...input, suggestions: [written.replace(host, intended)] }] };
  const source = intended === host ? 'linked' : 'typo';
  const reason = `Service ${destination.service.metadata.name} serves this address.`;
  if (destination.port !== 'not served')
    return { params: { ...at(edge.name), replace: host, value: intended }, source, reason };
  const ports = destination.service.spec.ports ?? [];
  const served = (
    ports.find(({ targetPort }) => targetPort === port) ??
    findOnly(ports.filter(({ name }) => !/metrics|admin/.test(name ?? '')))
  )?.port;
  if (portSetting === undefined)
    return served === undefined
      ? ask
      : { params: { ...at(edge.name), replace: written, value: `${intended}:${served}` }, source: 'linked', reason };
  return served === undefined || intended !== host
    ? undefined
    : { params: { ...at(portSetting), replace: String(port), value: String(served) }, source: 'linked', reason };
}

/** Whether an address misspells a Service. One with another name, or in another namespace, may hold other data. */
export function isMisspelled({ destination }: DependencyEdge, { metadata }: Service): boolean {
  const matches = (written = '', intended = '') => written === intended || isEvidentTypo(written, intended);
  return (
    destination.to === 'missing' &&
    matches(destination.name, metadata.name) &&
    matches(destination.namespace, metadata.namespace)
  );
}

function hasOtherSideChanged(
  { cluster, workload, container, previous }: WorkloadContext,
  edge: DependencyEdge,
): boolean {
  if (edge.destination.to === 'service' && wasEditedAfter(cluster, edge.destination.service, workload.object))
    return true;
  const read = (item: Container) => [
    item.command,
    item.args,
    ...[edge.name, edge.address.portSetting ?? ''].map((name) => getValue(item, name)),
  ];
  return previous !== undefined && JSON.stringify(read(previous)) === JSON.stringify(read(container));
}

/** Returns the literal value of an environment variable. */
export const getValue = (container: Container | undefined, name: string): string | undefined =>
  container?.env?.findLast((item) => item.name === name)?.value;

/** Whether an address leads to a port that a Service exposes. */
function isServed({ cluster, namespace }: WorkloadContext, value: string): boolean {
  const destination = resolveAddress(cluster, parseAddresses(value)[0] ?? { text: value, host: value }, namespace);
  return destination.to === 'service' && destination.port !== 'not served';
}

/** Returns the host of an address. */
const toHost = (value: string): string => parseAddresses(value)[0]?.host ?? value;

/** Whether a setting such as `CART_SERVICE_ADDR` is named after a Service such as `cart` or `cartservice`. */
function isNamedAfter(setting: string, service: string): boolean {
  const toStem = (words: string[]) => words.join('').replace(/(?:service|svc)$/, '');
  return toStem(splitSettingName(setting).slice(0, -1)) === toStem(splitSettingName(service));
}

/** Replaces a host with the suggested one, the Service that the setting is named after, or the host without its domain. */
export function findIntendedHost(
  context: WorkloadContext<AddressFacts & { suggested: string | undefined }>,
  { name, address }: DependencyEdge,
): string | undefined {
  const { suggested } = context.facts;
  if (suggested !== undefined) return toHost(suggested);
  const services = listNames(context, 'Service').filter((service) => service !== context.analysis.object.name);
  return (
    findOnly(services.filter((service) => isNamedAfter(name, service))) ??
    services.find((service) => address.host.startsWith(`${service}.`))
  );
}

/** Asks for the command line of a container. */
export const askForCommand: Fix = {
  action: 'workload.set-command',
  derive: onWorkload(({ container: { name } }) =>
    askFor({ container: name }, { name: 'value', description: `The full command line of container ${name}` }),
  ),
};

/** For an address whose host is right and whose port is wrong. */
export const keepHost = ({ facts }: FixContext<{ host: string }>): string => facts.host;
