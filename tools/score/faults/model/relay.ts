// Responders run in the node's network, which has no route out. A Unix socket leads from there to the model, and to nothing else.
import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import { pipeline } from 'node:stream';

/** Outside the node: forwards the requests that arrive on the socket to the host of `baseUrl`. */
export async function serveModel(socketPath: string, baseUrl: string): Promise<AsyncDisposable> {
  const target = new URL(baseUrl);
  const { request } = target.protocol === 'https:' ? https : http;
  const server = http.createServer((incoming, response) => {
    const headers = { ...incoming.headers, host: target.host };
    const outgoing = request(target, { method: incoming.method, path: incoming.url, headers }, (reply) =>
      pipeline(reply, response.writeHead(reply.statusCode ?? 502, reply.headers), () => {}),
    );
    incoming.pipe(outgoing.on('error', () => response.destroy()));
    response.on('close', () => outgoing.destroy());
  });
  await once(server.listen(socketPath), 'listening');
  return server;
}
