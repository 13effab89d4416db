import { expect, test } from 'vitest';
import { ChangeList } from '../../../../src/contracts/api/changes.ts';
import type { Change } from '../../../../src/contracts/changes/change.ts';
import { createChangeItem } from '../../../../src/core/evidence/history/list-changes.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { addClient, administer, shop } from '../../../support/server/tenancy.ts';
import { tenant } from '../../../support/server/test-server.ts';

const deployment = { namespace: 'shop', workload: 'cart', version: 'v2' };

async function setUp(scopes = ['deployments']) {
  const server = await startTestServer();
  const { token } = await administer(server, 'POST', '/tokens', { name: 'ci', scopes });
  const headers = { authorization: `Bearer ${token}` };
  const report = (fields = {}) =>
    server.send('POST', '/api/v1/deployments', { headers, body: { ...deployment, ...fields } });
  return { server, report };
}

test('a reported deployment is listed with its reporter, without secrets and without values', async () => {
  const { server, report } = await setUp();
  for (const extra of [{ diff: [{ path: ['spec'], before: 1 }] }, { manifest: {} }, { type: 'deleted' }])
    expectProblem(await report(extra), 400, 'InvalidInput');
  expect((await report({ author: 'Ana', description: 'Use\npassword=hunter2hunter2' })).status).toBe(201);
  const { items } = ChangeList.parse(await administer(server, 'GET', '/changes?namespace=shop'));
  expect(items).toEqual([
    {
      at: server.now(),
      by: expect.stringMatching(/^Ana, according to .*\bci\b/),
      object: { kind: 'Workload', namespace: 'shop', name: 'cart' },
      message: expect.stringMatching(/^CI reported the deployment of v2: Use password=(?!hunter2)/),
    },
  ]);
});

test("a report warns about a repository that its incidents cannot read, whether it is unknown or another project's", async () => {
  const { server, report } = await setUp();
  await administer(server, 'POST', '/projects', { id: 'SHOP', scopes: [shop] });
  const repositories = { cart: { reading: { projects: ['SHOP'], paths: [] } }, payroll: {} };
  await server.ports.store.write(
    Object.entries(repositories).map(([id, access]) =>
      createItem(schemas.repository, keys.repository(tenant, id), {
        ...{ id, tenant, provider: 'github', url: `https://github.com/acme/${id}`, mappings: [] },
        ...{ connectedAt: server.now(), ...access },
      }),
    ),
  );
  const getWarning = async (repository?: string) => (await report({ repository })).body.warning;
  for (const repository of [undefined, 'cart', 'git@github.com:acme/cart.git'])
    expect(await getWarning(repository)).toBeUndefined();
  expect(await getWarning('unknown')).toContain('Repository unknown is not connected');
  expect(await getWarning('payroll')).toBe(String(await getWarning('unknown')).replace('unknown', 'payroll'));
});

test('reporting needs its scope and a connected cluster', async () => {
  expectProblem(await (await setUp(['incidents'])).report(), 403, 'Forbidden');
  expectProblem(await (await setUp()).report({ cluster: 'elsewhere' }), 404, 'NotFound');
});

test("a namespace's quota lasts until the next day and does not limit other namespaces", async () => {
  const { server, report } = await setUp();
  for (let count = 0; count < 100; count++) expect((await report()).status).toBe(201);
  expectProblem(await report(), 429, 'Throttled');
  expect((await report({ namespace: 'constructor' })).status).toBe(201);
  server.advance(86_400);
  expect((await report()).status).toBe(201);
});

test("members see no other project's changes, and no values of cluster-scoped objects", async () => {
  const server = await startTestServer();
  const edit = (kind: string, name: string, namespace?: string): Change => ({
    at: server.now(),
    object: { kind, name, namespace },
    type: 'updated',
    message: `was ${name}-value`,
    diff: [{ path: ['spec', 'field'], before: `${name}-value` }],
  });
  const changes = [
    edit('ConfigMap', 'own', 'shop'),
    edit('ConfigMap', 'pay', 'hr'),
    edit('Namespace', 'hr'),
    edit('Node', 'n'),
  ];
  await server.ports.store.write(
    changes.map((item, id) => createChangeItem({ tenant, cluster: 'demo' }, `${id}`, item)),
  );
  await administer(server, 'POST', '/projects', { id: 'SHOP', scopes: [shop] });
  await administer(server, 'POST', '/projects', { id: 'HR', scopes: [{ ...shop, namespace: 'hr' }] });
  await administer(server, 'POST', '/projects', { id: 'OPS', scopes: [{ cluster: 'demo' }] });
  const member = await addClient(server, 'fay', { projects: ['SHOP'] });
  const operator = await addClient(server, 'oli', { projects: ['OPS'] });
  const listValues = ({ bytes }: { bytes: Buffer }) => [...new Set(bytes.toString().match(/\w+-value/g))];

  const own = await member('GET', '/changes?namespace=shop');
  expect(listValues(own)).toEqual(['own-value']);
  expect(own.body.items).toContainEqual(expect.objectContaining({ message: 'updated', fields: ['spec.field'] }));
  for (const query of ['cluster=demo', 'cluster=demo&namespace=hr'])
    expectProblem(await member('GET', `/changes?${query}`), 403, 'Forbidden');
  expectProblem(await member('POST', '/deployments', { ...deployment, ...shop, namespace: 'hr' }), 403, 'Forbidden');

  const all = await operator('GET', '/changes');
  expect(listValues(all)).toEqual(['n-value']);
});

test('AWS Regions are offered only to tenant-wide users of the primary tenant', async () => {
  const aws = { regions: ['eu-west-1'] };
  const server = await startTestServer({
    wrapPorts: (ports) => ({ ...ports, inventory: { ...ports.inventory, aws } }),
  });
  expect((await administer(server, 'GET', '/clusters')).awsHistories).toEqual(['aws:eu-west-1', 'aws:us-east-1']);
  await administer(server, 'GET', '/changes?cluster=aws:us-east-1');
  await administer(server, 'POST', '/tenants', { id: 'acme', owner: { id: 'ana' } });
  for (const [id, fields] of Object.entries({ fay: { projects: ['SHOP'] }, olga: { tenant: 'acme' } }))
    expect((await (await addClient(server, id, fields))('GET', '/clusters')).body).toEqual({ items: [] });
});
