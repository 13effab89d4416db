import { splitAtToken } from '../../../actions/objects/configuration.ts';
import type { Address } from '../../../evidence/cluster/network/address.ts';
import { resolveAddress } from '../../../evidence/cluster/network/resolve.ts';
import { type DependencyEdge, listConfigMapCallers } from '../../../evidence/graph/edges.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { askText, type FixContext, type FixValues } from '../fix.ts';
import { wasEditedAfter } from './changed-side.ts';
import { findSubject, isServing } from './objects.ts';
import { isMisspelled } from './settings.ts';

/** Corrects the host or port of a dependency in a ConfigMap. `port` is set if the port is wrong. */
export function correctConfiguredAddress(
  context: FixContext<{ location: string; host: string; suggested: string | number | undefined }>,
  port?: number,
): FixValues | undefined {
  const { cluster, analysis } = context;
  const { location, host, suggested } = context.facts;
  const configMap = analysis.object.kind === 'ConfigMap' ? findSubject(context) : undefined;
  const edge =
    configMap &&
    listConfigMapCallers(cluster, configMap)
      .map((caller) => caller.edge)
      .find(
        ({ address, ...found }) =>
          found.location === location && address.host === host && (port === undefined || address.port === port),
      );
  if (edge === undefined) return undefined;
  const field = port === undefined ? 'host' : 'port';
  const place = locateAddress(edge, field);
  if (place === undefined) return undefined;
  const { address } = edge;
  const corrected =
    field === 'host'
      ? { ...address, host: qualifyHost(String(suggested), address.host) }
      : { ...address, port: Number(suggested) };
  const destination =
    suggested === undefined ? undefined : resolveAddress(cluster, corrected, analysis.object.namespace);
  if (
    destination?.to !== 'service' ||
    destination.port === 'not served' ||
    !isServing(cluster, destination.service) ||
    (port === undefined
      ? !isMisspelled(edge, destination.service)
      : wasEditedAfter(cluster, destination.service, edge.definedIn))
  )
    return {
      params: place,
      inputs: [askText('value', `The text to use instead of ${place.replace}`)],
      reason: 'No running Service is a clear replacement.',
    };
  return {
    params: { ...place, value: rewriteAddress(place.replace, address, corrected) },
    source: port === undefined ? 'typo' : 'linked',
    reason: `Service ${destination.service.metadata.name} is running and serves the new address.`,
  };
}

/** Keeps a fully qualified name qualified, because resolvers such as nginx's ignore search domains. */
function qualifyHost(suggested: string, original: string): string {
  const [, namespace, ...domain] = original.split('.');
  return [suggested, ...(suggested.includes('.') || namespace === undefined ? [] : [namespace]), ...domain].join('.');
}

/** Finds the key and the text to replace. A bare host or port must occur once, since it could also mean something else. */
function locateAddress(
  { address, location, definedIn }: DependencyEdge,
  field: 'host' | 'port',
): { key: string; replace: string } | undefined {
  const data = asRecord(definedIn.data);
  const { portSetting, text } = address;
  const hasPortKey = field === 'port' && portSetting !== undefined && portSetting in data;
  const key = hasPortKey ? portSetting : location.replace(/^key /, '');
  const split = (token: string) => splitAtToken(String(data[key] ?? ''), token);
  // An address without a port also matches the start of the same address with one.
  const [, ...following] = split(text);
  if (text.includes(':') && following.length > 0 && !following.some((rest) => rest.startsWith(':')))
    return { key, replace: text };
  const replace = String(address[field]);
  return !(field === 'port' && address.isDefaultPort) && split(replace).length === 2 ? { key, replace } : undefined;
}

function rewriteAddress(text: string, old: Address, { host, port }: Address): string {
  if (text === String(old.port)) return String(port);
  // The last match is the host, even if the scheme has the same name.
  const start = text.toLowerCase().lastIndexOf(old.host);
  const rest = text.slice(start + old.host.length);
  return `${text.slice(0, start)}${host}${port === old.port ? rest : rest.replace(/^(?::\d+)?/, `:${port}`)}`;
}
