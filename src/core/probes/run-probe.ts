import { MendgateError, PostponedError, toMendgateError } from '../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../contracts/common/json.ts';
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { Probe, ProbeOf } from '../../contracts/probes/manifest.ts';
import { type ProbeResult, ProbeStatus } from '../../contracts/probes/report.ts';
import type { ProbeSettings } from '../../contracts/probes/settings.ts';
import { CredentialMask } from '../../shared/common/credential-mask.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { normalizeLine, sanitizeText } from '../../text/text.ts';
import { classifyError } from '../diagnosis/causes/services/causes.ts';
import { maskText } from '../platform/common/masking.ts';
import { toServiceName } from '../platform/common/service-names.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { type Prober, type ServiceTurn, sendInTurn } from '../platform/ports/probes.ts';
import { loadCommandGuard } from '../policy/command-guard/guard.ts';
import {
  type Evaluation,
  evaluateCertificate,
  evaluateCommand,
  evaluateContainer,
  evaluateDns,
  evaluateHttp,
  evaluatePage,
} from './evaluate.ts';

/** A certificate that expires sooner counts as degraded, unless its probe has `minDays`. */
const certificateMinDays = 14;

/** The ports that probes use. None of them can change a service. */
export type ProbePorts = Pick<Ports, 'clock' | 'settings' | 'prober'>;

/** What all probes of one run share. */
export interface ProbeContext {
  ports: ProbePorts;
  tenant: string;
  settings: ProbeSettings;
  purpose: ServiceTurn<unknown>['purpose'];
  /** A probe whose service has not been free by this time is not sent. */
  waitUntil: Instant;
}

/** A result and, for a browser probe, what was captured. */
export interface ProbeOutcome {
  result: ProbeResult;
  page?: { screenshot: Uint8Array; dom: string };
  /** Set if the probe was not sent, to spare its service. Its status is then unknown. */
  isPostponed?: true;
}

/** An evaluation with the time that its probe took, without the wait for its turn. */
type Attempt = Evaluation & { latencyMs: number; isPostponed?: true };

const secretReference = /\$\{secret:(\w+)\}/g;
const maxOutputLines = 200;
const maxLineLength = 1000;

/** Loads libraries ahead of time. Loading blocks the process, which would count against the probes that are running. */
export async function prepareProbes({ ports, tenant }: ProbeContext, probes: readonly Probe[]): Promise<void> {
  const types = new Set(probes.map(({ type }) => type));
  await ports.prober.prepare?.(types);
  if (types.has('command')) await loadCommandGuard((await ports.settings.read(tenant, 'guard')).value);
}

/**
 * Runs the probes of one service, and redacts what they saw. Those that send requests run one after the other, internal
 * ones first. After one has timed out, the others are not sent, so that a hung service gets one request and costs one timeout.
 *
 * @returns The outcomes in the order of the probes. Failures are part of them and are not thrown.
 */
export async function runServiceProbes(
  context: ProbeContext,
  service: string,
  probes: readonly Probe[],
): Promise<ProbeOutcome[]> {
  const outcomes: ProbeOutcome[] = [];
  const { requests = [], others = [] } = Object.groupBy(probes.entries(), ([, probe]) =>
    isRequest(probe) ? 'requests' : 'others',
  );
  requests.sort(([, a], [, b]) => Number(a.scope === 'external') - Number(b.scope === 'external'));
  async function sendRequests(): Promise<void> {
    let hasTimedOut = false;
    for (const [index, probe] of requests) {
      const outcome: ProbeOutcome = hasTimedOut ? redact(probe, skipped) : await runProbe(context, service, probe);
      hasTimedOut ||= outcome.result.cause === 'probe.timeout';
      outcomes[index] = outcome;
    }
  }
  const checks = others.map(async ([index, probe]) => {
    outcomes[index] = await runProbe(context, service, probe);
  });
  await Promise.all([sendRequests(), ...checks]);
  return outcomes;
}

/** Whether a probe makes its service work. The others only connect, or ask a name server or the container runtime. */
const isRequest = (probe: Probe): boolean => 'url' in probe || probe.type === 'command';

