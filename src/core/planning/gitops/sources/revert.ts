// A commit that made the opposite of the planned changes shows where they belong, in any language and layout.
import { diffArrays } from 'diff';
import type { CommitFiles, SourceChange, SourceEdit } from '../../../../contracts/gitops/source.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import type { GitRepository } from '../../../platform/ports/git.ts';
import { isSourceOf } from '../../source-changes.ts';
import { type Attempt, type Checkout, cannotEdit, createCheckout, type FileEdit } from './checkout.ts';
import { findDefinition } from './definitions.ts';
import { isImage } from './images.ts';
import { getInnerPath, listPeers } from './release.ts';
import { toWords } from './values/nodes.ts';

/** Lines that a commit replaced. `start` is the position of `added` in the commit's version of the file. */
interface Hunk {
  file: string;
  start: number;
  added: string[];
  removed: string[];
}

/** `commits` is for each path, and `files` for all commits together. */
const limits = { commits: 5, wholeCommits: 3, files: 40, changedLines: 500 };

/** Adds the newest recent commit that made the opposite of an edit's changes, if there is one. */
export async function addRevert(
  git: Pick<GitRepository, 'listHistory' | 'listChangedFiles' | 'readFile' | 'listDirectory'>,
  head: string,
  edit: SourceEdit,
): Promise<SourceEdit> {
  const checkout = createCheckout(git, head);
  const paths = new Set([...(edit.valueFiles ?? []).slice(-2).reverse(), edit.directory ?? '', '']);
  const histories = await Promise.all([...paths].map((path) => git.listHistory(head, path, limits.commits)));
  let budget = limits.files;
  for (const [commit, parent] of new Map(histories.flat().map((item) => [item.commit, item.parent]))) {
    if (parent === undefined) continue;
    const files = await git.listChangedFiles(commit);
    // In a commit that changes several environments, only the lines of this one are relevant.
    const own = files.filter((file) => isInSource(file, edit));
    const revert = { commit, parent, files: own.length > 0 ? own : files };
    if (revert.files.length > budget) continue;
    budget -= revert.files.length;
    // A file that cannot be read as text has no lines to revert.
    const hunks = await findHunks(checkout, revert, edit.changes).catch(() => undefined);
    if (hunks) return { ...edit, revert: { ...revert, files: [...new Set(hunks.map(({ file }) => file))] } };
  }
  return edit;
}

/** Lists the commits that may be a release. A sync names the head of its branch, which can be a later, unrelated commit. */
export async function listReleaseCommits(
  git: Pick<GitRepository, 'listHistory' | 'listChangedFiles'>,
  synced: string,
  { valueFiles, directory = '' }: SourceEdit,
): Promise<CommitFiles[]> {
  const paths = new Set(['', ...(valueFiles ?? []).slice(-1), directory]);
  const histories = await Promise.all([...paths].map((path) => git.listHistory(synced, path, limits.wholeCommits)));
  const commits: CommitFiles[] = [];
  for (const [commit, parent] of new Map(histories.flat().map((item) => [item.commit, item.parent])))
    if (parent !== undefined) commits.push({ commit, parent, files: await git.listChangedFiles(commit) });
  return commits.filter(({ files }) => files.length <= limits.files);
}

/** Reads some commits, newest first. The result is empty if there are too many, or one of them cannot be reverted. */
export async function readCommits(
  git: Pick<GitRepository, 'listHistory' | 'listChangedFiles'>,
  oldestFirst: readonly string[],
): Promise<CommitFiles[]> {
  const commits: CommitFiles[] = [];
  for (const commit of oldestFirst.length > limits.commits ? [] : oldestFirst) {
    const [[{ parent } = { parent: undefined }], files] = [
      await git.listHistory(commit, '', 1),
      await git.listChangedFiles(commit),
    ];
    if (parent === undefined || files.length > limits.files) return [];
    commits.unshift({ commit, parent, files });
  }
  return commits;
}

/** Returns the edits that lead from each commit back to its parent. */
export const readInverse = (checkout: Checkout, commits: readonly CommitFiles[]): Promise<FileEdit[]> =>
  Promise.all(
    commits.flatMap(({ commit, parent, files }) =>
      files.map(async (path) => {
        const [before, after] = [await checkout.readAt(commit, path), await checkout.readAt(parent, path)];
        const edit = { path, before: before ?? '', after: after ?? '' };
        if (after === undefined) return { ...edit, operation: 'delete' as const };
        return before === undefined ? { ...edit, operation: 'create' as const } : edit;
      }),
    ),
  );

/**
 * Makes edits that are based on other versions of their files. What is already in effect is left out.
 *
 * @throws MendgateError `Unprocessable` if the same lines have changed in another way.
 */
