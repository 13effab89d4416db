import { MendgateError } from '../../contracts/common/errors.ts';
import { decodeLeniently } from '../../text/decode.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { compileTrustedPattern } from '../../text/text.ts';
import { describeReadError, type SnapshotFile } from './files.ts';

/** The position of a container's log in a file. `to` is exclusive. */
export interface ByteRange {
  from: number;
  to: number;
}

/** A log in the output of `kubectl cluster-info dump`. `outer` includes the marker lines. */
interface LogSection extends ByteRange {
  key: string;
  outer: ByteRange;
}

const chunkBytes = 256 * 1024;
/** Longer than any marker, since names have at most 253 characters. */
const overlapBytes = 1024;
/** The end marker is on the last log line if the log has no trailing newline. */
const markerPattern = /==== (START|END) logs for container (\S{1,253}) of pod ([^\s/]{1,63})\/(\S{1,253}) ====\r?\n?/g;

/**
 * Finds the logs in a dump, reading it in chunks because it can be hundreds of megabytes. Other markers inside a log
 * are ignored, since an application could print them.
 */
async function findLogSections(file: SnapshotFile): Promise<LogSection[]> {
  const sections: LogSection[] = [];
  let open: LogSection | undefined;
  for (let position = 0; position < file.bytes; position += chunkBytes) {
    const chunk = await file.read(position, position + chunkBytes + overlapBytes);
    for (const match of chunk.toString('latin1').matchAll(markerPattern)) {
      if (match.index >= chunkBytes) break;
      const [text, marker, container = '', namespace = '', pod = ''] = match;
      const key = toLogKey({ namespace, pod, container });
      const offset = position + match.index;
      // A marker inside a line is quoted text, for example in an annotation.
      const startsLine = match.index === 0 || chunk[match.index - 1] === 0x0a;
      if (marker === 'START' && open === undefined && startsLine) {
        open = { key, from: offset + text.length, to: file.bytes, outer: { from: offset, to: file.bytes } };
        sections.push(open);
      } else if (marker === 'END' && open?.key === key) {
        open.to = offset;
        open.outer.to = offset + text.length;
        open = undefined;
      }
    }
  }
  return sections;
}

/** Selects the last lines of a container log. */
export interface LogRequest {
  namespace: string;
  pod: string;
  container: string;
  previous: boolean;
  lines: number;
  maxBytes?: number | undefined;
  /** Keeps the kubelet's timestamps, if the file has them. */
  timestamps?: true;
  /** Called if the lines go back further than the part of the file that is read. */
  onTruncated?: () => void;
}
/** An index of log files. Files are read on demand, because a diagnosis needs few of them. */
export interface LogIndex {
  add(file: SnapshotFile): boolean;
  /** Indexes the logs in a file that also contains objects, and returns the ranges around them. */
  addEmbedded(file: SnapshotFile): Promise<ByteRange[]>;
  /**
   * Returns `unknown` if the log was not collected, or undefined if it did not exist. Throws `Unavailable` if the file
   * cannot be read.
   */
  read(request: LogRequest): Promise<string | undefined | 'unknown'>;
}

/** Only the end of a log is read. */
export const maxLogBytes = 1024 * 1024;

