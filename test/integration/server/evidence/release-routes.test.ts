// @module-tag slow
import { expect, test } from 'vitest';
import { expectProblem } from '../../../support/server/http.ts';
import { startReleaseServer, versions } from '../../../support/server/releases.ts';
import { addClient, administer, shop } from '../../../support/server/tenancy.ts';

const resource = { kind: 'Workload', namespace: 'shop', name: 'cart' };

test("a user learns nothing about another project's or tenant's releases", async () => {
  const server = await startReleaseServer();
  await administer(server, 'POST', '/projects', { id: 'SHOP', scopes: [shop] });
  await administer(server, 'POST', '/projects', { id: 'HR', scopes: [{ ...shop, namespace: 'hr' }] });
  await administer(server, 'POST', '/projects', { id: 'OPS', scopes: [{ cluster: 'demo' }] });
  await administer(server, 'POST', '/tenants', { id: 'acme', owner: { id: 'ana' } });
  const member = await addClient(server, 'fay', { projects: ['SHOP'] });
  const stranger = await addClient(server, 'hal', { projects: ['HR'] });
  const operator = await addClient(server, 'oli', { projects: ['OPS'] });
  const outsider = await addClient(server, 'olga', { tenant: 'acme' });
  server.release('cart', versions.failing);
  const { id } = await server.waitForVerdict('cart');
  await server.tick();

  const own = (await member('GET', `/releases/${id}`)).body;
  expect(own).toMatchObject({ verdict: 'worse', incident: expect.any(String), verification: {} });
  expect(new Set(JSON.stringify(own).match(/"namespace":"[^"]*"/g))).toEqual(new Set(['"namespace":"shop"']));
  expect((await member('GET', '/releases?namespace=shop')).body.items).toMatchObject([{ id }]);

  const unknownId = '0'.repeat(id.length);
  for (const client of [stranger, operator, outsider]) {
    const [hidden, unknown] = [await client('GET', `/releases/${id}`), await client('GET', `/releases/${unknownId}`)];
    expectProblem(hidden, 404, 'NotFound');
    expect(hidden.bytes.toString().replaceAll(id, unknownId)).toBe(unknown.bytes.toString());
  }
  for (const client of [stranger, operator]) {
    expectProblem(await client('GET', '/releases?cluster=demo&namespace=shop'), 403, 'Forbidden');
    expectProblem(await client('POST', '/latest-release', { cluster: 'demo', resource }), 403, 'Forbidden');
  }
  expectProblem(await outsider('POST', '/latest-release', { cluster: 'demo', resource }), 404, 'NotFound');
  expect((await stranger('GET', '/releases?namespace=hr')).body.items).toEqual([]);
  expect((await operator('GET', '/releases')).body.items).toEqual([]);
  expect((await operator('GET', '/changes')).bytes.toString()).not.toContain(id);

  // The namespace moves to another project, and the incident stays behind.
  await administer(server, 'PUT', '/projects/SHOP', { scopes: [] });
  const moved = (await operator('GET', `/releases/${id}`)).body;
  expect(moved).toMatchObject({ id });
  expect(moved).not.toHaveProperty('incident');
});
