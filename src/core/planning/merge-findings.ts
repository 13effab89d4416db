// Users see one finding for each fault, whoever found it. Decisions are made from the parts: see `splitFindings`.

import { isAwsResource } from '../../contracts/common/resource.ts';
import type { Finding, SuggestedAction } from '../../contracts/diagnosis/diagnosis.ts';
import { getCause } from '../diagnosis/causes/registry.ts';
import { isDecisive } from '../diagnosis/result.ts';
import { isSameTarget, toTargetKey } from '../evidence/format.ts';
import { keepFirst } from '../platform/common/keep-first.ts';
import { findRecommended, isFix } from './opinions.ts';
import { isAnswered, isOpposed, isSameOutage } from './select-findings.ts';

/**
 * Merges an LLM's finding with those of the rules that are about the same fault, and numbers the result.
 *
 * @param separate - The findings in order, with the LLM's opinions. An adviser's finding is the last.
 */
export function mergeFindings(separate: readonly Finding[]): Finding[] {
  const findings = addRanks(separate);
  const own = findings.find(({ origin }) => origin === 'llm');
  if (own === undefined) return findings;
  const rules = findings.filter((finding) => finding !== own);
  const same = own.rank === 1 ? selectSameFault(own, rules) : rules.filter((rule) => isAnswered(rule, own));
  const others = findings.filter((finding) => !same.includes(finding));
  return addRanks(others.map((finding) => (finding === own && same.length > 0 ? combine(own, same) : finding)));
}

const addRanks = (findings: readonly Finding[]): Finding[] =>
  findings.map((finding, index) => ({ ...finding, rank: index + 1 }));

/**
 * The rules have already told their faults apart, so the LLM's finding matches only the closest one. It also replaces
 * the explanations of its outage that are weak, or whose fixes it opposes in favor of another plan or another cause on the same object.
 */
function selectSameFault(own: Finding, rules: readonly Finding[]): Finding[] {
  // On AWS, every finding explains the incident's alarms, whichever resource it is about.
  const related = rules.filter((rule) => isSameOutage(own, rule) || isAwsResource(own.object));
  const named = related.filter(({ cause }) => cause.id === own.cause.id);
  const onObject = ({ object }: Finding) => isSameTarget(object, own.object);
  const [closest] = [
    ...named.filter(onObject),
    ...rules.filter(isRecommended),
    ...named,
    ...related.filter(onObject),
    ...related.filter((rule) => affects(own, rule) || affects(rule, own)),
    ...related.filter(isOpposed),
  ];
  const hasPlan = findRecommended([own, ...rules]) !== undefined;
  const replaced = related.filter((rule) => !isDecisive(rule) || (isOpposed(rule) && (hasPlan || onObject(rule))));
  return rules.filter((rule) => rule === closest || isRecommended(rule) || replaced.includes(rule));
}

const isRecommended = (rule: Finding): boolean => findRecommended([rule]) !== undefined;

const affects = ({ affected }: Finding, { object }: Finding): boolean =>
  affected.some((target) => isSameTarget(target, object));

/** The LLM explains, and the rules add their evidence and fixes. The confidence stays the LLM's, like the title. */
function combine(own: Finding, rules: readonly Finding[]): Finding {
  const parts = [own, ...rules.map((rule) => omitDisputed(rule, own))];
  const actions = parts.flatMap(({ object, actions }) =>
    actions.map((action) => (isSameTarget(object, own.object) ? action : { target: object, ...action })),
  );
  const affected = parts.flatMap(({ affected }) => affected);
  const toKey = (action: SuggestedAction) =>
    JSON.stringify([
      action.id,
      action.params,
      toTargetKey(action.target ?? own.object),
      isFix(action) || action.message,
    ]);
  const getOrder = ({ opinion }: SuggestedAction) => (opinion?.verdict === 'recommended' ? 0 : 1);
  return {
    ...own,
    evidence: parts.flatMap(({ evidence }) => evidence),
    affected: keepFirst(affected, toTargetKey).filter((target) => !isSameTarget(target, own.object)),
    actions: keepFirst(actions, toKey).sort((a, b) => getOrder(a) - getOrder(b)),
    mergedFrom: [own, ...rules],
  };
}

/** A rule's advice, and the change that it blames, follow from its explanation. They go if the LLM disputes that. */
function omitDisputed(rule: Finding, own: Finding): Finding {
  // An LLM whose plan was rejected has no remedy that could replace the rule's advice.
  const hasRemedy = own.advice !== undefined || own.actions.length > 0 || isRecommended(rule);
  const isDisputed = isOpposed(rule) || (rule.cause.id !== own.cause.id && hasRemedy);
  const stands = !isDisputed || isRecommended(rule);
  // A rule that names no specific cause advises how to find one, which is obsolete even if its fix is right.
  const isVague = ['unknown', 'inferred'].includes(getCause(rule.cause.id)?.category ?? '');
  if (stands && !(hasRemedy && isVague)) return rule;
  return {
    ...rule,
    evidence: rule.evidence.filter(({ role }) => role === undefined || (role === 'context' && !isVague)),
    // A refusal warns against a fix, whatever the cause is.
    actions: rule.actions.filter((action) => isFix(action) || action.refusal !== undefined),
  };
}
