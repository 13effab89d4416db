// The contract of the Git port. Gitea is real, and GitHub and GitLab are stand-ins.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { gitHosts } from '../../../../src/adapters/git/hosts.ts';
import { GitProvider } from '../../../../src/contracts/gitops/repository.ts';
import { unpackArchive } from '../../../../src/core/planning/gitops/proof/unpack.ts';
import type { GitRepository } from '../../../../src/core/platform/ports/git.ts';
import { type Host, startHost } from '../../../support/fakes/git-providers.ts';

const cleanups = new AsyncDisposableStack();
afterAll(() => cleanups.disposeAsync());

describe.each(GitProvider.options)('%s', (provider) => {
  const [values, odd] = ['app/values.yaml', 'app/conf/a b#ü+.txt'];
  let host: Host;
  let git: GitRepository;
  let [first, second, third] = ['', '', ''];
  beforeAll(async () => {
    host = await startHost(provider, cleanups);
    first = await host.push({ [values]: 'a: 1\n', [odd]: 'größe\r\n', 'app/conf/empty': '' });
    second = await host.push({ [values]: 'a: 2\n', added: 'new' }, 'Raise a\n\nThe reason.');
    third = await host.push({ added: 'newer' });
    await host.setRef('refs/tags/v1.0', first);
    await host.setRef('refs/heads/env/prod', third);
    git = await gitHosts.open({ provider, url: host.url }, host.token);
  });
  const push = (branch: string, content: string) =>
    git.pushBranch({
      branch,
      base: 'env/prod',
      parent: third,
      message: 'Fix',
      files: [values, odd].map((path) => ({ path, content })),
    });
  const open = (branch: string, base: string) => git.openPullRequest({ branch, base, title: 'Fix', body: 'Why' });

  test('describes the repository, and rejects a wrong token', async () => {
    expect(await git.describe()).toEqual({ defaultBranch: 'main', isPublic: false, isReadOnly: false });
    const other = await gitHosts.open({ provider, url: host.url }, 'another-token');
    await expect(other.describe()).rejects.toMatchObject({ code: 'Forbidden' });
  });

  test('reads the files of a commit', async () => {
    expect(await git.readFile(first, values)).toBe('a: 1\n');
    expect(await git.readFile(first, odd)).toBe('größe\r\n');
    expect(await git.readFile(first, 'app/conf/empty')).toBe('');
    expect(await git.listDirectory(first, '')).toContainEqual({ name: 'app', isDirectory: true });
    expect(await git.listDirectory(first, 'app/conf')).toContainEqual({ name: 'empty', isDirectory: false });
    for (const revision of [second, 'env/prod'])
      expect(new TextDecoder().decode((await unpackArchive(await git.readArchive(revision))).files.get(values))).toBe(
        'a: 2\n',
      );
  });

  test('returns nothing for what does not exist', async () => {
    for (const name of ['env', 'v1.0']) expect(await git.getHead(name)).toBeUndefined();
    for (const path of ['added', 'app']) expect(await git.readFile(first, path)).toBeUndefined();
    expect(await git.listDirectory(first, 'missing')).toEqual([]);
    expect(await git.listHistory(first, 'missing', 5)).toEqual([]);
    for (const revision of ['missing', 'a'.repeat(40)]) {
      expect((await git.listCommits(revision, third, 5)).commits).toEqual([]);
      expect((await git.listCommits(first, revision, 5)).commits).toEqual([]);
    }
    expect(await git.findPullRequest('missing', 'main')).toBeUndefined();
    await git.deleteBranch('missing');
  });

  test('lists commits, newest first', async () => {
    expect((await git.listCommits('v1.0', third.slice(0, 8), 5)).commits).toMatchObject([
      { sha: third },
      { sha: second, subject: 'Raise a', author: 'Test', at: expect.any(String) },
    ]);
    expect((await git.listCommits(first, third, 1)).commits).toMatchObject([{ sha: third }]);
    expect(await git.listHistory(third, 'app', 1)).toEqual([{ commit: second, parent: first }]);
    expect(await git.listHistory(third, '', 1)).toEqual([{ commit: third, parent: second }]);
    expect((await git.listChangedFiles(second)).sort()).toEqual(['added', values]);
  });

  test('creates a branch with one commit, never changes it, and deletes it', async () => {
    await push('mendgate/create', 'new');
    // The real host says that the branch already exists, which must lead to a retry.
    await expect(push('mendgate/create', 'newer')).rejects.toMatchObject(
      provider === 'gitea' ? { code: 'Unavailable' } : {},
    );
    const head = String(await git.getHead('mendgate/create'));
    expect(await git.listHistory(head, '', 1)).toEqual([{ commit: head, parent: third }]);
    expect((await git.listCommits(third, head, 2)).commits).toMatchObject([{ sha: head }]);
    expect(await git.getHead('env/prod')).toBe(third);
    expect(await git.readFile(head, odd)).toBe('new');
    await git.deleteBranch('mendgate/create');
    expect(await git.getHead('mendgate/create')).toBeUndefined();
  });

  test('creates and deletes files, and lists both names of a moved one', async () => {
    const files = [
      { path: 'added', content: '', operation: 'delete' as const },
      { path: 'new/file', content: 'newer', operation: 'create' as const },
    ];
    await git.pushBranch({ branch: 'mendgate/move', base: 'main', parent: third, message: 'Move', files });
    const head = String(await git.getHead('mendgate/move'));
    expect(await Promise.all(files.map(({ path }) => git.readFile(head, path)))).toEqual([undefined, 'newer']);
    expect((await git.listChangedFiles(head)).sort()).toEqual(['added', 'new/file']);
  });

  test('opens a pull request, and closes it', async () => {
    await push('mendgate/close', 'a: 3\n');
    const pull = await open('mendgate/close', 'env/prod');
    if (provider === 'gitea')
      await expect(open('mendgate/close', 'env/prod')).rejects.toMatchObject({ code: 'Unavailable' });
    expect(await git.findPullRequest('mendgate/close', 'env/prod')).toEqual({ ...pull, state: 'open' });
    expect(await git.closePullRequest(pull.number)).toEqual({ ...pull, state: 'closed' });
    expect(await git.findPullRequest('mendgate/close', 'env/prod')).toEqual({ ...pull, state: 'closed' });
  });

  test('finds a merged pull request whose branch was deleted', async () => {
    await push('mendgate/merge', 'a: 4\n');
    const pull = await open('mendgate/merge', 'main');
    await host.merge(pull.number);
    expect(await git.findPullRequest('mendgate/merge', 'main')).toEqual({ ...pull, state: 'merged' });
    expect(await git.listChangedFiles(String(await git.getHead('main')))).toContain(values);
  });
});
