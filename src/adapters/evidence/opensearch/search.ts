import * as z from 'zod';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { matchResponse, tryParseJson } from '../../../contracts/common/json.ts';
import type { EvidenceReader, LogSearch } from '../../../core/platform/ports/evidence-sources.ts';
import { toExcerpt } from '../excerpt.ts';
import { detectLayout, FieldCapabilities, listRequestedFields } from './fields.ts';
import { Hit, toLines } from './lines.ts';
import type { LogStoreOptions } from './options.ts';
import { buildClauses, buildLink, isMatch, requireFields } from './query.ts';

/** How requests are sent. `tokenScheme` is for a credential that is not `USER:PASSWORD`. */
interface Transport {
  fetch: typeof globalThis.fetch;
  readCredential?: (() => Promise<string>) | undefined;
  tokenScheme?: 'ApiKey' | 'Bearer';
  isGetOnly?: boolean;
}

/** The default indices of Fluent Bit, Fluentd, Logstash, Filebeat, Elastic Agent, Vector and OpenTelemetry. */
const defaultIndex = 'fluent*,logstash-*,filebeat-*,logs-*,vector-*,ss4o_logs-*,otel-logs*';
/** The default of `index.max_result_window`. */
const maxHits = 10_000;

const Cause = z.object({ type: z.string().optional(), reason: z.string().nullish() });
const SearchResponse = z.object({
  timed_out: z.boolean().optional(),
  _shards: z
    .object({ total: z.number(), failed: z.number(), failures: z.array(z.object({ reason: Cause })).optional() })
    .optional(),
  _clusters: z.object({ skipped: z.number() }).optional(),
  hits: z.object({ hits: z.array(Hit) }),
});
const ErrorResponse = z.object({ error: Cause.extend({ root_cause: z.array(Cause).optional() }) });

/** Searches logs in OpenSearch or Elasticsearch, with one request for the mapping and one for the lines. */
export function createLogStore(options: LogStoreOptions, transport: Transport): Pick<EvidenceReader, 'searchLogs'> {
  const { index = defaultIndex } = options;
  const base = `${options.url.replace(/\/+$/, '')}/${index}`;
  return {
    async searchLogs(search) {
      const fields = listRequestedFields(options).join(',');
      const mapping = await request(transport, `${base}/_field_caps`, FieldCapabilities, { fields });
      if (mapping.indices?.length === 0)
        throw new MendgateError(
          'Unprocessable',
          `no index matches ${index}`,
          "Set the source's index, and check that its credential may read it.",
        );
      const layout = detectLayout(options, mapping);
      const clauses = buildClauses(search, layout, options);
      const timeFields = requireFields(layout, 'time').map(({ name }) => name);
      const body = buildBody(search, clauses, timeFields);
      const response = await request(transport, `${base}/_search`, SearchResponse, {}, body);
      const lines = toLines(response.hits.hits, options).filter((line) => isMatch(line, search));
      const failure = describeFailure(response);
      if (failure !== undefined && lines.length === 0)
        throw new MendgateError('Unavailable', failure, 'Check the health of the indices, or search fewer of them.');
      const notes = [
        failure && `Lines may be missing: ${failure}.`,
        (lines.length > search.limit || response.hits.hits.length === body.size) && 'Older lines were left out.',
      ];
      return {
        lines: lines.slice(-search.limit),
        truncated: notes.filter(Boolean).join(' ') || undefined,
        link: buildLink(options, clauses, search),
      };
    },
  };
}

function buildBody({ range, limit, budget }: LogSearch, clauses: readonly string[], timeFields: readonly string[]) {
  const period = { gte: range.from, lte: range.to, format: 'strict_date_optional_time' };
  return {
    // Some hits are dropped, because text fields match too much.
    size: Math.min(2 * limit, maxHits),
    track_total_hits: false,
    // Leaves time to return what the shards have found so far.
    timeout: `${Math.ceil(budget.seconds * 700)}ms`,
    _source: { excludes: ['*.labels', '*.annotations', '*_labels', '*_annotations'] },
    sort: [
      ...timeFields.map((name) => ({ [name]: { order: 'desc', numeric_type: 'date', unmapped_type: 'date' } })),
      { _doc: 'desc' },
    ],
    query: {
      bool: {
        should: timeFields.map((name) => ({ range: { [name]: period } })),
        minimum_should_match: 1,
        // Separate queries, so that a parenthesis in one cannot change the meaning of another.
        filter: clauses.map((query) => ({ query_string: { query, default_operator: 'AND', lenient: true } })),
      },
    },
  };
}

function describeFailure({ timed_out, _shards, _clusters }: z.infer<typeof SearchResponse>): string | undefined {
  if (_shards?.failed)
    return `${_shards.failed} of ${_shards.total} shards failed${formatCause(_shards.failures?.[0]?.reason)}`;
  if (_clusters?.skipped) return 'a remote cluster did not answer';
  return timed_out ? 'the search timed out' : undefined;
}

const formatCause = (cause: z.infer<typeof Cause> | undefined): string =>
  cause === undefined ? '' : ` (${toExcerpt(cause.reason ?? cause.type ?? '')})`;

async function request<T>(
  { fetch, readCredential, tokenScheme, isGetOnly }: Transport,
  path: string,
  schema: z.ZodType<T>,
  parameters: Record<string, string>,
  body?: object,
): Promise<T> {
  const json = body && JSON.stringify(body);
  const search = new URLSearchParams({
    ...parameters,
    ...(json && isGetOnly && { source: json, source_content_type: 'application/json' }),
  });
  const credential = await readCredential?.();
  const authorization = credential?.includes(':')
    ? `Basic ${Buffer.from(credential).toString('base64')}`
    : credential && `${tokenScheme} ${credential}`;
  const response = await fetch(search.size === 0 ? path : `${path}?${search}`, {
    headers: {
      accept: 'application/json',
      'content-type': 'application/json',
      ...(authorization && { authorization }),
    },
    ...(json && !isGetOnly && { method: 'POST', body: json }),
  });
  const content = tryParseJson(await response.text());
  if (!response.ok) throw toError(response.status, matchResponse(ErrorResponse, content)?.error);
  const data = matchResponse(schema, content);
  if (data !== undefined) return data;
  throw new MendgateError('Unprocessable', 'the answer is not that of a search API', urlHint);
}

const urlHint = 'Check that the URL is that of the search API, not of Kibana or OpenSearch Dashboards.';

function toError(status: number, error: z.infer<typeof ErrorResponse>['error'] | undefined): MendgateError {
  const message = `HTTP ${status}${formatCause(error?.root_cause?.[0] ?? error)}`;
  if (status === 401) return new MendgateError('Unauthorized', message, "Check the source's credential.");
  if (status === 403)
    return new MendgateError('Forbidden', message, "Give the source's user or role the read privilege on its indices.");
  const extra = { httpStatus: status };
  if (status === 429)
    return new MendgateError('Throttled', message, 'Try again later, or search fewer indices.', extra);
  if (status >= 500) return new MendgateError('Unavailable', message, 'Check the health of the search cluster.', extra);
  if (error === undefined) return new MendgateError('Unprocessable', message, urlHint);
  const hint = status === 404 ? "Check the source's index." : 'Queries and the filter must be in Lucene syntax.';
  return new MendgateError('Unprocessable', message, hint);
}
