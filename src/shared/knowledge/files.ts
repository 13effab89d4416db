import { toInstant } from '../../contracts/common/time.ts';
import type { FileRef, KnowledgeFile } from '../../contracts/knowledge/file.ts';

/** Two projects can each have a file with the same path. */
export const getFileKey = ({ project, path }: FileRef): string =>
  project === undefined ? path : `${project}\0${path}`;

/** Joins the entries of each file, which can be on several pages of the list, and sorts the files by path. */
export function mergeFiles(entries: readonly KnowledgeFile[]): KnowledgeFile[] {
  const merge = (a: KnowledgeFile, b: KnowledgeFile): KnowledgeFile => ({
    ...a,
    documents: a.documents + b.documents,
    updatedAt: toInstant(Math.max(Date.parse(a.updatedAt), Date.parse(b.updatedAt))),
    defects: [...new Set([...a.defects, ...b.defects])],
  });
  const files = [...Map.groupBy(entries, getFileKey).values()].map((group) => group.reduce(merge));
  return files.sort((a, b) => (a.path < b.path ? -1 : 1));
}
