import { expect } from 'vitest';
import { AskedQuestion, PrivateThreadDetails } from '../../../src/contracts/llm/private-thread.ts';
import type { HttpTestServer } from './http.ts';
import type { Client } from './tenancy.ts';
import type { TestUserName } from './test-server.ts';

/** Returns the client of one of the test server's own users. */
export const clientFor =
  (server: HttpTestServer, as: TestUserName): Client =>
  (method, path, body) =>
    server.send(method, `/api/v1${path}`, { as, body });

/** Sends a question outside an incident, which is not answered until the server drains. */
export async function sendQuestion(client: Client, text: string, thread?: string): Promise<string> {
  const { status, body, bytes } = await client('POST', '/questions', { text, thread });
  expect(status, bytes.toString()).toBe(202);
  return AskedQuestion.parse(body).thread;
}

/** Reads the questions of a thread. */
export const readThread = async (client: Client, thread: string) =>
  PrivateThreadDetails.parse((await client('GET', `/questions/${thread}`)).body).questions;

/** Asks a question outside an incident, and returns it once the server has done all that is due. */
export async function askPrivately(server: HttpTestServer, client: Client, text: string, continued?: string) {
  server.advance(1);
  const thread = await sendQuestion(client, text, continued);
  await server.drain();
  expect(server.errors).toEqual([]);
  return { thread, ...((await readThread(client, thread)).at(-1) ?? expect.unreachable()) };
}
