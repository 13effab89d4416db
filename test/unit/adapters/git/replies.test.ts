import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { gitHosts } from '../../../../src/adapters/git/hosts.ts';
import { GitProvider } from '../../../../src/contracts/gitops/repository.ts';

test.each(GitProvider.options)(
  'a malformed reply of %s is an unknown result that names the repository',
  async (provider) => {
    let body = '';
    const server = createServer((_, response) =>
      response.writeHead(200, { 'content-type': 'application/json', connection: 'close' }).end(body),
    ).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/acme/deploy`;
    const git = await gitHosts.open({ provider, url }, 'repository-access-token');
    for (body of ['{}', '[null]', '"text"'])
      for (const call of [
        () => git.describe(),
        () => git.getHead('main'),
        () => git.listHistory('main', '', 1),
        () => git.openPullRequest({ branch: 'fix', base: 'main', title: 'Fix', body: '' }),
      ])
        await expect(call(), `${call} for ${body}`).rejects.toMatchObject({
          code: 'Unavailable',
          message: expect.stringContaining(url),
        });
  },
);
