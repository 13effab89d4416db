import type { CreateIncidentRequest } from '../../contracts/api/incidents.ts';
import { addSeconds } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { statusViews } from '../../contracts/incidents/lifecycle.ts';
import { normalizeLine, normalizeText } from '../../text/text.ts';
import { toIncidentView } from '../../views/incidents/status-reason.ts';
import { resolveClusters } from '../alerts/clusters.ts';
import { extractAlertContext } from '../alerts/labels.ts';
import { alertLimits } from '../alerts/normalize.ts';
import { redactAlert, redactPayload } from '../alerts/parse-delivery.ts';
import { loadIncidentDetails } from '../incidents/details.ts';
import { ingestAlerts } from '../incidents/ingest.ts';
import { loadLoopStatus } from '../incidents/loop-status.ts';
import { inferCluster, summarizeInvestigation } from '../incidents/namespace-investigation.ts';
import { requireIncident } from '../incidents/transitions.ts';
import { authorizeTarget, selectProject } from '../platform/access/tenancy/projects.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { defineHandlers, ok, type RoutePorts, type UserRequest } from './handler.ts';

/** Recorded in place of a webhook ID. */
const webhook = 'api';
const pollSeconds = 0.25;

/** The handler for alerts that users submit. It bypasses the alert queue, so that it can return the incident ID. */
export const investigationHandlers = defineHandlers('investigations', {
  'create-incident': async (ports, request) => {
    const { wait } = request.query;
    const ingested = await submitAlert(ports, request, request.body);
    const body = { incident: ingested.incident, opened: ingested.result === 'opened' };
    const scope = { tenant: request.user.tenant, incident: body.incident };
    const incident = await waitForIncident(ports, scope, wait, ({ status }) => status !== 'open');
    if (incident === undefined) return { status: 202, body };
    return ok({
      ...body,
      result: { incident: toIncidentView(incident), plans: await summarizePlans(ports.store, incident) },
    });
  },
  'investigate-namespace': async (ports, request) => {
    const caller = request.user;
    const input = request.body;
    const cluster = input.cluster ?? (await inferCluster(ports, caller, input));
    const title = `Investigation of namespace ${input.namespace}`;
    const { incident } = await submitAlert(ports, request, { ...input, cluster, title });
    const body = await summarizeInvestigation(ports, caller.tenant, incident);
    return { status: 202, body, headers: { location: `/api/v1/investigations/${incident}` } };
  },
  'get-investigation': async (ports, { user, params }) =>
    ok(await summarizeInvestigation(ports, user.tenant, params.incident)),
  'process-error': async (ports, request) => {
    const { store, clock } = ports;
    const { tenant } = request.user;
    const { wait } = request.query;
    const { pod, errorType, thread, ...location } = request.body;
    const { incident } = await submitAlert(ports, request, { ...location, title: `${errorType}: ${pod}` }, { pod });
    if (thread !== undefined)
      await commit(store, { tenant, incident }, async () => {
        const stored = await requireIncident(store, { tenant, incident });
        return { output: null, writes: [updateItem(schemas.incident, stored, { ...stored.value, thread })] };
      });
    await waitForIncident(ports, { tenant, incident }, wait, ({ status }) => statusViews[status].loop !== 'running');
    const body = await loadLoopStatus(store, tenant, incident, clock.now());
    return body.status === 'complete' ? ok(body) : { status: 202, body, headers: { location: body.link } };
  },
});

/** Returns the incident once it is ready, or undefined if that takes longer than `seconds`. */
async function waitForIncident(
  { store, clock, timer }: RoutePorts<'investigations'>,
  scope: { tenant: string; incident: string },
  seconds: number,
  isReady: (incident: Incident) => boolean,
): Promise<Incident | undefined> {
  const deadline = addSeconds(clock.now(), seconds);
  while (clock.now() < deadline) {
    const incident = (await requireIncident(store, scope)).value;
    if (isReady(incident)) return incident;
    await timer.sleep(pollSeconds);
  }
  return undefined;
}

async function summarizePlans(store: Store, incident: Incident) {
  const { proposals, remediations } = await loadIncidentDetails(store, incident);
  const current = remediations.filter(({ id }) => incident.remediations.includes(id)).map(({ proposal }) => proposal);
  return proposals
    .filter(({ id }) => current.includes(id))
    .map(({ plan: { title, rootCause, solution } }) => ({ title, rootCause, solution }));
}

async function submitAlert(
  ports: RoutePorts<'investigations'>,
  request: UserRequest,
  fields: CreateIncidentRequest,
  labels: Record<string, string> = {},
) {
  const { tenant, id: user } = request.user;
  const { title, description, triageOnly, project: _, ...context } = fields;
  const id = ports.ids.next();
  const now = ports.clock.now();
  const submitted = redactAlert({
    ...extractAlertContext({ namespace: context.namespace ?? '', workload: context.workload ?? '', ...labels }),
    ...context,
    source: 'manual',
    senderId: id,
    status: 'firing',
    title: normalizeLine(title, alertLimits.title) || 'Unnamed alert',
    ...(description && { description: normalizeText(description, alertLimits.description) }),
    labels,
  });
  const [alert = submitted] = context.cluster ? [] : await resolveClusters(ports, { tenant, webhook }, [submitted]);
  const caller = request.user;
  const project = alert.cluster
    ? await authorizeTarget(ports, caller, { ...fields, cluster: alert.cluster })
    : await selectProject(ports.store, caller, fields.project);
  const [ingested] = await ingestAlerts(ports, {
    delivery: { id, tenant, webhook, receivedAt: now, contentType: 'application/json' },
    deliveryId: id,
    redactBody: async () => redactPayload(request.bytes),
    alerts: [alert],
    now,
    user,
    triageOnly,
    project,
  });
  if (ingested === undefined) throw new Error('the alert was not ingested');
  return ingested;
}
