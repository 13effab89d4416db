import { expect, test } from 'vitest';
import type { DefaultConfig } from '../../../../src/contracts/config/settings.ts';
import type { AuditEntry } from '../../../../src/contracts/incidents/audit-log.ts';
import type { Proposal } from '../../../../src/contracts/remediation/remediation.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import type { Write } from '../../../../src/core/platform/ports/storage.ts';
import { buildAlertmanagerPayload, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { findPendingApproval } from '../../../support/server/test-server.ts';

/** Makes every alert but the first a late one. */
const config = (defaults: DefaultConfig) => ({ ...defaults, workflow: { ...defaults.workflow, groupWaitSeconds: 0 } });

type Timing = 'before' | 'after';
/** Starts a server that calls `intercept` before or after each write that logs `event`. */
async function startWithInterceptor(
  event: AuditEntry['event'],
  when: Timing,
  intercept: (server: HttpTestServer, nth: number) => unknown,
) {
  let server: HttpTestServer | undefined;
  let nth = 0;
  const containsEvent = (writes: readonly Write[]) =>
    writes.some((write) => 'put' in write && write.put.type === 'LOG' && write.put.body.event === event);
  const wrapPorts = (ports: Ports): Ports => ({
    ...ports,
    store: {
      ...ports.store,
      async write(writes) {
        const maybeIntercept = async (phase: Timing) => {
          if (phase === when && server !== undefined && containsEvent(writes)) await intercept(server, ++nth);
        };
        await maybeIntercept('before');
        const written = await ports.store.write(writes);
        await maybeIntercept('after');
        return written;
      },
    },
  });
  server = await startTestServer({ config, wrapPorts });
  return server;
}

/** Advances one second, sends an alert for the failing workload and processes the alert queue. */
async function fire(
  server: HttpTestServer,
  alertname: string,
  status: 'firing' | 'resolved' = 'firing',
): Promise<void> {
  server.advance(1);
  const labels = { namespace: 'shop', deployment: 'cart', cluster: 'demo', alertname };
  // Vary the payload so that it is not deduplicated as a retry.
  const payload = JSON.stringify(buildAlertmanagerPayload(labels))
    .replaceAll('"firing"', `"${status}"`)
    .replace('loop', server.now());
  expect((await server.deliver(payload)).status).toBe(202);
  for (let alert = findAlertJob(server); alert !== undefined; alert = findAlertJob(server)) await alert.run();
}
const findAlertJob = (server: HttpTestServer) => server.worker.due().find(({ name }) => name === 'alert');
const listEvents = async (server: HttpTestServer, types: readonly string[]): Promise<string[]> =>
  (await server.log((await server.incident()).id)).map(({ event }) => event).filter((event) => types.includes(event));
const trackedEvents = [
  'alert_correlated',
  'plan_created',
  'dry_run_completed',
  'policy_evaluated',
  'approval_requested',
];
const planningEvents = ['plan_created', 'dry_run_completed', 'policy_evaluated'];

test.for<[string, Parameters<typeof startWithInterceptor>[0], Timing]>([
  ['after policy evaluation', 'policy_evaluated', 'after'],
  ['just before the approval request is stored', 'approval_requested', 'before'],
])('replans when an alert joins %s', async ([, event, when]) => {
  const server = await startWithInterceptor(event, when, async (server, nth) => {
    if (nth === 1) await fire(server, 'CartOnFire');
  });
  await server.deliver(server.alertPayload());
  const approvalRequest = await server.until('an approval request', () => findPendingApproval(server));
  const joinIndex = (await listEvents(server, trackedEvents)).indexOf('alert_correlated', 1);
  expect((await listEvents(server, trackedEvents)).slice(joinIndex - 3)).toEqual([
    ...planningEvents,
    'alert_correlated',
    ...planningEvents,
    'approval_requested',
  ]);
  const { body } = await server.send('GET', `/api/v1/approvals/${approvalRequest.incident}.${approvalRequest.id}`, {
    as: 'vera',
  });
  expect(body).toMatchObject({ status: 'pending' });
  const incident = await server.send('GET', `/api/v1/incidents/${approvalRequest.incident}`, { as: 'vera' });
  const proposals = (incident.body.proposals as Proposal[]).sort((a, b) => a.attempt - b.attempt);
  expect(proposals).toMatchObject([
    { status: 'invalidated' },
    { id: approvalRequest.proposal, attempt: 2, alertRevision: 1 },
  ]);
  expect(server.errors).toEqual([]);
});

test('requests approval even if alerts keep arriving', async () => {
  const server = await startWithInterceptor('policy_evaluated', 'after', (server, nth) => fire(server, `Storm${nth}`));
  await server.deliver(server.alertPayload());
  await server.until('an approval request', () => findPendingApproval(server));
  expect((await listEvents(server, planningEvents)).length).toBe(2 * planningEvents.length);
});

test('collects evidence again if an alert refires during collection', async () => {
  let server: HttpTestServer | undefined;
  let puts = 0;
  server = await startTestServer({
    config,
    wrapPorts: (ports) => ({
      ...ports,
      objects: {
        ...ports.objects,
        async put(bytes) {
          if (server !== undefined && Buffer.from(bytes).includes('"mendgate.cluster-state/1"') && ++puts === 1)
            await fire(server, 'CartOnFire');
          return ports.objects.put(bytes);
        },
      },
    }),
  });
  await server.deliver(server.alertPayload());
  await fire(server, 'CartOnFire');
  await fire(server, 'CartOnFire', 'resolved');
  await server.until('a second collection', async () => (puts > 1 ? true : undefined));
  expect(await listEvents(server, ['alert_refired', 'evidence_collected', 'incident_diagnosed'])).toEqual([
    'alert_refired',
    'evidence_collected',
    'evidence_collected',
    'incident_diagnosed',
  ]);
});
