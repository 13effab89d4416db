// The repository from which the team deploys an application. Responders may change it, and the next deployment uses that.
import type { Gitea, GiteaRepository } from '../../node/gitea.ts';

/** The directory of a repository that has the chart or the kustomization. */
export const sourcePath = 'deploy';

/** What a repository needs. */
export interface SourceTools {
  /** Starts the server at the first call. */
  getGitea(): Promise<Gitea>;
  /**
   * Gives the responder access to a repository, until the result is disposed.
   *
   * @param namespaces - Those that a pipeline deploys from {@link sourcePath}. Argo CD says that by itself.
   */
  connectRepository?:
    | ((name: string, repository: GiteaRepository, namespaces: readonly string[]) => Promise<AsyncDisposable>)
    | undefined;
}

/** An application's repository. Disposing it disconnects the responder. */
export interface Source extends AsyncDisposable {
  repository: GiteaRepository;
  /** The directory of the team's clone. */
  clone: string;
  /** Replaces all files in {@link sourcePath}, and returns the commit. */
  commitRelease(files: Readonly<Record<string, string>>): Promise<string>;
  /** Merges the open pull requests, oldest first. Returns the last commit, if there was any. */
  mergePullRequests(): Promise<string | undefined>;
  /** Also commits what a responder has edited in the clone. Returns the commit to deploy. */
  collectChanges(): Promise<string>;
}

/** Creates a repository, and connects the responder to it. */
export async function createSource(tools: SourceTools, name: string, namespaces: readonly string[]): Promise<Source> {
  const repository = await (await tools.getGitea()).createRepository(name);
  const connection = await tools.connectRepository?.(name, repository, namespaces);
  let releases = 0;
  async function mergePullRequests(): Promise<string | undefined> {
    let commit: string | undefined;
    for (const { number } of (await repository.listPullRequests()).reverse()) commit = await repository.merge(number);
    return commit;
  }
  return {
    repository,
    clone: await repository.git('rev-parse', '--show-toplevel'),
    async commitRelease(files) {
      const old = (await repository.git('ls-files', sourcePath)).split('\n').filter(Boolean);
      const added = Object.entries(files).map(([path, text]) => [`${sourcePath}/${path}`, text]);
      const changes = Object.fromEntries([...old.map((path) => [path, null]), ...added]);
      return repository.push(changes, `Release ${++releases}`);
    },
    mergePullRequests,
    async collectChanges() {
      await mergePullRequests();
      return repository.push({}, 'Deploy again');
    },
    [Symbol.asyncDispose]: async () => void (await connection?.[Symbol.asyncDispose]()),
  };
}
