import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { matchResponse, tryParseJson } from '../../../contracts/common/json.ts';
import type { SignalBudget } from '../../../core/platform/ports/evidence-sources.ts';
import { normalizeLine } from '../../../text/text.ts';
import type { SourceContext } from '../source.ts';
import type { DatadogConfig } from './config.ts';

/** One request. It is a POST if it has a body. */
export interface DatadogRequest<T> {
  path: string;
  parameters?: Record<string, string>;
  body?: object;
  /** The scope that the application key needs. */
  scope: string;
  response: z.ZodType<T>;
}

/**
 * Sends a request and parses its response.
 *
 * @throws MendgateError with a remedy. It is `NotFound` for HTTP 404.
 */
export type DatadogApi = <T>(request: DatadogRequest<T>) => Promise<T>;

const budgetHint = 'Raise `signals` in the diagnosis settings.';
/** Version 1 lists sentences, and version 2 also has JSON:API objects. */
const ErrorBody = z.object({
  errors: z.array(z.union([z.string(), z.object({ detail: z.string().optional(), title: z.string().optional() })])),
});

/** Opens the API for one call of the source. A rate-limited request is repeated once if the limit ends in time. */
export function openDatadogApi(
  { site, url = `https://api.${site}` }: DatadogConfig,
  { fetch, readCredential, signal }: SourceContext,
  budget: SignalBudget,
): DatadogApi {
  const deadline = performance.now() + budget.seconds * 1000;
  let callsLeft = budget.calls;

  async function send({ path, parameters, body }: DatadogRequest<unknown>) {
    const [, apiKey, applicationKey] = /^([\w-]+):([\w-]+)$/.exec((await readCredential?.())?.trim() ?? '') ?? [];
    if (apiKey === undefined || applicationKey === undefined)
      throw new MendgateError(
        'Unauthorized',
        'the credential is not an API key and an application key',
        'Set it to API_KEY:APPLICATION_KEY.',
      );
    const timeLeft = Math.floor(deadline - performance.now());
    if (callsLeft-- <= 0 || timeLeft <= 0)
      throw new MendgateError('Throttled', 'the request or time limit for Datadog was reached', budgetHint);
    const query = parameters === undefined ? '' : `?${new URLSearchParams(parameters)}`;
    const response = await fetch(`${url.replace(/\/+$/, '')}${path}${query}`, {
      method: body === undefined ? 'GET' : 'POST',
      headers: { 'dd-api-key': apiKey, 'dd-application-key': applicationKey, 'content-type': 'application/json' },
      ...(body !== undefined && { body: JSON.stringify(body) }),
      signal: AbortSignal.timeout(timeLeft),
    });
    const resetSeconds = Number(response.headers.get('x-ratelimit-reset') ?? Number.NaN);
    return { status: response.status, resetSeconds, json: tryParseJson(await response.text()) };
  }

  return async (request) => {
    let reply = await send(request);
    // The other half of the time is for the request itself.
    if (reply.status === 429 && reply.resetSeconds * 2000 < deadline - performance.now()) {
      await sleep(Math.max(0, reply.resetSeconds) * 1000, undefined, { signal });
      reply = await send(request);
    }
    if (reply.status !== 200) throw toError(reply, request, site);
    const parsed = matchResponse(request.response, reply.json);
    if (parsed !== undefined) return parsed;
    throw new MendgateError(
      'Unprocessable',
      `the response to ${request.path} is not from Datadog's API`,
      "Check the source's `site` and `url`.",
    );
  };
}

function toError(
  { status, resetSeconds, json }: { status: number; resetSeconds: number; json: unknown },
  { path, scope }: DatadogRequest<unknown>,
  site: string,
): MendgateError {
  const [first] = matchResponse(ErrorBody, json)?.errors ?? [];
  const detail = typeof first === 'string' ? first : (first?.detail ?? first?.title);
  const message = `${path} returned HTTP ${status}${detail ? `: ${normalizeLine(detail, 300)}` : ''}`;
  if (status === 401 || status === 403)
    return new MendgateError(
      'Forbidden',
      message,
      `Check that both keys belong to ${site}, and that the application key has the scope ${scope}.`,
    );
  if (status === 429)
    return new MendgateError(
      'Throttled',
      message,
      `Try again ${resetSeconds > 0 ? `in ${resetSeconds} seconds` : 'later'}, or ask Datadog to raise the rate limit.`,
    );
  if (status === 404) return new MendgateError('NotFound', message, "Check the source's `site` and `url`.");
  if (status === 400 || status === 422) return new MendgateError('InvalidInput', message, 'Correct the query.');
  return new MendgateError('Unavailable', message, `Check the status of ${site}, and try again.`);
}
