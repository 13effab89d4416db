// The fixes of the rules, as a model sees and names them.

import { isRevertAction } from '../../../contracts/changes/revert.ts';
import { formatResource } from '../../../contracts/common/resource.ts';
import { truncateText } from '../../../contracts/common/text.ts';
import type { Finding } from '../../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../../contracts/incidents/incident.ts';
import type { Observation, ProposedStep } from '../../../contracts/llm/investigation.ts';
import { type ActionCall, describeInput, type SourcedCall, type Target } from '../../../contracts/remediation/plan.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { getClusterState } from '../../evidence/state/cluster-state.ts';
import { memoizeByObject } from '../../evidence/state/list-cache.ts';
import { buildPlan } from '../../planning/build-plan.ts';
import { isRecordOf } from '../../planning/select-findings.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { deriveId, hashJson } from '../../platform/store/hash.ts';
import { isResourceInScope } from '../investigation/reads/scope.ts';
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
const maxDiffLength = 1200;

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

/** Shows each candidate with its ID, target and diff. */
export function describeCandidates(subject: InvestigationSubject): Omit<Observation, 'id'>[] {
  const context = { cluster: getClusterState(subject.clusterState), guardrails: subject.guardrails };
  const texts = listCandidates(subject).flatMap(({ id, record: { analysis }, call, isProposed }) => {
    const built = buildPlan({ ...context, analysis, action: call });
    if ('refused' in built) return [];
    const { title, diff, inputs } = built.plan;
    const status = isProposed
      ? `proposed for ${analysis.cause.id}`
      : `not proposed, because ${built.advice ?? 'no evidence blames it'}`;
    const change = inputs ? `An approver enters: ${inputs.map(describeInput).join('; ')}` : diff.trimEnd();
    return `${id} (${status}) on ${formatResource(call.target)}: ${title}\n${truncateText(change, maxDiffLength)}`;
  });
  return texts.length === 0 ? [] : [{ type: 'context', from: 'candidate plans', text: texts.join('\n\n') }];
}

/** Returns the candidate that is the whole of a plan, if the rules propose it too. Any other plan is the model's own. */
export const findRecommendedCandidate = (
  plan: readonly ProposedStep[],
  subject: InvestigationSubject,
): Candidate | undefined =>
  listCandidates(subject).find(({ id, isProposed }) => isProposed && plan.length === 1 && plan[0]?.action === id);
