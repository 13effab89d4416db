import { createTwoFilesPatch, diffLines, FILE_HEADERS_ONLY } from 'diff';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { CommitFiles, SourceEdit } from '../../../../contracts/gitops/source.ts';
import { parseYamlDocuments } from '../../../../shared/common/parse-yaml.ts';
import { formatFieldPath } from '../../../../views/changes/change.ts';
import { createMasker } from '../../../platform/common/masking.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import { hashJson } from '../../../platform/store/hash.ts';
import { diffSource, readField } from '../../source-changes.ts';
import { listOverrideAttempts } from './argo-overrides.ts';
import { type Attempt, type Checkout, cannotEdit, type FileEdit } from './checkout.ts';
import { findDefinition } from './definitions.ts';
import { editManifests } from './manifests.ts';
import { mergeEdits, planRevert } from './revert.ts';
import { listChartAttempts, listInflatedAttempts, listInlineAttempts } from './values/edit-values.ts';
import { parseYaml } from './yaml.ts';

const placeholder = 'secret:redacted';
/** Shorter strings also occur in ordinary text. */
const minSecretLength = 4;

/** One way to make the changes in the source. */
export interface CandidateEdit {
  files: FileEdit[];
  /** The commit whose lines it reverts, and whether those can only be about the planned fields. */
  reverts?: { commit: string; isExact: boolean };
  /** Set if it reverts all that some commits did to these files, newest first. It is used only if it is proven. */
  undoes?: CommitFiles[];
  /** Set if it is used only if it has no other effects than the planned ones. */
  mustBeExact?: boolean;
}

/**
 * Lists the edits that may make the changes, most likely first. Only rendering shows which of them does. The same files
 * always give the same list.
 *
 * @param open - Opens a checkout without edits.
 * @param others - The edits of further objects. Each candidate then has one for every object.
 * @throws MendgateError `Unprocessable` with the reason if there is none.
 */
export async function listCandidates(
  open: () => Checkout,
  edit: SourceEdit,
  others: readonly SourceEdit[] = [],
): Promise<CandidateEdit[]> {
  const checkout = open();
  if (others.length === 0) return listObjectCandidates(checkout, edit);
  const lists = await Promise.all([edit, ...others].map((item) => listObjectCandidates(checkout, item)));
  const best = lists.flatMap((list) => list.slice(0, 1));
  const variants = lists.flatMap((list, index) => list.slice(1, 3).map((candidate) => best.with(index, candidate)));
  const merged: CandidateEdit[] = [];
  for (const parts of [best, ...variants]) {
    const files = await mergeEdits(
      checkout,
      parts.flatMap((part) => part.files),
    ).catch(() => undefined);
    const commit = parts[0]?.reverts?.commit;
    const isRevert = commit !== undefined && parts.every(({ reverts }) => reverts?.commit === commit);
    const isExact = parts.every(({ reverts }) => reverts?.isExact);
    if (files) merged.push({ files, ...(isRevert && { reverts: { commit, isExact } }) });
  }
  if (merged.length === 0) throw cannotEdit('the objects need different edits of the same lines');
  return omitRepeats(merged);
}

/** Execution finds the approved edit by its digest, so no two candidates may have the same one. */
export const omitRepeats = (candidates: readonly CandidateEdit[]): CandidateEdit[] =>
  [...Map.groupBy(candidates, ({ files }) => digestEdits(files)).values()].flatMap((group) => group.slice(0, 1));

async function listObjectCandidates(checkout: Checkout, edit: SourceEdit): Promise<CandidateEdit[]> {
  const refusals: MendgateError[] = [];
  const refuse = (error: unknown): [] => {
    if (!(error instanceof MendgateError && error.code === 'Unprocessable')) throw error;
    refusals.push(error);
    return [];
  };
  const run = async (apply: Attempt): Promise<CandidateEdit[]> => {
    const fork = checkout.fork();
    await apply(fork);
    const files = fork.listEdits();
    if (files.length === 0) throw cannotEdit('the source already has these values');
    return [{ files }];
  };
  const all: CandidateEdit[] = [];
  const inOverrides = await listOverrideAttempts(checkout, edit).catch(refuse);
  for (const attempt of [...inOverrides, ...(await listAttempts(checkout, edit).catch(refuse))])
    all.push(...(await run(attempt).catch(refuse)));
  for (const { apply, ...reverts } of await planRevert(checkout, edit).catch(refuse))
    all.unshift(...(await run(apply).catch(refuse)).map(({ files }) => ({ files, reverts })));
  if (all.length === 0)
    throw (
      refusals[0] ??
      cannotEdit(
        `no Helm value was found that sets ${edit.changes.map(({ path }) => formatFieldPath(path)).join(' and ')}`,
      )
    );
  return omitRepeats(all);
}

