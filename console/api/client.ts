import { Bytes } from '../../src/contracts/api/common.ts';
import { MendgateError, Problem, toProblem } from '../../src/contracts/common/errors.ts';
import { createClient, type HttpRequest, type HttpResult } from '../../src/shared/api/client.ts';
import { toSentence } from '../../src/text/text.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { logFailedRequest } from './error-log.ts';
import { sendIdempotently } from './idempotency.ts';

/** A failed API request. `status` is 0 for a network error and -1 for an error in the console. */
export class ApiError extends Error {
  readonly status: number;
  readonly hint: string;
  readonly extra: Readonly<Record<string, unknown>>;

  constructor(status: number, message: string, hint: string, extra: Readonly<Record<string, unknown>> = {}) {
    super(message);
    this.name = 'ApiError';
    this.status = status;
    this.hint = hint;
    this.extra = extra;
  }
}

/** Undefined in local mode, which uses a session cookie. */
let tokenProvider: (() => Promise<string | undefined>) | undefined;
/** Sets the function that supplies the OIDC bearer token for each request. */
export function setTokenProvider(provider: (() => Promise<string | undefined>) | undefined): void {
  tokenProvider = provider;
}

/** The API of this origin. A call throws `ApiError` if it fails or the response does not match the route's schema. */
export const api = createClient(async (request) => readResponse(request, await sendIdempotently(request, send)));

async function readResponse({ route, path }: HttpRequest, response: Response): Promise<HttpResult> {
  const etag = response.headers.get('etag') ?? undefined;
  if (response.ok && route.response === Bytes) return { body: await response.blob(), etag };
  const body: unknown = await response.json().catch(() => undefined);
  if (!response.ok) throw parseApiError(response.status, body);
  const parsed = route.response.safeParse(body);
  if (parsed.success) return { body: parsed.data, etag };
  // Tolerate unknown fields, which a newer server may send to a page opened before an upgrade.
  if (parsed.error.issues.every(({ code }) => code === 'unrecognized_keys')) return { body, etag };
  throw new ApiError(
    response.status,
    `Unexpected response from ${path.split('?')[0]}`,
    'The console and server versions may differ. Reload the page.',
  );
}

/** Returns the headers that authenticate a same-origin request as the signed-in user. */
export async function getSessionHeaders(): Promise<Record<string, string>> {
  const token = await tokenProvider?.();
  return {
    // CSRF protection for cookie sessions: another origin cannot set this header without a preflight request.
    'x-mendgate': 'console',
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
  };
}

async function send({ path, init }: HttpRequest): Promise<Response> {
  const { method, signal } = init;
  const headers = { accept: 'application/json', ...(await getSessionHeaders()), ...init.headers };
  try {
    const response = await fetch(path, {
      ...init,
      headers,
      credentials: 'same-origin',
      cache: 'no-store',
      redirect: 'error',
    });
    if (!response.ok) logFailedRequest(method, path, response);
    return response;
  } catch (error) {
    if (signal?.aborted) throw error;
    logFailedRequest(method, path);
    throw new ApiError(
      0,
      'Cannot connect to Mendgate',
      'Check your network connection and that the server is running.',
    );
  }
}

function parseApiError(status: number, body: unknown): ApiError {
  const problem = Problem.safeParse(body);
  if (problem.success) return new ApiError(status, problem.data.detail, problem.data.hint, problem.data);
  // API Gateway errors have the form `{ message }`.
  const message =
    typeof body === 'object' && body !== null && 'message' in body && typeof body.message === 'string'
      ? body.message
      : `The server returned HTTP ${status}`;
  return new ApiError(
    status,
    message,
    status === 401
      ? 'Sign in again.'
      : status === 429
        ? 'Too many requests. Wait a moment and try again.'
        : 'Try again.',
  );
}

/** Converts any thrown value to an `ApiError`. */
export function toApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  if (error instanceof MendgateError) return parseApiError(toProblem(error).status, toProblem(error));
  return new ApiError(-1, error instanceof Error ? error.message : String(error), 'This is a bug in the console.');
}

/** Words an error. A conflict with the current state is headed by what has happened, and any other error by `header`. */
export function describeError(header: string, error: unknown): { header: string; text: string } {
  const { status, message, hint } = toApiError(error);
  if (status !== 409 && status !== 412) return { header, text: `${message}. ${hint}` };
  return { header: toDisplayLine(toSentence(message).replace(/\.$/, ''), 300), text: hint };
}

/** Downloads a blob as `application/octet-stream`, so that the browser never renders untrusted content. */
export function saveAs(bytes: Blob, name: string): void {
  const url = URL.createObjectURL(new Blob([bytes], { type: 'application/octet-stream' }));
  const link = document.createElement('a');
  link.href = url;
  link.download = name.replace(/[^\w.-]/g, '_');
  link.click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}
