import type { Diagnosis, Finding, SuggestedAction } from '../../../contracts/diagnosis/diagnosis.ts';
import { isUnexplained } from '../../../contracts/diagnosis/gaps.ts';
import { refersTo } from '../../../contracts/diagnosis/provenance.ts';
import type { FindingRecord } from '../../../contracts/incidents/incident.ts';
import type { InvestigationResult } from '../../../contracts/llm/investigation.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { getCause } from '../../diagnosis/causes/registry.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { selectRuleFindings } from '../../planning/finding-parts.ts';
import { hasExecutableAction, isSameOutage } from '../../planning/select-findings.ts';
import { filterPlannable } from '../../planning/suggestions.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { describeLimit } from './loop.ts';
import type { InvestigationSubject } from './subject.ts';
import { type AcceptedFinding, maxLlmConfidence, validateFindings } from './validate.ts';

/** A diagnosis that includes the validated findings of an investigation. */
export interface AppliedInvestigation {
  diagnosis: Diagnosis;
  /** The model's findings, for planning. */
  findings: Omit<FindingRecord, 'id'>[];
  /** Why findings or actions were rejected. */
  problems: string[];
  /** What failed, reached a limit, was rejected or is disputed, for the user. */
  notes: string[];
}

/**
 * Validates an investigation's result and merges its findings into the diagnosis, in place of an earlier answer. A
 * finding that agrees with a rule's is added to that one. A rule's finding that can get a plan is never removed.
 */
export function applyInvestigation(result: InvestigationResult, subject: InvestigationSubject): AppliedInvestigation {
  const diagnosis = selectRuleFindings(subject.diagnosis);
  const { accepted, problems } = validateFindings(result.findings, result.observations, { ...subject, diagnosis });
  const notes = [...describeOutcome(result), ...problems];
  if (accepted.length === 0) return { diagnosis: subject.diagnosis, findings: [], problems, notes };

  const rules = diagnosis.findings.map((rule) => addObjections(rule, accepted));
  const unmatched = [...rules];
  let evidenceCount = rules.flatMap(({ evidence }) => evidence).length;
  const createEvidenceId = () => `e${++evidenceCount}`;
  const added = accepted.map((own) => {
    const rule = unmatched.find((candidate) => isAgreement(own, candidate));
    if (rule === undefined) {
      const finding = toFinding(own, rules, createEvidenceId);
      const superseded = unmatched.filter((candidate) => isSuperseded(candidate, finding));
      for (const item of superseded) unmatched.splice(unmatched.indexOf(item), 1);
      return { own, finding: { ...finding, evidence: [finding, ...superseded].flatMap(({ evidence }) => evidence) } };
    }
    unmatched.splice(unmatched.indexOf(rule), 1);
    const novel = { ...own, actions: listNewActions(own, rule) };
    return { own: novel, finding: mergeFindings(rule, novel, createEvidenceId) };
  });
  const ranked = rankFindings(
    added.map(({ finding }) => finding),
    unmatched,
  );
  return {
    diagnosis: {
      ...omitAnswered(
        diagnosis,
        added.map(({ finding }) => finding),
      ),
      healthy: false,
      findings: ranked.map((item, index) => ({ ...item, rank: index + 1 })),
    },
    findings: added.map(({ own: { analysis, actions, affected }, finding }) => ({
      rank: ranked.indexOf(finding) + 1,
      analysis,
      actions: filterPlannable(actions),
      ...(affected.length > 0 && { affected }),
    })),
    problems,
    notes: [...notes, ...rules.flatMap(({ actions }) => actions.flatMap(({ objection }) => objection ?? []))],
  };
}

const isSameTarget = (a: Target, b: Target): boolean => toTargetKey(a) === toTargetKey(b);

const findOpinion = ({ ruleFixes = [] }: AcceptedFinding, rule: Finding, fix: SuggestedAction) =>
  ruleFixes.find(
    ({ action, target }) =>
      fix.executable && action === fix.id && [rule.object.name, fix.target?.name].includes(target),
  );

/** An objection is only shown. Logs can mislead a model, so it does not stop or change the plan. */
const addObjections = (rule: Finding, accepted: readonly AcceptedFinding[]): Finding => ({
  ...rule,
  actions: rule.actions.map((fix) => {
    const opposed = accepted.map((own) => findOpinion(own, rule, fix)).find((item) => item?.verdict === 'oppose');
    return opposed ? { ...fix, objection: `The LLM objects to "${fix.message ?? fix.id}": ${opposed.reason}` } : fix;
  }),
});

/** Lists the model's actions that the rule cannot already run. */
const listNewActions = ({ analysis, actions }: AcceptedFinding, rule: Finding): SuggestedAction[] =>
  actions.filter(
    ({ id, params, target = analysis.object }) =>
      !rule.actions.some(
        (fix) =>
          fix.executable &&
          fix.id === id &&
          isSameTarget(fix.target ?? rule.object, target) &&
          isJsonEqual(fix.params, params),
      ),
  );

/** Whether the model names the rule's cause on the same object, or wants the rule's fix and no other. */
function isAgreement(own: AcceptedFinding, rule: Finding): boolean {
  const { object, cause } = own.analysis;
  if (isSameTarget(object, rule.object) && cause.id === rule.cause.id && isCause(rule)) return true;
  if (listNewActions(own, rule).length > 0) return false;
  return own.actions.length > 0 || rule.actions.some((fix) => findOpinion(own, rule, fix)?.verdict === 'endorse');
}

