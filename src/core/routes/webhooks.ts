import { PageQuery } from '../../contracts/api/common.ts';
import { CreateWebhookRequest } from '../../contracts/api/webhooks.ts';
import { addWebhook, rotateWebhookSecret, toWebhookView } from '../auth/webhooks.ts';
import { indexes } from '../store/keys.ts';
import { parseItem, schemas } from '../store/schemas.ts';
import { defineHandlers, getCaller, getPathParam, ok, parseBody, parseQuery } from './handler.ts';

/** Handlers for managing webhooks. */
export const webhookHandlers = defineHandlers('webhooks', {
  'list-webhooks': async ({ store }, request) => {
    const { limit, cursor } = parseQuery(request, PageQuery);
    const list = indexes.webhooks(getCaller(request).tenant);
    const page = await store.queryIndex({ list, limit, ...(cursor !== undefined && { cursor }) });
    return ok({
      items: page.items.map((item) => toWebhookView(parseItem(schemas.webhook, item).value)),
      cursor: page.cursor ?? null,
    });
  },
  'add-webhook': async (ports, request) => {
    const { tenant, id } = getCaller(request);
    const input = parseBody(request, CreateWebhookRequest);
    return { status: 201, body: await addWebhook(ports, { tenant, by: { kind: 'user', id }, input }) };
  },
  'rotate-webhook-secret': async (ports, request) => {
    const { tenant, id } = getCaller(request);
    const webhookId = getPathParam(request, 'webhook');
    return ok(await rotateWebhookSecret(ports, { tenant, by: { kind: 'user', id }, id: webhookId }));
  },
});
