import { randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import pRetry from 'p-retry';
import { errorCodes, toMendgateError } from '../../contracts/common/errors.ts';
import type { KnowledgeClient } from '../../runtime/local/knowledge-client.ts';
import { isServerRunning } from '../../runtime/local/server-discovery.ts';
import { createClient } from '../../shared/api/client.ts';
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
    return use(createHttpClient(session.client, session.isLocal ? 100 : 1000));
  const { withOfflineKnowledge } = await import('../../runtime/local/offline-knowledge.ts');
  return withOfflineKnowledge({ data: session.data, access, print: printStderr }, use);
}

function createHttpClient(api: ApiClient, pollIntervalMs: number): KnowledgeClient {
  const client = createClient((request) => {
    request.init.headers['idempotency-key'] = randomUUID();
    // One throttled request must not end an upload of hundreds of parts.
    return pRetry(() => api.send(request), {
      retries: 3,
      minTimeout: 500,
      shouldRetry: ({ error }) => errorCodes[toMendgateError(error).code].retryable,
    });
  });
  return { ...client, wait: () => setTimeout(pollIntervalMs) };
}
