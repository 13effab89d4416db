import { type FileHandle, open } from 'node:fs/promises';
import { MendgateError } from '../../contracts/common/errors.ts';
import { decodeText, describeReadError, type SnapshotFile } from './files.ts';

/** The position of a container's log in a file. `to` is exclusive. */
export interface ByteRange {
  from: number;
  to: number;
}

const CHUNK_BYTES = 4 * 1024 * 1024;
/** Longer than any marker, since names have at most 253 characters. */
const OVERLAP_BYTES = 1024;

/**
 * Finds each container's section in a `logs.txt` from `kubectl cluster-info dump`. The file is read in chunks because
 * it can be hundreds of megabytes. Markers that name another pod are ignored, since an application could print them.
 */
async function indexContainerLogs(path: string, pod: string): Promise<Map<string, ByteRange>> {
  await using handle = await open(path, 'r');
  const ranges = new Map<string, ByteRange>();
  const markerSuffix = ` of pod ${pod} ====`;
  await scanMarkers(handle, markerSuffix, (marker, container, offset, after) => {
    const range = ranges.get(container);
    if (marker === 'START' && range === undefined) ranges.set(container, { from: after, to: Number.POSITIVE_INFINITY });
    // The end marker can be on the last log line if the log has no trailing newline.
    else if (marker === 'END' && range !== undefined && range.to === Number.POSITIVE_INFINITY) range.to = offset;
  });
  return ranges;
}

type MarkerCallback = (marker: string, container: string, offset: number, after: number) => void;

async function scanMarkers(handle: FileHandle, markerSuffix: string, onMarker: MarkerCallback): Promise<void> {
  const buffer = Buffer.alloc(CHUNK_BYTES + OVERLAP_BYTES);
  const markerPrefix = Buffer.from('==== ');
  let overlap = 0;
  let scannedTo = 0;
  for (let position = 0; ; ) {
    const { bytesRead } = await handle.read(buffer, overlap, CHUNK_BYTES, position);
    const chunk = buffer.subarray(0, overlap + bytesRead);
    const start = position - overlap;
    position += bytesRead;
    for (let offset = chunk.indexOf(markerSuffix); offset >= 0; offset = chunk.indexOf(markerSuffix, offset + 1)) {
      const from = chunk.subarray(0, offset).lastIndexOf(markerPrefix);
      if (from < 0 || start + from < scannedTo) continue;
      const match = /^==== (START|END) logs for container ([^\s]{1,253})$/.exec(chunk.toString('latin1', from, offset));
      if (match === null) continue;
      const after = start + offset + markerSuffix.length + 1;
      onMarker(match[1] ?? '', match[2] ?? '', start + from, after);
      scannedTo = after;
    }
    if (bytesRead === 0) return;
    overlap = Math.min(OVERLAP_BYTES, chunk.length);
    chunk.copy(buffer, 0, chunk.length - overlap);
  }
}

/** Selects the last lines of a container log. */
export interface LogRequest {
  namespace: string;
  pod: string;
  container: string;
  previous: boolean;
  lines: number;
}
/** An index of log files. Files are read on demand, because a diagnosis needs few of them. */
export interface LogIndex {
  add(file: SnapshotFile): boolean;
  /**
   * Returns `unknown` if the log was not collected, or undefined if it did not exist. Throws `Unavailable` if the file
   * cannot be read.
   */
  read(request: LogRequest): Promise<string | undefined | 'unknown'>;
}

const MAX_LOG_BYTES = 1024 * 1024;
/** Enough to detect the encoding. */
const HEAD_BYTES = 256;

/** Creates an empty log index. `add` returns false for files that are not logs. */
export function createLogIndex(): LogIndex {
  const containerFiles = new Map<string, SnapshotFile>();
  const podFiles = new Map<string, SnapshotFile>();
  const rangeCache = new Map<SnapshotFile, Promise<Map<string, ByteRange>>>();
  return {
    add(file) {
      const source = parseLogPath(file.path.split('/'));
      if (source === undefined) return false;
      if (source.container === undefined) podFiles.set(toLogKey(source), file);
      else containerFiles.set(toLogKey(source), file);
      return true;
    },
    async read(request) {
      const containerFile = containerFiles.get(toLogKey(request));
      if (containerFile) return lastLines(await readTail(containerFile), request.lines);
      const dump = request.previous
        ? undefined
        : podFiles.get(toLogKey({ namespace: request.namespace, pod: request.pod }));
      if (dump === undefined) return 'unknown';
      const ranges = rangeCache.get(dump) ?? indexContainerLogs(dump.realPath, `${request.namespace}/${request.pod}`);
      rangeCache.set(dump, ranges);
      const range = (await ranges.catch((error) => throwReadError(dump, error))).get(request.container);
      return range === undefined ? 'unknown' : parseDumpedLog(await readTail(dump, range), request);
    },
  };
}

