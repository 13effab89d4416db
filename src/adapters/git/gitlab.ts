import { createRequesterFn } from '@gitbeaker/requester-utils';
import {
  Branches,
  Commits,
  MergeRequests,
  PersonalAccessTokens,
  Projects,
  Repositories,
  RepositoryFiles,
} from '@gitbeaker/rest';
import { parseJson } from '../../contracts/common/json.ts';
import { parseGitUrl } from '../../contracts/gitops/repository.ts';
import type { GitRepository, PullRequest } from '../../core/platform/ports/git.ts';
import { createCallBudget } from '../shared/call-budget.ts';
import {
  createRequestWrappers,
  decodeFile,
  fetchArchive,
  fetchFromHost,
  type HostRequest,
  maxDirectoryEntries,
  requireComplete,
  toCommit,
} from './requests.ts';

const perPage = 100;
/** For one call. Gitbeaker follows the host's links to further pages for as long as the pages are empty. */
const callLimits = { requests: 12, messages: 0, bytes: 8_000_000 };

/** Replaces Gitbeaker's transport, which follows any redirect and repeats a write after a 502. */
const createRequester = (budget = createCallBudget(callLimits)) =>
  createRequesterFn(
    async (_resource, request) => request,
    async (endpoint, options) => {
      const {
        prefixUrl,
        searchParams = '',
        ...request
      } = options as unknown as HostRequest & { prefixUrl: string; searchParams?: string };
      const url = new URL(endpoint, prefixUrl.replace(/\/?$/, '/'));
      url.search = searchParams;
      budget.spend('requests');
      const response = await fetchFromHost(url, request);
      const { ok, status, headers } = response;
      const text = await response.text();
      budget.spend('bytes', text.length);
      if (!ok) throw Object.assign(new Error(text || `HTTP ${status}`), { status });
      return { status, headers: Object.fromEntries(headers), body: text === '' ? null : parseJson(text) };
    },
  );

/** Opens a project on GitLab. */
export function openGitLab(url: string, token: string): GitRepository {
  const host = new URL(url).origin;
  /** Each call has its own client, and so its own budget. */
  const openCall = () => ({ host, oauthToken: token, requesterFn: createRequester() });
  const { send, find } = createRequestWrappers(url, token);
  const project = parseGitUrl(url)?.project ?? '';
  const toPullRequest = ({ iid, state }: { iid: number; state: string }): PullRequest => ({
    number: iid,
    url: `${url}/-/merge_requests/${iid}`,
    state: state === 'merged' || state === 'closed' ? state : 'open',
  });

  return {
    getHead: async (branch) =>
      (await find(new Branches(openCall()).show(project, branch)))?.commit.id as string | undefined,
    async describe() {
      const data = await send(new Projects(openCall()).show(project));
      return { defaultBranch: data.default_branch, isPublic: data.visibility === 'public', isReadOnly: data.archived };
    },
    async canWrite() {
      // This also describes the access token of a project or group.
      const { scopes = [] } = await send(new PersonalAccessTokens(openCall()).show());
      return scopes.some((scope) => !scope.startsWith('read_'));
    },
    async listDirectory(ref, path) {
      const query = { ref, path, perPage, maxPages: maxDirectoryEntries / perPage };
      const entries = await find(new Repositories(openCall()).allRepositoryTrees(project, query));
      return requireComplete(path, entries ?? []).map(({ name, type }) => ({ name, isDirectory: type === 'tree' }));
    },
    async readFile(commit, path) {
      const data = await find(new RepositoryFiles(openCall()).show(project, path, commit));
      return data && decodeFile(path, data);
    },
    readArchive(revision) {
      const path = `projects/${encodeURIComponent(project)}/repository/archive.tar.gz`;
      return send(fetchArchive(`${host}/api/v4/${path}?sha=${encodeURIComponent(revision)}`, token));
    },
    async listCommits(from, to, limit) {
      // Unlike a comparison, this returns no diffs.
      const query = { refName: `${from}..${to}`, perPage: limit, maxPages: 1 };
      const commits = ((await find(new Commits(openCall()).all(project, query))) ?? []).map((item) =>
        toCommit(`${url}/-`, {
          sha: item.id,
          message: item.title,
          author: item.author_name,
          date: item.committed_date,
        }),
      );
      return { commits, url: `${url}/-/compare/${from}...${to}` };
    },
    async listHistory(refName, path, limit) {
      const query = { refName, perPage: limit, maxPages: 1, ...(path && { path }) };
      const commits = await send(new Commits(openCall()).all(project, query));
      return commits.map((item) => ({ commit: item.id, parent: (item.parent_ids as string[] | undefined)?.[0] }));
    },
    async listChangedFiles(commit) {
      const diffs = await send(new Commits(openCall()).showDiff(project, commit, { perPage, maxPages: 1 }));
      return diffs.flatMap((item) => (item.renamed_file ? [item.old_path, item.new_path] : item.new_path)).map(String);
    },
    async pushBranch({ branch, parent, message, files: changed }) {
      const actions = changed.map(({ path, content, operation }) => ({
        action: operation ?? ('update' as const),
        filePath: path,
        content,
      }));
      await send(new Commits(openCall()).create(project, branch, message, actions, { startSha: parent }));
    },
    async deleteBranch(branch) {
      await find(new Branches(openCall()).remove(project, branch));
    },
    async findPullRequest(branch) {
      const all = await send(
        new MergeRequests(openCall()).all({ projectId: project, sourceBranch: branch, perPage, maxPages: 1 }),
      );
      // A fork can have a branch with the same name.
      const found = all.find((item) => item.source_project_id === item.target_project_id);
      return found && toPullRequest(found);
    },
    async openPullRequest({ branch, base, title, body }) {
      return toPullRequest(
        await send(
          new MergeRequests(openCall()).create(project, branch, base, title, {
            description: body,
            removeSourceBranch: true,
          }),
        ),
      );
    },
    closePullRequest: async (number) =>
      toPullRequest(await send(new MergeRequests(openCall()).edit(project, number, { stateEvent: 'close' }))),
  };
}
