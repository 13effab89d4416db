import { randomUUID } from 'node:crypto';
import { expect } from 'vitest';
import { hashSecret } from '../../../src/core/platform/access/auth/tokens.ts';
import { formatLoginCode } from '../../../src/views/auth/principal.ts';
import type { HttpTestServer, TestRequest, TestResponse } from './http.ts';

export const readCookie = ({ headers }: TestResponse): string => String(headers['set-cookie']).split(';')[0] ?? '';
export const withToken = (token: unknown): TestRequest => ({ headers: { authorization: `Bearer ${token}` } });

/** A request from the console, with the cookie that a response has set. */
export const fromBrowser = ({ address }: HttpTestServer, response?: TestResponse): TestRequest => ({
  headers: { origin: address, 'x-mendgate': 'console', ...(response && { cookie: readCookie(response) }) },
});

/** Delivers sign-in emails to the mailbox. The server needs the `usersWithEmail` option, which gives it a public URL. */
export function enableEmailSignIn(server: HttpTestServer): void {
  server.ports.site.sendSignInEmail = (message) => void server.mailbox.push(message);
}

export const requestEmail = (server: HttpTestServer, email: string): Promise<TestResponse> =>
  server.send('POST', '/api/v1/session/email', { ...fromBrowser(server), body: { email } });

/** Opens the sign-in link in a text. */
export const openLink = (server: HttpTestServer, text: unknown, email?: string): Promise<TestResponse> =>
  server.send('POST', '/api/v1/session', {
    ...fromBrowser(server),
    body: { code: /#([\w-]+)/.exec(String(text))?.[1], email },
  });

export async function signInByEmail(server: HttpTestServer, email: string): Promise<TestRequest> {
  await requestEmail(server, email);
  return fromBrowser(server, await openLink(server, server.mailbox.at(-1)?.text, email));
}

export async function signInByLink(server: HttpTestServer, user: string, creator: TestRequest = { as: 'owner' }) {
  const { body } = await server.send('POST', `/api/v1/users/${user}/sign-in-link`, creator);
  return fromBrowser(server, await openLink(server, body.link));
}

/** Confirms a CLI login and returns the response and the CLI's credential. */
export async function confirmLogin(server: HttpTestServer, session: TestRequest, code?: string) {
  const token = randomUUID();
  const id = hashSecret(token);
  const body = { id, code: code ?? formatLoginCode(id), name: 'laptop' };
  return { response: await server.send('POST', '/api/v1/logins', { ...session, body }), cli: withToken(token) };
}

/** Adds an approver with the address `ID@example.com`, and lets a second pass. */
export async function addUser(server: HttpTestServer, id: string, fields = {}, caller: TestRequest = { as: 'owner' }) {
  const body = { id, name: id, roles: ['approver'], email: `${id}@example.com`, ...fields };
  expect((await server.send('POST', '/api/v1/users', { ...caller, body })).status).toBe(201);
  server.advance(1);
}

/** Updates a user as the owner, and lets a second pass. */
export async function editUser(server: HttpTestServer, id: string, body: object): Promise<void> {
  const path = `/api/v1/users/${id}`;
  const headers = { 'if-match': String((await server.send('GET', path, { as: 'owner' })).headers.etag) };
  expect((await server.send('PUT', path, { as: 'owner', body, headers })).status).toBe(200);
  server.advance(1);
}
