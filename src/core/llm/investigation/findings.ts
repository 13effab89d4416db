import type { LlmSettings } from '../../../contracts/config/llm.ts';
import type { Diagnosis, Finding, SuggestedAction } from '../../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../../contracts/incidents/incident.ts';
import type { InvestigationResult } from '../../../contracts/llm/investigation.ts';
import type { Opinion } from '../../../contracts/remediation/plan.ts';
import { isUnexplained } from '../../../views/diagnosis/gaps.ts';
import { refersTo } from '../../../views/diagnosis/provenance.ts';
import { isSameTarget } from '../../evidence/format.ts';
import { mergeFindings } from '../../planning/merge-findings.ts';
import { isFix, selectRuleFindings } from '../../planning/opinions.ts';
import { filterPlannable, toCalls } from '../../planning/suggestions.ts';
import { findCandidate } from '../fixes/candidates.ts';
import { describeGaps } from './gaps.ts';
import { describeLimit } from './loop.ts';
import type { InvestigationSubject } from './subject.ts';
import { type AcceptedFinding, validateFinding } from './validate.ts';

/** A diagnosis with the validated decision of an investigation. */
export interface AppliedInvestigation {
  diagnosis: Diagnosis;
  /** The model's finding, for planning. */
  record?: Omit<FindingRecord, 'id'>;
  /** What failed, reached a limit or was rejected, for the user. */
  notes: string[];
}

/**
 * Validates an investigation's result and adds it to the diagnosis, in place of an earlier answer. The model's finding
 * ranks first and is merged with those of the rules about the same fault, whose fixes get its opinions. An adviser's
 * finding ranks last and changes no plan.
 */
export function applyInvestigation(
  result: InvestigationResult,
  subject: InvestigationSubject,
  role: LlmSettings['agent']['role'],
): AppliedInvestigation {
  const { diagnosis } = subject;
  const { accepted, objections, problems } = validateFinding(result.finding, result.observations, subject);
  const reasons = [...describeOutcome(result), ...problems];
  const notes = [...reasons, ...(accepted?.note ? [accepted.note] : []), ...describeGaps(result.observations)];
  // An answer that fails its checks decides nothing, but an approver still learns that it has warned against a fix.
  const findObjection = (fix: SuggestedAction, rule: Finding) =>
    objections?.get(findCandidate(fix, rule, subject)?.id ?? '');
  if (accepted === undefined) return { ...keepRuleResult(diagnosis, reasons.join(' '), findObjection), notes };

  const isAdvice = role === 'advise';
  const own = toFinding(accepted, diagnosis, isAdvice);
  const judged = addOpinions(diagnosis.findings, (fix, rule) =>
    toOpinion(findCandidate(fix, rule, subject)?.id, accepted, problems),
  );
  const findings = mergeFindings(isAdvice ? [...diagnosis.findings, own] : [own, ...judged]);
  const { analysis, affected, lastingFix } = accepted;
  const onRequest = own.actions.filter((action) => action.onRequest).flatMap(toCalls);
  return {
    diagnosis: { ...omitAnswered(diagnosis, own), healthy: false, findings },
    record: {
      rank: isAdvice ? findings.length : 1,
      analysis,
      actions: filterPlannable(own.actions),
      ...(onRequest.length > 0 && { onRequest }),
      ...(lastingFix && { lastingFix }),
      ...(affected.length > 0 && { affected }),
    },
    notes,
  };
}

/** Returns the result of the rules alone. Each of their fixes says why the model has not decided. */
export function keepRuleResult(
  diagnosis: Diagnosis,
  reason: string,
  findObjection?: (fix: SuggestedAction, rule: Finding) => string | undefined,
): AppliedInvestigation {
  const rules = selectRuleFindings(diagnosis);
  const findings = addOpinions(rules.findings, (fix, rule) => {
    const objection = findObjection?.(fix, rule);
    return { verdict: 'missing', reason: objection ? `${reason} It objected to this fix: ${objection}` : reason };
  });
  return { diagnosis: { ...rules, findings }, notes: [] };
}

