import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { decodeText } from '../src/text/decode.ts';
import { InvalidContextError } from './context.ts';

/**
 * Returns only the certificates of a PEM file, so that a private key in the same file is not uploaded.
 *
 * @throws InvalidContextError if the file cannot be read or has no valid certificate.
 */
export function readCertificates(path: string): string {
  try {
    const blocks = decodeText(readFileSync(path)).match(
      /-----BEGIN CERTIFICATE-----[^-]*(-----END CERTIFICATE-----)?/g,
    );
    if (blocks === null) throw new Error('it has no certificate');
    // Node.js only warns about an invalid certificate, and then ignores those after it.
    return blocks.map((block) => new X509Certificate(block).toString()).join('');
  } catch (cause) {
    const message = `caFile: cannot use ${path}: ${(cause as Error).message}. Name a file of PEM certificates.`;
    throw new InvalidContextError(message, { cause });
  }
}
