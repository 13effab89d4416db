// One repository on each provider. Gitea is real, and GitHub and GitLab are stand-ins.
import { rmSync } from 'node:fs';
import type { GitProvider } from '../../../src/contracts/gitops/repository.ts';
import { startGitea } from '../../../tools/node/gitea.ts';
import { type Files, readToken, startGitHost, token, writeFiles } from './git-host.ts';

export interface Host {
  url: string;
  token: string;
  readToken: string;
  /** Runs Git in the working tree that `push` commits. */
  git(...args: string[]): Promise<string> | string;
  push(files: Files, message?: string): Promise<string> | string;
  /** Creates a branch or a tag. */
  setRef(ref: string, commit: string): unknown;
  merge(number: number): unknown;
}

/** Serves the repository `acme/deploy`. */
export async function startHost(provider: GitProvider, cleanups: AsyncDisposableStack): Promise<Host> {
  if (provider === 'gitea') {
    const directory = cleanups.adopt(writeFiles({}), (path) => rmSync(path, { recursive: true, maxRetries: 3 }));
    const repository = await cleanups.use(await startGitea(directory)).createRepository('deploy');
    return { ...repository, setRef: (ref, commit) => repository.git('push', 'origin', `${commit}:${ref}`) };
  }
  const { url, commit, git, merge, pulls, stop } = await startGitHost('deploy', { 'README.md': '' });
  cleanups.defer(stop);
  return {
    url,
    token,
    readToken,
    git,
    push: commit,
    setRef: (ref, sha) => git('update-ref', ref, sha),
    merge: (number) => pulls.filter((pull) => pull.number === number).map(merge),
  };
}
