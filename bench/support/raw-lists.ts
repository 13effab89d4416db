import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import * as z from 'zod';
import { getApiPath } from '../../src/adapters/kubernetes/api-paths.ts';
import { defaultLimits } from '../../src/adapters/kubernetes/connection.ts';
import type { Kind } from '../../src/contracts/kubernetes/core.ts';
import { collectedKinds } from '../../src/core/diagnosis/collect/collect.ts';

/** The kinds that evidence collection lists. */
export const listedKinds: readonly Kind[] = [...collectedKinds].sort();

/** Not every cluster serves these. */
const isAddOn = (path: string): boolean => /^\/apis\/(metrics|gateway|argoproj)\./.test(path);

const Kubeconfig = z.object({
  clusters: z.tuple([z.object({ cluster: z.object({ server: z.url(), 'certificate-authority': z.string() }) })]),
  users: z.tuple([z.object({ user: z.object({ token: z.string() }) })]),
});

/** Lists the same kinds as a diagnosis. */
export const measureRawLists = (kubeconfig: string, namespace?: string) =>
  measureRawRequests(
    kubeconfig,
    listedKinds.map((kind) => getApiPath(kind, namespace)),
    'application/json',
  );

/**
 * Lists collections sequentially over one new connection, without compression or parsing.
 *
 * @returns The elapsed time, including connection setup, and the bytes received.
 */
export async function measureRawRequests(
  kubeconfig: string,
  collections: readonly string[],
  accept: string,
): Promise<{ ms: number; bytes: number }> {
  const config = Kubeconfig.parse(JSON.parse(readFileSync(kubeconfig, 'utf8')));
  const { server, 'certificate-authority': authority } = config.clusters[0].cluster;
  const headers = { authorization: `Bearer ${config.users[0].user.token}`, accept };
  const startTime = performance.now();
  const agent = new Agent({ keepAlive: true, maxSockets: 1, ca: readFileSync(authority) });
  let bytes = 0;
  try {
    for (const collection of collections) {
      // Use the same page size as a diagnosis.
      const path = `${collection}?limit=${defaultLimits.pageSize}`;
      for (let continueToken: string | undefined = ''; continueToken !== undefined;) {
        const page = await get(new URL(`${path}${continueToken && `&continue=${continueToken}`}`, server), {
          agent,
          headers,
        });
        // The metrics, Gateway and Argo APIs are not installed. A diagnosis gets the same 404 responses.
        if (page.status !== 200 && !(isAddOn(path) && page.status === 404))
          throw new Error(`list ${collection}: ${page.status}`);
        bytes += page.bytes;
        continueToken = page.next;
      }
    }
    return { ms: performance.now() - startTime, bytes };
  } finally {
    agent.destroy();
  }
}

function get(
  url: URL,
  options: { agent: Agent; headers: Record<string, string> },
): Promise<{ status: number; bytes: number; next: string | undefined }> {
  return new Promise((resolve, reject) => {
    const outgoing = request(url, { ...options, timeout: 10_000 }, (response) => {
      let bytes = 0;
      let head = '';
      response.on('data', (chunk: Buffer) => {
        // A list's metadata comes first.
        if (bytes === 0) head = chunk.toString('utf8', 0, 4096);
        bytes += chunk.length;
      });
      response.on('end', () =>
        resolve({ status: response.statusCode ?? 0, bytes, next: /"continue":"([^"]+)"/.exec(head)?.[1] }),
      );
      response.on('error', reject);
    });
    outgoing.on('timeout', () => outgoing.destroy(new Error(`${url.pathname} timed out after 10 s`)));
    outgoing.on('error', reject);
    outgoing.end();
  });
}
