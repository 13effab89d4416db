// Commits and files as evidence. Anyone who can commit writes them, so they are only context.

import * as z from 'zod';
import type { CommitRange } from '../../../../contracts/changes/commits.ts';
import { sanitizeLine, truncateText } from '../../../../text/text.ts';
import { describeCommitRange, shortenRevision } from '../../../../views/changes/commits.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { type Comparison, readDiff } from '../../../planning/gitops/code/diff.ts';
import { type CodeReader, isWithin } from '../../../planning/gitops/code/reader.ts';
import { waitAtMost } from '../../../platform/common/deadline.ts';
import { type Section, toSection } from '../budget.ts';
import { maxObservationLength } from '../render.ts';
import type { AgentTool } from '../tool.ts';
import { withOptions } from './inputs.ts';
import { type ToolContext, type ToolResult, toNotice } from './reader.ts';
import { isResourceInScope } from './scope.ts';

/** The first request. Lengths are in characters, and a diff of that length has about 600 tokens. */
const overview = {
  ranges: 3,
  commits: 8,
  filesPerCommit: 6,
  listShare: 600,
  diffFiles: 6,
  diffLength: 1800,
  seconds: 2,
};
const maxDiffFiles = 12;
const maxLineLength = 300;

const listRanges = ({ subject: { clusterState, scope } }: ToolContext): CommitRange[] =>
  (clusterState.commits ?? []).filter(({ workload }) => isResourceInScope(scope, workload));

const toContext = (from: string, text: string): ToolResult => ({ type: 'context', from, text });

/**
 * Lists the commits of the incident's releases for the first request. In a repository that is opened to the incident, it
 * adds their files, and the diff of the first release if that is small. If a host fails or is slow, the commits are still listed.
 */
export async function describeCode(context: ToolContext): Promise<Section[]> {
  const ranges = listRanges(context).slice(0, overview.ranges);
  const findReader = (range: CommitRange) =>
    context.code?.find(({ repository }) => repository.url === range.repository);
  const first = ranges.find((range) => range.commits.length > 0 && findReader(range));
  const results = ranges.map(async (range) => {
    const reader = findReader(range);
    const commits = range.commits.slice(0, overview.commits);
    const files = reader && (await readInTime(listFilesOf(reader, commits)));
    const name = `${toTargetKey(range.workload)} in ${reader?.repository.id ?? range.repository}`;
    const list = toSection('context', `commits of ${name}`, formatCommits(range, files), { share: overview.listShare });
    if (range !== first || !reader || !files || commits.length < range.commits.length) return list;
    const diff = await readInTime(readSmallDiff(reader, range, files));
    if (!diff) return list;
    return [...list, { ...toContext(`diff of the release of ${name}`, diff), share: 2 * diff.length }];
  });
  return (await Promise.all([...results, first ? [] : describeRepository(context.code ?? [])])).flat();
}

/** The first request waits for the files, and then for the diff. The model can still ask for what comes too late. */
const readInTime = <T>(read: Promise<T>) => waitAtMost(overview.seconds, read).catch(() => undefined);

/** Files that describe or configure a repository. */
const paperwork = /^(?:\.|readme|licen[cs]e|codeowners)|\.md$/i;

/** Says what the tool reads if no release leads to a repository, so that no request is spent on finding that out. */
async function describeRepository(readers: readonly CodeReader[]): Promise<Section[]> {
  const reader = selectReader(readers, []);
  const entries = reader && (await readInTime(listRoot(reader)));
  if (reader === undefined || entries === undefined) return [];
  const isManifests = (entry: string) => reader.mappedPaths.some((path) => `${trimPath(path)}/` === entry);
  const hasNoCode = entries.some(isManifests) && entries.every((entry) => isManifests(entry) || paperwork.test(entry));
  const content = hasNoCode ? 'only the manifests of this namespace, and no other directory' : entries.join(' ');
  const text = sanitizeLine(`The tool code can read ${content}`);
  return toSection('context', `repository ${reader.repository.id}`, [text], { share: 300, width: 300 });
}

const listRoot = async (reader: CodeReader): Promise<string[]> =>
  reader.listDirectory((await reader.resolve()).commit, '');

const trimPath = (path = ''): string => path.replace(/^\.?\/|^\.$|\/$/g, '');

const listFilesOf = (reader: CodeReader, commits: CommitRange['commits']): Promise<string[][]> =>
  Promise.all(commits.map(({ sha }) => reader.listChangedFiles(sha)));

function formatCommits(range: CommitRange, files: readonly string[][] = []): string[] {
  const lines = range.commits.map(({ sha, subject, author }, index) => {
    const paths = files[index] ?? [];
    const omitted = paths.length - overview.filesPerCommit;
    const names = [...paths.slice(0, overview.filesPerCommit), ...(omitted > 0 ? [`${omitted} more`] : [])];
    const changed = names.length > 0 ? `: ${sanitizeLine(names.join(', '))}` : '';
    return `${shortenRevision(sha)} ${subject} (${author})${changed}`;
  });
  return [`${describeCommitRange(range)}:`, ...(range.gap === undefined ? [] : [range.gap]), ...lines];
}

