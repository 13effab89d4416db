import type { GitHosts } from '../../core/platform/ports/git.ts';

/** Opens repositories on GitHub, GitLab, Gitea and Forgejo. Each client library is loaded on first use. */
export const gitHosts: GitHosts = {
  async open({ provider, url }, token) {
    if (provider === 'github') return (await import('./github.ts')).openGitHub(url, token);
    if (provider === 'gitea') return (await import('./gitea.ts')).openGitea(url, token);
    return (await import('./gitlab.ts')).openGitLab(url, token);
  },
};
