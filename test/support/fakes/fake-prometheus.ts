import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

/** A series returned for every query that mentions the metric name. */
export interface FakeSeries {
  metricName: string;
  metric: Record<string, string>;
  value: string;
}
export interface RecordedQuery {
  path: string;
  query: string;
  parameters: URLSearchParams;
  token: string | undefined;
  headers: IncomingMessage['headers'];
}

/** Starts a fake Prometheus query API. `intercept` returns true if it handled a request. */
export async function startFakePrometheus(
  series: readonly FakeSeries[],
  intercept?: (requests: RecordedQuery, response: ServerResponse) => boolean,
): Promise<{ url: string; requests: RecordedQuery[] }> {
  const requests: RecordedQuery[] = [];
  const server = createServer((request: IncomingMessage, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://x');
    const query = searchParams.get('query') ?? '';
    const { headers } = request;
    const recorded = { path: pathname, query, parameters: searchParams, token: headers.authorization, headers };
    requests.push(recorded);
    if (intercept?.(recorded, response)) return;
    const namespacePattern = /namespace=~"([^"]+)"/.exec(query)?.[1] ?? '.+';
    const matchesNamespace = (name: string | undefined) =>
      name === undefined || new RegExp(`^(?:${namespacePattern})$`).test(name);
    const end = Number(searchParams.get('end') ?? searchParams.get('time'));
    const result = series
      .filter(
        ({ metricName, metric }) =>
          query.includes(metricName) &&
          Object.entries(metric).every(([key, label]) => !key.endsWith('namespace') || matchesNamespace(label)),
      )
      .map(({ metric, value }) =>
        pathname.endsWith('/query')
          ? { metric, value: [end, value] }
          : {
              metric,
              values: [
                [end - 60, 'NaN'],
                [end, value],
              ],
            },
      );
    const resultType = pathname.endsWith('/query') ? 'vector' : 'matrix';
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify({ status: 'success', data: { resultType, result } }));
  });
  await new Promise<void>((done) => void server.listen(0, '127.0.0.1', done));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}
