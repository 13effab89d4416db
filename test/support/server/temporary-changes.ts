import { expect, onTestFinished } from 'vitest';
import * as z from 'zod';
import { type ScenarioName, scenarios } from '../../../src/adapters/demo/index.ts';
import { redactionSecretName } from '../../../src/contracts/deployment/clusters.ts';
import { TemporaryChange } from '../../../src/contracts/remediation/temporary-change.ts';
import { withRedactionKey } from '../../../src/core/platform/common/evidence-redactor.ts';
import { propose } from '../submitted-plans.ts';
import { type HttpTestServer, startTestServer } from './http.ts';
import { administer, shop } from './tenancy.ts';
import { findPendingApproval, type TestServerOptions } from './test-server.ts';

export const listTemporaryChanges = async (server: HttpTestServer, query = ''): Promise<TemporaryChange[]> =>
  z
    .array(TemporaryChange)
    .parse((await server.send('GET', `/api/v1/temporary-changes?${query}`, { as: 'vera' })).body.items);

/** Approves the next request, first as bob if it needs two approvals, and then as ada. */
export async function approveNext(server: HttpTestServer): Promise<void> {
  const request = await server.until('an approval request', () => findPendingApproval(server));
  for (const as of (['bob', 'ada'] as const).slice(-request.requiredApprovals)) {
    server.advance(1);
    const body = { verdict: 'approved', planHash: request.planHash, confirm: true };
    expect((await server.decide(request, { as, body })).status).toBe(200);
  }
}

export const untilListed = (server: HttpTestServer): Promise<TemporaryChange> =>
  server.until('a temporary change', async () => (await listTemporaryChanges(server))[0]);

/** Starts a server with a change history, whose users have email addresses. */
export async function startServerWithHistory(
  { wrapPorts = (ports) => ports, ...options }: TestServerOptions = {},
  scenario: ScenarioName = 'demo-memory',
) {
  const server = await startTestServer({
    // The demo cluster has a history only if it has a ConfigMap.
    scenario: { ...scenarios[scenario], configMaps: { notes: {} } },
    usersWithEmail: ['ada', 'bob'],
    wrapPorts: (ports) => wrapPorts({ ...ports, clusters: withRedactionKey(ports.clusters, ports.secrets) }),
    ...options,
  });
  onTestFinished(() => expect(server.errors).toEqual([]));
  await server.ports.secretWriter.put(redactionSecretName, 'key');
  return server;
}

/** Starts a server on which a plan that ada approved has scaled `cart` to 6 replicas. It belongs to project SHOP. */
export async function startWithStopgap(options: TestServerOptions = {}) {
  const server = await startServerWithHistory(options, 'demo-healthy');
  await administer(server, 'POST', '/projects', { id: 'SHOP', scopes: [shop] });
  await administer(server, 'POST', '/proposals', {
    ...shop,
    proposals: [propose('workload.scale', 'cart', { replicas: 6 })],
  });
  await approveNext(server);
  return { server, change: await untilListed(server) };
}
