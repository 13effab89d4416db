import { join } from 'node:path';
import { createFileSecrets } from '../../adapters/filesystem/secrets.ts';
import type { AlertSource, ParsedDelivery } from '../../contracts/alerts/alert.ts';
import type { Webhook } from '../../contracts/alerts/webhook.ts';
import { type ErrorCode, MendgateError, Problem } from '../../contracts/common/errors.ts';
import { parseDelivery } from '../../core/alerts/parse-delivery.ts';
import { buildWebhookHeaders } from '../../core/auth/webhooks.ts';
import { getDefaultWebhooks, getWebhookPath } from './bootstrap.ts';
import { requireRunningServer } from './server-discovery.ts';

/** Parses a webhook payload without a running server. */
export const parseAlertPayload = (
  source: AlertSource,
  bytes: Uint8Array,
): Pick<ParsedDelivery, 'alerts' | 'ignored'> => {
  const { alerts, ignored } = parseDelivery({
    source,
    bytes,
    contentType: 'application/json',
    receivedAt: new Date().toISOString(),
  });
  return { alerts, ignored };
};

/**
 * Posts a payload to the default webhook of an alert source on the local server.
 *
 * @returns The delivery ID and the number of alerts accepted.
 * @throws MendgateError `Unavailable` if the server is unreachable, or the error that the server returned.
 */
export async function sendAlertPayload(options: {
  data: string;
  source: AlertSource;
  bytes: Uint8Array;
}): Promise<{ delivery: string; alerts: number }> {
  const webhook = (await getWebhookEndpoints(options.data, getDefaultWebhooks(''))).find(
    (candidate) => candidate.source === options.source,
  );
  if (webhook === undefined)
    throw new MendgateError(
      'NotFound',
      `the server has no webhook for ${options.source}`,
      'List the webhooks with: mendgate webhooks list',
    );
  const response = await fetch(webhook.url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...webhook.headers },
    body: Buffer.from(options.bytes),
    signal: AbortSignal.timeout(30_000),
  }).catch((error: unknown) => {
    const reason = error instanceof Error && error.cause instanceof Error ? error.cause.message : String(error);
    throw new MendgateError(
      'Unavailable',
      `cannot connect to ${webhook.url}: ${reason}`,
      'Check that the server is running: mendgate start',
    );
  });
  const body: unknown = await response.json();
  if (response.ok) return body as { delivery: string; alerts: number };
  const problem = Problem.parse(body);
  throw new MendgateError(problem.title as ErrorCode, problem.detail, problem.hint);
}

/** The URL and credentials that an alert source needs to call a webhook. */
export interface WebhookEndpoint {
  id: string;
  source: AlertSource;
  auth: Webhook['auth'];
  url: string;
  headers: Record<string, string>;
}

/**
 * Returns the URL and authentication headers of each webhook.
 *
 * @param dataDir - Data directory of a running server.
 */
export async function getWebhookEndpoints(
  dataDir: string,
  webhooks: readonly Pick<Webhook, 'id' | 'source' | 'auth'>[],
): Promise<WebhookEndpoint[]> {
  const { address } = requireRunningServer(dataDir);
  const secrets = createFileSecrets(join(dataDir, 'secrets'));
  return Promise.all(
    webhooks.map(async ({ id, source, auth }) => {
      const [secret = ''] = await secrets.read(`webhook.${id}`);
      return {
        id,
        source,
        auth,
        url: address + getWebhookPath({ id, source }),
        headers: buildWebhookHeaders({ auth }, secret),
      };
    }),
  );
}
