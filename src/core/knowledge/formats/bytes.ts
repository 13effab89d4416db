import { readWithinLimit } from '../../../shared/common/streams.ts';
import { decodeLeniently, decodeText, detectEncoding } from '../../../text/decode.ts';
import { invalidFile } from './document.ts';

/** A file's content, in pieces of any size. */
export type Bytes = AsyncIterable<Uint8Array>;

/** One mebibyte. */
export const mib = 1024 * 1024;
const headSize = 8192;
const pieceSize = 65_536;
const blockSize = 2 * mib;

/** Passes the first 8 KiB and the complete stream to `read`, and closes the stream afterwards. */
export async function* withHead<T>(
  bytes: Bytes,
  read: (head: Buffer, bytes: Bytes) => AsyncIterable<T>,
): AsyncGenerator<T> {
  const pieces = splitPieces(bytes);
  let start = Buffer.alloc(0);
  async function* replay(): Bytes {
    yield start;
    yield* pieces;
  }
  try {
    while (start.length < headSize) {
      const next = await pieces.next();
      if (next.done) break;
      start = Buffer.concat([start, next.value]);
    }
    yield* read(start.subarray(0, headSize), replay());
  } finally {
    await pieces.return();
  }
}

async function* splitPieces(bytes: Bytes): AsyncGenerator<Uint8Array, void> {
  for await (const piece of bytes)
    for (let start = 0; start < piece.length; start += pieceSize) yield piece.subarray(start, start + pieceSize);
}

/**
 * Reads a stream into memory.
 *
 * @throws MendgateError `InvalidInput` if the total length exceeds `maxLength`.
 */
export async function readAll<T extends { length: number }>(stream: AsyncIterable<T>, maxLength: number): Promise<T[]> {
  const pieces = await readWithinLimit(stream, maxLength);
  if (pieces === undefined)
    throw invalidFile(`The file exceeds the limit of ${maxLength / mib} MiB for its format`, 'Split it.');
  return pieces;
}

/** Decodes the start of a file, for format detection. */
export const decodeHead = (head: Buffer): string => decodeLeniently(head);

interface DecodeOptions {
  /** Accepts a few invalid bytes, which logs often have. */
  allowsDamage?: boolean;
  /** Is told the encoding of each block that is not Unicode. */
  onCodePage?: ((encoding: string) => void) | undefined;
}

/**
 * Decodes a file that may be too large to hold in memory, in blocks of whole lines. The first block can be ASCII, so
 * each one is decoded by itself, unless the file starts in UTF-16.
 *
 * @throws EncodingError if a block is not text, or its encoding is uncertain.
 */
export async function* decodeStream(head: Buffer, bytes: Bytes, options: DecodeOptions = {}): AsyncGenerator<string> {
  const encoding = detectEncoding(head);
  if (encoding?.startsWith('utf-16')) {
    const decoder = new TextDecoder(encoding);
    for await (const piece of bytes) yield decoder.decode(piece, { stream: true });
    return;
  }
  function decode(block: Buffer): string {
    const detected = detectEncoding(block);
    if (detected !== undefined && !detected.startsWith('utf-')) options.onCodePage?.(detected);
    return decodeText(block, { encoding: detected, allowsDamage: options.allowsDamage });
  }
  let pieces: Uint8Array[] = [];
  let size = 0;
  try {
    for await (const piece of bytes) {
      pieces.push(piece);
      size += piece.length;
      if (size < blockSize) continue;
      const block = Buffer.concat(pieces);
      // A very long line is cut at a space, which is not part of any other character.
      const end = block.lastIndexOf('\n') + 1 || block.lastIndexOf(' ') + 1 || block.length;
      pieces = [];
      yield decode(block.subarray(0, end));
      pieces = [block.subarray(end)];
      size = block.length - end;
    }
  } catch (error) {
    // The start of a truncated archive is still of use.
    if (pieces.length > 0) yield decodeLeniently(Buffer.concat(pieces));
    throw error;
  }
  yield decode(Buffer.concat(pieces));
}
