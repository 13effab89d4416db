import { expect, test } from 'vitest';
import { AutonomySettings } from '../../../../src/contracts/learning/settings.ts';
import { Policy } from '../../../../src/contracts/remediation/policy.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { toSubjectCondition } from '../../../../src/views/notes/notes.ts';
import { mendgate } from '../../../support/process/run-cli.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { addClient, administer, type Client, shop } from '../../../support/server/tenancy.ts';
import { tenant, tokenFor } from '../../../support/server/test-server.ts';

const payroll = { cluster: 'demo', namespace: 'payroll' };
const conditions = {
  everywhere: "plan.risk == 'high'",
  cart: toSubjectCondition({ ...shop, workload: 'cart' }),
  ledger: toSubjectCondition({ ...payroll, workload: 'ledger' }),
  'risky-payroll': "plan.risk == 'high' && target.namespace in ['payroll']",
  prefixed: "target.namespace.startsWith('pay')",
  either: "target.namespace == 'payroll' || target.namespace == 'tools'",
  elsewhere: "target.cluster == 'staging'",
};
const entries = Object.entries(conditions);

async function setUp() {
  const server = await startTestServer();
  for (const [id, scope] of Object.entries({ SHOP: shop, HR: payroll, OPS: { cluster: 'demo' } }))
    await administer(server, 'POST', '/projects', { id, scopes: [scope] });
  const policy = {
    ...Policy.parse((await administer(server, 'GET', '/settings/policy')).document),
    conditions: entries.map(([id, when]) => ({ id, when, band: 'REVIEW' })),
    order: Object.keys(conditions),
    freezes: entries.map(([name, when]) => ({
      name,
      when,
      weekly: { days: [5], from: '08:00', to: '12:00' },
      timeZone: 'UTC',
    })),
    limits: entries.map(([name, when]) => ({ name, when, maxWorkloads: 3 })),
  };
  await administer(server, 'PUT', '/settings/policy?allowUnknownNames=true', policy);
  return { server, policy };
}

const read = async (client: Client, name: string) => (await client('GET', `/settings/${name}`)).body.document;

test.for([
  ['SHOP', ['everywhere', 'cart'], [undefined, 'shop']],
  ['HR', ['everywhere', 'ledger', 'risky-payroll', 'prefixed', 'either'], [undefined, 'payroll']],
  ['OPS', ['everywhere', 'prefixed', 'either'], [undefined, 'tools']],
] as const)(
  'a member of %s reads only the approval rules that can apply to it',
  async ([project, rules, exceptions]) => {
    const { server } = await setUp();
    const overrides = [{ cluster: 'demo' }, { cluster: 'staging' }, shop, payroll, { namespace: 'tools' }];
    await administer(server, 'PUT', '/settings/autonomy', {
      ...AutonomySettings.parse((await administer(server, 'GET', '/settings/autonomy')).document),
      overrides: overrides.map((matcher) => ({ ...matcher, mode: 'assistant' })),
    });
    const member = await addClient(server, 'fay', { projects: [project] });
    const named = rules.map((name) => ({ name }));
    expect(await read(member, 'policy')).toMatchObject({
      conditions: rules.map((id) => ({ id })),
      order: rules,
      freezes: named,
      limits: named,
    });
    const { overrides: visible } = AutonomySettings.parse(await read(member, 'autonomy'));
    expect(visible.map(({ namespace }) => namespace)).toEqual(exceptions);
  },
);

test('whoever reads only a part of the policy cannot save it, or read the rest in another way', async () => {
  const { server, policy } = await setUp();
  await addClient(server, 'fay', { projects: ['SHOP'] });
  const body = { name: 'agent', scopes: ['read', 'settings'], projects: ['SHOP'] };
  const ownersToken = String((await administer(server, 'POST', '/tokens', body)).token);
  for (const token of [tokenFor('fay'), ownersToken]) {
    const headers = { authorization: `Bearer ${token}`, 'if-match': '"1"' };
    const client: Client = (method, path, body) => server.send(method, `/api/v1${path}`, { headers, body });
    const refused = [
      await client('PUT', '/settings/policy', await read(client, 'policy')),
      await client('GET', '/settings/policy/versions'),
      await client('GET', '/settings/policy/versions/1'),
      await client('POST', '/settings/policy/versions', { restore: 0 }),
      await client('POST', '/settings/policy/simulations', { alert: { title: 'Slow', ...payroll } }),
      await client('POST', '/settings/policy/replays', {}),
    ];
    expect(refused.map(({ status }) => status)).toEqual(refused.map(() => 403));
    const exported = await mendgate('config', 'export', '--server', server.address, '--token', token);
    expect(exported).toMatchObject({ code: 1, stdout: '' });
  }
  expect((await administer(server, 'GET', '/settings/policy')).document).toEqual(policy);
});

test('a member is told only that a policy is invalid', async () => {
  const { server, policy } = await setUp();
  const document = JSON.parse(JSON.stringify({ ...policy, order: [] }));
  const invalid = { tenant, name: 'policy', version: 2, sha256: '', document, by: 'owner', at: server.now() };
  await server.ports.store.write([createItem(schemas.setting, keys.setting(tenant, 'policy', 2), invalid)]);
  const member = await addClient(server, 'fay', { projects: ['SHOP'] });
  const { bytes } = await member('GET', '/settings/policy');
  expect(bytes.toString()).toContain('is invalid');
  expect(bytes.toString()).not.toContain('payroll');
  expect((await administer(server, 'GET', '/settings/policy')).problem).toContain('risky-payroll');
});
