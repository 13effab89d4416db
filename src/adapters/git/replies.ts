// The client libraries trust a host's reply to have the documented form. A proxy or a sign-in page need not.
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { GitRepository } from '../../core/platform/ports/git.ts';

const PullRequest = z.looseObject({ number: z.int() });

/** The parts of each method's result that an adapter passes on from the reply. */
const results: Record<keyof GitRepository, z.ZodType> = {
  describe: z.looseObject({ defaultBranch: z.string() }),
  canWrite: z.boolean(),
  getHead: z.string().optional(),
  listDirectory: z.array(z.looseObject({ name: z.string() })),
  readFile: z.string().optional(),
  readArchive: z.unknown(),
  listCommits: z.unknown(),
  listHistory: z.array(z.object({ commit: z.string(), parent: z.string().optional() })),
  listChangedFiles: z.array(z.string()),
  pushBranch: z.unknown(),
  deleteBranch: z.unknown(),
  findPullRequest: PullRequest.optional(),
  openPullRequest: PullRequest,
  closePullRequest: PullRequest,
};

/** Makes each method throw `Unavailable` for a malformed reply, because the result of its request is then unknown. */
export function checkReplies(url: string, repository: GitRepository): GitRepository {
  const methods = Object.entries(results).map(([name, result]) => {
    const method = repository[name as keyof GitRepository] as (...args: unknown[]) => Promise<unknown>;
    async function call(...args: unknown[]): Promise<unknown> {
      try {
        const value = await method(...args);
        result.parse(value);
        return value;
      } catch (error) {
        if (!(error instanceof TypeError || error instanceof z.ZodError)) throw error;
        throw new MendgateError(
          'Unavailable',
          `${url}: the reply does not have the form that the provider's API documents`,
          "Check the repository's URL and provider, and any proxy in front of the host.",
        );
      }
    }
    return [name, call];
  });
  return Object.fromEntries(methods);
}
