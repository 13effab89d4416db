// A stand-in for the REST APIs of GitHub and GitLab, in front of a real Git repository.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { dirname, join, posix } from 'node:path';
import { type HttpBindings, serve } from '@hono/node-server';
import { Hono } from 'hono';
import { createDirectoryForRun } from '../run-directory.ts';

export type Files = Record<string, string>;
export const token = 'repository-access-token';
/** It can send only GET requests, although its account may push. */
export const readToken = 'repository-reading-secret';

interface Pull {
  number: number;
  branch: string;
  body: string;
  state: 'open' | 'merged' | 'closed';
}

/** Writes files into a directory, by default a new temporary one. */
export function writeFiles(files: Files, dir = createDirectoryForRun('git')): string {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), content);
  }
  return dir;
}

/** The working tree is always at `main`. */
function createRepository() {
  const dir = writeFiles({});
  const identity = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];
  const raw = (...args: string[]) =>
    execFileSync('git', [...identity, ...args], {
      cwd: dir,
      stdio: 'pipe',
      maxBuffer: 16e6,
      env: { PATH: process.env.PATH },
    });
  const git = (...args: string[]) =>
    raw(...args)
      .toString()
      .trim();
  const pulls: Pull[] = [];
  git('init', '-b', 'main');
  return {
    dir,
    git,
    pulls,
    getHead: (branch: string) => git('rev-parse', '--verify', `refs/heads/${branch}`),
    read(ref: string | undefined, path: string) {
      const bytes = raw('cat-file', 'blob', `${ref}:${path}`);
      return { content: bytes.toString('base64'), size: bytes.length };
    },
    /** Returns the mode of a path, such as 120000 for a symbolic link and 160000 for a submodule. */
    getMode: (ref = '', path: string) => (path === '' ? '040000' : git('ls-tree', ref, '--', path).slice(0, 6)),
    archive: (ref = '') => new Uint8Array(raw('archive', '--format=tar.gz', '--prefix=deploy/', ref)),
    list: (ref: string | undefined, path = '') =>
      git('ls-tree', `${ref}:${path}`)
        .split('\n')
        .map((line) => ({ type: line.split(' ')[1], name: line.split('\t')[1] })),
    commit(files: Files, message = 'Update') {
      writeFiles(files, dir);
      // Starting a process from a test worker is slow, so the hash is read from the summary of the commit.
      if (Object.keys(files).length > 0) git('add', '.');
      const summary = git(
        '-c',
        'core.abbrev=40',
        '-c',
        'maintenance.auto=false',
        'commit',
        '--allow-empty',
        '-m',
        message,
      );
      return /\b[\da-f]{40}\b/.exec(summary)?.[0] ?? summary;
    },
    listChanged: (commit: string) =>
      git('diff', '--name-only', '--no-renames', `${commit}^`, commit).split('\n').filter(Boolean),
    log: (range = '', path = '.') =>
      git('log', '-z', '--format=%H %P%n%an%n%cI%n%B', range, '--', ...(path === '.' ? [] : [path]))
        .split('\0')
        .filter(Boolean)
        .map((entry) => {
          const [hashes = '', name, date, ...message] = entry.split('\n');
          const [sha, ...parents] = hashes.trim().split(' ');
          return { sha, parents, name, date, message };
        }),
    writeTree(base: string, entries: Entry[]) {
      git('read-tree', '--reset', '-u', base);
      for (const { file_path, path = String(file_path), content, sha, action } of entries)
        if (sha === null || action === 'delete') git('rm', '--force', path);
        else writeFiles({ [path]: content }, dir);
      git('add', '.');
      const tree = git('write-tree');
      git('reset', '--hard');
      return tree;
    },
    open(branch: string, body: string): Pull {
      const pull: Pull = { number: pulls.length + 1, branch, body, state: 'open' };
      pulls.push(pull);
      return pull;
    },
    close: (number: string): Pull => Object.assign(pulls[Number(number) - 1] as Pull, { state: 'closed' }),
    merge(pull: Pull) {
      git('merge', '--no-ff', '--no-edit', pull.branch);
      git('branch', '-D', pull.branch);
      pull.state = 'merged';
    },
  };
}
type Repository = ReturnType<typeof createRepository>;
type Entry = { sha?: null; action?: string; path?: string; file_path?: string; content: string };

