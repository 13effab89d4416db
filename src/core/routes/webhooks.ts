import { buildTestAlert } from '../../views/setup/test-alert.ts';
import { deliveryTasks } from '../alerts/delivery-tasks.ts';
import type { QueuedDelivery } from '../alerts/incoming.ts';
import {
  addWebhook,
  getWebhookEtag,
  requireWebhook,
  rotateWebhookSecret,
  setWebhookStatus,
  toWebhookView,
  updateWebhook,
  warnOfUnknownClusters,
} from '../platform/access/auth/webhooks.ts';
import { runTask } from '../platform/common/parser-task.ts';
import { recordChange } from '../platform/store/audit/record-change.ts';
import { indexes } from '../platform/store/keys.ts';
import { parseList } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { defineHandlers, ok, type UserRequest } from './handler.ts';

const toChange = ({ user, params }: UserRequest<'webhook'>) =>
  ({ tenant: user.tenant, by: { kind: 'user', id: user.id }, id: params.webhook }) as const;

/** Handlers for managing webhooks. */
export const webhookHandlers = defineHandlers('webhooks', {
  'list-webhooks': async ({ store }, { user, query }) => {
    const { limit, cursor } = query;
    const list = indexes.webhooks(user.tenant);
    const page = await store.queryIndex({ list, limit, ...(cursor !== undefined && { cursor }) });
    return ok({
      items: parseList(schemas.webhook, page.items).map(({ value }) => toWebhookView(value)),
      cursor: page.cursor ?? null,
    });
  },
  'get-webhook': async ({ store }, { user, params }) => {
    const stored = await requireWebhook(store, user.tenant, params.webhook);
    return ok(toWebhookView(stored.value), { etag: getWebhookEtag(stored) });
  },
  'add-webhook': async (ports, { user, body: input }) => {
    const { tenant, id } = user;
    const added = await addWebhook(ports, { tenant, by: { kind: 'user', id }, input });
    return { status: 201, body: { ...added, webhook: await warnOfUnknownClusters(ports, added.webhook) } };
  },
  'update-webhook': async (ports, request) => {
    const stored = await updateWebhook(ports, {
      ...toChange(request),
      input: request.body,
      revoke: request.query.revoke === 'true',
      precondition: request.precondition,
    });
    return ok(await warnOfUnknownClusters(ports, toWebhookView(stored.value)), { etag: getWebhookEtag(stored) });
  },
  'test-webhook': async (ports, { user: caller, params, body }) => {
    const { payload } = body;
    const stored = await requireWebhook(ports.store, caller.tenant, params.webhook);
    const { tenant, id: webhook, source, cluster, mapping } = stored.value;
    const id = ports.ids.next();
    const bytes = Buffer.from(payload ?? buildTestAlert(webhook, id));
    const delivery: QueuedDelivery = {
      id,
      tenant,
      webhook,
      cluster,
      ...(payload === undefined ? { source: 'generic' } : { source, mapping }),
      receivedAt: ports.clock.now(),
      contentType: 'application/json',
      bytes: bytes.toString('base64'),
    };
    const { alerts, ignored } = await runTask(ports.parser, tenant, deliveryTasks.validate, {
      ...delivery,
      bytes,
    });
    await recordChange(ports, caller, 'webhook_tested', webhook, { delivery: id, alerts });
    await ports.alerts.send(JSON.stringify(delivery));
    return { status: 202, body: { delivery: id, alerts, ignored } };
  },
  'rotate-webhook-secret': async (ports, request) =>
    ok(await rotateWebhookSecret(ports, { ...toChange(request), revoke: request.query.revoke === 'true' })),
  'set-webhook-status': async (ports, request) =>
    ok(await setWebhookStatus(ports, { ...toChange(request), status: request.body.disabled ? 'disabled' : undefined })),
  'remove-webhook': async (ports, request) =>
    ok(await setWebhookStatus(ports, { ...toChange(request), status: 'removed', precondition: request.precondition })),
});