/** Whether a rule's finding can get no plan, and says only that the cause is unknown or what the model's fix is for. */
function isSuperseded(rule: Finding, own: Finding): boolean {
  if (filterPlannable(rule.actions).length > 0 || !isSameOutage(own, rule)) return false;
  return (
    getCause(rule.cause.id)?.category === 'unknown' || (rule.cause.id === own.cause.id && hasExecutableAction(own))
  );
}

/** Removes the remarks that a workload is still starting or has no known cause, if it now has a finding. */
function omitAnswered(diagnosis: Diagnosis, findings: readonly Finding[]): Diagnosis {
  const targets = findings.flatMap(({ object, affected }) => [object, ...affected]);
  const { evidenceGaps, starting, ...rest } = diagnosis;
  const stillStarting = starting?.filter(({ object }) => !targets.some((target) => isSameTarget(target, object))) ?? [];
  return {
    ...rest,
    evidenceGaps: evidenceGaps.filter(
      (gap) => !isUnexplained(gap) || !targets.some((target) => refersTo(gap.ref, target)),
    ),
    ...(stillStarting.length > 0 && { starting: stillStarting }),
  };
}

function toFinding(
  { analysis, actions, affected, resolution }: AcceptedFinding,
  rules: readonly Finding[],
  createEvidenceId: () => string,
): Finding {
  const known = rules.find(({ object }) => isSameTarget(object, analysis.object))?.affected ?? [];
  return {
    rank: 1,
    origin: 'llm',
    object: analysis.object,
    cause: analysis.cause,
    confidence: analysis.confidence,
    evidence: analysis.evidence.map((line) => ({ id: createEvidenceId(), ...line })),
    affected: [...known, ...affected.filter((target) => !known.some((other) => isSameTarget(other, target)))],
    actions,
    ...(resolution && { resolution }),
  };
}

function mergeFindings(rule: Finding, own: AcceptedFinding, createEvidenceId: () => string): Finding {
  const { analysis, actions, resolution } = own;
  const origin = 'llm' as const;
  const lines = [...analysis.evidence, { from: 'LLM', message: `Agrees with the rules: ${analysis.cause.title}` }];
  const added = actions.map((action) => ({ ...action, origin }));
  return {
    ...rule,
    evidence: [...rule.evidence, ...lines.map((line) => ({ id: createEvidenceId(), ...line, origin }))],
    actions: hasExecutableAction(rule) ? [...rule.actions, ...added] : [...added, ...rule.actions],
    ...(resolution && { resolution }),
  };
}

/**
 * Orders the causes that both agree on, the rules' confident causes, the model's findings, and then the rest. A rule's
 * finding without a fix counts as a symptom if the model has a fix for the same outage.
 */
function rankFindings(added: readonly Finding[], rules: readonly Finding[]): Finding[] {
  const agreed = added.filter((finding) => finding.origin !== 'llm');
  const own = added.filter((finding) => finding.origin === 'llm');
  const isExplained = (rule: Finding) =>
    !hasExecutableAction(rule) && own.some((finding) => hasExecutableAction(finding) && isSameOutage(finding, rule));
  const causes = rules.filter((rule) => isConfidentCause(rule, maxLlmConfidence) && !isExplained(rule));
  return [...agreed, ...causes, ...own, ...rules.filter((rule) => !causes.includes(rule))];
}

/** Whether the rules have no fix that can run as it is, or are unsure. */
export const needsInvestigation = (
  diagnosis: Diagnosis,
  workload: string | undefined,
  minConfidence: number,
): boolean => !diagnosis.findings.some(hasExecutableAction) || isUnsure(diagnosis, workload, minConfidence);

/** Whether rules found no cause with at least this confidence for the workload or, without one, for some finding. */
function isUnsure({ findings }: Diagnosis, workload: string | undefined, minConfidence: number): boolean {
  const isExplained = (finding: Finding) => isConfidentCause(finding, minConfidence);
  if (workload === undefined) return !findings.every(isExplained);
  return !findings
    .filter(({ object, affected }) => [object, ...affected].some(({ name }) => name === workload))
    .some(isExplained);
}

const isCause = ({ cause }: Finding): boolean => getCause(cause.id)?.category === undefined;

const isConfidentCause = (finding: Finding, minConfidence: number): boolean =>
  finding.confidence >= minConfidence && isCause(finding);

function describeOutcome({ status, failure, findings }: InvestigationResult): string[] {
  const notes: string[] = [];
  if (status === 'no_progress' || status === 'interrupted')
    notes.push(`The LLM investigation stopped ${describeLimit(status)}.`);
  if (status === 'step_limit') notes.push('The LLM investigation reached its step limit.');
  if (status === 'time_limit') notes.push('The LLM investigation reached its time limit.');
  if (status === 'size_limit') notes.push('The LLM investigation reached its limit on the size of evidence.');
  if (status === 'budget_limit') notes.push('The LLM investigation reached the limit of its budget.');
  if (failure !== undefined && findings.length > 0) notes.push(`The LLM could not correct its answer: ${failure}`);
  else if (failure !== undefined) notes.push(`The LLM investigation failed, so the result is rule-based: ${failure}`);
  else if (findings.length === 0) notes.push('The LLM investigation found no cause, so the result is rule-based.');
  return notes;
}
