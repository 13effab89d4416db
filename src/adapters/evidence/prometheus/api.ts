import pLimit from 'p-limit';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { SignalBudget } from '../../../core/platform/ports/evidence-sources.ts';
import { fetchText } from '../../shared/http.ts';
import type { ApiResponse } from './response.ts';

/** The address and credentials of a Prometheus server. */
export interface PrometheusEndpoint {
  /** Base URL, including any path before `/api/v1`. */
  url: string;
  /** Returns a bearer token or `user:password`. Called for every read, because service account tokens rotate hourly. */
  token?: (() => Promise<string>) | undefined;
  headers?: Record<string, string>;
  /** Label matchers that are added to each selector of each query. */
  matcher?: string | undefined;
  /** Set if queries may have the parameter `timeout`, with which the server stops one that nobody waits for any more. */
  acceptsTimeout?: boolean;
}

/** The queries of one read that run at once. The incident may already be slowing the server down. */
export const maxConcurrency = 4;

/** Sends a GET request to a path below `/api/v1`. It resolves for any HTTP status. */
export type PrometheusApi = (path: string, parameters: Record<string, string>) => Promise<ApiResponse>;

/** Opens the HTTP API for one read. Its requests share a budget of calls, bytes and time. */
export function openApi(
  endpoint: PrometheusEndpoint,
  fetch: typeof globalThis.fetch,
  budget: SignalBudget,
): PrometheusApi {
  const deadline = performance.now() + budget.seconds * 1000;
  let token: Promise<string> | undefined;
  let [callsLeft, bytesLeft] = [budget.calls, budget.bytes];
  const send: PrometheusApi = async (path, parameters) => {
    const timeoutMs = Math.floor(deadline - performance.now());
    if (callsLeft <= 0 || bytesLeft <= 0 || timeoutMs <= 0)
      throw new MendgateError(
        'Throttled',
        'the budget for signals is exhausted',
        'Raise `signals` in the diagnosis settings.',
      );
    callsLeft -= 1;
    token ??= endpoint.token?.();
    const query = parameters.query && (await applyMatcher(parameters.query, endpoint.matcher));
    const timeout = endpoint.acceptsTimeout && { timeout: `${Math.ceil(timeoutMs / 1000)}s` };
    const search = new URLSearchParams({ ...parameters, ...(query && { query, ...timeout }) });
    const address = `${endpoint.url.replace(/\/+$/, '')}/api/v1/${path}?${search}`;
    const headers = { ...endpoint.headers, ...(token && { authorization: toAuthorization((await token).trim()) }) };
    const { status, text } = await fetchText(fetch, address, { maxBytes: bytesLeft, timeoutMs, headers });
    if (text === undefined) {
      bytesLeft = 0;
      throw new MendgateError(
        'TooLarge',
        'the Prometheus response exceeds the size limit',
        'Limit the diagnosis to one namespace, or aggregate the query.',
      );
    }
    bytesLeft -= text.length;
    return { status, text };
  };
  const limit = pLimit(maxConcurrency);
  return (path, parameters) => limit(send, path, parameters);
}

/** Adds a source's matcher to a query. The parser is large, so it is loaded only for a source that has one. */
export const applyMatcher = async (query: string, matcher: string | undefined): Promise<string> =>
  matcher === undefined ? query : (await import('./limit-selectors.ts')).addMatchers(query, matcher);

/** A bearer token cannot contain a colon (RFC 6750, section 2.1). */
const toAuthorization = (credential: string): string =>
  credential.includes(':') ? `Basic ${Buffer.from(credential).toString('base64')}` : `Bearer ${credential}`;
