// Says what a user can do about a finding that no plan fixes.

import type { Finding, SuggestedAction } from '../../../contracts/diagnosis/diagnosis.ts';
import { toSentence } from '../../../text/text.ts';
import { suspectChange } from '../../diagnosis/causes/changes/suspect-change.ts';
import { earlierFixes } from '../../learning/exhausted-fixes.ts';
import { getDryRunRefusal } from '../../learning/spent-fixes.ts';
import { isFix } from '../../planning/opinions.ts';
import { isRejected } from '../controls/list.ts';
import type { OverviewFacts } from './facts.ts';

/** The plans that were made for a finding, and their steps that have run. */
type Attempts = Pick<OverviewFacts, 'proposals' | 'operations' | 'rejections'>;

/** Lists what a user can do about a finding. It leaves out each fix that has run, or was refused, rejected or opposed. */
export function listRemedies(finding: Finding, attempts: Attempts): string[] {
  const { proposals, operations } = attempts;
  const { object, cause, actions, evidence, advice } = finding;
  const spent = proposals.filter(
    (item) => getDryRunRefusal(item) || operations.some(({ proposal }) => proposal === item.id),
  );
  const opposed = actions.filter(({ opinion }) => opinion?.verdict === 'opposed');
  // A rule can give the same action twice, as a fix and as advice, and a model is asked only about the fix.
  const isOpposed = (action: SuggestedAction) =>
    opposed.includes(action) || (!isFix(action) && opposed.some(({ id }) => id === action.id));
  const open = actions
    .filter(({ message, onRequest }) => message && !onRequest && !spent.some(({ plan }) => plan.title === message))
    .filter((action) => !isOpposed(action) && !(isFix(action) && isRejected(action, object, attempts)));
  const warning = open.findLast(({ id, refusal }) => id === 'escalate' && refusal);
  // What earlier fixes have shown replaces the usual advice. Any other warning only says what not to do.
  const hasLesson = warning && evidence.some(({ from }) => from === earlierFixes);
  // After a plan was rejected or has failed, the other fixes that Mendgate could run may only repeat it.
  const getOrder = ({ executable, message }: SuggestedAction) =>
    Number(executable) + Number(proposals.some(({ plan }) => plan.title === message));
  const candidates = proposals.length > 0 ? open.toSorted((a, b) => getOrder(a) - getOrder(b)) : open;
  const fix = hasLesson ? undefined : candidates.find(({ refusal }) => !(warning && refusal));
  const own = fix?.executable ? `To fix it yourself, ${lowerFirst(fix.message ?? '')}` : fix?.message;
  const remedy =
    advice === undefined ? own : `The LLM suggests this, which Mendgate has not checked: ${toSentence(advice)}`;
  // The reason that a change cannot be undone exactly also says what to do instead.
  const obstacle = hasLesson ? undefined : open.find(({ source, refusal }) => source === 'history' && refusal)?.refusal;
  const instructions = obstacle && !remedy?.includes(obstacle) ? obstacle : undefined;
  // The general advice about a change only says to ask its author, so the instructions for undoing it come first.
  const isGeneral = cause.id === suspectChange.id && fix?.id === 'escalate' && !fix.refusal;
  const remedies = isGeneral ? [instructions, remedy] : [remedy, instructions];
  return [...remedies, warning?.message].flatMap((text) => (text ? toSentence(text) : []));
}

/** Returns the first mitigation that is offered on request, unless the evidence or a model has said more. */
export const findMitigation = (finding: Finding | undefined): SuggestedAction | undefined =>
  finding?.advice === undefined
    ? finding?.actions.find(
        ({ onRequest, source, refusal, opinion }) => onRequest && source === 'estimate' && !refusal && !opinion,
      )
    : undefined;

const lowerFirst = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1);

/** Gives the advice for a finding that has no remedy. */
export const describeLackOfFix = ({ actions }: Finding, hasPlans: boolean): string =>
  !hasPlans && actions.some(({ onRequest }) => onRequest)
    ? 'Mendgate recommends no fix. Look for the cause in the evidence, or ask for a fix that it offers as an option.'
    : 'Mendgate has no further fix. Look for a way to remove the cause in the evidence.';
