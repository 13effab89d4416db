import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { ProbeOf } from '../../contracts/probes/manifest.ts';
import type {
  CertificateObservation,
  ContainerState,
  HttpObservation,
  PageObservation,
} from '../../contracts/probes/observations.ts';
import type { ProbeResult, ProbeStatus } from '../../contracts/probes/report.ts';
import type { ProbeCauseId } from '../diagnosis/causes/services/causes.ts';

/** What an observation means, before redaction. */
export interface Evaluation
  extends Pick<ProbeResult, 'status' | 'message' | 'hint' | 'output' | 'container' | 'metrics'> {
  cause?: ProbeCauseId;
  page?: PageObservation;
}

const healthy = (message: string): Evaluation => ({ status: 'healthy', message });
const degraded = (cause: ProbeCauseId, message: string): Evaluation => ({ status: 'degraded', cause, message });
const failed = (cause: ProbeCauseId, message: string): Evaluation => ({ status: 'failed', cause, message });

const maxBodyExcerptLength = 2000;
/** Success, SIGINT and SIGTERM. */
const cleanExitCodes = [0, 130, 143];
/** `docker stop` sends SIGKILL after its timeout. */
const stopExitCodes = [...cleanExitCodes, 137];
/** A crash-looping container is briefly running between two crashes. */
const crashLoop = { minRestarts: 3, maxUptimeSeconds: 30 };

function evaluateResponse(
  expected: Pick<ProbeOf<'http'>, 'status' | 'contains'>,
  status: number,
  text: string,
): Evaluation {
  const isExpected = expected.status?.includes(status) ?? (status >= 200 && status < 300);
  if (!isExpected) return failed(status >= 500 ? 'probe.server-error' : 'probe.unexpected-response', `HTTP ${status}`);
  if (expected.contains !== undefined && !text.includes(expected.contains))
    return failed('probe.unexpected-response', `HTTP ${status} without the text "${expected.contains}"`);
  return healthy(`HTTP ${status}`);
}

/** Checks the status and content of a response. */
export function evaluateHttp(probe: ProbeOf<'http'>, { status, body, isTruncated }: HttpObservation): Evaluation {
  const result = evaluateResponse(probe, status, body);
  return {
    ...result,
    ...(isTruncated && { message: `${result.message} (stopped reading at the size limit)` }),
    ...(result.cause === 'probe.server-error' && { output: body.slice(0, maxBodyExcerptLength) }),
  };
}

/** Checks a rendered page. Console errors alone are only evidence, because most working sites have some. */
export function evaluatePage(probe: ProbeOf<'browser'>, page: PageObservation): Evaluation {
  const result =
    page.isBlank && page.status < 300
      ? degraded('probe.blank-page', `HTTP ${page.status}, but nothing is visible`)
      : evaluateResponse(probe, page.status, page.text);
  const errors = page.errors.length === 0 ? '' : ` (console errors: ${page.errors.length})`;
  return { ...result, message: result.message + errors, output: page.errors.join('\n'), page };
}

/** Checks the answers to a DNS query. */
export function evaluateDns({ answer }: ProbeOf<'dns'>, answers: readonly string[]): Evaluation {
  const normalize = (text: string) => text.toLowerCase().replace(/\.$/, '');
  const message = `resolves to ${answers.join(', ')}`;
  if (answers.length === 0) return failed('probe.dns-failed', 'no records');
  if (answer === undefined || answers.map(normalize).includes(normalize(answer))) return healthy(message);
  return failed('probe.dns-failed', `${message}, expected ${answer}`);
}

/** Checks the trust and remaining lifetime of a certificate. */
export function evaluateCertificate(
  { insecure, minDays = 0 }: ProbeOf<'tls'>,
  { expiresAt, problem }: CertificateObservation,
  now: Instant,
): Evaluation {
  const days = Math.floor(secondsBetween(now, expiresAt) / 86_400);
  const date = expiresAt.slice(0, 10);
  if (days < 0) return failed('probe.certificate-expired', `the certificate expired on ${date}`);
  if (problem !== undefined && !insecure)
    return failed('probe.tls-failed', `the certificate is not trusted: ${problem}`);
  const message = `the certificate expires on ${date} (days left: ${days})`;
  return days < minDays ? degraded('probe.certificate-expiring', message) : healthy(message);
}

/** Checks the exit code and output of a command. */
export function evaluateCommand({ contains }: ProbeOf<'command'>, exitCode: number, output: string): Evaluation {
  if (exitCode !== 0) return failed('probe.command-failed', `exit code ${exitCode}`);
  if (contains === undefined || output.includes(contains)) return healthy('exit code 0');
  return failed('probe.command-failed', `the output lacks the text "${contains}"`);
}

/** Checks the state and health check of a container. */
export function evaluateContainer(container: ContainerState, now: Instant): Evaluation {
  const { status, exitCode, error } = container;
  if (status === 'running') return evaluateRunningContainer(container, now);
  if (status === 'paused') return failed('container.paused', status);
  const message = `${status}, exit code ${exitCode}`;
  if (hasRunOutOfMemory(container)) return failed('container.oom-killed', `${message}, OOMKilled`);
  if (error !== '') return failed('container.start-failed', `${status}: ${error}`);
  if (status === 'restarting') return failed('container.crash-loop', message);
  return failed(stopExitCodes.includes(exitCode) ? 'container.stopped' : 'container.crashed', message);
}

/** A container that survived the loss of a child process, and was stopped later, also has `OOMKilled`. */
const hasRunOutOfMemory = ({ oomKilled, exitCode }: ContainerState): boolean =>
  oomKilled && !cleanExitCodes.includes(exitCode);

function evaluateRunningContainer(container: ContainerState, now: Instant): Evaluation {
  const { health, restarts, startedAt } = container;
  const uptime = Math.round((Date.parse(now) - Date.parse(startedAt)) / 1000);
  if (health?.status === 'unhealthy')
    return failed('container.unhealthy', `running, but unhealthy: ${health.output || 'no output'}`);
  if (restarts >= crashLoop.minRestarts && uptime < crashLoop.maxUptimeSeconds) {
    const message = `running for ${uptime} s after ${restarts} restarts`;
    return hasRunOutOfMemory(container)
      ? degraded('container.oom-killed', `${message}, OOMKilled`)
      : degraded('container.crash-loop', message);
  }
  if (health?.status === 'starting') return degraded('container.starting', 'the health check has not passed yet');
  return healthy('running');
}

/** Combines the results of a service's probes. A service that fails only from outside is degraded. */
export function getServiceStatus(results: readonly ProbeResult[]): ProbeStatus {
  const has = (status: ProbeStatus) => results.some((result) => result.status === status);
  const internal = results.filter(({ scope }) => scope === 'internal');
  if (internal.some(({ status }) => status === 'failed')) return 'failed';
  // A running container does not show that the service answers.
  const answersInternally = internal.some(({ status, type }) => status === 'healthy' && type !== 'container');
  if (has('failed')) return answersInternally ? 'degraded' : 'failed';
  if (has('degraded')) return 'degraded';
  return has('unknown') ? 'unknown' : 'healthy';
}
