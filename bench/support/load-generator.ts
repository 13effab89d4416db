import { Agent, request } from 'node:http';

/** The POST requests to send and their concurrency. */
export interface LoadOptions {
  url: string;
  headers: Record<string, string>;
  /** The body of the n-th request. */
  body(n: number): string;
  requests: number;
  /** Number of keep-alive connections, each with one request in flight. */
  clients: number;
  timeoutMs: number;
}

/**
 * Sends the requests and returns the throughput in requests per second.
 *
 * @throws Error on a timeout or an unexpected status.
 */
export async function generateLoad(options: LoadOptions, status: number): Promise<number> {
  const agent = new Agent({ keepAlive: true, maxSockets: options.clients });
  let next = 0;
  const startTime = performance.now();
  const client = async () => {
    for (let n = next++; n < options.requests; n = next++) {
      const response = await send(agent, options, options.body(n));
      if (response.status !== status)
        throw new Error(`Expected status ${status}, got ${response.status}: ${response.text.slice(0, 500)}`);
      if (performance.now() - startTime > options.timeoutMs)
        throw new Error(`${n} of ${options.requests} requests took longer than ${options.timeoutMs / 1000} s`);
    }
  };
  try {
    await Promise.all(Array.from({ length: options.clients }, client));
    return (options.requests * 1000) / (performance.now() - startTime);
  } finally {
    agent.destroy();
  }
}

function send(agent: Agent, { url, headers }: LoadOptions, body: string): Promise<{ status: number; text: string }> {
  return new Promise((resolve, reject) => {
    const outgoing = request(
      url,
      { agent, method: 'POST', headers: { ...headers, 'content-length': Buffer.byteLength(body) }, timeout: 10_000 },
      (response) => {
        let text = '';
        response.setEncoding('utf8');
        response.on('data', (chunk: string) => (text += chunk));
        response.on('end', () => resolve({ status: response.statusCode ?? 0, text })).on('error', reject);
      },
    );
    outgoing.on('timeout', () => outgoing.destroy(new Error('Request timed out after 10 s')));
    outgoing.on('error', reject);
    outgoing.end(body);
  });
}
