import * as z from 'zod';
import { CreateWebhookRequest } from '../../contracts/api/webhooks.ts';
import { addWebhook as createWebhook } from '../auth/webhooks.ts';
import { defineStep } from './step.ts';

/** Creates a webhook when invoked directly by an administrator. The secret is returned only once. */
export const addWebhookStep = defineStep({
  id: 'add-webhook',
  name: 'Add webhook',
  input: z.strictObject({ tenant: z.string(), request: CreateWebhookRequest }),
  async run(ports, { tenant, request }) {
    const { webhook, secret, headers } = await createWebhook(ports, {
      tenant,
      by: { kind: 'system', id: 'add-webhook' },
      input: request,
    });
    return { path: webhook.path, headers, ...(secret !== undefined && { secret }) };
  },
});