async function readSmallDiff(reader: CodeReader, range: CommitRange, files: string[][]): Promise<string | undefined> {
  if (new Set(files.flat()).size > overview.diffFiles) return undefined;
  const text = (await readDiff(reader, await compareRelease(reader, range, files))).join('\n');
  return text.length <= overview.diffLength ? text : undefined;
}

async function compareRelease(reader: CodeReader, { from, to }: CommitRange, files: string[][]): Promise<Comparison> {
  return { before: from ?? (await reader.resolve(to)).parent, after: to, paths: [...new Set(files.flat())] };
}

const CodeInput = z.strictObject({
  show: z.enum(['diff', 'content']),
  path: z.string().max(500).optional().describe('A file or directory'),
  commit: z.string().max(128).optional().describe("Default: the incident's release"),
  repository: z.string().max(500).optional(),
  line: z.int().min(1).optional().describe('Where to start'),
});
type CodeInput = z.infer<typeof CodeInput>;

/** Creates the tool that reads opened repositories. Every incident has it once a tenant has opened any. */
export function createCodeTool(context: ToolContext): AgentTool<CodeInput> | undefined {
  const { code: readers } = context;
  if (readers === undefined) return undefined;
  return {
    name: 'code',
    description: "Reads source code: a commit's diff, or the content of a file or directory.",
    input: CodeInput,
    async run({ show, commit, repository: wanted, line = 1, ...input }) {
      const ranges = listRanges(context).filter(({ commits }) => commits.length > 0);
      const reader = selectReader(readers, ranges, wanted, commit);
      if (reader === undefined) {
        const names = readers.map(({ repository }) => repository.id).join(', ');
        return toNotice('code', names ? `Name one of these repositories: ${names}` : 'No repository can be read.');
      }
      const path = trimPath(input.path);
      const release = commit ? undefined : ranges.find(({ repository }) => repository === reader.repository.url);
      const revision = commit || release?.to;
      const at = revision && shortenRevision(revision);
      const from = sanitizeLine(withOptions(`${show} in ${reader.repository.id}`, { path, commit: at }));
      const lines = await (show === 'diff'
        ? showDiff(reader, path, release, commit)
        : showContent(reader, path, revision));
      if (lines.length < line) return toNotice(from, 'Nothing that can be read is there.');
      return toContext(from, takePage(lines, line));
    },
  };
}

/** Without a name, it is the repository of a listed commit, of the first release, of the namespace, or the only one. */
function selectReader(
  readers: readonly CodeReader[],
  ranges: readonly CommitRange[],
  name?: string,
  commit?: string,
): CodeReader | undefined {
  const find = (text: string) => readers.find(({ repository: { id, url } }) => text === id || text === url);
  if (name) return find(name);
  const listing = ranges.filter(({ commits }) => commits.some(({ sha }) => commit && sha.startsWith(commit)));
  const [released] = [...listing, ...ranges].flatMap(({ repository }) => find(repository) ?? []);
  const mapped = readers.filter(({ mappedPaths }) => mappedPaths.length > 0);
  return released ?? [mapped, readers].find(({ length }) => length === 1)?.[0];
}

async function showDiff(reader: CodeReader, path: string, release: CommitRange | undefined, commit?: string) {
  const comparison = release
    ? await compareRelease(reader, release, await listFilesOf(reader, release.commits))
    : await compareCommit(reader, commit);
  const paths = comparison.paths.filter((changed) => isWithin(changed, path));
  const others = paths.slice(maxDiffFiles).map((other) => `${other}: not shown, so give its path`);
  return [...(await readDiff(reader, { ...comparison, paths: paths.slice(0, maxDiffFiles) }, path)), ...others];
}

async function compareCommit(reader: CodeReader, revision: string | undefined): Promise<Comparison> {
  const { commit, parent } = await reader.resolve(revision || undefined);
  return { before: parent, after: commit, paths: await reader.listChangedFiles(commit) };
}

async function showContent(reader: CodeReader, path: string, revision: string | undefined): Promise<string[]> {
  const { commit } = await reader.resolve(revision);
  const file = reader.isOpened(path) ? await reader.readFile(commit, path) : undefined;
  if (file === undefined) return (await reader.listDirectory(commit, path)).map(sanitizeLine);
  if (file.text === undefined) return [`It is not shown, because ${file.withheld}.`];
  // A stack trace names lines by their numbers.
  return file.text
    .trimEnd()
    .split('\n')
    .map((text, index) => `${index + 1}: ${text}`);
}

/** Joins the lines that fit in one result, from the line with this number on. */
function takePage(lines: readonly string[], first: number): string {
  let text = '';
  for (const [index, line] of lines.slice(first - 1).entries()) {
    if (text.length + 2 * maxLineLength > maxObservationLength)
      return `${text}(It has ${lines.length} lines. Continue at line ${first + index}.)`;
    text += `${truncateText(line, maxLineLength)}\n`;
  }
  return text.trimEnd();
}
