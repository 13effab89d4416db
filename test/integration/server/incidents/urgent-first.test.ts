import { expect, test } from 'vitest';
import type { Severity } from '../../../../src/contracts/alerts/alert.ts';
import type { Incident } from '../../../../src/contracts/incidents/incident.ts';
import { indexes, keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { mendgate } from '../../../support/process/run-cli.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { tenant, tokenFor } from '../../../support/server/test-server.ts';

async function setUp() {
  const server = await startTestServer();
  const get = async (path: string) => (await server.send('GET', `/api/v1/${path}`, { as: 'vera' })).body;
  const listIds = async (path: string) => {
    const ids: string[] = [];
    for (let cursor: string | null = ''; cursor !== null;) {
      const page = await get(cursor === '' ? path : `${path}&cursor=${cursor}`);
      ids.push(...(page.items as { id: string }[]).map(({ id }) => id));
      cursor = page.cursor as string | null;
    }
    return ids;
  };
  return { server, listIds };
}

test('incidents that wait for a user come first, by severity and age, however they are paged', async () => {
  const { server, listIds } = await setUp();
  const { store } = server.ports;
  const { incident: original } = await server.openApprovalRequest();
  const command = (body: object) => server.send('POST', `/api/v1/incidents/${original}/commands`, { as: 'ada', body });
  const { reason: _, ...template } = await server.incident();
  const add = (id: string, status: Incident['status'], severity: Severity, marker?: 'active' | 'escalated') =>
    store.write([
      createItem(schemas.incident, keys.incident(tenant, id), {
        ...template,
        id,
        status,
        triage: template.triage && { ...template.triage, severity },
      }),
      ...(marker
        ? [createItem(schemas[marker], keys[marker](tenant, id), { tenant, incident: id, since: server.now() })]
        : []),
    ]);
  await command({ command: 'close' });
  await add('a', 'escalated', 'low', 'escalated');
  await add('b', 'closed', 'critical');
  await add('c', 'running', 'critical', 'active');
  await add('d', 'waiting', 'low', 'active');
  await add('e', 'recovered', 'low');
  await add('f', 'waiting', 'critical', 'active');

  const expected = ['f', 'a', 'd', 'c', 'e', 'b', original];
  for (const limit of [1, 2, 3, 4, 50]) expect(await listIds(`incidents?sort=urgent&limit=${limit}`)).toEqual(expected);
  expect(await listIds('incidents?sort=urgent&severity=low&limit=1')).toEqual(['a', 'd', 'e']);
  const { stdout } = await mendgate(
    '--server',
    server.address,
    '--token',
    tokenFor('ada'),
    '--format',
    'json',
    'incidents',
  );
  expect(JSON.parse(stdout).items.map(({ id }: Incident) => id)).toEqual(expected);

  await command({ command: 'reopen' });
  expect((await listIds('incidents?sort=urgent')).slice(0, 2)).toContain(original);
  await command({ command: 'close' });
  expect((await store.queryIndex({ list: indexes.escalated(tenant) })).items).toMatchObject([
    { body: { incident: 'a' } },
  ]);
});

test('approval requests are listed by the severity of their incidents before the risk of their plans, or the reverse', async () => {
  const { server, listIds } = await setUp();
  const request = await server.openApprovalRequest();
  const others = [
    { id: 'risky', severity: 'low', risk: 'critical' },
    { id: 'down', severity: 'critical', risk: 'high' },
    { id: 'minor', severity: 'low', risk: 'high' },
  ] as const;
  await server.ports.store.write(
    others.map((fields) =>
      createItem(schemas.approvalRequest, keys.approvalRequest(tenant, request.incident, fields.id), {
        ...request,
        kind: 'plan_approval',
        ...fields,
      }),
    ),
  );
  expect(await listIds('approvals?limit=1')).toEqual(['down', request.id, 'risky', 'minor']);
  const byRisk = ['risky', 'down', 'minor', request.id];
  for (const limit of [1, 2, 50]) expect(await listIds(`approvals?sort=risk&limit=${limit}`)).toEqual(byRisk);
  const connection = ['--server', server.address, '--token', tokenFor('ada'), '--format', 'json'];
  const { stdout } = await mendgate(...connection, 'approvals', 'list', '--sort', 'risk');
  expect(JSON.parse(stdout).items.map(({ id }: { id: string }) => id)).toEqual(byRisk);
});