const addOpinions = (
  findings: readonly Finding[],
  getOpinion: (fix: SuggestedAction, finding: Finding) => Opinion | undefined,
): Finding[] =>
  findings.map((finding) => ({
    ...finding,
    actions: finding.actions.map((action) => {
      const opinion = isFix(action) ? getOpinion(action, finding) : undefined;
      return opinion ? { ...action, opinion } : action;
    }),
  }));

function toOpinion(
  candidate: string | undefined,
  accepted: AcceptedFinding,
  problems: readonly string[],
): Opinion | undefined {
  if (candidate === undefined) return undefined;
  const { recommended, objections, analysis, stopgap } = accepted;
  const { cause, confidence } = analysis;
  if (candidate === recommended)
    return { verdict: 'recommended', reason: cause.title, confidence, ...(stopgap && { stopgap }) };
  const reason = objections.get(candidate);
  if (reason !== undefined) return { verdict: 'opposed', reason };
  return problems.length > 0 ? { verdict: 'missing', reason: problems.join(' ') } : undefined;
}

function toFinding(accepted: AcceptedFinding, { findings: rules }: Diagnosis, isAdvice: boolean): Finding {
  const { analysis, action, affected, advice, estimatedMinutes, ruledOut, needsNoAction } = accepted;
  const known = rules.find(({ object }) => isSameTarget(object, analysis.object))?.affected ?? [];
  const evidenceCount = rules.flatMap(({ evidence }) => evidence).length;
  const toAdvice = ({ inputs: _inputs, ...fix }: SuggestedAction): SuggestedAction =>
    fix.executable ? { ...fix, executable: false, onRequest: true } : fix;
  return {
    rank: 1,
    origin: 'llm',
    object: analysis.object,
    cause: analysis.cause,
    confidence: analysis.confidence,
    evidence: analysis.evidence.map((line, index) => ({ id: `e${evidenceCount + index + 1}`, ...line })),
    affected: [
      ...known,
      ...affected.filter((target) => ![analysis.object, ...known].some((other) => isSameTarget(other, target))),
    ],
    actions: action === undefined ? [] : [isAdvice ? toAdvice(action) : action],
    ...(advice && { advice }),
    ...(estimatedMinutes && { estimatedMinutes }),
    ...(needsNoAction && !isAdvice && { needsNoAction }),
    ...(ruledOut.length > 0 && { ruledOut }),
  };
}

/** Removes the remarks that a workload is still starting, is idle or has no known cause, if it now has a finding. */
function omitAnswered(diagnosis: Diagnosis, { object, affected }: Finding): Diagnosis {
  const targets = [object, ...affected];
  const { evidenceGaps, starting, idle: _explained, ...rest } = diagnosis;
  const stillStarting = starting?.filter(({ object }) => !targets.some((target) => isSameTarget(target, object))) ?? [];
  return {
    ...rest,
    evidenceGaps: evidenceGaps.filter(
      (gap) => !isUnexplained(gap) || !targets.some((target) => refersTo(gap.ref, target)),
    ),
    ...(stillStarting.length > 0 && { starting: stillStarting }),
  };
}

function describeOutcome({ status, failure, finding }: InvestigationResult): string[] {
  const notes: string[] = [];
  if (status === 'no_progress' || status === 'interrupted')
    notes.push(`The LLM investigation stopped ${describeLimit(status)}.`);
  if (status === 'step_limit') notes.push('The LLM investigation reached its step limit.');
  if (status === 'time_limit') notes.push('The LLM investigation reached its time limit.');
  if (status === 'size_limit') notes.push('The LLM investigation reached its limit on the size of evidence.');
  if (status === 'budget_limit') notes.push('The LLM investigation reached the limit of its budget.');
  if (failure !== undefined && finding) notes.push(`The LLM could not correct its answer: ${failure}`);
  else if (status === 'unavailable')
    notes.push(
      `No model was available, so the result is rule-based. Mendgate keeps trying, and the review will appear on the incident. The error was: ${failure}`,
    );
  else if (failure !== undefined) notes.push(`The LLM investigation failed, so the result is rule-based: ${failure}`);
  else if (finding === null) notes.push('The LLM investigation found no cause, so the result is rule-based.');
  return notes;
}
