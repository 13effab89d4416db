import { addSeconds, toMillis } from '../../contracts/common/time.ts';
import type { Cluster } from '../../core/platform/ports/cluster.ts';
import { getApiPath } from './api-paths.ts';
import type { CallerInfo } from './connection.ts';
import type { HttpResponse } from './request.ts';
import { getStatusMessage, isObjectNotFound, mapApiError, parseStatus } from './response.ts';
import type { Transport } from './transport.ts';

// `limitBytes` truncates the end of the log, which shows the crash. Request more than needed and keep the end.
const requestLimitBytes = 8 * 1024 * 1024;
const maxLogChars = 3 * 1024 * 1024;
const maxLineChars = 64 * 1024;
/** Container runtimes split a line into pieces of this size, and `tailLines` counts each piece. */
const pieceChars = 16 * 1024;
// The API has no end time. For a period that has ended, its start is read with timestamps and cut here.
const pastLimitBytes = 256 * 1024;

type LogRequest = Parameters<Cluster['logs']>[0];

/** Returns the last lines of a container log, up to about 3 MB, or undefined if the log does not exist. */
export async function readLogs(
  transport: Transport,
  caller: CallerInfo,
  request: LogRequest,
): Promise<string | undefined> {
  const { sinceSeconds, untilSeconds, at } = request.period ?? {};
  const { maxBytes = pastLimitBytes } = request;
  const query = new URLSearchParams({
    container: request.container,
    ...(untilSeconds === undefined
      ? { tailLines: String(Math.max(0, Math.trunc(request.lines))), limitBytes: String(requestLimitBytes) }
      : { timestamps: 'true', limitBytes: String(maxBytes) }),
    ...(sinceSeconds !== undefined &&
      (at ? { sinceTime: addSeconds(at, -sinceSeconds) } : { sinceSeconds: String(sinceSeconds) })),
    ...(request.timestamps && { timestamps: 'true' }),
    ...(request.previous && { previous: 'true' }),
  });
  const path = `${getApiPath('Pod', request.namespace, request.pod, 'log')}?${query}`;
  const response = await transport.read({ method: 'GET', path, maxBytes: requestLimitBytes * 2 });
  if (response.status === 200) {
    const text = response.body.toString('utf8');
    if (isLogFileMissing(text)) return undefined;
    if (untilSeconds !== undefined) {
      const untilMillis = (at ? toMillis(at) : Date.now() + transport.getClockSkewMs()) - untilSeconds * 1000;
      return takeUntil(text, untilMillis, response.body.length >= maxBytes, request);
    }
    if (response.body.length < requestLimitBytes || request.lines <= 1) return tail(text, request);
    // The newest lines are missing, and only asking for fewer can reach them.
    request.onTruncated?.();
    return readLogs(transport, caller, { ...request, lines: Math.ceil(request.lines / 10) });
  }
  if (isObjectNotFound(response) || (response.status === 400 && isContainerNotStarted(response))) return undefined;
  const resource = `logs of pod/${request.namespace}/${request.pod} ${request.container}`;
  throw mapApiError(response, { verb: 'get', resource, caller });
}

const isContainerNotStarted = (response: HttpResponse): boolean =>
  /previous terminated container .* not found|is waiting to start|is not valid for pod|does not have a host assigned/.test(
    getStatusMessage(parseStatus(response), response),
  );

/**
 * If a container or its log file has been removed, the kubelet still returns 200, with an error in place of the log.
 *
 * @see `GetContainerLogs` in kubernetes/pkg/kubelet/kuberuntime, and `ReadLogs` in kubernetes/cri-client.
 */
const missingLogErrors = [
  /^unable to retrieve container logs for \S+$/,
  /^failed to (?:try resolving symlinks in path|open log file) "\S+\.log": \w+ \S+: no such file or directory$/,
];
const isLogFileMissing = (text: string): boolean => missingLogErrors.some((error) => error.test(text.trimEnd()));

/** Returns the complete lines that were written before a time. */
function takeUntil(text: string, untilMillis: number, isLimited: boolean, request: LogRequest): string {
  const lines = [...text.matchAll(/^(\S{20,40}) (.*\r?\n)/gm)];
  const before = lines.filter(([, timestamp = '']) => Date.parse(timestamp) < untilMillis);
  if (isLimited && before.length === lines.length) request.onTruncated?.();
  return before.map(([whole, , line]) => (request.timestamps ? whole : line)).join('');
}

/** Shortens long lines first, so that one of them cannot displace all others. */
function tail(log: string, request: LogRequest): string {
  const lines = log.split('\n');
  const pieces = lines.reduce((sum, line) => sum + Math.ceil(line.length / pieceChars), 0);
  const text = lines.map((line) => line.slice(0, maxLineChars)).join('\n');
  if (text.length > maxLogChars || (pieces >= request.lines && pieces > lines.length)) request.onTruncated?.();
  if (text.length <= maxLogChars) return text;
  const suffix = text.slice(-maxLogChars);
  return suffix.slice(suffix.indexOf('\n') + 1);
}
