// Finds the resources that a function or a service calls, from its variables and its errors.

import type { AwsDescription, AwsEvent, AwsEvidence, AwsMetric, AwsSettings } from '../../../contracts/aws/evidence.ts';
import { metricSource, namingDimensions } from '../../../contracts/aws/resource-types/cloudwatch.ts';
import { awsResourceTypes } from '../../../contracts/aws/resource-types/registry.ts';
import { type AwsRef, type AwsState, awsKinds } from '../../../contracts/aws/resources.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import {
  findAwsAddresses,
  findAwsArns,
  getResourceName,
  isInLocation,
  isPlainName,
} from '../../evidence/aws/addresses.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import type { AwsReader } from '../../platform/ports/aws.ts';
import { toMetricSource } from './locate/other-metrics.ts';
import { findMetricResource } from './locate/search.ts';
import { attempt } from './reads.ts';

/** A resource to read. If it was found by a `host`, that must be one of its endpoints. */
export interface Call {
  ref: AwsRef;
  host?: string | undefined;
  /** One of its series, if it was found among those that CloudWatch lists. */
  metric?: AwsMetric;
  isFromLog?: true | undefined;
}

const maxCalls = 6;

/** Whether a hostname is an endpoint of a resource. Those of a proxy or a domain are a separate read, and its failure is a gap. */
export function isAtHost(state: AwsState, host: string | undefined): boolean {
  const endpoints = 'endpoints' in state ? state.endpoints : undefined;
  return host === undefined || (endpoints?.includes(host) ?? [awsKinds.databaseProxy, 'Other'].includes(state.kind));
}

/** Returns the name by which clients know a resource. That of a source of metrics is the value of its dimension. */
export const getOwnName = ({ kind, name }: AwsRef): string =>
  kind === metricSource.kind ? name.slice(name.indexOf('=') + 1) : name;

/** Lists the resources that are known by their metrics, each with one of its series. */
async function listMeasured(account: AwsReader, evidence: AwsEvidence): Promise<Call[]> {
  const lists = Object.entries(namingDimensions).map(async ([namespace, dimension]) => {
    const series = (await attempt(evidence, `list of ${namespace}`, account.listMetrics({ namespace }))) ?? [];
    return [...new Map(series.map((item) => [item.dimensions[dimension], item]))].flatMap(([value, item]) => {
      const metric = { ...item, dimensions: { [dimension]: value ?? '' } };
      return value ? { ref: findMetricResource(metric) ?? toMetricSource(metric).ref, metric } : [];
    });
  });
  return (await Promise.all(lists)).flat();
}

const listWords = (texts: readonly string[]) => new Set(texts.flatMap((text) => text.slice(0, 4000).split(/[^\w-]+/)));

/** Lists the resources that the values of settings name by their address or, for those in `named`, by their name. */
export function listCalls(values: readonly string[], named: readonly AwsRef[], location: Resource): Call[] {
  const names = values.map((value) => getResourceName(value, location));
  return [
    ...values.flatMap((value) => parseCalls(value, location)),
    ...named.filter((ref) => names.includes(getOwnName(ref))).map((ref) => ({ ref })),
  ];
}

/**
 * Creates the search for one collection. The resources that are called by name are listed at most once.
 *
 * @param seen - The labels of the resources in the collection. Calls to those are not left out for the limit.
 */
export function createCallFinder(account: AwsReader, evidence: AwsEvidence, seen: ReadonlySet<string>) {
  let named: Promise<AwsRef[]> | undefined;
  let measured: Promise<Call[]> | undefined;
  async function listNamed(): Promise<AwsRef[]> {
    const lists = awsResourceTypes
      .filter(({ isCalledByName }) => isCalledByName)
      .map(({ kind }) => attempt(evidence, `list of ${kind}`, account.list(kind)));
    return (await Promise.all(lists)).flatMap((list) => list?.refs ?? []);
  }
  return async ({ settings, mounts = [] }: AwsDescription, errors: readonly AwsEvent[]): Promise<Call[]> => {
    const values = listVariableValues(settings);
    if (values.some((value) => isPlainName(getResourceName(value, evidence.subject)))) named ??= listNamed();
    if (values.length + mounts.length + errors.length > 0) measured ??= listMeasured(account, evidence);
    const others = (await measured) ?? [];
    const select = (words: Set<string>) => others.filter(({ ref }) => words.has(getOwnName(ref)));
    const messages = errors.map(({ message }) => message);
    // No setting or error names a NAT gateway, but connections time out when it has no ports left.
    const timesOut = messages.some((message) => /timed? ?out/i.test(message));
    const logged = [
      ...messages.flatMap((message) => parseCalls(message, evidence.subject)),
      ...select(listWords(messages)),
      ...others.filter(({ ref }) => timesOut && ref.namespace === 'AWS/NATGateway'),
    ];
    const calls = [
      ...listCalls(values, (await named) ?? [], evidence.subject),
      ...select(listWords([...values, ...mounts])),
      ...logged.map((call) => ({ ...call, isFromLog: true as const })),
    ];
    return [...Map.groupBy(calls, ({ ref }) => formatAwsRef(ref)).values()]
      .flatMap((same) => same.slice(0, 1))
      .filter(({ ref }, index) => index < maxCalls || seen.has(formatAwsRef(ref)));
  };
}

function listVariableValues(settings: AwsSettings | undefined): string[] {
  const containers = [settings, settings?.containers].flat();
  const variables = containers.flatMap((container) => asRecord(container).env ?? []);
  return variables.map((variable) => asRecord(variable).value).filter((value) => typeof value === 'string');
}

/** Lists the resources of one account and Region whose hostname, URL or ARN is in a text. */
function parseCalls(text: string, location: Resource): Call[] {
  return [...findAwsAddresses(text), ...findAwsArns(text)]
    .filter((address) => isInLocation(address, location))
    .flatMap(({ ref, text: host, account }) => (ref ? { ref, host: account ? undefined : host } : []));
}
