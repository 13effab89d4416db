import type { Derivation } from '../../../actions/action.ts';
import { listKnown } from '../../../actions/edit.ts';
import { splitAtToken } from '../../../actions/objects/configuration.ts';
import { asRecord } from '../../../model/cluster-state/parse.ts';
import { findSimilarName } from '../../../model/configuration/nearest-name.ts';
import { type DependencyEdge, listConfigMapCallers } from '../../../model/dependencies/edges.ts';
import type { Address } from '../../../model/network/address.ts';
import { resolveAddress } from '../../../model/network/resolve.ts';
import { askText, defineFix, findSubject, findSubjectView, isServing, pickOnly, toSibling } from './define.ts';

const correctAddress = defineFix(
  ['address.service-not-found', 'address.port-not-served'],
  'configuration.set-value',
  (context) => {
    const { cluster, analysis } = context;
    const { location, host, port, suggested } = analysis.facts;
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
    if (destination?.to !== 'service' || destination.port === 'not served' || !isServing(cluster, destination.service))
      return {
        params: place,
        inputs: [askText('value', `The text to use instead of ${place.replace}`)],
        reason: 'No running Service is a clear replacement.',
      };
    return {
      params: { ...place, value: rewriteAddress(place.replace, address, corrected) },
      reason: `Service ${destination.service.metadata.name} is running and serves the new address.`,
    };
  },
);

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

const addMissingKey = defineFix(['pod.reference-missing'], 'configuration.set-value', ({ analysis }) => {
  const { kind, name, key } = analysis.facts;
  if (kind !== 'ConfigMap' || key === undefined) return undefined;
  return {
    target: toSibling(analysis, kind, String(name)),
    params: { key },
    inputs: [askText('value', `The value of ${key}. Do not enter a secret`)],
    reason: `The pods require key ${key} of ConfigMap ${name}.`,
  };
});

const replaceDnsUpstream = defineFix(['cluster-dns.upstream-unreachable'], 'configuration.set-value', (context) => {
  const replace = String(context.analysis.facts.server);
  const entries = Object.entries(asRecord(findSubject(context)?.data));
  const [key] = pickOnly(entries.filter(([, text]) => splitAtToken(String(text), replace).length > 1)) ?? [];
  if (key === undefined) return undefined;
  return {
    params: { key, replace },
    inputs: [askText('value', 'The address of a reachable DNS server')],
    reason: `${replace} does not answer.`,
  };
});

const recreateServiceAccount = defineFix(['workload.service-account-missing'], 'service-account.create', (context) => {
  const view = findSubjectView(context);
  const name = String(context.analysis.facts.account);
  if (view === undefined) return undefined;
  const hasUsedIt = [...view.pods, ...view.olderPods].some(({ spec }) => spec.serviceAccountName === name);
  const hadAnother = [...view.olderPods, ...view.earlier.map(({ template }) => template)].some(
    ({ spec }) => spec.serviceAccountName !== name,
  );
  const accounts = listKnown(context.cluster, 'ServiceAccount', view.namespace).map(({ metadata }) => metadata.name);
  // After a change or a typo, the reference is wrong, and a new account would lack the workload's permissions.
  if (!hasUsedIt && (hadAnother || findSimilarName(name, accounts) !== undefined)) return undefined;
  return {
    target: toSibling(context.analysis, 'ServiceAccount', name),
    params: {},
    reason: hasUsedIt
      ? 'Existing pods use this account, so it was deleted.'
      : 'The evidence shows no other account for this workload.',
  };
});

/** Derives fixes to the ConfigMaps and ServiceAccounts that workloads use. */
export const configurationDerivations: readonly Derivation[] = [
  correctAddress,
  addMissingKey,
  replaceDnsUpstream,
  recreateServiceAccount,
];
