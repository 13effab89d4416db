import type { Container } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity, quantityToNumber } from '../../../../contracts/kubernetes/quantity.ts';
import { listKnown } from '../../../actions/edit.ts';
import { listAllContainers } from '../../../actions/workloads/workload.ts';
import { hasPlaceholder } from '../../../common/redaction.ts';
import { classifyName } from '../../../common/secrets/names.ts';
import { asRecord } from '../../../model/cluster-state/parse.ts';
import { getVariableNames } from '../../../model/configuration/environment.ts';
import { findSimilarName } from '../../../model/configuration/nearest-name.ts';
import { listConfigReferences } from '../../../model/configuration/references.ts';
import { type DependencyEdge, getDependencyEdges } from '../../../model/dependencies/edges.ts';
import { splitSettingName } from '../../../model/dependencies/setting-addresses.ts';
import { parseAddresses } from '../../../model/network/address.ts';
import { resolveAddress } from '../../../model/network/resolve.ts';
import {
  askFor,
  asText,
  defineFixes,
  type Fix,
  findOnly,
  getEvidenceText,
  listNames,
  listReadyNeighbors,
  type WorkloadContext,
} from './define.ts';

const addressCauses = ['address.service-not-found', 'address.port-not-served'];

/** Corrects the host or port of a dependency in an environment variable. */
export const correctAddress = defineFixes('workload.set-env', addressCauses, (context) =>
  String(context.facts.location).startsWith('env ') ? [proposeAddress(context)] : [],
);

const correctArgument = defineFixes('workload.set-command', addressCauses, (context) =>
  context.facts.location === 'args' ? [proposeAddress(context)] : [],
);

function proposeAddress(context: WorkloadContext): Fix | undefined {
  const { cluster, workload, facts, container, cause, previous } = context;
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
      reason: 'The last healthy revision used this address, and its Service exists.',
    };
  const written = port === undefined || isDefaultPort || portSetting !== undefined ? host : `${host}:${port}`;
  const ask = askFor(
    { ...at(edge.name), replace: written },
    { name: 'value', description: `The address to use instead of ${written}` },
  );
  const intended = cause === 'address.port-not-served' ? host : findIntendedHost(context, edge);
  const destination =
    intended === undefined
      ? undefined
      : resolveAddress(cluster, { ...edge.address, host: intended }, context.namespace);
  if (intended === undefined || destination?.to !== 'service') return ask;
  const reason = `Service ${destination.service.metadata.name} serves this address.`;
  if (destination.port !== 'not served')
    return { params: { ...at(edge.name), replace: host, value: intended }, reason };
  const ports = destination.service.spec.ports ?? [];
  const served = (
    ports.find(({ targetPort }) => targetPort === port) ??
    findOnly(ports.filter(({ name }) => !/metrics|admin/.test(name ?? '')))
  )?.port;
  if (portSetting === undefined)
    return served === undefined
      ? ask
      : { params: { ...at(edge.name), replace: written, value: `${intended}:${served}` }, reason };
  return served === undefined || intended !== host
    ? undefined
    : { params: { ...at(portSetting), replace: String(port), value: String(served) }, reason };
}

const getValue = (container: Container | undefined, name: string): string | undefined =>
  container?.env?.findLast((item) => item.name === name)?.value;

function isServed({ cluster, namespace }: WorkloadContext, value: string): boolean {
  const destination = resolveAddress(cluster, parseAddresses(value)[0] ?? { text: value, host: value }, namespace);
  return destination.to === 'service' && destination.port !== 'not served';
}

const toHost = (value: string): string => parseAddresses(value)[0]?.host ?? value;

/** Whether a setting such as `CART_SERVICE_ADDR` is named after a Service such as `cart` or `cartservice`. */
function isNamedAfter(setting: string, service: string): boolean {
  const toStem = (words: string[]) => words.join('').replace(/(?:service|svc)$/, '');
  return toStem(splitSettingName(setting).slice(0, -1)) === toStem(splitSettingName(service));
}

/** Uses the diagnosis, then the Service that the setting is named after, then the same name without its domain. */
function findIntendedHost(context: WorkloadContext, { name, address }: DependencyEdge): string | undefined {
  const suggested = asText(context.facts.suggested);
  if (suggested !== undefined) return toHost(suggested);
  const services = listNames(context, 'Service').filter((service) => service !== context.analysis.object.name);
  return (
    findOnly(services.filter((service) => isNamedAfter(name, service))) ??
    services.find((service) => address.host.startsWith(`${service}.`))
  );
}

const correctListenAddress = defineFixes(
  'workload.set-env',
  ['pod.listen-address-mismatch'],
  ({ container, facts }) => {
    const isLoopback = facts.actualPort === facts.expectedPort;
    const pattern = isLoopback
      ? new RegExp(`(?:127\\.0\\.0\\.1|localhost)(?=$|:${facts.actualPort}$)`)
      : new RegExp(`(?<=^|:)${facts.actualPort}$`);
    const matching = (container.env ?? []).filter(({ value }) => pattern.test(value ?? ''));
    const own = matching.filter(({ name }) =>
      /LISTEN|BIND|^(?:(?:HTTP|APP|SERVER|GRPC)_)?(?:PORT|HOST|ADDR(?:ESS)?)$|^ASPNETCORE_/i.test(name),
    );
    const variable = findOnly(own.length > 0 || isLoopback ? own : matching);
    if (variable?.value === undefined) return [];
    const value = variable.value.replace(pattern, isLoopback ? '0.0.0.0' : String(facts.expectedPort));
    return [
      {
        params: { container: container.name, name: variable.name, value },
        reason: `Probes and clients connect to port ${facts.expectedPort} of the pod IP.`,
      },
    ];
  },
);

