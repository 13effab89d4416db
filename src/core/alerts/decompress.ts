import { MendgateError } from '../../contracts/common/errors.ts';
import { readWithinLimit } from '../../shared/common/streams.ts';
import { alertLimits } from './normalize.ts';

/**
 * Decodes a request body according to its `Content-Encoding`. Decompression stops at the size limit.
 *
 * @param reserveMemory - Called for each decompressed piece. Its errors are passed on.
 * @throws MendgateError `Unsupported` for an encoding other than gzip, `TooLarge`, or `InvalidInput` if it is corrupt.
 */
export async function decompressBody(
  body: Uint8Array,
  contentEncoding = '',
  reserveMemory?: (bytes: number) => void,
): Promise<Uint8Array> {
  const encoding = contentEncoding.trim().toLowerCase();
  if (encoding === '' || encoding === 'identity') return body;
  if (encoding !== 'gzip' && encoding !== 'x-gzip')
    throw new MendgateError(
      'Unsupported',
      `content-encoding: ${JSON.stringify(encoding.slice(0, 40))} is not supported`,
      'Send the body uncompressed or with gzip.',
    );
  const stream = new Blob([new Uint8Array(body)]).stream().pipeThrough(new DecompressionStream('gzip'));
  const chunks = await readWithinLimit(stream, alertLimits.bytes, ({ length }) => reserveMemory?.(length)).catch(
    (error) => {
      if (error instanceof MendgateError) throw error;
      throw new MendgateError('InvalidInput', 'the body is not valid gzip', 'Compress it or remove content-encoding.');
    },
  );
  if (chunks === undefined)
    throw new MendgateError(
      'TooLarge',
      `the decompressed body is larger than ${alertLimits.bytes} bytes`,
      'Send fewer alerts per request (Alertmanager: max_alerts).',
    );
  return Buffer.concat(chunks);
}
