import { compileTrustedPattern } from '../../../../text/text.ts';
// Finds the labels that hold the status and the route of a request, and tells what a status means.

/** The labels of one series. */
export type Labels = Readonly<Record<string, string>>;

/** A label that holds the status of a request. */
export interface StatusLabel {
  name: string;
  /** A gRPC status of 0 is a success. An HTTP status of 0 means that there was no response. */
  isGrpc: boolean;
}

const servedStatuses = '[1-3](?:[0-9]{2}|xx)|ok';
/** Source: the OpenTelemetry semantic conventions for HTTP and gRPC, which count none of these as a server's error. */
const rejectedStatuses =
  '4(?:[0-9]{2}|xx)|cancell?ed|invalid_?argument|not_?found|already_?exists|permission_?denied|resource_?exhausted|failed_?precondition|aborted|out_?of_?range|unauthenticated';
const rejectedGrpcNumbers = '[135-9]|1[016]';
const httpStatus = '[1-5](?:[0-9]{2}|xx)';
const grpcStatus = `${rejectedStatuses}|[0-9]|1[0-6]|unknown|deadline_?exceeded|unimplemented|internal|unavailable|data_?loss`;
/** The final words of labels that name a route, from templates to literal paths. */
const routeWords = ['route', 'uri', 'handler', 'view', 'path', 'url'];

const matches = (value: string, pattern: string): boolean => compileTrustedPattern(`^(?:${pattern})$`, 'i').test(value);
const getServedPattern = ({ isGrpc }: StatusLabel): string => (isGrpc ? `${servedStatuses}|0` : servedStatuses);
const getRejectedPattern = ({ isGrpc }: StatusLabel): string =>
  isGrpc ? `${rejectedStatuses}|${rejectedGrpcNumbers}` : rejectedStatuses;

/** Lists the values of each label, by name. */
function listValues(samples: readonly Labels[]): [name: string, values: string[]][] {
  const names = [...new Set(samples.flatMap(Object.keys))].filter((name) => /^[a-z]\w*$/i.test(name)).sort();
  return names.map((name) => [name, samples.flatMap((labels) => labels[name] || [])]);
}

/** Finds the labels that hold a status in the series of one metric. A proxy has one for HTTP and one for gRPC. */
export function findStatusLabels(metric: string, samples: readonly Labels[]): StatusLabel[] {
  const labels = listValues(samples).map(([name, values]) => ({ name, values, isGrpc: /rpc/.test(metric + name) }));
  const named = labels.filter(({ name, values, isGrpc }) => {
    const isStatus = (value: string) => matches(value, `${httpStatus}|ok${isGrpc ? `|${grpcStatus}` : ''}`);
    const areStatuses = values.some(isStatus) && values.every((value) => isStatus(value) || /^(?:0|\D+)$/.test(value));
    return areStatuses && /(?:status|code)(?:_?class)?$/i.test(name);
  });
  // A port or a build can have three digits too, so a label with another name must also have the usual success.
  const unnamed = labels.filter(
    ({ values }) =>
      values.every((value) => matches(value, httpStatus)) && values.some((value) => matches(value, '200|2xx')),
  );
  const found = named.length > 0 || unnamed.length > 1 ? named : unnamed;
  return found.map(({ name, isGrpc }) => ({ name, isGrpc }));
}

/** Finds the label that holds the route in the series of one metric, or the two that name a gRPC method. */
export function findRouteLabels(samples: readonly Labels[]): string[] {
  const labels = listValues(samples);
  const names = labels.map(([name]) => name);
  const method = [/rpc_service$/, /rpc_method$/].flatMap((pattern) => names.find((name) => pattern.test(name)) ?? []);
  if (method.length > 0) return method;
  const named = routeWords.flatMap((word) => names.filter((name) => name.split('_').at(-1) === word));
  const paths = labels.filter(([, values]) => values.some((value) => value.startsWith('/'))).map(([name]) => name);
  return [...named, ...paths].slice(0, 1);
}

/**
 * Tells what the statuses of a series mean. A request is `rejected` for a fault of its client. A status that is not
 * known is a failure, and a series without any status says nothing.
 */
export function classifyStatus(
  labels: Labels,
  statusLabels: readonly StatusLabel[],
): 'served' | 'rejected' | 'failed' | undefined {
  const results = statusLabels.map((label) => {
    const value = labels[label.name];
    if (!value) return undefined;
    if (matches(value, getServedPattern(label))) return 'served';
    return matches(value, getRejectedPattern(label)) ? 'rejected' : 'failed';
  });
  return (['failed', 'rejected', 'served'] as const).find((result) => results.includes(result));
}

/** Returns the PromQL matcher for the series that have not failed by this label. */
export const matchUnfailed = (label: StatusLabel): string =>
  `${label.name}=~"(?i)|${getServedPattern(label)}|${getRejectedPattern(label)}"`;