async function listAttempts(checkout: Checkout, edit: SourceEdit): Promise<Attempt[]> {
  const { directory, valueFiles = [], inline, untraceable } = edit;
  if (untraceable !== undefined) throw cannotEdit(untraceable);
  if (inline !== undefined) return listInlineAttempts(checkout, edit, inline);
  const isChart =
    directory === undefined ||
    valueFiles.length > 0 ||
    (await checkout.list(directory)).some(({ name }) => name === 'Chart.yaml');
  if (isChart) return listChartAttempts(checkout, edit);
  const definition = await findDefinition(checkout, edit);
  const isPatched = definition.patches.some(({ content }) =>
    edit.changes.some(({ path }) => Array.isArray(content) || readField(content, path) !== undefined),
  );
  const inValues =
    definition.origin === 'remote' && !isPatched ? await listInflatedAttempts(checkout, edit, definition) : [];
  const apply = async (target: Checkout) => {
    for (const change of edit.changes) await editManifests(target, edit, change);
  };
  // A patch has the planned effect on any chart, but a value is easier to maintain.
  return [...inValues.slice(0, 2), apply];
}

/** Lists the fields that an edit changes, each with its file and object. A file that is not YAML counts as one field. */
export function listEditedFields({ path: file, before, after }: FileEdit): string[] {
  try {
    const edited = parseYaml(after, file);
    return parseYaml(before, file).flatMap((document, index) => {
      const object = [['kind'], ['metadata', 'namespace'], ['metadata', 'name']].map((key) => readField(document, key));
      return diffSource(document, edited[index]).map(({ path }) => `${[file, ...object]}.${formatFieldPath(path)}`);
    });
  } catch {
    return [file];
  }
}

/** Lists the blocks of lines that an edit adds or removes. */
export const listChangedLines = ({ before, after }: FileEdit) =>
  diffLines(before, after).filter(({ added, removed }) => added || removed);

/**
 * Hashes the added and removed lines of each file, and the fields that they set. Line numbers do not count, and neither do
 * credentials, because the digest would confirm a guess at one.
 */
export function digestEdits(files: readonly FileEdit[]): string {
  return hashJson(
    files.map((file) => [
      file.path,
      listEditedFields(file),
      listChangedLines(file).map(({ added, value }) => [added, redactText(value)]),
    ]),
  );
}

/** Renders the unified diff of a file for approvers. It hides secrets, and the `known` ones wherever they are. */
export function renderFileDiff({ path, before, after, operation }: FileEdit, known: readonly string[] = []): string {
  const options = { context: 3, headerOptions: FILE_HEADERS_ONLY };
  return createTwoFilesPatch(
    operation === 'create' ? '/dev/null' : `a/${path}`,
    operation === 'delete' ? '/dev/null' : `b/${path}`,
    redactFile(before, known),
    redactFile(after, known),
    undefined,
    undefined,
    options,
  );
}

/** Whole files are redacted, because the name that marks a value as secret may be outside the lines of the diff. */
export function redactFile(text: string, known: readonly string[] = []): string {
  const secrets = new Set<string>();
  const collect = (secret: string) => {
    for (const line of secret.split('\n')) if (line.trim().length >= minSecretLength) secrets.add(line.trim());
    return placeholder;
  };
  for (const secret of known) collect(secret);
  const collector = createMasker(collect);
  // A revert may change a file in another language, such as Jsonnet.
  if (parseYamlDocuments(text).documents.every(({ errors }) => errors.length === 0))
    collector.json(parseYaml(text, 'the source'), '');
  else
    for (const [, key = '', value = ''] of text.matchAll(/([\w.-]{1,100})["']? *[:=] *["']?([^\s"',]+)/g))
      collector.json({ [key]: value }, '');
  // Inline patches are strings, so their variables are not part of the parsed structure.
  for (const [, name = '', value = ''] of text.matchAll(/\bname: *["']?([\w.-]+)["']?\s+value: *(\S.*)/g))
    collector.json({ name, value }, '');
  const longestFirst = [...secrets].sort((a, b) => b.length - a.length);
  return redactText(longestFirst.reduce((result, secret) => result.replaceAll(secret, placeholder), text));
}
