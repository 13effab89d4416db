import { type ClientRequest, request as httpRequest, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { performance } from 'node:perf_hooks';
import { pipeline, type Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { readWithinLimit } from '../../shared/common/streams.ts';
import type { RequestLimits } from './connection.ts';

/** A request to the API server. */
export interface HttpRequest {
  method: 'GET' | 'PATCH' | 'POST' | 'DELETE';
  /** Path and query, relative to the server URL. */
  path: string;
  body?: { type: string; text: string };
  /** The default is `application/json`. */
  accept?: string | undefined;
  maxBytes: number;
  /** Whether to accept a gzip response. */
  compress: boolean;
}
/** A complete response with a decompressed body. */
export interface HttpResponse {
  is: 'reply';
  status: number;
  headers: IncomingHttpHeaders;
  body: Buffer;
  /** Time spent receiving the body. */
  durationMs: number;
  /** The part of that time in which this process had nothing else to do. */
  idleMs: number;
}
/** The result of one attempt. `retryable` marks transient network errors. */
export type RequestOutcome =
  HttpResponse | { is: 'too-large' } | { is: 'failed'; reason: string; code: string; retryable: boolean };

/** Sends one HTTP request with connection, response time and size limits. Failures are returned, not thrown. */
export function sendRequest(
  server: string,
  request: HttpRequest,
  tls: RequestOptions,
  limits: RequestLimits,
): Promise<RequestOutcome> {
  const url = new URL(server);
  const send = url.protocol === 'http:' ? httpRequest : httpsRequest;
  return new Promise<RequestOutcome>((resolve) => {
    const controller = new AbortController();
    const { body } = request;
    let stopped: RequestOutcome | undefined;
    const stop = (reason: string, retryable: boolean): void => {
      stopped ??= { is: 'failed', reason, code: 'ETIMEDOUT', retryable };
      controller.abort();
    };
    const responseTimer = setTimeout(
      stop,
      limits.requestMs,
      `no complete response within ${limits.requestMs / 1000} s`,
      false,
    );
    const settle = (outcome: RequestOutcome): void => {
      clearTimeout(responseTimer);
      resolve(stopped ?? outcome);
    };
    let clientRequest: ClientRequest;
    try {
      clientRequest = send({
        ...tls,
        hostname: url.hostname.replace(/^\[|\]$/g, ''),
        port: url.port || undefined,
        method: request.method,
        path: `${url.pathname.replace(/\/$/, '')}${request.path}`,
        signal: controller.signal,
        headers: {
          ...tls.headers,
          accept: request.accept ?? 'application/json',
          'accept-encoding': request.compress ? 'gzip' : 'identity',
          'user-agent': 'mendgate',
          ...(body && { 'content-type': body.type, 'content-length': Buffer.byteLength(body.text) }),
        },
      });
    } catch (error) {
      settle(toFailure(error));
      return;
    }
    clientRequest.once('socket', (socket) => {
      if (!socket.connecting) return;
      const connectTimer = setTimeout(
        stop,
        limits.connectMs,
        `no connection within ${limits.connectMs / 1000} s`,
        true,
      );
      const clear = (): void => clearTimeout(connectTimer);
      socket.once(send === httpsRequest ? 'secureConnect' : 'connect', clear).once('close', clear);
    });
    clientRequest.once('error', (error) => settle(toFailure(error)));
    clientRequest.once('response', async (response) => settle(await readBody(response, request)));
    clientRequest.end(body?.text);
  });
}

async function readBody(response: IncomingMessage, { maxBytes }: HttpRequest): Promise<RequestOutcome> {
  let stream: Readable = response;
  if (response.headers['content-encoding'] === 'gzip') {
    const gunzip = createGunzip();
    // The reader of the last stream receives the errors of both.
    pipeline(response, gunzip, () => {});
    stream = gunzip;
  }
  const startedAt = performance.now();
  const loopAtStart = performance.eventLoopUtilization();
  try {
    const chunks = await readWithinLimit<Buffer>(stream, maxBytes);
    if (chunks === undefined) return { is: 'too-large' };
    const { statusCode: status = 0, headers } = response;
    const durationMs = performance.now() - startedAt;
    const idleMs = performance.eventLoopUtilization(loopAtStart).idle;
    return { is: 'reply', status, headers, body: Buffer.concat(chunks), durationMs, idleMs };
  } catch (error) {
    return toFailure(error);
  } finally {
    // A partially read response would keep its connection out of the pool.
    if (!response.complete) response.destroy();
  }
}

function toFailure(cause: unknown): RequestOutcome {
  const error = cause instanceof Error ? cause : new Error(String(cause));
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  // Retrying helps with connection errors, but not with an unknown host or an invalid certificate.
  const retryable = ['ECONNREFUSED', 'ECONNRESET', 'EPIPE', 'EHOSTUNREACH', 'ENETUNREACH', 'EAI_AGAIN'].includes(code);
  return { is: 'failed', reason: error.message || code, code, retryable };
}
