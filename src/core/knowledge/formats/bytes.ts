import { readWithinLimit } from '../../../shared/common/streams.ts';
import { invalidFile } from './document.ts';

/** A file's content, in pieces of any size. */
export type Bytes = AsyncIterable<Uint8Array>;

/** One mebibyte. */
export const mib = 1024 * 1024;
const headSize = 8192;
const pieceSize = 65_536;
const lineFeed = 0x0a;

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

function detectEncoding(head: Buffer): 'utf-8' | 'utf-16le' | 'utf-16be' {
  const start = head.toString('latin1', 0, 16);
  if (/^(\xff\xfe|([^\0]\0){8})/.test(start)) return 'utf-16le';
  return /^(\xfe\xff|(\0[^\0]){8})/.test(start) ? 'utf-16be' : 'utf-8';
}

/** Decodes the start of a file, for format detection. */
export const decodeHead = (head: Buffer): string => new TextDecoder(detectEncoding(head)).decode(head);

function isBinary(head: Buffer): boolean {
  const text = decodeHead(head);
  // Logs contain ANSI color sequences, whose escape character is followed by a bracket.
  const controls = text.match(/(?!\s)[\p{Cc}\p{Co}](?!\[)/gu)?.length ?? 0;
  return text.startsWith('%PDF-') || controls > text.length * 0.02;
}

const utf8 = new TextDecoder('utf-8');
const windows1252 = new TextDecoder('windows-1252');

/** Chooses the encoding per line, because the first byte that is not UTF-8 can be anywhere in a file. */
function decodeLines(bytes: Buffer): string {
  const text = utf8.decode(bytes);
  if (!text.includes('\ufffd')) return text;
  const lines = bytes.toString('latin1').split('\n');
  return text
    .split('\n')
    .map((line, index) => {
      const isUtf8 = !line.includes('\ufffd') || /[\u0080-\ufffc]/.test(line);
      return isUtf8 ? line : windows1252.decode(Buffer.from(lines[index] ?? '', 'latin1'));
    })
    .join('\n');
}

/**
 * Decodes UTF-8, UTF-16 or Windows-1252 and removes the byte order mark.
 *
 * @throws MendgateError `InvalidInput` if the content is not text.
 */
export async function* decodeText(head: Buffer, bytes: Bytes): AsyncGenerator<string> {
  if (isBinary(head)) throw invalidFile('The file is binary', 'Export it as Markdown, HTML, CSV or plain text.');
  const encoding = detectEncoding(head);
  if (encoding !== 'utf-8') {
    const decoder = new TextDecoder(encoding);
    for await (const piece of bytes) yield decoder.decode(piece, { stream: true });
    return;
  }
  let rest = Buffer.alloc(0);
  for await (const piece of bytes) {
    rest = Buffer.concat([rest, piece]);
    // A very long line is cut before the first byte of a character.
    const end =
      rest.length > mib
        ? Math.max(
            rest.length - 4,
            rest.findLastIndex((byte) => (byte & 0xc0) !== 0x80),
          )
        : rest.lastIndexOf(lineFeed) + 1;
    yield decodeLines(rest.subarray(0, end));
    rest = rest.subarray(end);
  }
  yield decodeLines(rest);
}
