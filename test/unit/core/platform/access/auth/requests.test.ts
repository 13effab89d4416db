import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { CreateTokenRequest } from '../../../../../../src/contracts/api/auth.ts';
import { CreateUserRequest, UpdateUserRequest, UserId } from '../../../../../../src/contracts/api/users.ts';
import { CreateWebhookRequest } from '../../../../../../src/contracts/api/webhooks.ts';
import { isWebhookAuthenticated } from '../../../../../../src/core/alerts/authenticate.ts';
import { buildWebhookHeaders } from '../../../../../../src/core/platform/access/auth/webhooks.ts';
import { keys } from '../../../../../../src/core/platform/store/keys.ts';

const ada = { id: 'ada', name: 'Ada Lovelace', roles: ['approver'] };
const webhookRequest = { id: 'dog', source: 'alertmanager', auth: { kind: 'bearer' }, cluster: 'prod' };

describe('user requests', () => {
  test.each([
    ada,
    { ...ada, id: 'ada@example.com' },
    { ...ada, id: '0', email: 'ada@example.com' },
    { ...ada, name: 'Ада 愛 🦊', subject: 'a|b' },
    { ...ada, issuer: 'https://login.example.com', subject: '5f0a' },
  ])('accepts %j', (request) => expect(CreateUserRequest.safeParse(request).error?.issues ?? []).toEqual([]));

  test.each<[string, object]>([
    ['id', { ...ada, id: '' }],
    ['id', { ...ada, id: 'Ada' }],
    ['id', { ...ada, id: '-ada' }],
    ['id', { ...ada, id: '.' }],
    ['id', { ...ada, id: '..' }],
    ['id', { ...ada, id: 'a/b' }],
    ['id', { ...ada, id: 'a#USER#b' }],
    ['id', { ...ada, id: 'a b' }],
    ['id', { ...ada, id: 'ada\n' }],
    ['id', { ...ada, id: 'аda' }],
    ['id', { ...ada, id: 'a\u0000' }],
    ['id', { ...ada, id: '__proto__' }],
    ['id', { ...ada, id: 'a'.repeat(65) }],
    ['name', { ...ada, name: '' }],
    ['name', { ...ada, name: '  ' }],
    ['name', { ...ada, name: 'Ada\u202eadA' }],
    ['name', { ...ada, name: 'Ada\nowner' }],
    ['name', { ...ada, name: '\u001b[31mAda' }],
    ['name', { ...ada, name: 'a'.repeat(101) }],
    ['email', { ...ada, email: 'ada' }],
    ['email', { ...ada, email: 'ada@example.com\nBcc: eve@example.com' }],
    ['roles', { ...ada, roles: [] }],
    ['roles', { ...ada, roles: ['approver', 'approver'] }],
    ['roles.0', { ...ada, roles: ['admin'] }],
    ['subject', { ...ada, issuer: 'https://login.example.com' }],
    ['subject', { ...ada, subject: '' }],
    ['', { ...ada, tenant: 'other' }],
  ])('rejects invalid %s: %j', (field, request) => {
    const issues = CreateUserRequest.safeParse(request).error?.issues ?? [];
    expect(issues.map(({ path }) => path.join('.'))).toContain(field);
  });

  test('rejects empty updates and unknown fields', () => {
    for (const edit of [{}, { name: undefined }, { id: 'eve' }, { signOut: false }, { roles: ['owner', 'owner'] }])
      expect(UpdateUserRequest.safeParse(edit).success, JSON.stringify(edit)).toBe(false);
    for (const edit of [{ roles: [] }, { email: null }, { signOut: true }])
      expect(UpdateUserRequest.safeParse(edit).success, JSON.stringify(edit)).toBe(true);
  });

  test('maps each valid ID to a distinct key', async () => {
    const parts = fc.constantFrom('a', 'b', '#', 'USER', '*', '/', '.', '-', '@', ' ', '\u0000', 'A', 'é', '%2f');
    const id = fc.array(parts, { maxLength: 6 }).map((all) => all.join(''));
    await fc.assert(
      fc.property(id, id, (first, second) => {
        if (!UserId.safeParse(first).success || !UserId.safeParse(second).success) return;
        const [a, b] = [keys.user('acme', first), keys.user('acme', second)];
        expect(a.pk === b.pk).toBe(first === second);
        expect(a.pk.split('#')).toHaveLength(3);
        expect(encodeURIComponent(first).replaceAll('%40', '@')).toBe(first);
      }),
      { numRuns: 2000 },
    );
  });
});

describe('webhook requests', () => {
  test.each([
    webhookRequest,
    { ...webhookRequest, auth: { kind: 'header', header: 'x-mendgate-key' } },
    { ...webhookRequest, auth: { kind: 'basic', user: 'alert@manager' } },
  ])('accepts %j', (request) => expect(CreateWebhookRequest.safeParse(request).error?.issues ?? []).toEqual([]));

  test.each<[string, object]>([
    ['id', { ...webhookRequest, id: 'Dog' }],
    ['id', { ...webhookRequest, id: 'a.b' }],
    ['source', { ...webhookRequest, source: 'nagios' }],
    ['auth.kind', { ...webhookRequest, auth: { kind: 'none' } }],
    ['auth.header', { ...webhookRequest, auth: { kind: 'header', header: 'X Key' } }],
    ['auth.header', { ...webhookRequest, auth: { kind: 'header', header: 'x\r\ny' } }],
    ['auth.header', { ...webhookRequest, auth: { kind: 'header', header: '' } }],
    ['auth.user', { ...webhookRequest, auth: { kind: 'basic', user: 'a:b' } }],
    ['auth.user', { ...webhookRequest, auth: { kind: 'basic', user: 'é' } }],
    ['cluster', { ...webhookRequest, cluster: '' }],
    ['secret', { ...webhookRequest, secret: 'mine' }],
  ])('rejects invalid %s: %j', (field, request) => {
    const issues = CreateWebhookRequest.safeParse(request).error?.issues ?? [];
    expect(issues.map(({ path }) => path.join('.'))).toContain(field);
  });

  test('generates headers that authenticate', async () => {
    const user = fc.string({ unit: fc.constantFrom(...'aZ09!@/+='), minLength: 1, maxLength: 12 });
    const auth = fc.oneof(
      fc.constant({ kind: 'bearer' } as const),
      user.map((user) => ({ kind: 'basic', user }) as const),
      fc.constant({ kind: 'header', header: 'x-key' } as const),
    );
    const secret = fc.string({ unit: fc.constantFrom(...'abcXYZ019_-'), minLength: 43, maxLength: 43 });
    await fc.assert(
      fc.property(auth, secret, secret, (auth, right, wrong) => {
        const webhook = {
          ...CreateWebhookRequest.parse({ ...webhookRequest, auth }),
          tenant: 'acme',
          secret: 'webhook.dog',
        };
        expect(isWebhookAuthenticated(webhook, buildWebhookHeaders(webhook, right), [right])).toBe(true);
        expect(isWebhookAuthenticated(webhook, buildWebhookHeaders(webhook, wrong), [right])).toBe(wrong === right);
      }),
    );
  });
});

test.each([0, 367, 1.5, '90', null])('rejects a token lifetime of %j days', (days) => {
  expect(CreateTokenRequest.safeParse({ user: 'ada', name: 'ci', days }).success).toBe(false);
});