interface LogSource {
  namespace: string;
  pod: string;
  container?: string;
  previous?: boolean;
}
const toLogKey = ({ namespace, pod, container = '', previous = false }: LogSource): string =>
  [namespace, pod, container, previous].join('/');

/**
 * Recognizes `<ns>/<pod>/logs.txt` (kubectl), `<ns>/<pod>/<container>[.previous].log` (Mendgate) and the must-gather
 * and Troubleshoot layouts.
 */
function parseLogPath(segments: string[]): LogSource | undefined {
  const name = segments.at(-1) ?? '';
  const [namespace, pod] = segments.slice(-3);
  if (segments.length >= 7 && segments.at(-2) === 'logs' && /^(current|previous)\.log$/.test(name)) {
    // must-gather: namespaces/<ns>/pods/<pod>/<container>/<container>/logs/current.log
    const [, namespaceName, pods, podName, container] = segments.slice(-8);
    if (namespaceName === undefined || pods !== 'pods' || podName === undefined || container === undefined)
      return undefined;
    return { namespace: namespaceName, pod: podName, container, previous: name === 'previous.log' };
  }
  if (segments.length < 3 || namespace === undefined || pod === undefined) return undefined;
  if (name === 'logs.txt') return { namespace, pod };
  if (!name.endsWith('.log')) return undefined;
  const stem = name.slice(0, -'.log'.length);
  // Troubleshoot: pods/logs/<ns>/<pod>/<container>-previous.log
  const suffix = segments.at(-4) === 'logs' ? '-previous' : '.previous';
  const previous = stem.endsWith(suffix);
  return { namespace, pod, container: previous ? stem.slice(0, -suffix.length) : stem, previous };
}

/** Handles the error message that kubectl writes in place of a log that it could not fetch. */
function parseDumpedLog(log: string, { namespace, pod, container, lines }: LogRequest): string | undefined {
  const failed = /^(?:Request log error|Create log request error): (.*)\n?$/.exec(log);
  if (failed === null) return lastLines(log, lines);
  const reason = failed[1] ?? '';
  if (/is waiting to start|previous terminated container/.test(reason)) return undefined;
  throw unavailableError(`logs of pod/${namespace}/${pod} ${container}: ${reason.slice(0, 300)}`);
}

/** Reads the complete lines in the last megabyte of a log. */
async function readTail(file: SnapshotFile, { from, to }: ByteRange = { from: 0, to: file.bytes }): Promise<string> {
  try {
    await using handle = await open(file.realPath, 'r');
    const end = Math.min(to, file.bytes);
    const length = Math.min(end - from, MAX_LOG_BYTES);
    const read = async (bytes: number, offset: number): Promise<Uint8Array> => {
      const { buffer, bytesRead } = await handle.read(Buffer.alloc(bytes), 0, bytes, offset);
      return buffer.subarray(0, bytesRead);
    };
    // Start at an even offset in case the log is UTF-16.
    const start = end - length + ((end - length - from) % 2);
    const text = decodeText(await read(end - start, start), await read(HEAD_BYTES, from));
    return stripTimestamps(start > from ? text.slice(text.indexOf('\n') + 1) : text);
  } catch (error) {
    return throwReadError(file, error);
  }
}

const TIMESTAMP_PREFIX = /^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}\.\d{9}(?:Z|[+-]\d{2}:\d{2}) /;
/** Removes the kubelet timestamps added by must-gather and `--timestamps`, which log analysis does not expect. */
function stripTimestamps(text: string): string {
  if (!TIMESTAMP_PREFIX.test(text)) return text;
  const lines = text.split('\n');
  const hasTimestamps = lines.every((line) => line === '' || TIMESTAMP_PREFIX.test(line));
  return hasTimestamps ? lines.map((line) => line.replace(TIMESTAMP_PREFIX, '')).join('\n') : text;
}

function lastLines(text: string, lines: number): string {
  let from = text.endsWith('\n') ? text.length - 1 : text.length;
  if (lines <= 0) return '';
  for (let remaining = lines; remaining > 0; remaining--) {
    from = text.lastIndexOf('\n', from - 1);
    if (from < 0) return text;
  }
  return text.slice(from + 1);
}

function throwReadError(file: SnapshotFile, error: unknown): never {
  throw unavailableError(`file ${file.path}: ${describeReadError(error)}`);
}

const unavailableError = (message: string): MendgateError =>
  new MendgateError('Unavailable', message, 'Take the snapshot again, or diagnose the live cluster.');
