import { MendgateError } from '../../contracts/common/errors.ts';
import type { Download } from '../../core/platform/ports/git.ts';
import { readWithinLimit } from '../../shared/common/streams.ts';
import { sendRequest } from './outbound.ts';

const maxRedirects = 4;
const maxBytes = 48 * 1024 * 1024;

/**
 * Downloads up to 48 MiB through the outbound path. Archives are often on another host, so it follows redirects to any
 * HTTPS address, but sends `headers` only to the first origin.
 *
 * @param options.mustBeRemote - Refuses loopback addresses, also after a redirect.
 * @throws MendgateError `Forbidden` for a refused address, `TooLarge`, or the socket's error.
 */
export async function download(
  first: URL,
  headers: Record<string, string>,
  signal: AbortSignal,
  { mustBeRemote = false } = {},
): Promise<Download> {
  let url = first;
  for (let redirects = 0; redirects <= maxRedirects; redirects++) {
    const sent = { 'user-agent': 'mendgate', ...(url.origin === first.origin && headers) };
    const response = await sendRequest(url, { method: 'GET', headers: sent, signal, mustBeRemote });
    const { statusCode: status = 0, headers: received } = response;
    if (status === 200) return { status, challenge: undefined, body: await readBody(response, first) };
    response.destroy();
    if (status >= 400 || received.location === undefined)
      return { status, challenge: received['www-authenticate'], body: Buffer.alloc(0) };
    url = new URL(received.location, url);
    if (url.protocol !== 'https:' && url.origin !== first.origin) break;
  }
  throw new MendgateError('Forbidden', `${first.host} redirects too often or without HTTPS`, 'Check the address.');
}

async function readBody(response: AsyncIterable<Buffer>, { host }: URL): Promise<Buffer> {
  const chunks = await readWithinLimit(response, maxBytes);
  if (chunks === undefined)
    throw new MendgateError('TooLarge', `a download from ${host} is larger than 48 MiB`, 'Use a smaller source.');
  return Buffer.concat(chunks);
}
