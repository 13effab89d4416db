// Finds and proves the edit for a pull request. It reads the repository, so it runs in a parser process.
import { toMendgateError } from '../../../contracts/common/errors.ts';
import type { Repository } from '../../../contracts/gitops/repository.ts';
import type { Assignment, SourceEdit } from '../../../contracts/gitops/source.ts';
import type { EditQuestion } from '../../../contracts/gitops/suggestion.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import { createsObject } from '../../../contracts/remediation/step.ts';
import { sanitizeLine, truncateText } from '../../../text/text.ts';
import { formatEffect } from '../../../views/gitops/source.ts';
import { listCredentials } from '../../actions/credentials.ts';
import { isDistinctive } from '../../platform/common/evidence-redactor.ts';
import { defineRepositoryTask } from '../../platform/common/parser-task.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { GitRepository } from '../../platform/ports/git.ts';
import type { PlacedStep } from '../managed-objects.ts';
import { holdsSecret, listKeptSecrets } from '../source-changes.ts';
import { redactSourceEdit } from '../source-credentials.ts';
import { type Choice, chooseEdit } from './proof/choose.ts';
import { openRevision, type RenderHost, type Revision } from './proof/open.ts';
import { openProver, type ProofContext, type Subject } from './proof/prove.ts';
import { cannotRender, memoize } from './proof/tree.ts';
import { cannotEdit, createCheckout, type FileEdit } from './sources/checkout.ts';
import {
  type CandidateEdit,
  digestEdits,
  listCandidates,
  listChangedLines,
  omitRepeats,
  renderFileDiff,
} from './sources/edit.ts';
import { addRevert, listReleaseCommits, mergeEdits, readCommits, readInverse } from './sources/revert.ts';
import { applyAssignments, buildEditQuestion } from './suggestions.ts';

/** In characters, for the diff and the other effects together. */
const maxReviewLength = 30_000;

type Member = PlacedStep & Subject & { edit: SourceEdit };

/** The objects of one pull request, and the commit that defines them. */
export interface EditSearch {
  revision: Revision;
  group: [Member, ...Member[]];
  clusterName: string;
  repositories: readonly Repository[];
  reverses: Plan['reverses'];
  /** The edits of an LLM, which replace the search. */
  suggestions?: Assignment[][];
  /** If set, nothing is downloaded or rendered, and this is the reason why no edit is proven. */
  unprovable?: string;
}

/** The I/O of a search. */
export type EditHost = RenderHost &
  Pick<GitRepository, 'readFile' | 'listDirectory' | 'listHistory' | 'listChangedFiles'> &
  Required<ProofContext['cluster'] & Pick<ProofContext, 'searchOtherClusters'>>;

/** The chosen edit, without the content of its files. */
export type FoundEdit = Choice<Pick<Candidate, 'reverts' | 'undoes' | 'suggested'>> & {
  edit: SourceEdit;
  others: SourceEdit[];
  /** The edited files, separated by commas. */
  paths: string;
  diff: string;
  digest: string;
};

type Candidate = CandidateEdit & { suggested?: Assignment[] };

/** Why no edit was found. It has a question for the LLM if an edit could have been proven. */
export interface EditRefusal {
  problem: string;
  question?: EditQuestion | undefined;
}

/** Makes text from a repository fit into a plan. */
export const toLine = (text: string): string => truncateText(redactText(sanitizeLine(text)), 400);

/** Finds the best edit of a commit. It does not throw. */
export const findEditTask = defineRepositoryTask(
  'find-edit',
  async (search: EditSearch, host: EditHost): Promise<FoundEdit | EditRefusal> => {
    const source = await openSource(search, host);
    try {
      const candidates = omitCredentialEdits(
        source,
        await (search.suggestions ? listSuggestedEdits : listEdits)(source),
      );
      const choice = await chooseEdit<Candidate>(candidates, async (files) => (await source.getProver()).prove(files));
      return describeChoice(source, choice);
    } catch (thrown) {
      const { code, message } = toMendgateError(thrown);
      const problem = toLine(message);
      const [{ step }, other] = search.group;
      // An LLM would have to write the credentials of a text, which it may not see.
      const canAsk = !search.suggestions && !other && !createsObject(step) && !step.changes.some(holdsSecret);
      if (!canAsk || code !== 'Unprocessable') return { problem };
      return { problem, question: await askForEdit(source, problem).catch(() => undefined) };
    }
  },
);

type Source = Awaited<ReturnType<typeof openSource>>;

async function openSource(search: EditSearch, host: EditHost) {
  const { revision, group, repositories, clusterName, unprovable } = search;
  const git = {
    listDirectory: memoize(host.listDirectory),
    listHistory: memoize(host.listHistory),
    listChangedFiles: memoize(host.listChangedFiles),
    readFile: memoize(host.readFile),
  };
  // Without the history the value is still traced.
  const withRevert = memoize((edit: SourceEdit) => addRevert(git, revision.commit, edit).catch(() => edit));
  const edit = await withRevert(group[0].edit);
  const others: SourceEdit[] = [];
  for (const member of group.slice(1)) others.push(await withRevert(member.edit));
  const getProver = memoize(async () => {
    if (unprovable !== undefined) throw cannotRender(unprovable);
    const clusters = { cluster: host, clusterName, searchOtherClusters: host.searchOtherClusters };
    return openProver({ ...(await openRevision(host, revision, repositories)), ...clusters }, group);
  });
  return { ...search, git, edit, others, getProver, checkOut: () => createCheckout(git, revision.commit) };
}