const skipped: Attempt = {
  status: 'unknown',
  message: 'not sent, because another probe of the service timed out',
  hint: 'It runs again when the service answers.',
  latencyMs: 0,
  isPostponed: true,
};

async function runProbe(context: ProbeContext, service: string, probe: Probe): Promise<ProbeOutcome> {
  const secrets = new Map<string, string>();
  const attempt = await resolveSecrets(context.ports.prober, probe, secrets)
    .then((resolved) => observeInTurn(context, service, resolved))
    .catch((error): Attempt => {
      // An error of Mendgate's own says nothing about the service.
      const { message, hint } = toMendgateError(error);
      return {
        status: 'unknown',
        message,
        hint,
        latencyMs: 0,
        ...(error instanceof PostponedError && { isPostponed: true }),
      };
    });
  return redact(probe, attempt, secrets);
}

function observeInTurn(context: ProbeContext, service: string, probe: Probe): Promise<Attempt> {
  const { ports, purpose, waitUntil, settings } = context;
  const { clock, prober } = ports;
  const { timeoutSeconds = settings.timeoutSeconds } = probe;
  async function send(): Promise<Attempt> {
    const startedAt = clock.now();
    const evaluation = await observe(context, probe, timeoutSeconds).catch(evaluateError);
    const latencyMs = Math.round(evaluation.page?.latencyMs ?? secondsBetween(startedAt, clock.now()) * 1000);
    return { ...checkLatency(probe, evaluation, latencyMs), latencyMs };
  }
  if (!isRequest(probe)) return send();
  const names = [service.toLowerCase(), ...('url' in probe ? [toServiceName(probe.url)] : [])];
  const maxWaitSeconds = Math.max(0, secondsBetween(clock.now(), waitUntil));
  const listDurations = ({ latencyMs }: Attempt) => [latencyMs / 1000];
  return sendInTurn(prober, { names, purpose, maxWaitSeconds, timeoutSeconds, listDurations }, send);
}