export async function mergeEdits(checkout: Checkout, edits: readonly FileEdit[]): Promise<FileEdit[]> {
  const target = checkout.fork();
  const whole: FileEdit[] = [];
  for (const edit of edits) {
    const { path, before, after, operation } = edit;
    const current = await target.read(path);
    if (current === (operation === 'delete' ? undefined : after)) continue;
    if (operation === undefined) await target.update(path, (text) => mergeText(edit, text));
    else if (current === (operation === 'create' ? undefined : before)) whole.push(edit);
    else throw cannotEdit(`a later commit changed ${path}`);
  }
  return [...target.listEdits(), ...whole];
}

function mergeText({ path, before, after }: FileEdit, current: string): string {
  if (current === before) return after;
  const base = toLines(before);
  const [wanted, made] = [listHunks(path, toLines(after), base), listHunks(path, toLines(current), base)];
  if (wanted.length === 0 && before !== after) throw cannotEdit(`too many lines of ${path} have changed`);
  const missing = wanted.filter((hunk) => !made.some((other) => isJsonEqual(hunk, other)));
  return restoreLines(base, toLines(current), missing).join('\n');
}

const isInSource = (file: string, { directory, valueFiles = [] }: SourceEdit): boolean =>
  valueFiles.includes(file) || directory === '' || file.startsWith(`${directory}/`);

/** Returns the attempt that restores the relevant lines of the edit's commit, if it has one. */
export async function planRevert(
  checkout: Checkout,
  edit: SourceEdit,
): Promise<{ apply: Attempt; commit: string; isExact: boolean }[]> {
  const { revert } = edit;
  const hunks = revert && (await findHunks(checkout, revert, edit.changes));
  if (revert === undefined || hunks === undefined) return [];
  const apply = async (target: Checkout) => {
    for (const [file, own] of Map.groupBy(hunks, (hunk) => hunk.file)) {
      const committed = toLines(await target.readAt(revert.commit, file));
      await target.update(file, (text) => restoreLines(committed, toLines(text), own).join('\n'));
    }
  };
  return [{ apply, commit: revert.commit, isExact: await isExactRevert(checkout, edit, revert, hunks) }];
}

/** Whether the lines can only be about the planned fields. Such a revert is used even if it cannot be rendered. */
async function isExactRevert(
  checkout: Checkout,
  edit: SourceEdit,
  { commit }: CommitFiles,
  hunks: readonly Hunk[],
): Promise<boolean> {
  const { valueFiles = [], inline, changes, release } = edit;
  const definition = await findDefinition(checkout, { ...edit, ...(inline && { object: inline.object }) }).catch(
    () => undefined,
  );
  const layers = definition && [definition.manifest, ...definition.patches, ...definition.overlays.slice(-1)];
  const isOwn = (file: string) =>
    valueFiles.length > 0
      ? file === valueFiles.at(-1)
      : isInSource(file, edit) &&
        (layers?.some((layer) => layer.file === file) ?? edit.targetNamespace ?? edit.defaultNamespace);
  // The effect of added or removed lines is not known.
  if (hunks.some(({ file, added, removed }) => !isOwn(file) || added.length !== 1 || removed.length !== 1))
    return false;
  // If another container has the same value, the commit may be about that one.
  if (release === undefined || changes.some((change) => listPeers(release, change).length > 0)) return false;
  // The same two numbers could be those of any setting.
  const words = toWords(hunks.flatMap(({ added }) => added));
  const isNamed = (change: SourceChange) =>
    isImage(change) || toWords(getInnerPath(change.path).slice(-1)).some((word) => words.includes(word));
  if (!changes.every(isNamed)) return false;
  const planned = toWords(changes.flatMap(({ path }) => getInnerPath(path)));
  for (const { file, start } of hunks) {
    const around = listEnclosingLines(toLines(await checkout.readAt(commit, file)), start).map((line) =>
      toWords([line]),
    );
    const isOtherBlock = twinBlocks.some(({ names, isRequired }) => {
      const named = around.map((line) => names.filter((name) => line.includes(name))).find(({ length }) => length > 0);
      const isRelevant = names.some((name) => planned.includes(name));
      return isRelevant && (named ? named.some((name) => !planned.includes(name)) : isRequired);
    });
    if (isOtherBlock) return false;
  }
  return true;
}

/** Blocks of a container that have the same keys, as `toWords` spells them. A bare `memory` often means the limit. */
const twinBlocks = [
  { names: toWords(['liveness', 'readiness', 'startup']), isRequired: true },
  { names: toWords(['limits', 'requests']), isRequired: false },
];