function createGitHubApi({ git, ...repository }: Repository) {
  const repo = { id: 1 };
  const view = ({ number, branch, state }: Pull) => ({
    number,
    state: state === 'open' ? 'open' : 'closed',
    merged_at: state === 'merged' ? '2026-01-01T00:00:00Z' : null,
    head: { ref: branch, repo },
    base: { repo },
  });
  return new Hono()
    .get('/', (c) => c.json({ default_branch: 'main', private: true, archived: false, permissions: { push: true } }))
    .get('/git/ref/:ref', (c) => c.json({ object: { sha: git('rev-parse', '--verify', c.req.param('ref')) } }))
    .get('/git/commits/:sha', (c) => c.json({ tree: { sha: git('rev-parse', `${c.req.param('sha')}^{tree}`) } }))
    .get('/commits', (c) =>
      c.json(
        repository
          .log(c.req.query('sha'), c.req.query('path'))
          .slice(0, Number(c.req.query('per_page')))
          .map(({ sha, parents }) => ({ sha, parents: parents.map((parent) => ({ sha: parent })) })),
      ),
    )
    .get('/commits/:sha', (c) =>
      c.json({
        files: repository.listChanged(c.req.param('sha')).map((filename) => ({ filename })),
      }),
    )
    .get('/compare/:range', (c) =>
      c.json({
        commits: repository
          .log(c.req.param('range').replace('...', '..'))
          .reverse()
          .map(({ sha, name, date, message }) => ({
            sha,
            commit: { message: message.join('\n'), author: { name }, committer: { date } },
          })),
      }),
    )
    .get('/tarball/:ref', (c) => c.body(repository.archive(c.req.param('ref'))))
    .get('/contents/:path?', (c) => {
      const [ref, path] = [c.req.query('ref'), c.req.param('path') ?? ''];
      const mode = repository.getMode(ref, path);
      if (mode === '160000') return c.json({ type: 'submodule', path });
      if (mode === '120000') {
        // GitHub answers with the target of a link if that is a file.
        const target = posix.join(posix.dirname(path), git('cat-file', 'blob', `${ref}:${path}`));
        const isFile = repository.getMode(ref, target).startsWith('100');
        return c.json(
          isFile ? { type: 'file', path: target, ...repository.read(ref, target) } : { type: 'symlink', path },
        );
      }
      if (mode.startsWith('100')) {
        const { content, size } = repository.read(ref, path);
        // GitHub leaves out the content of a file over 1 MB.
        return c.json({ type: 'file', path, size, content: size > 1024 * 1024 ? '' : content });
      }
      return c.json(
        repository.list(ref, path).map(({ name, type }) => ({ name, type: type === 'tree' ? 'dir' : 'file' })),
      );
    })
    .post('/git/trees', async (c) => {
      const body = await c.req.json<{ base_tree: string; tree: Entry[] }>();
      return c.json({ sha: repository.writeTree(body.base_tree, body.tree) });
    })
    .post('/git/commits', async (c) => {
      const { tree, parents, message } = await c.req.json<{ tree: string; parents: [string]; message: string }>();
      return c.json({ sha: git('commit-tree', tree, '-p', parents[0], '-m', message) });
    })
    .post('/git/refs', async (c) => {
      const { ref, sha } = await c.req.json<{ ref?: string; sha: string }>();
      if (ref === undefined) return c.json({ message: 'Invalid request. "ref", "sha" weren\'t supplied.' }, 422);
      return c.json({ result: git('update-ref', ref, sha, '') });
    })
    .delete('/git/refs/:ref', (c) => c.json({ result: git('update-ref', '-d', `refs/${c.req.param('ref')}`) }))
    .get('/pulls', (c) =>
      c.json(repository.pulls.filter(({ branch }) => `acme:${branch}` === c.req.query('head')).map(view)),
    )
    .post('/pulls', async (c) => {
      const { head, body } = await c.req.json<{ head: string; body: string }>();
      return c.json(view(repository.open(head, body)));
    })
    .patch('/pulls/:number', (c) => c.json(view(repository.close(c.req.param('number')))));
}

