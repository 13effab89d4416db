import type { GitHosts } from '../../core/platform/ports/git.ts';
import { checkReplies } from './replies.ts';

const loaders = {
  github: async () => (await import('./github.ts')).openGitHub,
  gitea: async () => (await import('./gitea.ts')).openGitea,
  gitlab: async () => (await import('./gitlab.ts')).openGitLab,
};

/** Opens repositories on GitHub, GitLab, Gitea and Forgejo. Each client library is loaded on first use. */
export const gitHosts: GitHosts = {
  async open({ provider, url }, token) {
    const open = await loaders[provider]();
    return checkReplies(url, open(url, token));
  },
};
