import { expect } from 'vitest';
import { startGitHost, token } from '../fakes/git-host.ts';
import type { HttpTestServer } from './http.ts';

/** Connects a repository and returns its name. Its host is stopped afterwards. */
export async function addRepository(server: HttpTestServer): Promise<string> {
  const name = 'deploy';
  const host = await startGitHost(name, { 'README.md': '' });
  const body = { provider: 'github', url: host.url, token };
  const response = await server.send('POST', `/api/v1/repositories/${name}`, { as: 'owner', body }).finally(host.stop);
  expect(response.status).toBe(200);
  return name;
}
