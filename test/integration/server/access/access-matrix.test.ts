// @module-tag slow
// Calls every route in the registry as every combination of tenant, role and project.

import { expect, test } from 'vitest';
import * as z from 'zod';
import { isOpenToProjectMembers, type Route, routes } from '../../../../src/contracts/api/routes/registry.ts';
import { Role } from '../../../../src/contracts/auth/user.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { createStrategy } from '../../../../src/core/learning/strategies.ts';
import type { Write } from '../../../../src/core/platform/ports/storage.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { setUpSlack } from '../../../support/server/channels.ts';
import { type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { addRepository } from '../../../support/server/repositories.ts';
import { manualRunbook } from '../../../support/server/runbooks.ts';
import { addClient, administer, type Client, shop } from '../../../support/server/tenancy.ts';
import { tenant as primary } from '../../../support/server/test-server.ts';

/** Signing out comes last, because it revokes the token. */
const userRoutes = (routes as readonly Route[])
  .filter(({ auth }) => auth === 'user')
  .toSorted((a, b) => Number(a.method === 'DELETE') - Number(b.method === 'DELETE'));

/** The data belongs to project FINANCE of the primary tenant. */
const callers = [primary, 'acme'].flatMap((tenant) =>
  Role.options.flatMap((role) =>
    (role === 'owner' ? [undefined] : [undefined, 'FINANCE', 'HR']).map((project) => ({ tenant, role, project })),
  ),
);
type Caller = (typeof callers)[number];

/** Creates one of each resource, and returns their IDs by path parameter. */
async function seed(server: HttpTestServer) {
  const post = (path: string, body?: object) => administer(server, 'POST', path, body);
  const firstId = async (path: string, field = 'items') =>
    ((await administer(server, 'GET', path))[field] as { id: string }[])[0]?.id;
  await administer(server, 'PUT', '/credentials/api', { type: 'token', value: 'planted' });
  await administer(server, 'PUT', '/connections/ledger', { type: 'http', url: 'http://127.0.0.1:1/confidential' });
  await post('/projects', { id: 'FINANCE', description: 'confidential', scopes: [shop], connections: ['ledger'] });
  await post('/projects', { id: 'HR' });
  await setUpSlack(server);
  await post('/tenants', { id: 'acme', owner: { id: 'ana' } });
  await post('/runbooks', { source: manualRunbook });
  await post('/service-manifests', { source: '{ name: shop, services: [{ name: web, container: web }] }' });
  await server.deliver('{"alerts": [');
  const request = await server.openApprovalRequest();
  const diagnosis = await post('/diagnoses', shop);
  const job = await post('/knowledge/documents', {
    project: 'FINANCE',
    path: 'confidential.md',
    text: 'Restart the ledger.',
  });
  const run = await post('/service-manifests/shop/runs');
  const strategy = createStrategy(
    { tenant: primary, dataset: 'live', cause: 'pod.crash' },
    { level: 'cause' },
    'workload.restart',
    server.now(),
  );
  await server.ports.store.write([createItem(schemas.strategy, keys.strategy(primary, strategy.id), strategy)]);
  await server.drain();
  const ofProject = {
    incident: request.incident,
    alert: await firstId(`/incidents/${request.incident}`, 'alerts'),
    approvalRequest: formatApprovalName(request),
    proposal: `${request.incident}.${request.proposal}`,
    execution: request.remediation,
    diagnosis: diagnosis.id,
    pod: /pod\/shop\/([\w-]+)/.exec(JSON.stringify(diagnosis))?.[1],
    job: job.id,
    note: (await post('/notes', { ...shop, text: 'confidential' })).id,
    document: await firstId('/knowledge/documents'),
  };
  const ofTenant = {
    deadLetter: await firstId('/dead-letters'),
    token: (await post('/tokens', { name: 'ci' })).id,
    silence: (await post('/silences', { match: { title: 'Noise' }, comment: 'Load test', durationSeconds: 600 })).id,
    strategy: strategy.id,
    run: run.id,
  };
  const named = {
    ...shop,
    project: 'FINANCE',
    connection: 'ledger',
    credential: 'api',
    runbook: 'mail-queue',
    manifest: 'shop',
    file: 'report.json',
    user: 'ada',
    webhook: 'alertmanager',
    channel: 'ops',
    tenant: 'acme',
    repository: await addRepository(server),
  };
  const { planHash } = request;
  return {
    ids: { ...ofProject, ...ofTenant, ...named } as Record<string, unknown>,
    secrets: [...Object.values({ ...ofProject, ...ofTenant }), request.id, 'confidential'].map(String),
    fields: { ...sampleFields, planHash, approvalRequests: [{ approvalRequest: ofProject.approvalRequest, planHash }] },
  };
}
type Seeded = Awaited<ReturnType<typeof seed>>;

const sampleFields = {
  ...shop,
  verdict: 'approved',
  command: 'close',
  title: 'Cart is down',
  text: 'Restart the ledger',
  message: 'because',
  reason: 'because',
  action: 'workload.roll-back',
  name: 'escalation',
  pod: 'cart',
  errorType: 'OOMKilled',
  params: {},
  triage: {},
  version: 1,
  granted: true,
  tier: 'cheap',
  path: 'absent.md',
  roles: [],
};

/** Fills a route's schema with sample values, so that the request reaches the access checks. */
function buildBody(schema: z.ZodType | undefined, fields: object): object {
  const variants = schema instanceof z.ZodUnion ? schema.options : [schema];
  const bodies = variants
    .filter((variant) => variant instanceof z.ZodObject)
    .map(({ shape }) => Object.fromEntries(Object.entries(fields).filter(([name]) => name in shape)));
  return bodies.find((body) => schema?.safeParse(body).success) ?? {};
}

function call(client: Client, route: Route, { ids = {}, fields = {} }: { ids?: Seeded['ids']; fields?: object }) {
  const path = route.path
    .replace('/api/v1', '')
    .replace(/:(\w+)/g, (_, name: string) => String(ids[name] ?? 'nothing'));
  return client(route.method, path, route.maxBodyBytes > 0 ? buildBody(route.body, fields) : undefined);
}

const isForbidden = (route: Route, { tenant, role, project }: Caller): boolean =>
  !route.roles.includes(role) ||
  (project !== undefined && !isOpenToProjectMembers(route)) ||
  (route.group === 'tenants' && tenant !== primary);

async function expectAllowed(client: Client, route: Route, seeded: Seeded, label: string): Promise<void> {
  // Changes use unknown IDs, so that the data stays the same for the next caller.
  const { status } = await call(client, route, route.method === 'GET' ? seeded : {});
  expect.soft([401, 403, 429, 500], label).not.toContain(status);
  const parameter = /:(\w+)$/.exec(route.path)?.[1] ?? '';
  if (route.method === 'GET' && parameter in seeded.ids) expect.soft(status, label).toBe(200);
}

async function expectIsolated(
  client: Client,
  route: Route,
  seeded: Seeded,
  caller: Caller,
  label: string,
): Promise<void> {
  const { status, bytes } = await call(client, route, seeded);
  const sent = [...route.path.matchAll(/:(\w+)/g)].flatMap(([, name = '']) => seeded.ids[name] ?? []).join();
  const leaked = seeded.secrets.filter((secret) => bytes.includes(secret) && !sent.includes(secret));
  expect.soft(leaked, label).toEqual([]);
  if (caller.tenant === primary && route.path.includes(':runbook')) return;
  if (sent !== '' || 'cluster' in buildBody(route.body, seeded.fields))
    expect.soft([400, 403, 404], label).toContain(status);
  // A resource of others must look like one that does not exist. A tenant's cluster names are no secret to its users.
  if (sent !== '' && !(caller.tenant === primary && route.path.includes(':cluster')))
    expect.soft(status, label).toBe((await call(client, route, { fields: seeded.fields })).status);
}

test('every route enforces roles, projects and tenants', { timeout: 120_000 }, async () => {
  const written: Write[] = [];
  const server = await startTestServer({
    wrapPorts(ports) {
      const write = (writes: readonly Write[]) => ports.store.write(writes).finally(() => written.push(...writes));
      return { ...ports, store: { ...ports.store, write } };
    },
  });
  const seeded = await seed(server);
  for (const caller of callers) {
    const { tenant, role, project } = caller;
    const id = `${tenant}-${role}-${project ?? 'all'}`;
    const client = await addClient(server, id, { tenant, roles: [role], ...(project && { projects: [project] }) });
    const isOutsider = tenant !== primary || project === 'HR';
    written.length = 0;
    for (const route of userRoutes) {
      const label = `${route.id} as ${id}`;
      if (isForbidden(route, caller)) expect.soft((await call(client, route, seeded)).status, label).toBe(403);
      else if (isOutsider) await expectIsolated(client, route, seeded, caller, label);
      else await expectAllowed(client, route, seeded, label);
    }
    const untouchable = [...seeded.secrets, ...(tenant === primary ? [] : [`"${primary}#`])];
    if (isOutsider)
      expect
        .soft(
          untouchable.filter((text) => JSON.stringify(written).includes(text)),
          `writes of ${id}`,
        )
        .toEqual([]);
  }
  expect(await server.approvalRequest()).toMatchObject({ status: 'pending', approvals: [] });
});
