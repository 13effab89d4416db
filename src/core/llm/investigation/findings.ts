import type { Diagnosis, Finding } from '../../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../../contracts/incidents/incident.ts';
import type { InvestigationResult } from '../../../contracts/llm/investigation.ts';
import { getCause } from '../../causes/registry.ts';
import { toTargetKey } from '../../model/format.ts';
import { filterPlannable } from '../../planning/suggestions.ts';
import { type AcceptedFinding, type InvestigationSubject, maxLlmConfidence, validateFindings } from './validate.ts';

/** A diagnosis that includes the validated findings of an investigation. */
export interface AppliedInvestigation {
  diagnosis: Diagnosis;
  /** The added findings, for planning. */
  findings: Omit<FindingRecord, 'id'>[];
  /** What failed, reached a limit or was rejected, for the user. */
  notes: string[];
}

/**
 * Validates an investigation's result and adds its findings to the rule-based diagnosis. They rank below every cause
 * that rules are confident about, and above the remaining findings. No rule-based finding is removed.
 */
export function applyInvestigation(result: InvestigationResult, subject: InvestigationSubject): AppliedInvestigation {
  const { diagnosis } = subject;
  const { accepted, problems } = validateFindings(result.findings, result.observations, subject);
  const notes = [...describeOutcome(result), ...problems];
  if (accepted.length === 0) return { diagnosis, findings: [], notes };

  const rules = diagnosis.findings.filter(({ origin }) => origin !== 'llm');
  const position = rules.findLastIndex((finding) => isConfidentCause(finding, maxLlmConfidence)) + 1;
  let evidenceCount = rules.flatMap(({ evidence }) => evidence).length;
  const added = accepted.map(
    ({ analysis, actions, resolution }): Omit<Finding, 'rank'> => ({
      origin: 'llm',
      object: analysis.object,
      cause: analysis.cause,
      confidence: analysis.confidence,
      evidence: analysis.evidence.map((line) => ({ id: `e${++evidenceCount}`, ...line })),
      affected: rules.find(({ object }) => toTargetKey(object) === toTargetKey(analysis.object))?.affected ?? [],
      actions,
      ...(resolution && { resolution }),
    }),
  );
  const merged = [...rules.slice(0, position), ...added, ...rules.slice(position)];
  return {
    diagnosis: { ...diagnosis, healthy: false, findings: merged.map((item, index) => ({ ...item, rank: index + 1 })) },
    findings: accepted.map(({ analysis, actions }, index) => ({
      rank: position + index + 1,
      analysis,
      actions: filterPlannable(actions),
    })),
    notes: [...notes, ...accepted.flatMap((finding) => describeDisagreement(finding, rules))],
  };
}

/** A rule-based fix is planned whatever the model concludes, so say when the model recommends something else. */
function describeDisagreement({ analysis, actions, resolution }: AcceptedFinding, rules: readonly Finding[]): string[] {
  const target = toTargetKey(analysis.object);
  const [fix] = rules
    .filter(({ object }) => toTargetKey(object) === target)
    .flatMap((rule) => rule.actions.filter(({ executable }) => executable));
  // Without a resolution, an action was rejected, which has its own note.
  if (fix === undefined || resolution === undefined || actions.some(({ id }) => id === fix.id)) return [];
  return [`The LLM did not propose the rule-based fix ${fix.id} for ${target}. Read its finding before you approve.`];
}

/** Whether rules found no cause with at least this confidence for the workload or, without one, for some finding. */
export function needsInvestigation(
  { findings }: Diagnosis,
  workload: string | undefined,
  minConfidence: number,
): boolean {
  const isExplained = (finding: Finding) => isConfidentCause(finding, minConfidence);
  if (workload === undefined) return findings.length === 0 || !findings.every(isExplained);
  return !findings
    .filter(({ object, affected }) => [object, ...affected].some(({ name }) => name === workload))
    .some(isExplained);
}

const isConfidentCause = ({ cause, confidence }: Finding, minConfidence: number): boolean =>
  confidence >= minConfidence && getCause(cause.id)?.category === undefined;

function describeOutcome({ status, failure, findings }: InvestigationResult): string[] {
  const notes: string[] = [];
  if (status === 'step_limit') notes.push('The LLM investigation reached its step limit.');
  if (status === 'time_limit') notes.push('The LLM investigation reached its time limit.');
  if (status === 'size_limit') notes.push('The LLM investigation reached its limit on the size of evidence.');
  if (failure !== undefined) notes.push(`The LLM investigation failed, so the result is rule-based: ${failure}`);
  else if (findings.length === 0) notes.push('The LLM investigation found no cause, so the result is rule-based.');
  return notes;
}
