import { hash, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { isLocalhost } from '../../../contracts/common/hosts.ts';
import type { ServerTelemetry } from '../telemetry/prometheus.ts';
import { parseHostname } from './origin.ts';

/** Configures `GET /metrics`. */
export interface MetricsEndpoint {
  telemetry: ServerTelemetry;
  /** The bearer token of scrapers. It is separate from API tokens, because metrics cover all tenants. */
  token?: string | undefined;
  /** Whether the server has a public URL or a proxy, or listens beyond loopback. */
  isExposed: boolean;
}

const minTokenLength = 16;
const proxyHeaders = ['forwarded', 'x-forwarded-for', 'x-forwarded-host', 'x-forwarded-proto', 'x-real-ip', 'via'];

/**
 * Validates the metrics token. Surrounding white space is ignored, as in Prometheus's `credentials_file`.
 *
 * @throws MendgateError `InvalidInput` if it is short enough to guess.
 */
export function parseMetricsToken(text: string | undefined): string | undefined {
  const token = text?.trim() || undefined;
  if (token === undefined || token.length >= minTokenLength) return token;
  throw new MendgateError(
    'InvalidInput',
    `MENDGATE_METRICS_TOKEN has fewer than ${minTokenLength} characters`,
    'Generate one with: openssl rand -hex 32',
  );
}

/**
 * Answers a scrape. Without a configured token, only a server that is not exposed answers, and only directly.
 *
 * @throws MendgateError `Unauthorized` for any other request.
 */
export async function serveMetrics(endpoint: MetricsEndpoint, headers: IncomingHttpHeaders): Promise<Response> {
  if (!isAuthorized(endpoint, headers))
    throw new MendgateError(
      'Unauthorized',
      'the metrics token is missing or wrong',
      'Start the server with MENDGATE_METRICS_TOKEN, and send that value as a bearer token.',
    );
  return new Response(await endpoint.telemetry.scrape(), {
    headers: { 'content-type': 'text/plain; version=0.0.4; charset=utf-8', 'cache-control': 'no-store' },
  });
}

function isAuthorized({ token, isExposed }: MetricsEndpoint, headers: IncomingHttpHeaders): boolean {
  if (token === undefined)
    return !isExposed && isLocalhost(parseHostname(headers.host)) && !proxyHeaders.some((name) => name in headers);
  const presented = /^Bearer (.+)$/i.exec(headers.authorization ?? '')?.[1] ?? '';
  return timingSafeEqual(hash('sha256', presented, 'buffer'), hash('sha256', token, 'buffer'));
}
