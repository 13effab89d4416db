import { Octokit } from '@octokit/rest';
import { parseGitUrl } from '../../contracts/gitops/repository.ts';
import type { GitRepository, PullRequest } from '../../core/platform/ports/git.ts';
import {
  createRequestWrappers,
  decodeFile,
  fetchArchive,
  fetchFromHost,
  requireComplete,
  toCommit,
} from './requests.ts';

const ignore = (): void => undefined;

function getApiUrl({ hostname, origin }: URL): string {
  const isCloud = hostname === 'github.com' || hostname.endsWith('.ghe.com');
  return isCloud ? `https://api.${hostname}` : `${origin}/api/v3`;
}

function createClient(url: URL, token: string): Octokit {
  return new Octokit({
    auth: token,
    baseUrl: getApiUrl(url),
    userAgent: 'mendgate',
    log: { debug: ignore, info: ignore, warn: ignore, error: ignore },
    request: { fetch: fetchFromHost },
  });
}

/** Opens a repository on GitHub or GitHub Enterprise. */
export function openGitHub(url: string, token: string): GitRepository {
  const { repos, git, pulls } = createClient(new URL(url), token).rest;
  const { send, find } = createRequestWrappers(url, token);
  const [owner = '', repo = ''] = parseGitUrl(url)?.project.split('/') ?? [];
  const scope = { owner, repo };
  const getHead = async (branch: string) =>
    (await find(git.getRef({ ...scope, ref: `heads/${branch}` })))?.data.object.sha;
  const getContent = async (ref: string, path: string) => (await find(repos.getContent({ ...scope, ref, path })))?.data;
  const toPullRequest = (data: { number: number; state: string; merged_at: string | null }): PullRequest => {
    const unmerged = data.state === 'open' ? 'open' : 'closed';
    return { number: data.number, url: `${url}/pull/${data.number}`, state: data.merged_at ? 'merged' : unmerged };
  };

  return {
    getHead,
    async describe() {
      const { data } = await send(repos.get(scope));
      return {
        defaultBranch: data.default_branch,
        isPublic: !data.private,
        isReadOnly: data.archived || data.permissions?.push === false,
      };
    },
    async listDirectory(commit, path) {
      const data = await getContent(commit, path);
      if (!Array.isArray(data)) return [];
      return requireComplete(path, data).map(({ name, type }) => ({ name, isDirectory: type === 'dir' }));
    },
    async readFile(commit, path) {
      const data = await getContent(commit, path);
      // For a symbolic link, GitHub returns the file that it points to.
      const isFile = data !== undefined && !Array.isArray(data) && data.type === 'file' && data.path === path;
      return isFile ? decodeFile(path, data) : undefined;
    },
    readArchive: (revision) =>
      send(
        fetchArchive(
          `${getApiUrl(new URL(url))}/repos/${owner}/${repo}/tarball/${encodeURIComponent(revision)}`,
          token,
        ),
      ),
    async listCommits(from, to, limit) {
      const basehead = `${from}...${to}`;
      // Without paging, the list ends with the newest commit even if it is cut.
      const compared = await find(repos.compareCommitsWithBasehead({ ...scope, basehead }));
      const commits = (compared?.data.commits ?? [])
        .slice(-limit)
        .reverse()
        .map(({ sha, commit: { message, author, committer } }) =>
          toCommit(url, { sha, message, author: author?.name, date: committer?.date }),
        );
      return { commits, url: `${url}/compare/${basehead}` };
    },
    async listHistory(sha, path, limit) {
      const { data } = await send(repos.listCommits({ ...scope, sha, per_page: limit, ...(path && { path }) }));
      return data.map((item) => ({ commit: item.sha, parent: item.parents[0]?.sha }));
    },
    async listModifiedFiles(ref) {
      const { files = [] } = (await send(repos.getCommit({ ...scope, ref, per_page: 100 }))).data;
      return files.filter(({ status }) => status === 'modified').map(({ filename }) => filename);
    },
    async pushBranch({ branch, parent, message, files }) {
      const base = await send(git.getCommit({ ...scope, commit_sha: parent }));
      const blobs = files.map((file) => ({ ...file, mode: '100644', type: 'blob' }) as const);
      const tree = await send(git.createTree({ ...scope, base_tree: base.data.tree.sha, tree: blobs }));
      const { sha } = (await send(git.createCommit({ ...scope, message, tree: tree.data.sha, parents: [parent] })))
        .data;
      if ((await getHead(branch)) === undefined)
        await send(git.createRef({ ...scope, ref: `refs/heads/${branch}`, sha }));
      else await send(git.updateRef({ ...scope, ref: `heads/${branch}`, sha, force: true }));
    },
    async deleteBranch(branch) {
      if ((await getHead(branch)) !== undefined) await send(git.deleteRef({ ...scope, ref: `heads/${branch}` }));
    },
    async findPullRequest(branch) {
      const { data } = await send(pulls.list({ ...scope, head: `${owner}:${branch}`, state: 'all' }));
      const found = data.find(({ head, base }) => head.ref === branch && head.repo?.id === base.repo.id);
      return found && toPullRequest(found);
    },
    async openPullRequest({ branch, ...request }) {
      return toPullRequest((await send(pulls.create({ ...scope, ...request, head: branch }))).data);
    },
    async closePullRequest(number) {
      return toPullRequest((await send(pulls.update({ ...scope, pull_number: number, state: 'closed' }))).data);
    },
  };
}
