import { MendgateError, NoResponseError } from '../../contracts/common/errors.ts';
import { readWithinLimit } from '../../shared/common/streams.ts';

/** The result of {@link fetchText}. */
export interface TextResponse {
  readonly status: number;
  /** Undefined if the body exceeds the size limit. */
  readonly text: string | undefined;
}

/**
 * Sends a GET request, or a POST if it has a body, with size and time limits and without following redirects. Resolves
 * for any HTTP status.
 *
 * @throws MendgateError `Unavailable` on a network error or timeout, or `Unprocessable` for an invalid header.
 */
export async function fetchText(
  fetch: typeof globalThis.fetch,
  url: string,
  {
    maxBytes,
    timeoutMs,
    headers = {},
    body,
  }: { body?: string; maxBytes: number; timeoutMs: number; headers?: Record<string, string> },
): Promise<TextResponse> {
  const host = url.split('/')[2]?.replace(/^.*@/, '');
  assertValidHeaders(headers);
  try {
    const response = await fetch(url, {
      ...(body !== undefined && { method: 'POST', body }),
      headers,
      redirect: 'manual',
      signal: AbortSignal.timeout(timeoutMs),
    });
    return { status: response.status, text: await readBody(response, maxBytes) };
  } catch (error) {
    if (error instanceof MendgateError) throw error;
    const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new NoResponseError(
      `no response from ${host}: ${reason.replaceAll(url, 'the configured URL')}`,
      'Allow outbound connections to that host and try again.',
    );
  }
}

const maxApiResponseBytes = 1_000_000;

/**
 * A `fetch` for the client library of an API that answers with short texts. Such a library reads a body of any size.
 *
 * @throws MendgateError `TooLarge` if the body exceeds the size limit after decompression.
 */
export async function fetchWithSizeLimit(url: string | URL, init?: object): Promise<Response> {
  const response = await fetch(url, init);
  const text = await readBody(response, maxApiResponseBytes);
  if (text === undefined)
    throw new MendgateError(
      'TooLarge',
      `the response of ${new URL(url).host} exceeds ${maxApiResponseBytes} bytes`,
      'Check the configured address.',
    );
  // Some statuses do not allow a body, even an empty one.
  return new Response(text || null, response);
}

/** The error from `fetch` would quote the value, which is often a token. */
function assertValidHeaders(headers: Record<string, string>): void {
  for (const [name, value] of Object.entries(headers))
    if (/[\r\n]/.test(value.replace(/^[\r\n]+|[\r\n]+$/g, '')) || value.includes('\0'))
      throw new MendgateError(
        'Unprocessable',
        `the value for the header ${name} contains a line break or NUL character`,
        'Correct the configured token.',
      );
}

async function readBody(response: Response, maxBytes: number): Promise<string | undefined> {
  const chunks = await readWithinLimit(response.body ?? [], maxBytes);
  return chunks && new TextDecoder().decode(Buffer.concat(chunks));
}
