import { type Instant, toMillis } from '../../../../contracts/common/time.ts';
import type { PrometheusApi } from '../api.ts';
import { assertOneCluster } from '../clusters.ts';
import { parseCompleteResponse } from '../response.ts';
import { lookbackSeconds } from './count.ts';
import { buildSampleQuery, findRequestMetrics, reporterLabel, reporters } from './discovery.ts';

const samplesPerMetric = 3;

/**
 * Implements `locateRequestMetrics`. A metric without a status cannot show a failure. The namespaces of Kubernetes and of
 * Prometheus are left out, because their servers count requests even where no service does.
 */
export async function locateRequestMetrics(api: PrometheusApi, at: Instant): Promise<string[]> {
  const queries = reporters.map((reporter) =>
    buildSampleQuery(reporter, {
      scope: `${reporter.namespaceLabel}!="",${reporter.receiver.label}!=""`,
      seconds: lookbackSeconds,
      count: samplesPerMetric,
      by: [reporter.namespaceLabel],
    }),
  );
  const readLabels = async (query: string) =>
    parseCompleteResponse(await api('query', { query, time: `${toMillis(at) / 1000}` })).map(({ metric }) => metric);
  const [samples, servers] = await Promise.all([
    readLabels(queries.join(' or ')),
    readLabels('count by (namespace) (prometheus_build_info)'),
  ]);
  assertOneCluster(samples);
  const byNamespace = Map.groupBy(samples, (labels) => {
    const reporter = reporters[Number(labels[reporterLabel])];
    return reporter && labels[reporter.namespaceLabel];
  });
  for (const { namespace } of [{ namespace: 'kube-system' }, ...servers]) byNamespace.delete(namespace);
  return [...byNamespace].flatMap(([namespace, own]) =>
    namespace && findRequestMetrics(own).some(({ statusLabels }) => statusLabels.length > 0) ? namespace : [],
  );
}
