import { toMillis } from '../../../contracts/common/time.ts';
import type {
  EvidenceReader,
  MetricsQuery,
  MetricsResult,
  SignalBudget,
} from '../../../core/platform/ports/evidence-sources.ts';
import type { SourceContext } from '../source.ts';
import { applyMatcher, openApi, type PrometheusApi, type PrometheusEndpoint } from './api.ts';
import type { PrometheusConfig } from './config.ts';
import { locateRequestMetrics } from './requests/locate.ts';
import { parsePrometheusResponse } from './response.ts';
import { createPrometheusSignals } from './signals.ts';

const defaultSamples = 120;
const maxSeries = 1000;

/** Opens a Prometheus source for one call. */
export function openPrometheus(config: PrometheusConfig, context: SourceContext): Partial<EvidenceReader> {
  const { url, matcher, tenantId, tenantHeader = 'X-Scope-OrgID', sigv4Region } = config;
  const fetch = sigv4Region === undefined ? context.fetch : context.signFetch('aps', sigv4Region);
  const endpoint: PrometheusEndpoint = {
    url,
    matcher,
    acceptsTimeout: true,
    token: sigv4Region === undefined ? context.readCredential : undefined,
    headers: tenantId === undefined ? {} : { [tenantHeader]: tenantId },
  };
  const open = (budget: SignalBudget) => openApi(endpoint, fetch, budget);
  // The managed service, Mimir and Cortex have no page for queries.
  const hasUi = sigv4Region === undefined && (tenantId === undefined || tenantHeader === 'THANOS-TENANT');
  const uiUrl = config.uiUrl ?? (hasUi ? url : undefined);
  return {
    ...createPrometheusSignals(endpoint, fetch),
    async queryMetrics(request) {
      const query = await applyAllowedNamespaces(request);
      const result = await queryRange(open(query.budget), query);
      if (uiUrl === undefined) return result;
      return { ...result, link: buildLink(uiUrl, { ...query, query: await applyMatcher(query.query, matcher) }) };
    },
    locateRequestMetrics: ({ at, budget }) => locateRequestMetrics(open(budget), at),
    findAlertRule: async ({ alert, budget }) => (await import('./rules.ts')).findAlertRule(open(budget), alert),
  };
}

async function applyAllowedNamespaces({ allowedNamespaces, ...request }: MetricsQuery): Promise<MetricsQuery> {
  if (allowedNamespaces === undefined) return request;
  const { limitSelectors } = await import('./limit-selectors.ts');
  return { ...request, query: limitSelectors(request.query, allowedNamespaces) };
}

/** Runs a query over its range, as it is. */
export async function queryRange(api: PrometheusApi, request: MetricsQuery): Promise<MetricsResult> {
  const { range, namespace, maxWindowSeconds } = request;
  const query = maxWindowSeconds
    ? (await import('./promql.ts')).shortenWindows(request.query, maxWindowSeconds)
    : request.query;
  const [start, end] = [Math.floor(toMillis(range.from) / 1000), Math.floor(toMillis(range.to) / 1000)];
  const step = Math.max(1, Math.ceil(request.stepSeconds ?? (end - start) / defaultSamples));
  const { series, hasInfinity, warning } = parsePrometheusResponse(
    await api('query_range', {
      query: namespace === undefined ? query : limitToNamespace(query, namespace),
      // Samples are counted from the start, and the last must be at the end.
      start: `${end - step * Math.floor((end - start) / step)}`,
      end: `${end}`,
      step: `${step}`,
    }),
  );
  const found = series.filter(({ values }) => values.length > 0);
  const notes = [
    ...(found.length > maxSeries ? [`Only ${maxSeries} of ${found.length} series are included.`] : []),
    ...(hasInfinity ? ['Infinite values, such as from a division by zero, are left out.'] : []),
    ...(warning === undefined ? [] : [`The result may be incomplete: ${warning}`]),
  ];
  return {
    series: found.slice(0, maxSeries).map(({ metric, values }) => ({ labels: metric, values })),
    ...(notes.length > 0 && { truncated: notes.join(' ') }),
  };
}

/** Keeps the series that have this namespace or none. The line break ends a comment in the query. */
const limitToNamespace = (query: string, namespace: string): string =>
  `(${query}\n) and on (namespace) (label_replace(vector(1), "namespace", ${JSON.stringify(namespace)}, "", "") or vector(1))`;

/** Prometheus 3 redirects this path to its new page, and Thanos has it too. */
function buildLink(uiUrl: string, { query, range }: MetricsQuery): string {
  const parameters = new URLSearchParams({
    'g0.expr': query,
    'g0.tab': '0',
    'g0.range_input': `${Math.max(1, Math.ceil((toMillis(range.to) - toMillis(range.from)) / 60_000))}m`,
    'g0.end_input': range.to.slice(0, 19).replace('T', ' '),
  });
  return `${uiUrl.replace(/\/+$/, '')}/graph?${parameters.toString().replaceAll('+', '%20')}`;
}