const addVariable = defineFixes('workload.set-env', ['pod.variable-missing'], (context) => {
  const { container, facts, previous } = context;
  const name = String(facts.variable);
  // A credential belongs in a Secret, not in a plan or its audit log.
  if (classifyName(name) === 'secret') return [];
  const params = { container: container.name, name };
  const toFix = (value: string | undefined, reason: string) =>
    value && !hasPlaceholder(value) ? { params: { ...params, value }, reason } : undefined;
  const misspelled = findSimilarName(name, [...getVariableNames(container)]);
  const used = listReadyNeighbors(context)
    .flatMap(listAllContainers)
    .flatMap((other) => getValue(other, name) ?? []);
  const address = findOnly(used.filter((value) => isNamedAfter(name, toHost(value)) && isServed(context, value)));
  const suggestions = [...new Set([getValue(container, misspelled ?? '') ?? [], used].flat())].filter(
    (value) => !hasPlaceholder(value),
  );
  return [
    toFix(getValue(previous, name), 'The last healthy revision had this value.') ??
      toFix(address, 'Ready pods in the namespace use this Service for the same variable.') ??
      askFor(params, {
        name: 'value',
        description: `The value of ${name}. Do not enter a credential`,
        suggestions: suggestions.slice(0, 5),
      }),
  ];
});

const askForCommand = defineFixes(
  'workload.set-command',
  ['pod.command-not-found', 'pod.flag-unknown', 'pod.process-exits'],
  ({ container: { name } }) => [
    askFor({ container: name }, { name: 'value', description: `The full command line of container ${name}` }),
  ],
);

const correctReference = defineFixes('workload.set-reference', ['pod.reference-missing'], (context) => {
  const { kind, name, key } = context.facts;
  if ((kind !== 'ConfigMap' && kind !== 'Secret') || typeof name !== 'string') return [];
  // Secrets are never read, but those that ready pods use must exist.
  const existing: { name: string; key?: string }[] = listReadyNeighbors(context)
    .flatMap(listConfigReferences)
    .filter((item) => item.kind === kind);
  for (const { metadata, data } of kind === 'ConfigMap' ? listKnown(context.cluster, kind, context.namespace) : [])
    existing.push(...Object.keys(asRecord(data)).map((item) => ({ name: metadata.name, key: item })));
  const listKeys = (object: string) => existing.flatMap((item) => (item.name === object ? (item.key ?? []) : []));
  const to = findSimilarName(asText(key) ?? name, [
    ...new Set(key === undefined ? existing.map((item) => item.name) : listKeys(name)),
  ]);
  if (to === undefined) return [];
  const needed = listConfigReferences(context.template).flatMap((item) =>
    item.kind === kind && item.name === name ? (item.key ?? []) : [],
  );
  if (key === undefined && !needed.every((item) => listKeys(to).includes(item))) return [];
  return [
    {
      params: { kind, name, ...(key !== undefined && { key }), to },
      reason: `${to} is the only near-identical name that exists.`,
    },
  ];
});

/** The maximum heap of a JVM or of Node.js. Without a unit, Node.js uses mebibytes. */
const HEAP_OPTION = /(-Xmx(?=\d+[mg])|--max[-_]old[-_]space[-_]size=)(\d{1,6})([mg]?)\b/gi;
/** The rest of the memory limit is left for stacks, code and buffers. */
const MAX_HEAP_SHARE = 0.75;

const raiseHeap = defineFixes('workload.set-env', ['pod.heap-exhausted'], (context) => {
  const { container } = context;
  // Errors about metaspace, threads or direct buffers are not about the heap.
  if (!/Java heap space|GC overhead limit|JavaScript heap/.test(getEvidenceText(context))) return [];
  const [match, other] = JSON.stringify([container.env, container.command, container.args]).matchAll(HEAP_OPTION);
  if (match === undefined || other !== undefined) return [];
  const [option, flag, size, unit = ''] = match;
  const variable = container.env?.find(({ value }) => value?.includes(option));
  const doubledMib = 2 * Number(size) * (unit.toLowerCase() === 'g' ? 1024 : 1);
  const limitMib = quantityToNumber(parseQuantity(container.resources?.limits?.memory) ?? 0n) / 2 ** 20;
  if (variable === undefined || doubledMib > limitMib * MAX_HEAP_SHARE) return [];
  return [
    {
      params: {
        container: container.name,
        name: variable.name,
        replace: option,
        value: `${flag}${2 * Number(size)}${unit}`,
      },
      reason: 'Twice the heap fits in the memory limit. If the application leaks memory, this only buys time.',
    },
  ];
});

/** Fixes for variables, arguments and references to configuration. */
export const settingDerivations = [
  correctArgument,
  correctListenAddress,
  addVariable,
  raiseHeap,
  askForCommand,
  correctReference,
];
