// The guards in states that the table does not reach: partial access, a second identity, and a change in between.

import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { createSecretHasher } from '../../../../src/adapters/secrets/secret-hasher.ts';
import type { Webhook } from '../../../../src/contracts/alerts/webhook.ts';
import { tenantTag } from '../../../../src/contracts/connectors/credential.ts';
import { verifyWebhookSecret } from '../../../../src/core/alerts/authenticate.ts';
import { signPayload } from '../../../../src/core/alerts/signatures.ts';
import { buildAuthorization } from '../../../../src/core/approvals/authorizations.ts';
import { isSingleApprover } from '../../../../src/core/approvals/quorum.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { predictApprovalLapse } from '../../../../src/core/execution/authorization.ts';
import { checkPreconditions } from '../../../../src/core/execution/preconditions.ts';
import { decideAgain } from '../../../../src/core/learning/track-record.ts';
import { computePlanHash } from '../../../../src/core/planning/plan-hash.ts';
import { createConnectionLookup } from '../../../../src/core/platform/access/connections/lookup.ts';
import type { SecretHasher } from '../../../../src/core/platform/ports/configuration.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { requireItem } from '../../../../src/core/platform/store/read.ts';
import { createItem, schemas, updateItem } from '../../../../src/core/platform/store/schemas.ts';
import { getProposalFacts } from '../../../../src/core/policy/facts.ts';
import { findBlockingFreeze } from '../../../../src/core/policy/freezes.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { editUser, signInByLink, withToken } from '../../../support/server/sign-in.ts';
import { addClient, administer } from '../../../support/server/tenancy.ts';
import { tenant } from '../../../support/server/test-server.ts';
import { startGuardedServer } from './guarded-server.ts';

async function startWithPlan() {
  const server = await startGuardedServer();
  await server.deliver(server.alertPayload());
  const request = await server.nextRequest();
  const key = keys.proposal(tenant, request.incident, request.proposal);
  const stored = await requireItem(server.ports.store, schemas.proposal, key, 'the proposal');
  const body = { verdict: 'approved', planHash: request.planHash };
  return { server, request, stored, proposal: stored.value, body };
}

test('a member of a project can turn the kill switch on, but not off', async () => {
  const server = await startGuardedServer();
  const member = await addClient(server, 'finn', { projects: ['FINANCE'] });
  expect((await member('PUT', '/kill-switch', { stopped: true })).status).toBe(200);
  expect((await member('PUT', '/kill-switch', { stopped: false })).status).toBe(403);
});

test('a member of a project cannot approve a plan that also acts outside it', async () => {
  const { server, request, stored, proposal, body } = await startWithPlan();
  const member = await addClient(server, 'finn', { projects: ['FINANCE'] });
  const elsewhere = proposal.plan.steps.map((step) => ({ ...step, ref: { ...step.ref, namespace: 'other' } }));
  const plan = { ...proposal.plan, steps: [...proposal.plan.steps, ...elsewhere] } as typeof proposal.plan;
  await server.ports.store.write([updateItem(schemas.proposal, stored, { ...proposal, plan })]);
  const response = await member('POST', `/approvals/${formatApprovalName(request)}/decision`, body);
  expect([response.status, response.bytes.toString()]).toEqual([403, expect.stringContaining('outside the projects')]);
});

test('a service token loses a project with its creator', async () => {
  const { server, request } = await startWithPlan();
  await administer(server, 'POST', '/projects', { id: 'HR' });
  const member = await addClient(server, 'finn', { projects: ['FINANCE', 'HR'] });
  const { body } = await member('POST', '/tokens', { name: 'ci', scopes: ['read'], projects: ['FINANCE', 'HR'] });
  const read = async () =>
    (await server.send('GET', `/api/v1/incidents/${request.incident}`, withToken(String(body.token)))).status;
  expect(await read()).toBe(200);
  await editUser(server, 'finn', { projects: ['HR'] });
  expect(await read()).toBe(404);
});

test('an owner who has approved with the sign-in link of another user cannot approve again', async () => {
  const { server, request, body } = await startWithPlan();
  expect((await server.decide(request, { ...(await signInByLink(server, 'ada')), body })).status).toBe(200);
  expect((await server.decide(request, { as: 'owner', body })).status).toBe(409);
});

test("the approval of a user whose access changed after the request was opened counts as the editor's", async () => {
  const { server, request, body } = await startWithPlan();
  await editUser(server, 'ada', { roles: ['owner'] });
  await server.approve(request, 'ada');
  expect(expectProblem(await server.decide(request, { as: 'owner', body }), 409, 'Conflict').detail).toContain(
    'counts as yours',
  );
  await server.approve(request, 'bob');
});

test('single-approver mode ends for an open request when a second approver is added', async () => {
  const server = await startTestServer();
  for (const id of ['ada', 'bob']) await editUser(server, id, { roles: ['viewer'] });
  const { value } = await server.ports.settings.read(tenant, 'workflow');
  await administer(server, 'PUT', '/settings/workflow', { ...value, singleApprover: true });
  const request = await server.openApprovalRequest();
  expect(await isSingleApprover(server.ports.store, request, 'owner')).toBe(true);
  await editUser(server, 'ada', { roles: ['approver'] });
  expect(await isSingleApprover(server.ports.store, request, 'owner')).toBe(false);
});

