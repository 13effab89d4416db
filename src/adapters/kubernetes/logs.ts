import type { Cluster } from '../../core/platform/ports/cluster.ts';
import { getApiPath } from './api-paths.ts';
import type { CallerInfo } from './connection.ts';
import type { HttpResponse } from './request.ts';
import { getStatusMessage, isObjectNotFound, mapApiError, parseStatus } from './response.ts';
import type { Transport } from './transport.ts';

// `limitBytes` truncates the end of the log, which shows the crash. Request more than needed and keep the end.
const requestLimitBytes = 8 * 1024 * 1024;
const maxLogChars = 1024 * 1024;
// The API has no end time. For a period that has ended, its start is read with timestamps and cut here.
const pastLimitBytes = 256 * 1024;

type LogRequest = Parameters<Cluster['logs']>[0];

/** Returns the last lines of a container log, up to about 1 MB, or undefined if the log does not exist. */
export async function readLogs(
  transport: Transport,
  caller: CallerInfo,
  request: LogRequest,
): Promise<string | undefined> {
  const { sinceSeconds, untilSeconds } = request.period ?? {};
  const query = new URLSearchParams({
    container: request.container,
    ...(untilSeconds === undefined
      ? { tailLines: String(Math.max(0, Math.trunc(request.lines))), limitBytes: String(requestLimitBytes) }
      : { timestamps: 'true', limitBytes: String(pastLimitBytes) }),
    ...(sinceSeconds !== undefined && { sinceSeconds: String(sinceSeconds) }),
    ...(request.timestamps && { timestamps: 'true' }),
    ...(request.previous && { previous: 'true' }),
  });
  const path = `${getApiPath('Pod', request.namespace, request.pod, 'log')}?${query}`;
  const response = await transport.read({ method: 'GET', path, maxBytes: requestLimitBytes * 2 });
  if (response.status === 200) {
    const text = response.body.toString('utf8');
    if (isLogFileMissing(text)) return undefined;
    if (untilSeconds === undefined) return tail(text);
    return takeUntil(text, Date.now() + transport.getClockSkewMs() - untilSeconds * 1000, request.timestamps);
  }
  if (isObjectNotFound(response) || (response.status === 400 && isContainerNotStarted(response))) return undefined;
  const resource = `logs of pod/${request.namespace}/${request.pod} ${request.container}`;
  throw mapApiError(response, { verb: 'get', resource, caller });
}

const isContainerNotStarted = (response: HttpResponse): boolean =>
  /previous terminated container .* not found|is waiting to start|is not valid for pod|does not have a host assigned/.test(
    getStatusMessage(parseStatus(response), response),
  );

// The kubelet returns 200 even if the container runtime has removed the log file.
const isLogFileMissing = (text: string): boolean => /^unable to retrieve container logs for \S+$/.test(text.trimEnd());

/** Returns the complete lines that were written before a time. */
function takeUntil(text: string, untilMillis: number, keepTimestamps = false): string {
  return [...text.matchAll(/^(\S{20,40}) (.*\n)/gm)]
    .flatMap(([whole, timestamp = '', line]) =>
      Date.parse(timestamp) < untilMillis ? (keepTimestamps ? whole : line) : [],
    )
    .join('');
}

function tail(text: string): string {
  if (text.length <= maxLogChars) return text;
  const suffix = text.slice(-maxLogChars);
  return suffix.slice(suffix.indexOf('\n') + 1);
}
