import type { StepId } from '../../contracts/deployment/wiring.ts';
import type { MetricLabels, MetricName } from '../../shared/deployment/metrics.ts';
import { type Log, toLogContext, withLogContext } from './logger.ts';

/** Where metrics and logs go: Prometheus and pino in local mode, and Powertools on AWS. Neither method throws. */
export interface Telemetry {
  /** Adds to a counter, sets a gauge or observes a histogram value. The default value is 1. */
  record<N extends MetricName>(name: N, labels: MetricLabels<N>, value?: number): void;
  log: Log;
}

/** Starts a stopwatch. The result returns the elapsed seconds. */
export function startTimer(): () => number {
  const start = performance.now();
  return () => Math.round((performance.now() - start) * 1000) / 1e6;
}

/** Runs and measures one attempt of a step. Its log entries and errors name the incident in `input`. */
export function observeStep<T>(
  { record, log }: Telemetry,
  step: StepId,
  input: unknown,
  run: () => Promise<T>,
): Promise<T> {
  return withLogContext({ ...toLogContext(input), step }, async () => {
    const getSeconds = startTimer();
    let result = 'success';
    try {
      return await run();
    } catch (error) {
      result = 'error';
      record('errors_total', { source: 'step' });
      throw error;
    } finally {
      const seconds = getSeconds();
      record('step_duration_seconds', { step }, seconds);
      if (step === 'retrieve-knowledge' || step === 'complete-knowledge') record('retrieval_requests_total', {});
      log('debug', 'step finished', { source: 'step', result, seconds });
    }
  });
}

/** An answered HTTP request. It has no URL or headers, which can contain credentials. */
export interface AnsweredRequest {
  /** Undefined for console files and unknown paths. */
  route: { id: string; method: string; path: string } | undefined;
  status: number;
  seconds: number;
}

/** Counts and logs a request. The labels come from the route table, so a client cannot create series. */
export function recordRequest({ record, log }: Telemetry, { route, status, seconds }: AnsweredRequest): void {
  const labels = { method: route?.method ?? 'other', route: route?.path ?? 'other' };
  record('http_requests_total', { ...labels, status: String(status) });
  record('http_request_duration_seconds', labels, seconds);
  if (route?.id === 'receive-webhook') record('webhook_requests_total', { result: toWebhookResult(status) });
  log(status >= 500 ? 'warn' : 'debug', 'request answered', { source: 'http', ...labels, status, seconds });
}

function toWebhookResult(status: number): string {
  if (status < 400) return 'accepted';
  if (status === 401 || status === 403 || status === 404) return 'unauthorized';
  return status < 500 ? 'rejected' : 'error';
}
