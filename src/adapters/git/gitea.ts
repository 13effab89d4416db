import type { GitRepository } from '../../core/platform/ports/git.ts';
import { openGitHubStyleApi } from './github-style.ts';
import { fetchArchive } from './requests.ts';

/** By default, Gitea computes a diff and checks the signature of each commit that it returns. */
const withoutDetails = { stat: false, verification: false, files: false };

/**
 * Opens a repository on Gitea or Forgejo.
 *
 * @see https://docs.gitea.com/api/1.25/
 */
export function openGitea(url: string, token: string): GitRepository {
  const apiUrl = `${new URL(url).origin}/api/v1`;
  const { client, scope, send, find, readCommit, toPullRequest, methods } = openGitHubStyleApi(url, token, {
    apiUrl,
    pullsUrl: `${url}/pulls`,
    branchesPath: 'branches',
  });
  const { repos } = client.rest;
  const root = `/repos/${scope.owner}/${scope.repo}`;
  const getHead = async (branch: string): Promise<string | undefined> =>
    (await find(client.request(`GET ${root}/branches/{branch}`, { branch })))?.data.commit.id;
  const log = async (query: { sha: string; limit: number; not?: string; path?: string; files?: boolean }) =>
    (await find(repos.listCommits({ ...scope, ...withoutDetails, ...query })))?.data ?? [];

  return {
    ...methods,
    getHead,
    readArchive: (revision) =>
      send(fetchArchive(`${apiUrl}${root}/archive/${encodeURIComponent(revision)}.tar.gz`, token)),
    async listCommits(from, to, limit) {
      // An unknown revision in `not` is a server error, so it is resolved first.
      const [start] = await log({ sha: from, limit: 1 });
      const commits = start === undefined ? [] : await log({ sha: to, not: start.sha, limit });
      return { commits: commits.map(readCommit), url: `${url}/compare/${from}...${to}` };
    },
    async listHistory(sha, path, limit) {
      // With a path, Gitea ignores the limit.
      const commits = (await log({ sha, limit, ...(path && { path }) })).slice(0, limit);
      return commits.map((item) => ({ commit: item.sha, parent: item.parents[0]?.sha }));
    },
    async listChangedFiles(sha) {
      const [commit] = await log({ sha, limit: 1, files: true });
      return (commit?.files ?? []).map(({ filename }) => filename);
    },
    async pushBranch({ branch, base, parent, message, files: changed }) {
      const updates = changed.map(async ({ path, content, operation = 'update' }) => {
        const file = { operation, path, content: Buffer.from(content).toString('base64') };
        if (operation === 'create') return file;
        const { data } = await send(client.request(`GET ${root}/contents/{path}`, { path, ref: parent }));
        return { ...file, sha: data.sha };
      });
      const files = await Promise.all(updates);
      // Gitea cannot start from a commit here. It refuses a file whose hash on `base` is no longer that of `parent`.
      await send(client.request(`POST ${root}/contents`, { branch: base, new_branch: branch, message, files }));
    },
    async deleteBranch(branch) {
      if ((await getHead(branch)) !== undefined)
        await send(client.request(`DELETE ${root}/branches/{branch}`, { branch }));
    },
    async findPullRequest(branch, base) {
      // The list cannot be filtered by branch. Without an owner, `branch` is one of this repository.
      const found = await find(client.request(`GET ${root}/pulls/{base}/{branch}`, { base, branch }));
      return found && toPullRequest(found.data);
    },
  };
}
