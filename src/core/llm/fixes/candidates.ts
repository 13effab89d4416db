// The fixes of the rules, as a model sees and names them.

import { isRevertAction } from '../../../contracts/changes/revert.ts';
import type { Finding } from '../../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../../contracts/incidents/incident.ts';
import type { ProposedStep } from '../../../contracts/llm/investigation.ts';
import type { ActionCall, Plan, SourcedCall, Target } from '../../../contracts/remediation/plan.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { describeInput } from '../../../views/remediation/plan.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { getClusterState } from '../../evidence/state/cluster-state.ts';
import { memoizeByObject } from '../../evidence/state/list-cache.ts';
import { buildPlan } from '../../planning/build-plan.ts';
import { hashWrites } from '../../planning/same-writes.ts';
import { isRecordOf } from '../../planning/select-findings.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { deriveId, hashJson } from '../../platform/store/hash.ts';
import { isResourceInScope } from '../investigation/reads/scope.ts';
import { joinLines } from '../investigation/render.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';

/** A fix of the rules. */
export interface Candidate {
  /** The same in every diagnosis that has this fix. */
  id: string;
  finding: Finding;
  record: Omit<FindingRecord, 'id'>;
  call: SourcedCall & { target: Target };
  /** Whether the rules would propose it. They offer the others only on request. */
  isProposed: boolean;
}

const maxCandidates = 10;
const maxDiffLength = 700;

/** Only a revert is identified by its values. Others are calculated from current usage, so their position counts. */
function getCandidateId(call: SourcedCall, target: Target, calls: readonly SourcedCall[]): string {
  const position = calls.filter(({ id }) => id === call.id).indexOf(call);
  return `fix-${deriveId(call.id, toTargetKey(target), isRevertAction(call.id) ? hashJson(call.params) : position).slice(0, 6)}`;
}

/** Lists the fixes of the rules that are in scope, in the rules' order. */
export const listCandidates = memoizeByObject(({ diagnosis, records = [], scope }: InvestigationSubject) => {
  const all = diagnosis.findings.flatMap((finding): Candidate[] => {
    const record = records.findLast((item) => isRecordOf(item, finding));
    if (record === undefined || !isResourceInScope(scope, finding.object)) return [];
    return [...record.actions, ...(record.onRequest ?? [])].map((call, _, calls) => {
      const { target = finding.object } = call;
      const isProposed = record.actions.includes(call);
      return { id: getCandidateId(call, target, calls), finding, record, call: { ...call, target }, isProposed };
    });
  });
  return all
    .filter(({ call }) => isResourceInScope(scope, call.target))
    .sort((a, b) => Number(b.isProposed) - Number(a.isProposed))
    .filter((item, _, sorted) => item === sorted.find(({ id }) => id === item.id))
    .slice(0, maxCandidates);
});

/** Returns the candidate that is a finding's fix. */
export function findCandidate(
  fix: ActionCall,
  { object }: Finding,
  subject: InvestigationSubject,
): Candidate | undefined {
  const same = listCandidates(subject).filter(
    ({ call }) => call.id === fix.id && toTargetKey(call.target) === toTargetKey(fix.target ?? object),
  );
  // Several findings can have one fix, each with values of its own.
  return (
    same.find(({ call }) => isJsonEqual(call.params, fix.params)) ?? (isRevertAction(fix.id) ? undefined : same[0])
  );
}

/** A candidate as a model is shown it. */
interface ShownCandidate extends Candidate {
  /** No other candidate has it. */
  title: string;
  plan: Plan;
  /** Why the rules advise against it. */
  advice: string | undefined;
  /** Its own ID, and those of the candidates that make the same writes. Planning takes them for one plan. */
  ids: string[];
}

/** Lists the candidates that yield a plan, each change once. */
export const listShownCandidates = memoizeByObject((subject: InvestigationSubject): ShownCandidate[] => {
  const context = { cluster: getClusterState(subject.clusterState), guardrails: subject.guardrails };
  const built = listCandidates(subject).flatMap((candidate) => {
    const result = buildPlan({ ...context, analysis: candidate.record.analysis, action: candidate.call });
    return 'refused' in result ? [] : { ...candidate, plan: result.plan, advice: result.advice };
  });
  const distinct = [...Map.groupBy(built, ({ id, plan }) => hashWrites(plan) ?? id).values()].flatMap((group) =>
    group.slice(0, 1).map((first) => ({ ...first, ids: group.map(({ id }) => id) })),
  );
  return distinct.map((candidate) => {
    const { title } = candidate.plan;
    const position = distinct.filter(({ plan }) => plan.title === title).indexOf(candidate);
    return { ...candidate, title: position === 0 ? title : `${title} (variant ${position + 1})` };
  });
});

/** Lists the lines that show each candidate with its ID, target and changes. */
export const describeCandidates = (subject: InvestigationSubject): string[] =>
  listShownCandidates(subject).flatMap(({ id, title, record, call, plan, advice, isProposed }) => {
    const status = isProposed
      ? `proposed for ${record.analysis.cause.id}`
      : `not proposed, because ${advice ?? 'no evidence blames it'}`;
    const changes = plan.inputs
      ? [`An approver enters: ${plan.inputs.map(describeInput).join('; ')}`]
      : listChangedLines(plan.diff);
    const maxLength = isProposed ? maxDiffLength : maxDiffLength / 2;
    return [
      `${id} (${status}) on ${formatResource(call.target)}: ${title}`,
      ...(changes.length > 0 ? joinLines(changes, maxLength, maxLength / 2).split('\n') : []),
    ];
  });

/** Shortens a unified diff to one line for each object, with only what is removed and added. */
function listChangedLines(diff: string): string[] {
  const files = diff.split(/^--- /m).filter((file) => file.trim() !== '');
  return files.map((file) => {
    const [header = '', ...lines] = file.trimEnd().split('\n');
    const changed = lines.filter((line) => /^[+-]/.test(line) && !line.startsWith('+++ '));
    return `  ${header.split('\t')[0]}: ${changed.map((line) => line[0] + line.slice(1).trim()).join(' | ')}`;
  });
}

/** Returns the candidate that is the whole of a plan, if the rules propose it too. Any other plan is the model's own. */
export const findRecommendedCandidate = (
  plan: readonly ProposedStep[],
  subject: InvestigationSubject,
): Candidate | undefined =>
  listCandidates(subject).find(({ id, isProposed }) => isProposed && plan.length === 1 && plan[0]?.action === id);
