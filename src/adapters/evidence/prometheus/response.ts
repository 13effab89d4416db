import * as z from 'zod';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { tryParseJson } from '../../../contracts/common/json.ts';

/** Maps Mendgate label names to Prometheus label names. */
export type SeriesLabels = Readonly<Record<string, string>>;

const labels = z.record(z.string(), z.string());
const sample = z.tuple([z.number(), z.string()]);
/** Source: Prometheus HTTP API, v1, "Expression queries" and "Format overview". */
const QueryResponse = z.discriminatedUnion('status', [
  z.looseObject({
    status: z.literal('success'),
    data: z.looseObject({
      result: z.array(z.looseObject({ metric: labels, value: sample.optional(), values: z.array(sample).optional() })),
    }),
  }),
  z.looseObject({ status: z.literal('error'), error: z.string().optional() }),
]);

/** One series of a query result. */
export interface PrometheusSeries {
  metric: Readonly<Record<string, string>>;
  values: [seconds: number, value: number][];
}

/**
 * Parses a query response and drops non-finite samples.
 *
 * @throws MendgateError if access is denied, the query failed or the response is not from Prometheus.
 */
export function parsePrometheusResponse(status: number, text: string): PrometheusSeries[] {
  if (status === 401 || status === 403)
    throw new MendgateError(
      status === 401 ? 'Unauthorized' : 'Forbidden',
      'Prometheus denied access',
      'Configure a token that is allowed to run queries.',
    );
  const response = QueryResponse.safeParse(tryParseJson(text));
  if (!response.success)
    throw new MendgateError(
      'Unavailable',
      `not a Prometheus response (HTTP ${status})`,
      'Use the base URL that serves /api/v1/query.',
    );
  if (response.data.status === 'error')
    throw new MendgateError(
      'Unprocessable',
      `Prometheus: ${(response.data.error ?? `HTTP ${status}`).slice(0, 200)}`,
      'Check the Prometheus logs.',
    );
  return response.data.data.result.map(({ metric, value, values = value === undefined ? [] : [value] }) => ({
    metric,
    values: values
      .map(([at, number]): [number, number] => [at, Number(number)])
      .filter(([, number]) => Number.isFinite(number)),
  }));
}
