import { closeSync, openSync, readSync } from 'node:fs';
import { decodeText } from '../../text/decode.ts';

/** Parsing YAML takes many times the memory of its text. */
export const maxConfigBytes = 1_000_000;

const retryMs = 10;

/**
 * Reads a file, or an open file descriptor, to its end. It counts what it reads, because a pipe or device has no size.
 *
 * @throws Error if it has more than `maxBytes`, or the error of the file system.
 */
export function readLimitedFile(file: string | number, maxBytes = maxConfigBytes): Buffer {
  const descriptor = typeof file === 'number' ? file : openSync(file, 'r');
  try {
    const chunks: Buffer[] = [];
    let bytes = 0;
    for (let chunk = readChunk(descriptor); chunk.length > 0; chunk = readChunk(descriptor)) {
      bytes += chunk.length;
      if (bytes > maxBytes)
        throw new Error(`${typeof file === 'number' ? 'the input' : file} is larger than ${maxBytes / 1e6} MB`);
      chunks.push(chunk);
    }
    return Buffer.concat(chunks);
  } finally {
    if (descriptor !== file) closeSync(descriptor);
  }
}

/** Like `readLimitedFile`, and decodes the text. It also throws if the encoding is uncertain. */
export const readTextFile = (file: string | number, maxBytes?: number): string =>
  decodeText(readLimitedFile(file, maxBytes));

/** Importing `node:process` makes a pipe non-blocking, so a read fails if the writer is the slower one. */
function readChunk(descriptor: number): Buffer {
  const buffer = Buffer.alloc(65_536);
  for (;;) {
    try {
      return Buffer.from(buffer.subarray(0, readSync(descriptor, buffer)));
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      // Windows reports the end of a pipe as an error.
      if (code === 'EOF') return Buffer.alloc(0);
      if (code !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, retryMs);
    }
  }
}