/** Leaves out the edits that give a file a masked value that it lacks, as an override of a whole text in an overlay does. */
function omitCredentialEdits({ group }: Source, candidates: Candidate[]): Candidate[] {
  const changes = group.flatMap(({ step, planned }) => (createsObject(step) ? [] : planned));
  const known = changes.flatMap(listKeptSecrets).filter(isDistinctive);
  if (known.length === 0 && !changes.some(holdsSecret)) return candidates;
  function gainsCredential(file: FileEdit): boolean {
    const added = listChangedLines(file).flatMap(({ added, value }) => (added ? listCredentials(value) : []));
    return [...known, ...added].some((secret) => file.after.split(secret).length > file.before.split(secret).length);
  }
  const kept = candidates.filter(({ files }) => !files.some(gainsCredential));
  if (kept.length === 0 && candidates.length > 0) throw cannotEdit('the edit would copy a credential into a file');
  return kept;
}

function describeChoice({ edit, others, group }: Source, choice: Choice<Candidate>): FoundEdit {
  const { files, ...candidate } = choice.candidate;
  const credentials = group.flatMap(({ live }) =>
    listCredentials(live).filter((secret) => live.kind === 'ConfigMap' || isDistinctive(secret)),
  );
  const diff = files.map((file) => renderFileDiff(file, credentials)).join('');
  if (diff.length + choice.effects.map(formatEffect).join('').length > maxReviewLength)
    throw cannotEdit('the diff and its rendered effects are too large to review');
  const paths = files.map(({ path }) => path).join(', ');
  const described = choice.is === 'proven' ? choice : { ...choice, reason: toLine(choice.reason) };
  const edits = { edit: redactSourceEdit(edit), others: others.map(redactSourceEdit) };
  return { ...described, ...edits, candidate, paths, diff, digest: digestEdits(files) };
}

/** @throws MendgateError if the source cannot be rendered, so that no answer could be proven. */
async function askForEdit({ getProver, group: [{ index, step }] }: Source, problem: string) {
  const prover = await getProver();
  const inputs = await prover.listInputs();
  return inputs.length > 0 ? buildEditQuestion(prover.tree, inputs, step, { step: index, problem }) : undefined;
}

async function listSuggestedEdits({ suggestions = [], checkOut }: Source): Promise<Candidate[]> {
  const candidates: Candidate[] = [];
  for (const suggested of suggestions) {
    const files = await applyAssignments(checkOut(), suggested).catch(() => undefined);
    if (files) candidates.push({ files, suggested });
  }
  return candidates;
}

/** Lists the edits of the planned fields and, for a release, the reverts of whole commits. Only those restore an object. */
async function listEdits(source: Source): Promise<CandidateEdit[]> {
  const { group, checkOut, edit, others, revision, reverses } = source;
  if (group.some(({ step }) => createsObject(step)))
    return listCommitReverts(source, reverses?.commit ?? revision.commit, reverses?.laterCommits);
  const reverts = reverses?.commit
    ? await listCommitReverts(source, reverses.commit, reverses.laterCommits).catch(() => [])
    : [];
  const traced = await listCandidates(checkOut, edit, others).catch((error) => {
    if (reverts.length === 0) throw error;
    return [];
  });
  return omitRepeats([...traced.slice(0, 1), ...reverts.slice(0, 2), ...traced.slice(1)]);
}

/**
 * Reverts each recent commit in the files that the objects are rendered from, so other environments keep it.
 *
 * @param later - The commits that built on the release, as by renaming its generated ConfigMap. They are reverted with it.
 *
 * @throws MendgateError with the reason if no commit can be reverted.
 */
async function listCommitReverts(
  { git, edit, checkOut, getProver }: Source,
  synced: string,
  later: readonly string[] = [],
): Promise<CandidateEdit[]> {
  const prover = await getProver();
  const checkout = checkOut();
  const candidates: CandidateEdit[] = [];
  let refusal: unknown;
  const joined = later.length > 0 ? [await readCommits(git, [synced, ...later])] : [];
  const single = (await listReleaseCommits(git, synced, edit)).map((commit) => [commit]);
  for (const commits of [...joined, ...single]) {
    try {
      // A commit with a file that is not text cannot be reverted.
      const inverse = await readInverse(checkout, commits).catch(() => []);
      const inputs = await prover.listInputs(inverse);
      const isOwn = (path: string) => inputs.includes(path);
      const files = await mergeEdits(
        checkout,
        inverse.filter(({ path }) => isOwn(path)),
      );
      const undoes = commits.map((commit) => ({ ...commit, files: commit.files.filter(isOwn) }));
      // A later commit may have other work in it, which must stay.
      if (files.length > 0) candidates.push({ files, undoes, mustBeExact: commits.length > 1 });
    } catch (error) {
      // To revert an earlier commit instead would hide the reason.
      if (commits[0]?.commit === synced && candidates.length === 0) throw error;
      refusal ??= error;
    }
  }
  if (candidates.length === 0) throw refusal ?? cannotEdit('no recent commit changed the source');
  return candidates;
}
