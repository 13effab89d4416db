import { expect } from 'vitest';
import type { User } from '../../../src/contracts/auth/user.ts';
import { hashSecret } from '../../../src/core/platform/access/auth/tokens.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import type { HttpTestServer, TestResponse } from './http.ts';
import { emailFor, tenant as primary, tokenFor } from './test-server.ts';

/** Sends a request as one user. The path is relative to `/api/v1`. */
export type Client = (method: string, path: string, body?: unknown) => Promise<TestResponse>;

/** Adds a signed-in user, by default an approver of the primary tenant. */
export async function addClient(server: HttpTestServer, id: string, fields: Partial<User>): Promise<Client> {
  const user: User = { id, name: id, email: emailFor(id), tenant: primary, roles: ['approver'], ...fields };
  const sha256 = hashSecret(tokenFor(id));
  await server.ports.store.write([
    createItem(schemas.user, keys.user(user.tenant, id), user),
    createItem(schemas.token, keys.token(sha256), { sha256, tenant: user.tenant, user: id, origin: 'user' }),
  ]);
  return (method, path, body) =>
    server.send(method, `/api/v1${path}`, { body, headers: { authorization: `Bearer ${tokenFor(id)}` } });
}

/** Sends a request that must succeed as the primary tenant's owner. A PUT replaces the current version. */
export async function administer(server: HttpTestServer, method: string, path: string, body?: object) {
  const url = `/api/v1${path}`;
  const etag = method === 'PUT' && (await server.send('GET', url, { as: 'owner' })).headers.etag;
  const response = await server.send(method, url, { as: 'owner', body, headers: etag ? { 'if-match': etag } : {} });
  expect(response.status, response.bytes.toString()).toBeLessThan(300);
  return response.body;
}

/** The namespace of the demo outage. */
export const shop = { cluster: 'demo', namespace: 'shop' };
