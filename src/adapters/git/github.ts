import type { GitRepository } from '../../core/platform/ports/git.ts';
import { openGitHubStyleApi } from './github-style.ts';
import { fetchArchive } from './requests.ts';

function getApiUrl({ hostname, origin }: URL): string {
  const isCloud = hostname === 'github.com' || hostname.endsWith('.ghe.com');
  return isCloud ? `https://api.${hostname}` : `${origin}/api/v3`;
}

/** Opens a repository on GitHub or GitHub Enterprise. */
export function openGitHub(url: string, token: string): GitRepository {
  const apiUrl = getApiUrl(new URL(url));
  const { client, scope, send, find, readCommit, toPullRequest, methods } = openGitHubStyleApi(url, token, {
    apiUrl,
    pullsUrl: `${url}/pull`,
    branchesPath: 'git/refs',
  });
  const { repos, git, pulls } = client.rest;
  const { owner, repo } = scope;
  const getHead = async (branch: string) =>
    (await find(git.getRef({ ...scope, ref: `heads/${branch}` })))?.data.object.sha;

  return {
    ...methods,
    getHead,
    readArchive: (revision) =>
      send(fetchArchive(`${apiUrl}/repos/${owner}/${repo}/tarball/${encodeURIComponent(revision)}`, token)),
    async listCommits(from, to, limit) {
      const basehead = `${from}...${to}`;
      // Without paging, the list ends with the newest commit even if it is cut.
      const compared = await find(repos.compareCommitsWithBasehead({ ...scope, basehead }));
      const commits = (compared?.data.commits ?? []).slice(-limit).reverse().map(readCommit);
      return { commits, url: `${url}/compare/${basehead}` };
    },
    async listHistory(sha, path, limit) {
      const { data } = await send(repos.listCommits({ ...scope, sha, per_page: limit, ...(path && { path }) }));
      return data.map((item) => ({ commit: item.sha, parent: item.parents[0]?.sha }));
    },
    async listChangedFiles(ref) {
      const { files = [] } = (await send(repos.getCommit({ ...scope, ref, per_page: 100 }))).data;
      return files.flatMap(({ filename, previous_filename: old }) => (old ? [old, filename] : filename));
    },
    async pushBranch({ branch, parent, message, files }) {
      const base = await send(git.getCommit({ ...scope, commit_sha: parent }));
      const blobs = files.map(
        ({ path, content, operation }) =>
          ({ path, ...(operation === 'delete' ? { sha: null } : { content }), mode: '100644', type: 'blob' }) as const,
      );
      const tree = await send(git.createTree({ ...scope, base_tree: base.data.tree.sha, tree: blobs }));
      const { sha } = (await send(git.createCommit({ ...scope, message, tree: tree.data.sha, parents: [parent] })))
        .data;
      await send(git.createRef({ ...scope, ref: `refs/heads/${branch}`, sha }));
    },
    async deleteBranch(branch) {
      if ((await getHead(branch)) !== undefined) await send(git.deleteRef({ ...scope, ref: `heads/${branch}` }));
    },
    async findPullRequest(branch) {
      const { data } = await send(pulls.list({ ...scope, head: `${owner}:${branch}`, state: 'all' }));
      const found = data.find(({ head, base }) => head.ref === branch && head.repo?.id === base.repo.id);
      return found && toPullRequest(found);
    },
  };
}
