import { CredentialMask } from '../../contracts/common/credential-mask.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../contracts/common/json.ts';
import { normalizeLine, sanitizeText, truncateText } from '../../contracts/common/text.ts';
import { secondsBetween } from '../../contracts/common/time.ts';
import type { Probe, ProbeOf } from '../../contracts/probes/manifest.ts';
import { type ProbeResult, ProbeStatus } from '../../contracts/probes/report.ts';
import type { ProbeSettings } from '../../contracts/probes/settings.ts';
import { classifyError } from '../diagnosis/causes/services/causes.ts';
import { maskText } from '../platform/common/masking.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Prober } from '../platform/ports/probes.ts';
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
}

/** A result and, for a browser probe, what was captured. */
export interface ProbeOutcome {
  result: ProbeResult;
  page?: { screenshot: Uint8Array; dom: string };
}

const secretReference = /\$\{secret:(\w+)\}/g;
const maxOutputLines = 200;
const maxLineLength = 1000;

/** Loads libraries ahead of time. Loading blocks the process, which would count against the probes that are running. */
export async function prepareProbes({ ports, tenant }: ProbeContext, probes: readonly Probe[]): Promise<void> {
  const types = new Set(probes.map(({ type }) => type));
  await ports.prober.prepare?.(types);
  if (types.has('command')) await loadCommandGuard((await ports.settings.read(tenant, 'guard')).value);
}

/** Runs one probe and redacts what it saw. Failures are part of the result and are not thrown. */
export async function runProbe(context: ProbeContext, probe: Probe): Promise<ProbeOutcome> {
  const { clock, prober } = context.ports;
  const secrets = new Map<string, string>();
  const startedAt = clock.now();
  const evaluation = await resolveSecrets(prober, probe, secrets)
    .then((resolved) => observe(context, resolved))
    .catch(evaluateError);
  const latencyMs = Math.round(evaluation.page?.latencyMs ?? secondsBetween(startedAt, clock.now()) * 1000);
  const { page, output, container, message, ...rest } = checkLatency(probe, evaluation, latencyMs);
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
  return { result, ...(page && { page: { screenshot: page.screenshot, dom: clean(page.dom) } }) };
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
  return lines.map((line) => truncateText(line, maxLineLength)).join('\n');
}

async function observe(context: ProbeContext, probe: Probe): Promise<Evaluation> {
  const { prober, clock } = context.ports;
  const timeout = probe.timeoutSeconds ?? context.settings.timeoutSeconds;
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
