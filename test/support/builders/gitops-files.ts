import type { SourceEdit } from '../../../src/contracts/gitops/source.ts';
import { createCheckout } from '../../../src/core/gitops/sources/checkout.ts';
import { listCandidates } from '../../../src/core/gitops/sources/edit.ts';

/** The text of each file. */
export type Files = Record<string, string>;

/** Opens a repository whose commits are numbered from 0. Each one adds to the files of the one before. */
export function openFiles(...commits: Files[]) {
  const at = (commit: string): Files => Object.assign({}, ...commits.slice(0, Number(commit) + 1));
  return {
    readFile: async (commit: string, path: string) => at(commit)[path],
    async listDirectory(commit: string, directory: string) {
      const files = at(commit);
      const prefix = directory && `${directory}/`;
      const inside = Object.keys(files).filter((path) => path.startsWith(prefix));
      const names = new Set(inside.map((path) => path.slice(prefix.length).replace(/\/.*/, '')));
      return [...names].map((name) => ({ name, isDirectory: files[prefix + name] === undefined }));
    },
    listHistory: async (_commit: string, path: string) =>
      commits
        .flatMap((files, index) =>
          Object.keys(files).some((file) => file.startsWith(path))
            ? { commit: String(index), parent: index > 0 ? String(index - 1) : undefined }
            : [],
        )
        .reverse(),
    listModifiedFiles: async (commit: string) => Object.keys(commits[Number(commit)] ?? {}),
  };
}

/** Applies the best certain edit to files in memory and returns those that changed. */
export async function editFiles(files: Files, edit: SourceEdit): Promise<Files> {
  const candidates = await listCandidates(() => createCheckout(openFiles(files), '0'), edit);
  const edits = candidates.find(({ needsProof }) => !needsProof)?.files;
  if (edits === undefined) throw new Error(candidates[0]?.doubt);
  return Object.fromEntries(edits.map(({ path, after }) => [path, after]));
}
