import * as z from 'zod';
import type { Commit } from '../../contracts/changes/commits.ts';
import { type ErrorCode, MendgateError, NoResponseError } from '../../contracts/common/errors.ts';
import { JsonMeter } from '../../contracts/common/json.ts';
import { parseInstant } from '../../contracts/common/time.ts';
import { CredentialMask } from '../../shared/common/credential-mask.ts';
import { readWithinLimit } from '../../shared/common/streams.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { download } from '../shared/download.ts';
import { sendRequest } from '../shared/outbound.ts';

/** The time limit for one request. */
const timeoutMs = 15_000;
/** A file of the largest size is about 1.4 MB in Base64, and a full directory listing about 1 MB. */
const maxResponseBytes = 4 * 1024 * 1024;
const maxResponseValues = 200_000;
const maxRedirects = 3;
/** GitHub lists at most this many entries of a directory. */
export const maxDirectoryEntries = 1000;
/** GitHub does not return the content of larger files. */
const maxFileBytes = 1024 * 1024;

/** A request of either client library. */
export interface HostRequest {
  method: string;
  headers: Record<string, string>;
  body?: string;
}

/**
 * Sends a request to a Git host, once, within limits on time and size. It follows redirects only within the origin, which
 * is how the hosts answer for a renamed repository.
 *
 * @throws MendgateError `Forbidden` for a refused address or another redirect, or `TooLarge`.
 */
export async function fetchFromHost(address: string | URL, { method, headers, body }: HostRequest): Promise<Response> {
  const signal = AbortSignal.timeout(timeoutMs);
  // Node.js sends the body of a DELETE without a length, so the host would read it as another request.
  const payload = body !== undefined && {
    body,
    headers: { ...headers, 'content-length': String(Buffer.byteLength(body)) },
  };
  let url = new URL(address);
  for (let redirects = 0; redirects <= maxRedirects; redirects++) {
    const response = await sendRequest(url, { method, headers, ...payload, signal });
    const { statusCode: status = 0, headersDistinct } = response;
    const location = status >= 300 && status < 400 && response.headers.location;
    if (!location) {
      const content = await readBody(response);
      // The client libraries parse it without limits.
      new JsonMeter(maxResponseValues).add(content.toString('latin1'));
      return new Response(content.length === 0 ? null : content, {
        status,
        headers: Object.entries(headersDistinct).map(([name, values]): [string, string] => [name, String(values)]),
      });
    }
    response.destroy();
    const next = new URL(location, url);
    if (next.origin !== url.origin)
      throw new MendgateError(
        'Forbidden',
        `the host redirects to ${next.origin}`,
        'If the repository has moved, connect it with its new URL.',
      );
    // A 303 says that the request was processed, so repeating it could write twice.
    if (status === 303 && method !== 'GET') break;
    url = next;
  }
  throw new MendgateError('Unprocessable', 'the host answers only with redirects', "Check the repository's URL.");
}

async function readBody(response: AsyncIterable<Buffer>): Promise<Buffer<ArrayBuffer>> {
  const chunks = await readWithinLimit(response, maxResponseBytes);
  if (chunks === undefined)
    throw new MendgateError('TooLarge', 'the response is larger than 4 MiB', 'Edit the file manually.');
  return Buffer.concat(chunks);
}

/** Downloads the archive of a revision. Its errors have the `status` that the request wrappers read. */
export async function fetchArchive(url: string, token: string): Promise<Uint8Array> {
  const headers = { authorization: `Bearer ${token}` };
  const { status, body } = await download(new URL(url), headers, AbortSignal.timeout(timeoutMs));
  if (status !== 200) throw Object.assign(new Error(`HTTP ${status} for the archive`), { status, response: true });
  return body;
}

/** An error of either client that has an HTTP status. */
const ErrorStatus = z.object({ status: z.number() });

function classify(status: number | undefined, message: string): [ErrorCode, string] {
  if (status === undefined || status === 408 || status >= 500)
    return ['Unavailable', 'Check the connection to the host and try again.'];
  if (status === 429 || /rate limit/i.test(message)) return ['Throttled', 'Try again later.'];
  // A slow host refuses a repeated write before its lookups show the result of the first one.
  if (/already exists/i.test(message)) return ['Unavailable', 'An earlier request may still be running. Try again.'];
  if (status === 401 || status === 403)
    return ['Forbidden', 'Connect the repository with a token that can push branches and open pull requests.'];
  if (status === 404) return ['NotFound', 'Check the URL, and that the token has access to the repository.'];
  return ['Unprocessable', "Check the repository's branch and push rules."];
}

/** Creates wrappers that map client errors to `MendgateError`. `find` returns undefined for a 404 response. */
export function createRequestWrappers(url: string, token: string) {
  const toError = (error: unknown): MendgateError => {
    const message = new CredentialMask(token).text(error instanceof Error ? error.message : String(error));
    // Octokit wraps the errors of `fetchFromHost`.
    const known = [error, (error as Error).cause].find((cause) => cause instanceof MendgateError);
    const status = ErrorStatus.safeParse(error).data?.status;
    const [code, hint] = known ? [known.code, known.hint] : classify(status, message);
    const text = `${url}: ${shortenAround(message, 300) || `HTTP ${status}`}`;
    // Octokit reports a network error as status 500 without a response.
    const hasResponse = status !== undefined && (status !== 500 || (error as { response?: unknown }).response);
    return code === 'Unavailable' && !hasResponse
      ? new NoResponseError(text, hint)
      : new MendgateError(code, text, hint);
  };
  const send = <T>(request: Promise<T>): Promise<T> => request.catch((error) => Promise.reject(toError(error)));
  const find = <T>(request: Promise<T>): Promise<T | undefined> =>
    send(request).catch((error: MendgateError) => (error.code === 'NotFound' ? undefined : Promise.reject(error)));
  return { send, find };
}

/** Decodes a base64 file. Rejects content that would not be written back byte for byte. */
export function decodeFile(path: string, { content, size }: { content: string; size: number }): string {
  const bytes = Buffer.from(content, 'base64');
  const text = bytes.toString('utf8');
  if (size <= maxFileBytes && size === bytes.length && bytes.equals(Buffer.from(text))) return text;
  throw new MendgateError('Unprocessable', `${path} is not UTF-8 text of at most 1 MiB`, 'Edit it manually.');
}

/** Builds a commit. Its link is below `baseUrl`, whatever the host says. */
export function toCommit(
  baseUrl: string,
  fields: { sha: unknown; message: unknown; author: unknown; date: unknown },
): Commit {
  const sha = /^[0-9a-f]{7,64}/.exec(String(fields.sha))?.[0] ?? '';
  const [subject = ''] = String(fields.message).split('\n', 1);
  const at = parseInstant(fields.date);
  return {
    sha,
    ...(at && { at }),
    author: String(fields.author ?? 'unknown'),
    subject,
    url: `${baseUrl}/commit/${sha}`,
  };
}

/** Rejects a listing that may be incomplete. */
export function requireComplete<T>(path: string, entries: T[]): T[] {
  if (entries.length < maxDirectoryEntries) return entries;
  throw new MendgateError(
    'TooLarge',
    `${path} has ${maxDirectoryEntries} or more entries`,
    'Map the object to a smaller directory.',
  );
}