function redact(probe: Probe, attempt: Attempt, secrets = new Map<string, string>()): ProbeOutcome {
  const { page, output, container, message, latencyMs, isPostponed, ...rest } = attempt;
  const mask = new CredentialMask(...secrets.values());
  // A container probe can read the log of the server itself, which prints the owner's link when it starts.
  const clean = (text: string) =>
    maskText(mask.text(sanitizeText(text)).replace(/(?<=\/sign-in#)\S+/g, 'secret:redacted'));
  const cleanLine = (text: string) => normalizeLine(clean(text), maxLineLength);
  const result: ProbeResult = {
    type: probe.type,
    target: cleanLine(formatTarget(probe).replace(secretReference, '***')),
    scope: probe.scope ?? 'internal',
    ...rest,
    message: cleanLine(message),
    latencyMs,
  };
  if (output?.trim()) result.output = keepLastLines(clean(output));
  if (container) {
    const health = container.health && { ...container.health, output: cleanLine(container.health.output) };
    result.container = { ...container, error: cleanLine(container.error), ...(health && { health }) };
  }
  return {
    result,
    ...(isPostponed && { isPostponed }),
    ...(page && { page: { screenshot: page.screenshot, dom: clean(page.dom) } }),
  };
}

function formatTarget(probe: Probe): string {
  if ('url' in probe) return probe.url;
  if ('port' in probe) return `${probe.host}:${probe.port}`;
  if ('host' in probe) return probe.host;
  return probe.type === 'container' ? probe.name : probe.command;
}

/** Adds the values that it reads to `secrets`. */
async function resolveSecrets(prober: Prober, probe: Probe, secrets: Map<string, string>): Promise<Probe> {
  const json = JSON.stringify(probe);
  for (const [, name = ''] of json.matchAll(secretReference)) secrets.set(name, await prober.readSecret(name));
  if (secrets.size === 0) return probe;
  return parseTrustedJson(json, (field, value) => {
    if (typeof value !== 'string') return value;
    const encode = field === 'url' ? encodeURIComponent : String;
    return value.replace(secretReference, (_match, name: string) => encode(secrets.get(name) ?? ''));
  });
}

function keepLastLines(text: string): string {
  const lines = text.trimEnd().split('\n').slice(-maxOutputLines);
  return lines.map((line) => shortenAround(line, maxLineLength)).join('\n');
}

async function observe(context: ProbeContext, probe: Probe, timeout: number): Promise<Evaluation> {
  const { prober, clock } = context.ports;
  switch (probe.type) {
    case 'http':
      return evaluateHttp(probe, await prober.request(probe, timeout));
    case 'tcp':
      await prober.connect(probe, timeout);
      return { status: 'healthy', message: 'connected' };
    case 'dns':
      return evaluateDns(probe, await prober.resolve(probe, timeout));
    case 'tls': {
      const minDays = probe.minDays ?? certificateMinDays;
      return evaluateCertificate({ ...probe, minDays }, await prober.readCertificate(probe, timeout), clock.now());
    }
    case 'browser':
      return evaluatePage(probe, await prober.render(probe, timeout));
    case 'container':
      return observeContainer(context.ports, probe.name, timeout);
    case 'command':
      return observeCommand(context, probe, timeout);
  }
}

/** Reports the least healthy replica. */
async function observeContainer({ prober, clock }: ProbePorts, name: string, timeout: number): Promise<Evaluation> {
  const reader = await prober.openContainers(timeout);
  const [worst] = (await reader.inspect(name))
    .map((container) => ({ ...evaluateContainer(container, clock.now()), container }))
    .sort((a, b) => ProbeStatus.options.indexOf(a.status) - ProbeStatus.options.indexOf(b.status));
  if (worst === undefined)
    throw new MendgateError(
      'NotFound',
      'no such container',
      'Check the name with `docker ps -a`, or create the container.',
    );
  const { id, status } = worst.container;
  // Some logging drivers and rootless runtimes provide neither.
  const [logs, metrics] = await Promise.allSettled([reader.logs(id), status === 'running' && reader.metrics(id)]);
  return {
    ...worst,
    ...(logs.status === 'fulfilled' ? { output: logs.value } : { message: `${worst.message} (logs unavailable)` }),
    ...(metrics.status === 'fulfilled' && metrics.value && { metrics: metrics.value }),
  };
}

async function observeCommand(
  { ports, tenant }: ProbeContext,
  probe: ProbeOf<'command'>,
  timeout: number,
): Promise<Evaluation> {
  const guard = await loadCommandGuard((await ports.settings.read(tenant, 'guard')).value);
  // The directory decides what relative paths refer to, so the guard has to see it.
  const prefix = probe.directory === undefined ? '' : `cd '${probe.directory.replaceAll("'", `'\\''`)}'\n`;
  const { verdict, reason } = guard({ command: prefix + probe.command, shell: 'bash' });
  if (verdict !== 'allow')
    throw new MendgateError(
      'Forbidden',
      `not run: ${reason}`,
      'Use a read-only command. Test it with `mendgate guard`.',
    );
  const { exitCode, output } = await ports.prober.runCommand(probe, timeout);
  return { ...evaluateCommand(probe, exitCode, output), output };
}

function evaluateError(error: Error & { code?: unknown }): Evaluation {
  if (error instanceof MendgateError) return { status: 'unknown', message: error.message, hint: error.hint };
  const code = String(error.code);
  if (code === 'EMFILE' || code === 'ENFILE')
    return {
      status: 'unknown',
      message: error.message,
      hint: 'Raise `ulimit -n`, or lower `concurrency` in the probes setting.',
    };
  // The error for a host with several addresses has no message.
  return { status: 'failed', cause: classifyError(code), message: error.message || code };
}

function checkLatency({ maxLatencyMs }: Probe, evaluation: Evaluation, latencyMs: number): Evaluation {
  if (evaluation.status !== 'healthy' || maxLatencyMs === undefined || latencyMs <= maxLatencyMs) return evaluation;
  return {
    ...evaluation,
    status: 'degraded',
    cause: 'probe.slow',
    message: `took ${latencyMs} ms, limit ${maxLatencyMs} ms`,
  };
}
