import type { Commit } from '../../../contracts/changes/commits.ts';
import type { RenderCommand, RenderProgram } from '../../../contracts/gitops/rendering.ts';
import type { Repository } from '../../../contracts/gitops/repository.ts';

/** Provides clients for Git hosts. The token is sent only to the API of the repository's host. */
export interface GitHosts {
  open(repository: Pick<Repository, 'provider' | 'url'>, token: string): Promise<GitRepository>;
}

/** A pull request or merge request. */
export interface PullRequest {
  number: number;
  url: string;
  state: 'open' | 'merged' | 'closed';
}

/**
 * One hosted repository. Lookups return undefined or an empty list for what does not exist.
 *
 * @throws MendgateError `Unavailable` or `Throttled` if the result is unknown, or if what a write would create
 * already exists. Other codes are rejections.
 */
export interface GitRepository {
  describe(): Promise<{ defaultBranch: string; isPublic: boolean; isReadOnly: boolean }>;
  /** Whether the host shows that the token itself can write. `isReadOnly` is about the token's account. It changes nothing. */
  canWrite(): Promise<boolean>;
  getHead(branch: string): Promise<string | undefined>;
  listDirectory(commit: string, path: string): Promise<{ name: string; isDirectory: boolean }[]>;
  /** Never follows a symbolic link or enters a submodule. */
  readFile(commit: string, path: string): Promise<string | undefined>;
  /**
   * Downloads all files of a commit, branch or tag, as a gzipped tar archive for a parser task.
   *
   * @throws MendgateError `TooLarge` above 48 MiB.
   */
  readArchive(revision: string): Promise<Uint8Array>;
  /** Lists the newest `limit` commits that `to` has and `from` lacks, newest first. `url` compares the two on the host. */
  listCommits(from: string, to: string, limit: number): Promise<{ commits: Commit[]; url: string }>;
  /** Lists the newest `limit` commits up to `commit` that change a file or directory, with their first parents. */
  listHistory(commit: string, path: string, limit: number): Promise<{ commit: string; parent: string | undefined }[]>;
  /** Lists the files that a commit adds, modifies or removes. The list of a very large commit is incomplete. */
  listChangedFiles(commit: string): Promise<string[]>;
  /**
   * Creates a branch with one commit, in one atomic write. It never changes a branch that exists. The commit is on top of
   * `parent`, or of a later commit of `base` in which the files are the same. A file without an `operation` is replaced.
   */
  pushBranch(commit: {
    branch: string;
    base: string;
    parent: string;
    message: string;
    files: { path: string; content: string; operation?: 'create' | 'delete' | undefined }[];
  }): Promise<void>;
  deleteBranch(branch: string): Promise<void>;
  /** Returns the pull request from a branch of this repository, not of a fork. `base` is what it was opened against. */
  findPullRequest(branch: string, base: string): Promise<PullRequest | undefined>;
  openPullRequest(request: { branch: string; base: string; title: string; body: string }): Promise<PullRequest>;
  closePullRequest(number: number): Promise<PullRequest>;
}

/** The files of a repository or a chart, by their path from its root. */
export interface FileTree {
  files: ReadonlyMap<string, Uint8Array>;
  /** The targets of symbolic links, which are never followed. */
  links: ReadonlyMap<string, string>;
}

/** One version of a chart in a Helm repository or, with `oci://`, in a registry. */
export interface ChartRef {
  repository: string;
  name: string;
  version: string;
}

/** A command and the only files that it gets. */
export interface RenderJob {
  command: RenderCommand;
  files: ReadonlyMap<string, Uint8Array>;
}

/** Runs Helm and Kustomize on untrusted sources. */
export interface Renderer {
  listPrograms(): Promise<RenderProgram[]>;
  /** Starts the work for one plan. `repository` is the URL of the connected repository that the sources are in. */
  open(limits: { seconds: number; repository: string }): RenderSession;
}

/**
 * Renderings and downloads that share limits on time and size. Downloads carry no credentials.
 *
 * @throws MendgateError with the reason if a program is missing or fails, or a limit is exceeded.
 */
export interface RenderSession {
  /** Returns the YAML that the program prints. */
  render(job: RenderJob): Promise<string>;
  download(url: string, headers?: Record<string, string>): Promise<Download>;
}

/** A response to a download. The body of an error is not read. */
export interface Download {
  status: number;
  /** The `WWW-Authenticate` header. */
  challenge: string | undefined;
  body: Uint8Array;
}
