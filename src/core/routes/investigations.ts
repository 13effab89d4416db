import { CreateIncidentRequest } from '../../contracts/api/incidents.ts';
import { normalizeLine, normalizeText } from '../../contracts/common/text.ts';
import { correlateAlert } from '../alerts/correlate.ts';
import { computeFingerprint } from '../alerts/fingerprint.ts';
import { alertLimits } from '../alerts/normalize.ts';
import { redactAlert, redactPayload } from '../alerts/parse-delivery.ts';
import { assertTenantCluster } from '../auth/webhooks.ts';
import { keys } from '../store/keys.ts';
import { requireItem } from '../store/read.ts';
import { schemas } from '../store/schemas.ts';
import { defineHandlers, getCaller, parseBody } from './handler.ts';

/** Recorded in place of a webhook ID. */
const webhook = 'api';

/** The handler for alerts that users submit. It bypasses the alert queue, so that it can return the incident ID. */
export const investigationHandlers = defineHandlers('investigations', {
  'create-incident': async (ports, request) => {
    const { tenant, id: user } = getCaller(request);
    const { title, description, ...context } = parseBody(request, CreateIncidentRequest);
    await assertTenantCluster(ports.store, tenant, context.cluster);
    const id = ports.ids.next();
    const now = ports.clock.now();
    const alert = redactAlert({
      ...context,
      source: 'manual',
      senderId: id,
      status: 'firing',
      title: normalizeLine(title, alertLimits.title) || 'Unnamed alert',
      ...(description && { description: normalizeText(description, alertLimits.description) }),
      labels: {},
    });
    const hash = computeFingerprint(tenant, webhook, alert);
    const result = await correlateAlert(ports, {
      delivery: { id, tenant, webhook, cluster: context.cluster, receivedAt: now, contentType: 'application/json' },
      bytes: redactPayload(request.body),
      alert,
      hash,
      idempotencyKey: id,
      ordinal: 0,
      now,
      user,
    });
    const fingerprint = await requireItem(ports.store, schemas.fingerprint, keys.fingerprint(tenant, hash), 'alert');
    return { status: 202, body: { incident: fingerprint.value.incident, opened: result === 'opened' } };
  },
});