/** Returns a line and those that contain it by indentation, innermost first. */
function listEnclosingLines(lines: readonly string[], index: number): string[] {
  let depth = Number.POSITIVE_INFINITY;
  return lines
    .slice(0, index + 1)
    .reverse()
    .filter((line) => {
      const indent = line.search(/\S/);
      if (indent === -1 || indent >= depth || /^\s*(?:#|\/\/)/.test(line)) return false;
      depth = indent;
      return true;
    });
}

const toLines = (text = ''): string[] => text.split('\n');
const toTokens = (text: string): string[] => text.replace(/(?:^|\s)(?:#|\/\/ ).*/, '').match(/[\w.+-]+/g) ?? [];
const isSameToken = (a: string, b: string): boolean => a === b || (/^[\d.]+[a-z]+$/i.test(a) && isSourceOf(a, b));
const subtract = (tokens: string[], others: string[]): string[] =>
  tokens.filter((token) => !others.some((other) => isSameToken(token, other)));

function listHunks(file: string, before: string[], after: string[]): Hunk[] {
  const hunks: Hunk[] = [];
  let start = 0;
  let open: Hunk | undefined;
  for (const { added, removed, value } of diffArrays(before, after, { maxEditLength: limits.changedLines }) ?? []) {
    if (!added && !removed) open = undefined;
    else if (open === undefined) {
      open = { file, start, added: [], removed: [] };
      hunks.push(open);
    }
    open?.[added ? 'added' : 'removed'].push(...value);
    if (!removed) start += value.length;
  }
  return hunks;
}

/** Returns the lines of a commit that explain the changes. Undefined if one has no such lines, or several sets of them. */
async function findHunks(
  checkout: Checkout,
  { commit, parent, files }: CommitFiles,
  changes: readonly SourceChange[],
): Promise<Hunk[] | undefined> {
  const loaded = files.map(async (file) => {
    const [before, after] = [await checkout.readAt(parent, file), await checkout.readAt(commit, file)];
    return before === undefined || after === undefined ? [] : listHunks(file, toLines(before), toLines(after));
  });
  const hunks = (await Promise.all(loaded)).flat();
  const found = changes.map((change) => findReplacedLines(hunks, change) ?? findWholeHunk(hunks, change));
  if (!found.every((item) => item !== undefined)) return undefined;
  return [...new Map(found.flat().map((hunk) => [`${hunk.start} ${hunk.file}`, hunk])).values()];
}

/** Finds the lines in which the commit replaced the planned value with the live one, and nothing else. */
function findReplacedLines(hunks: readonly Hunk[], { before, after }: SourceChange): Hunk[] | undefined {
  if ([before, after].some((value) => value === undefined || typeof value === 'object')) return undefined;
  const [live, planned] = [toTokens(String(before)), toTokens(String(after))];
  const [bad, good] = [subtract(live, planned), subtract(planned, live)];
  const lines = hunks.flatMap(({ file, start, added, removed }) =>
    added.flatMap((line, offset) =>
      removed.flatMap((old) => {
        const [gained, lost] = [subtract(toTokens(line), toTokens(old)), subtract(toTokens(old), toTokens(line))];
        const isRelevant =
          gained.length + lost.length > 0 && subtract(gained, bad).length + subtract(lost, good).length === 0;
        return isRelevant ? [{ file, start: start + offset, added: [line], removed: [old], gained, lost }] : [];
      }),
    ),
  );
  const isCoveredOnce = (tokens: string[], found: string[]) =>
    found.length === tokens.length && subtract(tokens, found).length === 0;
  const isExact =
    isCoveredOnce(
      bad,
      lines.flatMap(({ gained }) => gained),
    ) &&
    isCoveredOnce(
      good,
      lines.flatMap(({ lost }) => lost),
    );
  return isExact && lines.length > 0 ? lines : undefined;
}

/** Finds the one block that the commit added with the live value, or removed with the planned one. */
function findWholeHunk(hunks: readonly Hunk[], { before, after }: SourceChange): Hunk[] | undefined {
  const listValues = (value: unknown): string[] =>
    typeof value === 'object' ? Object.values(value ?? {}).flatMap(listValues) : toTokens(String(value ?? ''));
  const has = (lines: string[], value: unknown) => {
    const tokens = subtract(listValues(value), listValues(value === before ? after : before));
    return tokens.length > 0 && subtract(tokens, lines.flatMap(toTokens)).length === 0;
  };
  const found = hunks.filter(
    ({ added, removed }) => (removed.length === 0 && has(added, before)) || (added.length === 0 && has(removed, after)),
  );
  return found.length === 1 ? found : undefined;
}

/** Puts back old lines in a file that later commits may have changed elsewhere. */
function restoreLines(committed: string[], current: string[], hunks: readonly Hunk[]): string[] {
  const later = listHunks('', current, committed);
  const isUnknown = later.length === 0 && current.join('\n') !== committed.join('\n');
  return hunks
    .toSorted((a, b) => b.start - a.start)
    .reduce((lines, { file, start, added, removed }) => {
      if (
        isUnknown ||
        later.some((other) => other.start < start + added.length && start < other.start + other.added.length)
      )
        throw cannotEdit(`a later commit changed the same lines of ${file}`);
      const shift = later
        .filter((other) => other.start + other.added.length <= start)
        .reduce((sum, other) => sum + other.removed.length - other.added.length, 0);
      return lines.toSpliced(start + shift, added.length, ...removed);
    }, current);
}
