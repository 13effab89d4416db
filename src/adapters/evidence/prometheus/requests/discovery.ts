// Finds the metrics that count a server's requests among the series that exist.
import { clusterLabels } from '../clusters.ts';
import { findRouteLabels, findStatusLabels, type Labels, type StatusLabel } from './statuses.ts';

/** What reports a workload's requests: its own process, or a proxy in front of it. */
export interface Reporter {
  /** The PromQL matchers for the names of its metrics. */
  names: string;
  /** The matchers for the series that count received requests. */
  matchers?: string;
  namespaceLabel: string;
  /** The label that names the receiver of a request, and what it names. */
  receiver: { label: string; is: 'pod' | 'workload' | 'service' };
}

const pod = { namespaceLabel: 'namespace', receiver: { label: 'pod', is: 'pod' } } as const;
const serverNames = '(.+_)?(requests?|responses?|(http|g?rpc)_server)(_.+)?_(count|total|bucket)';
/** These count calls to other servers, only a part of the requests, or something other than requests. */
const otherNames =
  '(.+_)?(client|outbound|outgoing|upstream|istio|promhttp|active|bytes|size|errors?|fail[a-z]+|exceptions?)_.+';

/** The reporters of requests. A library needs no entry, because its series have the labels of its pod. */
export const reporters: readonly Reporter[] = [
  { names: `__name__=~"${serverNames}",__name__!~"${otherNames}"`, ...pod },
  {
    names: '__name__=~"istio_(requests_total|request_duration_milliseconds_(count|bucket))"',
    matchers: 'reporter="destination"',
    namespaceLabel: 'destination_workload_namespace',
    receiver: { label: 'destination_workload', is: 'workload' },
  },
  // Linkerd's proxy also counts the kubelet's probes, and the requests to its own admin port.
  {
    names: '__name__=~"response_(total|latency_ms_bucket)"',
    matchers: 'direction="inbound",route_name!="probe",target_port!="4191"',
    ...pod,
  },
  // Prometheus renames the labels of ingress-nginx unless its scrape job sets `honor_labels`.
  ...['', 'exported_'].map(
    (prefix): Reporter => ({
      names: '__name__=~"nginx_ingress_controller_request_duration_seconds_(count|bucket)"',
      namespaceLabel: `${prefix}namespace`,
      receiver: { label: `${prefix}service`, is: 'service' },
    }),
  ),
];

/** A metric that counts requests. */
export interface RequestMetric {
  reporter: Reporter;
  name: string;
  /** Without one, the metric cannot show a failure. */
  statusLabels: StatusLabel[];
  routeLabels: string[];
  /** The name of the `_bucket` series for the durations of the same requests. */
  histogram?: string | undefined;
}

/** Added to each sample, to tell which of the `reporters` it is from. */
export const reporterLabel = 'mendgate_reporter';

/** Builds a query for the busiest series of each of a reporter's metrics, in each cluster. */
export function buildSampleQuery(
  reporter: Reporter,
  options: { scope: string; seconds: number; count: number; by?: string[]; relabel?: (query: string) => string },
): string {
  const { scope, seconds, count, by = [], relabel = (query) => query } = options;
  const series = `last_over_time(${toSelector(reporter, '', reporter.names, scope, 'le=~"|.Inf"')}[${seconds}s])`;
  const busiest = `topk by (${['__name__', ...clusterLabels, ...by].join(',')}) (${count}, ${relabel(series)})`;
  return `label_replace(${busiest}, "${reporterLabel}", "${reporters.indexOf(reporter)}", "", "")`;
}

/** Returns a selector for a reporter's series. */
export const toSelector = ({ matchers }: Reporter, name: string, ...others: string[]): string =>
  `${name}{${[matchers ?? [], others].flat().join(',')}}`;

/** Returns the seconds in one unit of a histogram. The old OpenTelemetry conventions have milliseconds, named or not. */
export const getUnitSeconds = (histogram: string): number =>
  /milliseconds|_ms_|server_duration_bucket/.test(histogram) ? 0.001 : 1;

/** Finds the request metrics in the samples of one workload. Of those that say the same, it keeps the most detailed. */
export function findRequestMetrics(samples: readonly Labels[]): RequestMetric[] {
  return reporters.flatMap((reporter, index) => {
    const own = samples.filter(
      (labels) => labels[reporterLabel] === `${index}` && /^[a-z]\w*$/i.test(labels.__name__ ?? ''),
    );
    const protocols = Map.groupBy(own, ({ __name__ = '' }) => __name__.includes('rpc'));
    return [...protocols.values()].flatMap((group) => selectMostDetailed(listMetrics(reporter, group)));
  });
}

function listMetrics(reporter: Reporter, samples: readonly Labels[]): RequestMetric[] {
  const byName = Map.groupBy(samples, ({ __name__ = '' }) => __name__);
  const all = [...byName.keys()].sort().map((name) => {
    const series = byName.get(name) ?? [];
    return { reporter, name, statusLabels: findStatusLabels(name, series), routeLabels: findRouteLabels(series) };
  });
  const histograms = all.filter(({ name }) => /(?:duration|latency|seconds).*_bucket$/.test(name));
  // A name such as `stripe_requests_total` does not say who serves the requests. A server has routes.
  const isServer = ({ name, routeLabels }: RequestMetric) =>
    reporter !== reporters[0] || /http|rpc/.test(name) || routeLabels.length > 0;
  return all
    .filter((metric) => !metric.name.endsWith('_bucket') && isServer(metric))
    .map((metric) => {
      const fitting = histograms.filter(({ routeLabels }) => `${routeLabels}` === `${metric.routeLabels}`);
      const own = fitting.find(({ name }) => name === metric.name.replace(/_count$/, '_bucket'));
      return { ...metric, histogram: (own ?? fitting[0])?.name };
    });
}

/** Libraries export one request in several metrics, such as with and without its route. */
function selectMostDetailed(metrics: readonly RequestMetric[]): RequestMetric[] {
  const getDetail = ({ statusLabels, routeLabels }: RequestMetric) =>
    2 * Math.sign(statusLabels.length) + Math.sign(routeLabels.length);
  const most = Math.max(...metrics.map(getDetail));
  const detailed = metrics.filter((metric) => getDetail(metric) === most);
  const alike = Map.groupBy(detailed, ({ statusLabels, routeLabels }) => JSON.stringify([statusLabels, routeLabels]));
  return [...alike.values()].flatMap((group) => group.slice(0, 1));
}
