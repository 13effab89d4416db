import { readFileSync } from 'node:fs';
import type { OutgoingHttpHeaders } from 'node:http';
import { request } from 'node:https';
import * as z from 'zod';

/** The HTTP status and body of a response. */
export type ApiResponse = { readonly code: number; readonly text: string };
/** The content type and additional headers of a request. */
export type RequestOptions = { readonly type?: string; readonly headers?: OutgoingHttpHeaders };
/** Sends a request, encoding non-string bodies as JSON. Resolves for any HTTP status and rejects on network errors. */
export type KubeClient = (
  method: string,
  path: string,
  body?: unknown,
  options?: RequestOptions,
) => Promise<ApiResponse>;

/** Content types of the Kubernetes patch formats. */
export const patchTypes = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
} as const;

const Kubeconfig = z.object({
  clusters: z.array(z.object({ cluster: z.object({ server: z.url(), 'certificate-authority': z.string() }) })),
  users: z.array(z.object({ name: z.string(), user: z.object({ token: z.string() }) })),
  contexts: z.array(z.object({ name: z.string(), context: z.object({ user: z.string() }) })),
  'current-context': z.string(),
});

function readConnection(kubeconfig: string, context: string | undefined) {
  const config = Kubeconfig.parse(JSON.parse(readFileSync(kubeconfig, 'utf8')));
  const contextName = context ?? config['current-context'];
  const user = config.contexts.find((c) => c.name === contextName)?.context.user;
  const token = config.users.find((u) => u.name === user)?.user.token;
  const cluster = config.clusters[0]?.cluster;
  if (token === undefined || cluster === undefined)
    throw new Error(`${kubeconfig} has no usable context ${contextName}`);
  return { token, cluster };
}

/**
 * Watches a collection and passes each event to `onEvent` as JSON text. Reconnects when the watch closes, after which
 * existing objects are reported again.
 *
 * @returns A function that stops the watch.
 */
export function watch(
  kubeconfig: string,
  path: string,
  onEvent: (event: string) => void,
  content: 'metadata' | 'objects' = 'metadata',
): () => void {
  const { token, cluster } = readConnection(kubeconfig, undefined);
  const ca = readFileSync(cluster['certificate-authority']);
  const accept =
    content === 'objects' ? 'application/json' : 'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1';
  const headers = { authorization: `Bearer ${token}`, accept };
  let stop = (): void => {};
  const open = (): void => {
    const outgoing = request(new URL(`${path}?watch=1`, cluster.server), { ca, headers }, (reply) => {
      let rest = '';
      reply.setEncoding('utf8');
      reply.on('data', (chunk: string) => {
        const lines = (rest + chunk).split('\n');
        rest = lines.pop() ?? '';
        lines.forEach(onEvent);
      });
      reply.on('error', () => {});
    });
    outgoing.on('error', () => {}).end();
    let retryTimer: NodeJS.Timeout | undefined;
    outgoing.once('close', () => {
      retryTimer = setTimeout(open, 250);
      retryTimer.unref();
    });
    stop = () => {
      clearTimeout(retryTimer);
      outgoing.removeAllListeners('close').destroy();
    };
  };
  open();
  return () => stop();
}

/** Creates a minimal client that returns raw API server responses. Supports only the generated test kubeconfigs. */
export function createKubeClient(kubeconfig: string, context?: string): KubeClient {
  const { token, cluster } = readConnection(kubeconfig, context);
  return (method, path, body, options = {}) =>
    new Promise((resolve, reject) => {
      const payload = body === undefined || typeof body === 'string' ? body : JSON.stringify(body);
      const headers: OutgoingHttpHeaders = { authorization: `Bearer ${token}`, ...options.headers };
      if (payload !== undefined) {
        headers['content-type'] = options.type ?? 'application/json';
        // Node.js sets no Content-Length for DELETE. The server would ignore the body, turning a dry run into a real
        // delete.
        headers['content-length'] = Buffer.byteLength(payload);
      }
      // Read on each request because the API server creates this file during startup.
      const ca = readFileSync(cluster['certificate-authority']);
      const outgoing = request(new URL(path, cluster.server), { method, ca, headers, timeout: 10_000 }, (reply) => {
        let text = '';
        reply.setEncoding('utf8');
        reply.on('data', (chunk: string) => {
          text += chunk;
        });
        reply.on('end', () => resolve({ code: reply.statusCode ?? 0, text })).on('error', reject);
      });
      outgoing.on('timeout', () => outgoing.destroy(new Error(`${method} ${path} timed out after 10 s`)));
      outgoing.on('error', reject).end(payload);
    });
}

/**
 * Sends a request that must succeed.
 *
 * @throws Error with the response body if the status is 300 or higher.
 */
export async function requestOrThrow(
  admin: KubeClient,
  method: string,
  path: string,
  body?: unknown,
  options?: { type: string },
): Promise<ApiResponse> {
  const reply = await admin(method, path, body, options);
  if (reply.code >= 300) throw new Error(`${method} ${path}: ${reply.code} ${reply.text.slice(0, 600)}`);
  return reply;
}
