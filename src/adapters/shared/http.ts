import { MendgateError } from '../../contracts/common/errors.ts';

/** The result of {@link fetchText}. */
export interface TextResponse {
  readonly status: number;
  /** Undefined if the body exceeds the size limit. */
  readonly text: string | undefined;
}

/**
 * Sends a GET request with size and time limits, without following redirects. Resolves for any HTTP status.
 *
 * @throws MendgateError `Unavailable` on a network error or timeout.
 */
export async function fetchText(
  fetch: typeof globalThis.fetch,
  url: string,
  { maxBytes, timeoutMs, headers = {} }: { maxBytes: number; timeoutMs: number; headers?: Record<string, string> },
): Promise<TextResponse> {
  const host = url.split('/')[2];
  try {
    const response = await fetch(url, { headers, redirect: 'manual', signal: AbortSignal.timeout(timeoutMs) });
    return { status: response.status, text: await readBody(response, maxBytes) };
  } catch (error) {
    const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new MendgateError(
      'Unavailable',
      `no response from ${host}: ${reason}`,
      'Allow outbound connections to that host and try again.',
    );
  }
}

async function readBody(response: Response, maxBytes: number): Promise<string | undefined> {
  const decoder = new TextDecoder();
  let text = '';
  let size = 0;
  for await (const chunk of response.body ?? []) {
    size += chunk.length;
    // Exiting the loop closes the connection.
    if (size > maxBytes) return undefined;
    text += decoder.decode(chunk, { stream: true });
  }
  return text + decoder.decode();
}