function createGitLabApi({ git, ...repository }: Repository) {
  const view = ({ number, state }: Pull) => ({
    iid: number,
    state: state === 'open' ? 'opened' : state,
    source_project_id: 1,
    target_project_id: 1,
  });
  return new Hono()
    .get('/', (c) => c.json({ default_branch: 'main', visibility: 'private', archived: false }))
    .get('/repository/branches/:name', (c) => c.json({ commit: { id: repository.getHead(c.req.param('name')) } }))
    .delete('/repository/branches/:name', (c) => c.json({ result: git('branch', '-D', c.req.param('name')) }))
    .get('/repository/archive.tar.gz', (c) => c.body(repository.archive(c.req.query('sha'))))
    .get('/repository/tree', (c) => c.json(repository.list(c.req.query('ref'), c.req.query('path'))))
    .get('/repository/files/:path', (c) => c.json(repository.read(c.req.query('ref'), c.req.param('path'))))
    .get('/repository/commits', (c) =>
      c.json(
        repository
          .log(c.req.query('ref_name'), c.req.query('path'))
          .slice(0, Number(c.req.query('per_page')))
          .map(({ sha, parents, name, date, message }) => ({
            id: sha,
            parent_ids: parents,
            title: message[0],
            author_name: name,
            committed_date: date,
          })),
      ),
    )
    .get('/repository/commits/:sha/diff', (c) =>
      c.json(repository.listChanged(c.req.param('sha')).map((path) => ({ new_path: path }))),
    )
    .post('/repository/commits', async (c) => {
      const body = await c.req.json<{ start_sha: string; actions: Entry[]; commit_message: string; branch: string }>();
      const tree = repository.writeTree(body.start_sha, body.actions);
      const id = git('commit-tree', tree, '-p', body.start_sha, '-m', body.commit_message);
      git('branch', body.branch, id);
      return c.json({ id });
    })
    .get('/merge_requests', (c) =>
      c.json(repository.pulls.filter(({ branch }) => branch === c.req.query('source_branch')).map(view)),
    )
    .post('/merge_requests', async (c) => {
      const body = await c.req.json<{ source_branch: string; description: string }>();
      return c.json(view(repository.open(body.source_branch, body.description)));
    })
    .put('/merge_requests/:number', (c) => c.json(view(repository.close(c.req.param('number')))));
}

/** Serves the repository `acme/<name>`. Each fault applies once, to the next POST whose path ends with its key. */
export async function startGitHost(name: string, files: Files) {
  const repository = createRepository();
  repository.commit(files);
  const faults = new Map<string, 'lose response' | 'reject' | 'already exists'>();
  const app = new Hono<{ Bindings: HttpBindings }>({ strict: false })
    .use(async (c, next) => {
      const sent = c.req.header('authorization')?.split(' ')[1];
      // A rotated token has a version after a dot.
      const known = sent?.split('.')[0];
      if (known !== token && known !== readToken) return c.json({ message: 'Bad credentials' }, 401);
      if (known === readToken && c.req.method !== 'GET') return c.json({ message: 'Resource not accessible' }, 403);
      const key = c.req.method === 'POST' ? (c.req.path.split('/').at(-1) ?? '') : '';
      const fault = faults.get(key);
      faults.delete(key);
      if (fault === 'reject') return c.json({ message: 'Resource not accessible' }, 403);
      await next();
      if (fault === 'lose response') c.env.incoming.socket.destroy();
      if (fault === 'already exists') c.res = c.json({ message: 'It already exists' }, 422);
      return undefined;
    })
    .route(`/api/v3/repos/acme/${name}`, createGitHubApi(repository))
    .get('/api/v4/personal_access_tokens/self', (c) =>
      c.json({ scopes: c.req.header('authorization')?.endsWith(readToken) ? ['read_api'] : ['api'] }),
    )
    .route('/api/v4/projects/:project', createGitLabApi(repository))
    .onError((_, c) => c.json({ message: 'Not Found' }, 404));
  const server = serve({ fetch: app.fetch, hostname: '127.0.0.1', port: 0, overrideGlobalObjects: false });
  await once(server, 'listening');
  return {
    ...repository,
    faults,
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/acme/${name}`,
    stop() {
      server.close();
      rmSync(repository.dir, { recursive: true });
    },
  };
}
export type GitHost = Awaited<ReturnType<typeof startGitHost>>;