/** Creates an empty log index. `add` returns false for files that are not logs. */
export function createLogIndex(): LogIndex {
  const containerFiles = new Map<string, SnapshotFile>();
  const podFiles = new Map<string, SnapshotFile>();
  const rangeCache = new Map<SnapshotFile, Promise<LogSection[]>>();
  const embedded = new Map<string, { file: SnapshotFile; range: ByteRange }>();
  return {
    async addEmbedded(file) {
      const remaining: ByteRange[] = [];
      let from = 0;
      for (const range of await findLogSections(file)) {
        if (!embedded.has(range.key)) embedded.set(range.key, { file, range });
        if (range.outer.from > from) remaining.push({ from, to: range.outer.from });
        from = range.outer.to;
      }
      return [...remaining, { from, to: file.bytes }];
    },
    add(file) {
      const source = parseLogPath(file.path);
      if (source === undefined) return false;
      if (source.container === undefined) podFiles.set(toLogKey(source), file);
      else containerFiles.set(toLogKey(source), file);
      return true;
    },
    async read(request) {
      const containerFile = containerFiles.get(toLogKey(request));
      if (containerFile) return readTail(containerFile, request);
      const section = embedded.get(toLogKey(request));
      if (section) return parseDumpedLog(await readTail(section.file, request, section.range), request);
      const dump = request.previous
        ? undefined
        : podFiles.get(toLogKey({ namespace: request.namespace, pod: request.pod }));
      if (dump === undefined) return 'unknown';
      const ranges = rangeCache.get(dump) ?? findLogSections(dump);
      rangeCache.set(dump, ranges);
      const range = (await ranges.catch((error) => throwReadError(dump, error))).find(
        ({ key }) => key === toLogKey(request),
      );
      return range === undefined ? 'unknown' : parseDumpedLog(await readTail(dump, request, range), request);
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

const podPattern = '(?<namespace>[^/]+)/(?<pod>[^/]+)';
const containerPattern = '(?<container>[^/]+?)';
const logLayouts = [
  // must-gather and `oc adm inspect`
  `(?<namespace>[^/]+)/pods/(?<pod>[^/]+)/${containerPattern}/[^/]+/logs/(?:current|(?<previous>previous))\\.log`,
  // Troubleshoot
  `logs/${podPattern}/${containerPattern}(?<previous>-previous)?\\.log`,
  // Sonobuoy
  `podlogs/${podPattern}/logs/${containerPattern}(?<previous>-previous)?\\.txt`,
  // kubectl cluster-info dump
  `${podPattern}/logs\\.txt`,
  // Mendgate
  `${podPattern}/${containerPattern}(?<previous>\\.previous)?\\.log`,
].map((layout) => compileTrustedPattern(`(?:^|/)${layout}$`));

function parseLogPath(path: string): LogSource | undefined {
  const groups = logLayouts.map((layout) => layout.exec(path)?.groups).find((match) => match !== undefined);
  if (groups === undefined) return undefined;
  const { namespace = '', pod = '', container, previous } = groups;
  return { namespace, pod, ...(container && { container }), previous: previous !== undefined };
}

/** Whether a path is that of one container's log in a known layout. */
export const isContainerLog = (path: string): boolean => parseLogPath(path)?.container !== undefined;

/** Handles the error message that kubectl writes in place of a log that it could not fetch. */
function parseDumpedLog(log: string, { namespace, pod, container }: LogRequest): string | undefined {
  const failed = /^(?:Request log error|Create log request error): (.*)\n?$/.exec(log);
  if (failed === null) return log;
  const reason = failed[1] ?? '';
  if (/is waiting to start|previous terminated container/.test(reason)) return undefined;
  throw unavailableError(`logs of pod/${namespace}/${pod} ${container}: ${shortenAround(reason, 300)}`);
}

/** Reads the last lines of a log, as far as they are in its last megabyte or `maxBytes`. */
async function readTail(
  file: SnapshotFile,
  request: LogRequest,
  { from, to }: ByteRange = { from: 0, to: file.bytes },
): Promise<string> {
  try {
    const end = Math.min(to, file.bytes);
    const length = Math.min(end - from, request.maxBytes ?? maxLogBytes);
    // Start at an even offset in case the log is UTF-16.
    const start = end - length + ((end - length - from) % 2);
    const text = decodeLeniently(await file.read(start, end));
    const complete = start > from ? text.slice(text.indexOf('\n') + 1) : text;
    const lines = lastLines(complete, request.lines);
    // An archive keeps only the last megabyte, so a file of exactly that size has been cut too.
    if ((start > from || length === maxLogBytes) && lines.length === complete.length) request.onTruncated?.();
    return lines;
  } catch (error) {
    return throwReadError(file, error);
  }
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
