// A real Gitea on a free loopback port. It runs with or without a node.
import { execFile } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { ensureGitea } from '../gitops/install.ts';
import { findFreePorts } from '../k8s/free-ports.ts';
import { pollUntil } from '../k8s/poll.ts';
import { startServer } from '../score/faults/processes.ts';

const user = 'acme';
const wait = { timeoutMs: 120_000, intervalMs: 250 };

export interface GiteaPullRequest {
  readonly number: number;
  readonly title: string;
  readonly body: string;
  readonly state: 'open' | 'closed';
  readonly merged: boolean;
}

/** A private repository whose default branch is `main`. */
export interface GiteaRepository {
  readonly url: string;
  /** A token with only the scope that Mendgate needs. */
  readonly token: string;
  readonly readToken: string;
  /** Runs Git in a clone, which `push` and `merge` bring up to date. */
  git(...args: string[]): Promise<string>;
  /** Commits files on top of `main`, and returns the commit. `null` deletes a file. */
  push(files: Readonly<Record<string, string | null>>, message?: string): Promise<string>;
  /** Lists the newest 50, newest first. */
  listPullRequests(state?: 'open' | 'closed' | 'all'): Promise<GiteaPullRequest[]>;
  /** Merges a pull request, deletes its branch, and returns the new commit of `main`. */
  merge(number: number): Promise<string>;
}

export interface Gitea extends AsyncDisposable {
  /** Creates `acme/NAME` with a README. */
  createRepository(name: string): Promise<GiteaRepository>;
}

interface Server {
  readonly origin: string;
  readonly tokens: { readonly owner: string; readonly repository: string; readonly reader: string };
  run(program: string, ...args: string[]): Promise<string>;
}

// Commands on a node run as root.
const formatConfig = (port: number): string => `I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = ${port}
ROOT_URL = http://127.0.0.1:${port}/
DISABLE_SSH = true
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = WAL
SQLITE_TIMEOUT = 30000
[security]
INSTALL_LOCK = true
[service]
DISABLE_REGISTRATION = true
[actions]
ENABLED = false
[cron.update_checker]
ENABLED = false
`;

/** Starts Gitea with its data and `gitea.log` in a new directory. On a node, it must have been installed beforehand. */
export async function startGitea(directory: string): Promise<Gitea> {
  await using cleanups = new AsyncDisposableStack();
  const env = { PATH: `${ensureGitea()}:${process.env.PATH}`, HOME: directory, GITEA_WORK_DIR: directory };
  const run = async (program: string, ...args: string[]) =>
    (await promisify(execFile)(program, args, { env, cwd: directory })).stdout.trim();
  const [port = 0] = await findFreePorts(1);
  const config = join(directory, 'app.ini');
  writeFile(config, formatConfig(port));
  cleanups.use(startServer(['gitea', 'web', '--config', config], join(directory, 'gitea.log'), env));
  const origin = `http://127.0.0.1:${port}`;
  await pollUntil('Gitea', async () => (await fetch(`${origin}/api/healthz`)).ok, wait);

  const administer = (...args: string[]) =>
    run('gitea', '--config', config, 'admin', 'user', ...args, `--username=${user}`);
  // A warning may precede the token.
  const createToken = async (scope: string) =>
    (await administer('generate-access-token', '--raw', `--token-name=${scope}`, `--scopes=${scope}`)).replace(
      /.*\n/s,
      '',
    );
  await administer('create', `--email=${user}@example.com`, '--random-password', '--must-change-password=false');
  const tokens = {
    owner: await createToken('all'),
    repository: await createToken('write:repository'),
    reader: await createToken('read:repository'),
  };
  const running = cleanups.move();
  return {
    createRepository: (name) => createRepository({ origin, tokens, run }, name, join(directory, 'clones', name)),
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}

function writeFile(path: string, content: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}

async function createRepository(
  { origin, tokens, run }: Server,
  name: string,
  clone: string,
): Promise<GiteaRepository> {
  const authorization = `token ${tokens.owner}`;
  const call = async (path: string, body?: object) => {
    const response = await fetch(`${origin}/api/v1/${path}`, {
      headers: { authorization, 'content-type': 'application/json' },
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`Gitea returned ${response.status} for ${path}: ${text}`);
    return JSON.parse(text || '{}');
  };
  const [url, pulls] = [`${origin}/${user}/${name}`, `repos/${user}/${name}/pulls`];
  await call('user/repos', { name, private: true, auto_init: true, default_branch: 'main' });
  const settings = [
    `http.extraHeader=Authorization: ${authorization}`,
    'user.name=Test',
    'user.email=test@example.com',
  ];
  await run('git', 'clone', ...settings.map((setting) => `--config=${setting}`), url, clone);
  const git = (...args: string[]) => run('git', '-C', clone, ...args);
  return {
    url,
    token: tokens.repository,
    readToken: tokens.reader,
    git,
    async push(files, message = 'Update') {
      await git('pull', '--ff-only');
      for (const [path, content] of Object.entries(files)) {
        if (content === null) rmSync(join(clone, path));
        else writeFile(join(clone, path), content);
      }
      await git('add', '--all');
      await git('commit', '--allow-empty', '-m', message);
      await git('push');
      return git('rev-parse', 'HEAD');
    },
    listPullRequests: (state = 'open') => call(`${pulls}?state=${state}&limit=50`),
    async merge(number) {
      // Gitea refuses until it has checked the pull request for conflicts.
      const merge = () => call(`${pulls}/${number}/merge`, { Do: 'merge', delete_branch_after_merge: true });
      await pollUntil(`the merge of ${url}/pulls/${number}`, merge, wait);
      await git('pull', '--ff-only');
      return git('rev-parse', 'HEAD');
    },
  };
}
