import { randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import pRetry from 'p-retry';
import { knowledgeRoutes } from '../../contracts/api/knowledge.ts';
import type { RouteIdInGroup, RouteResponse } from '../../contracts/api/routes/registry.ts';
import { errorCodes, toMendgateError } from '../../contracts/common/errors.ts';
import type { KnowledgeClient, KnowledgeRequest } from '../../runtime/local/knowledge-client.ts';
import { isServerRunning } from '../../runtime/local/server-discovery.ts';
import { printStderr } from '../output/terminal.ts';
import type { Session } from '../session.ts';
import type { ApiClient } from './api-client.ts';

/** Runs `use` against the server, or directly on the data directory if no local server is running. */
export async function withKnowledge<T>(
  session: Session,
  access: 'read' | 'write',
  use: (client: KnowledgeClient) => Promise<T>,
): Promise<T> {
  if (!session.isLocal || isServerRunning(session.data))
    return use(createHttpClient(session.client(), session.isLocal ? 100 : 1000));
  const { withOfflineKnowledge } = await import('../../runtime/local/offline-knowledge.ts');
  return withOfflineKnowledge({ data: session.data, access, print: printStderr }, use);
}

function createHttpClient(api: ApiClient, pollIntervalMs: number): KnowledgeClient {
  return {
    wait: () => setTimeout(pollIntervalMs),
    call<Id extends RouteIdInGroup<'knowledge'>>(id: Id, { params = {}, query, body }: KnowledgeRequest = {}) {
      const route = knowledgeRoutes.routes.find((candidate) => candidate.id === id);
      if (route === undefined) throw new TypeError(`unknown route ${id}`);
      const { method } = route;
      const path = route.path.replace(/:(\w+)/g, (_match, name: string) => encodeURIComponent(params[name] ?? ''));
      const headers = {
        'idempotency-key': randomUUID(),
        ...(body instanceof Uint8Array && { 'content-type': 'application/octet-stream' }),
      };
      const send = async () =>
        method === 'GET'
          ? api.get<RouteResponse<Id>>(`${path}?${new URLSearchParams(query)}`)
          : (await api.send<RouteResponse<Id>>(method, path, body, headers)).body;
      // One throttled request must not end an upload of hundreds of parts.
      return pRetry(send, {
        retries: 3,
        minTimeout: 500,
        shouldRetry: ({ error }) => errorCodes[toMendgateError(error).code].retryable,
      });
    },
  };
}

/** Fetches all items of a paginated list. */
export async function fetchAll<T>(
  query: Record<string, string>,
  fetchPage: (query: Record<string, string>) => Promise<{ items: T[]; cursor: string | null }>,
): Promise<T[]> {
  const items: T[] = [];
  let cursor: string | null = null;
  do {
    const page = await fetchPage({ limit: '100', ...query, ...(cursor !== null && { cursor }) });
    items.push(...page.items);
    cursor = page.cursor;
  } while (cursor !== null);
  return items;
}
