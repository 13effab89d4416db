import { toMendgateError } from '../../../../contracts/common/errors.ts';
import type { RenderedEffect } from '../../../../contracts/gitops/source.ts';
import { cannotEdit, type FileEdit } from '../sources/checkout.ts';
import type { CandidateEdit } from '../sources/edit.ts';
import type { Proof } from './prove.ts';

const maxCandidates = 8;

/** The edit to propose. A `suggestion` gets no pull request. `reason` says why rendering did not prove the edit. */
export type Choice<T = CandidateEdit> =
  | { is: 'proven'; candidate: T; effects: RenderedEffect[] }
  | { is: 'revert' | 'suggestion'; candidate: T; effects: RenderedEffect[]; reason: string };

const countEffects = (effects: readonly RenderedEffect[]): number =>
  effects.filter(({ isIncidental }) => !isIncidental).length;

/**
 * Returns the proven candidate with the fewest other effects. Without one, it returns an exact revert of files that no
 * other environment reads, or else suggests the first candidate that is not disproved.
 *
 * @param prove - May throw the reason why nothing can be rendered.
 * @throws MendgateError `Unprocessable` with the reason if every candidate is disproved.
 */
export async function chooseEdit<T extends CandidateEdit>(
  candidates: readonly T[],
  prove: (files: readonly FileEdit[]) => Promise<Proof>,
): Promise<Choice<T>> {
  let proven: Extract<Choice<T>, { is: 'proven' }> | undefined;
  let unproven: Choice<T> | undefined;
  let refusal: string | undefined;
  for (const candidate of candidates.slice(0, maxCandidates)) {
    const proof = await prove(candidate.files).catch(
      (error): Proof => ({
        status: 'unproven',
        reason: toMendgateError(error).message,
        effects: [],
        mayBeShared: true,
      }),
    );
    if (proof.status === 'disproved') {
      const paths = candidate.files.map(({ path }) => path).join(', ');
      refusal ??= `rendering shows that the edit to ${paths} is wrong: ${proof.reason}`;
    } else if (proof.status === 'unproven') {
      if (candidate.undoes) {
        refusal ??= `rendering cannot prove the revert: ${proof.reason}`;
        continue;
      }
      const isSafe = candidate.reverts?.isExact === true && !proof.mayBeShared;
      // A traced place is a better suggestion than lines that may be about something else.
      if (unproven === undefined || unproven.candidate.reverts?.isExact === false)
        unproven = { is: isSafe ? 'revert' : 'suggestion', candidate, effects: proof.effects, reason: proof.reason };
    } else if (candidate.mustBeExact && countEffects(proof.effects) > 0) {
      refusal ??= 'a later commit builds on the release, and reverting both would undo more than the plan';
    } else if (proven === undefined || countEffects(proof.effects) < countEffects(proven.effects)) {
      proven = { is: 'proven', candidate, effects: proof.effects };
      if (countEffects(proof.effects) === 0) break;
    }
  }
  const choice = proven ?? unproven;
  if (choice === undefined) throw cannotEdit(refusal ?? 'no place to edit was found');
  return choice;
}
