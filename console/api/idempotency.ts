import type { HttpRequest } from '../../src/shared/api/client.ts';

/** After this time, the same request is a new wish of the user and not a retry. */
const retryWindowMs = 10 * 60_000;

/** The keys of the requests whose outcome is not known, by their path and body. */
const openKeys = new Map<string, string>();

/**
 * Sends a request with an `Idempotency-Key`, if its route takes one. An equal request gets the same key until the server
 * has given a final answer, so that a user who submits again after a lost response creates nothing twice.
 */
export async function sendIdempotently(
  request: HttpRequest,
  send: (request: HttpRequest) => Promise<Response>,
): Promise<Response> {
  const { route, path, init } = request;
  if (route.idempotency === undefined || route.idempotency === 'inherent') return send(request);
  const content = `${path} ${init.body instanceof Blob ? await init.body.text() : init.body}`;
  // `randomUUID` is missing on a page that is served over plain HTTP.
  const key = openKeys.get(content) ?? crypto.getRandomValues(new BigUint64Array(2)).join('-');
  openKeys.set(content, key);
  const forget = () => openKeys.get(content) === key && openKeys.delete(content);
  setTimeout(forget, retryWindowMs);
  const response = await send({ ...request, init: { ...init, headers: { ...init.headers, 'idempotency-key': key } } });
  // A throttled retry says nothing about the attempt before it.
  if (response.status < 500 && response.status !== 429) forget();
  return response;
}
