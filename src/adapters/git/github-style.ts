// The part of GitHub's REST API that Gitea and Forgejo also have.
import { Octokit } from '@octokit/rest';
import { parseGitUrl } from '../../contracts/gitops/repository.ts';
import type { GitRepository, PullRequest } from '../../core/platform/ports/git.ts';
import { createRequestWrappers, decodeFile, fetchFromHost, requireComplete, toCommit } from './requests.ts';

interface HostCommit {
  sha: string;
  commit: { message: string; author: { name?: string } | null; committer: { date?: string } | null };
}

const ignore = (): void => undefined;

/** Gives the type a name. A declaration file could not refer to the types of Octokit's plugins. */
interface Client extends Octokit {}

function createClient(baseUrl: string, token: string): Client {
  return new Octokit({
    auth: token,
    baseUrl,
    userAgent: 'mendgate',
    log: { debug: ignore, info: ignore, warn: ignore, error: ignore },
    request: { fetch: fetchFromHost },
  });
}

/** Returns the `methods` that are the same on these hosts, and what is needed to write the others. */
export function openGitHubStyleApi(
  url: string,
  token: string,
  { apiUrl, pullsUrl, branchesPath }: { apiUrl: string; pullsUrl: string; branchesPath: string },
) {
  const client = createClient(apiUrl, token);
  const { repos, pulls } = client.rest;
  const { send, find } = createRequestWrappers(url, token);
  const [owner = '', repo = ''] = parseGitUrl(url)?.project.split('/') ?? [];
  const scope = { owner, repo };
  const getContent = async (ref: string, path: string) => (await find(repos.getContent({ ...scope, ref, path })))?.data;
  const toPullRequest = (data: { number: number; state: string; merged_at: string | null }): PullRequest => {
    const unmerged = data.state === 'open' ? 'open' : 'closed';
    return { number: data.number, url: `${pullsUrl}/${data.number}`, state: data.merged_at ? 'merged' : unmerged };
  };
  const readCommit = ({ sha, commit: { message, author, committer } }: HostCommit) =>
    toCommit(url, { sha, message, author: author?.name, date: committer?.date });

  const methods = {
    async describe() {
      const { data } = await send(repos.get(scope));
      return {
        defaultBranch: data.default_branch,
        isPublic: !data.private,
        isReadOnly: data.archived || data.permissions?.push === false,
      };
    },
    async canWrite() {
      // These hosts do not describe a token. They call an empty request invalid only if the token may send it.
      const request = client.request(`POST /repos/${owner}/${repo}/${branchesPath}`, { data: {} });
      const toAnswer = (error: { status: number }) =>
        error.status < 500 && error.status !== 429 ? error.status === 422 : Promise.reject(error);
      return send(request.then(() => true, toAnswer));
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
    async openPullRequest({ branch, ...request }) {
      return toPullRequest((await send(pulls.create({ ...scope, ...request, head: branch }))).data);
    },
    async closePullRequest(number) {
      return toPullRequest((await send(pulls.update({ ...scope, pull_number: number, state: 'closed' }))).data);
    },
  } satisfies Partial<GitRepository>;
  return { client, scope, send, find, readCommit, toPullRequest, methods };
}
