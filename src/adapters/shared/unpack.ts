import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { extract } from 'tar-stream';
import { MendgateError } from '../../contracts/common/errors.ts';
import { isContainedPath } from '../../contracts/gitops/rendering.ts';
import type { FileTree } from '../../core/platform/ports/git.ts';

const maxEntries = 50_000;

const reject = (reason: string) => new MendgateError('Unprocessable', `the archive ${reason}`, 'Check its source.');

/**
 * Unpacks a gzipped tar archive in memory, without its top directory. Links are listed and never followed.
 *
 * @param budget - The bytes that may still be unpacked. It is reduced by the size of this archive.
 * @throws MendgateError `Unprocessable` if it is too large or damaged, or has a path that leaves its directory.
 */
export async function unpackArchive(archive: Uint8Array, budget: { bytes: number }): Promise<FileTree> {
  const tar = await promisify(gunzip)(archive, { maxOutputLength: Math.max(budget.bytes, 1) }).catch((error) => {
    throw reject(error instanceof RangeError ? 'is too large when unpacked' : 'is not in the gzip format');
  });
  budget.bytes -= tar.length;
  const files = new Map<string, Uint8Array>();
  const links = new Map<string, string>();
  const entries = extract();
  entries.end(tar);
  let count = 0;
  try {
    for await (const entry of entries) {
      const { name, type, linkname } = entry.header;
      const chunks: Buffer[] = [];
      for await (const chunk of entry) chunks.push(chunk as Buffer);
      if (++count > maxEntries) throw reject(`has more than ${maxEntries} entries`);
      if (type === 'directory') continue;
      if (!isContainedPath(name)) throw reject('has a path that leaves its directory');
      const path = name.slice(name.indexOf('/') + 1);
      if (type === 'file') files.set(path, Buffer.concat(chunks));
      else links.set(path, linkname ?? '');
    }
  } catch (error) {
    throw error instanceof MendgateError ? error : reject('is damaged');
  }
  return { files, links };
}