test("a policy's approval does not outlast a use of the kill switch", async () => {
  const { server, proposal } = await startWithPlan();
  const terms = { permits: { type: 'plan' as const }, votes: [], requiredApprovals: 0 };
  await server.ports.store.write([await buildAuthorization(server.ports, proposal, terms, server.now())]);
  expect(await predictApprovalLapse(server.ports, proposal, server.now())).toBeUndefined();
  for (const stopped of [true, false]) await administer(server, 'PUT', '/kill-switch', { stopped });
  expect(await predictApprovalLapse(server.ports, proposal, server.now())).toEqual({
    message: expect.stringContaining('kill switch'),
  });
});

test('an approved plan does not run on evidence that could not be read', async () => {
  const { plan } = (await startWithPlan()).proposal;
  const { branch } = checkPreconditions({
    plan,
    results: [{ is: 'unknown', message: 'the pods could not be listed' }],
    policy: { verdict: 'needs_approval', grounds: { type: 'noMatch' } },
    approved: computePlanHash(plan, undefined),
    stopped: false,
  });
  expect(branch).toBe('unknown');
});

test('the strictest of two freezes applies', async () => {
  const { server, stored } = await startWithPlan();
  const freezes = [true, false].map((allowApproved) => ({ name: `${allowApproved}`, timeZone: 'UTC', allowApproved }));
  const policy = { ...(await server.ports.settings.read(tenant, 'policy')).value, freezes };
  const facts = getProposalFacts({ proposal: stored, incident: { value: await server.incident() } });
  expect(findBlockingFreeze(policy, facts, server.now())).toContain('freeze "false"');
});

test('assistant mode for the failing resource, the target or the object of any step leaves a plan to a user', async () => {
  const { server, stored, proposal } = await startWithPlan();
  const { value } = await server.ports.settings.read(tenant, 'autonomy');
  const overrides = [{ name: 'pinned', mode: 'assistant' }];
  await administer(server, 'PUT', '/settings/autonomy', { ...value, overrides });
  const facts = getProposalFacts({ proposal: stored, incident: { value: await server.incident() } });
  const { plan } = proposal;
  const pinned = { ...plan.target, name: 'pinned' };
  const decide = async (changes: object) =>
    (await decideAgain(server.ports, { ...proposal, plan: { ...plan, ...changes } }, { facts, now: server.now() }))
      .policy.verdict;
  const withStep = (ref: object) => ({ steps: [...plan.steps, { ...plan.steps[0], ref }] });
  expect(await decide({ preconditions: [{ ...plan.preconditions[0], object: pinned }] })).toBe('suggest');
  expect(await decide({ target: pinned })).toBe('suggest');
  expect(await decide(withStep(pinned))).toBe('suggest');
  expect(await decide(withStep({ ...pinned, name: 'other' }))).toBe('needs_approval');
  expect(await decide(withStep({ kind: 'Connection', name: 'pinned' }))).toBe('needs_approval');
  const overridden = { ...facts, bandOverride: { band: 'PROPOSE', by: 'ada', canSkipApproval: true } };
  const onPinned = { ...proposal, plan: { ...plan, target: pinned } };
  expect(await decideAgain(server.ports, onPinned, { facts: overridden, now: server.now() })).toMatchObject({
    policy: { verdict: 'suggest' },
  });
});

test("an external secret is read only if it has the tenant's own tag", async () => {
  const { store } = (await startTestServer()).ports;
  const credential = { name: 'db', type: 'token', store: 'vault', path: 'db' } as const;
  await store.write([createItem(schemas.credential, keys.credential(tenant, 'db'), credential)]);
  const read = (tags: Record<string, string>) => {
    const external = { read: async () => ({ value: 'abc', tags }) };
    return createConnectionLookup(store, undefined as never, external).readSecret(tenant, 'db');
  };
  await expect(read({ [tenantTag]: tenant })).resolves.toBeDefined();
  for (const tags of [{ [tenantTag]: 'acme' }, { [tenantTag]: '' }, { team: tenant }, {}])
    await expect(read(tags)).rejects.toThrow('no readable secret');
});

test.for<[string, (hasher: SecretHasher) => Promise<string>, string[]]>([
  ['was generated', async () => hash('sha256', 'new'), ['revoked', 'new']],
  ['was chosen', (hasher) => hasher.hash('new', 'webhook.a'), ['revoked', 'new']],
  [
    'was hashed by another stack',
    () => createSecretHasher(async () => 'b').hash('new', 'webhook.a'),
    ['new', 'revoked'],
  ],
])(
  'a signature with a revoked secret that the store still returns is refused if the new one %s',
  async ([, getHash, stored]) => {
    const { clock, secretHasher } = (await startTestServer()).ports;
    const secrets = { read: async () => stored };
    const secretHashes = [await getHash(secretHasher)];
    const webhook = { source: 'generic', auth: { kind: 'signature' }, secret: 'webhook.a', secretHashes } as Webhook;
    const body = new TextEncoder().encode('{}');
    const verify = (secret: string) =>
      verifyWebhookSecret({ secrets, secretHasher, clock }, webhook, {
        body,
        query: {},
        headers: signPayload('generic', body, secret, clock.now()),
      });
    expect([await verify('new'), await verify('revoked')]).toEqual([true, false]);
  },
);
