import { toMendgateError } from '../../contracts/common/errors.ts';
import type { Json } from '../../contracts/common/json.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { DefaultConfig } from '../../contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import { type Diagnosis, splitFindings } from '../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { PolicyDecision } from '../../contracts/remediation/policy.ts';
import { createClusterState } from '../../core/evidence/state/cluster-state.ts';
import { buildPlan } from '../../core/planning/build-plan.ts';
import { addOverwrites } from '../../core/planning/deployers/overwrites.ts';
import { addDiff } from '../../core/planning/diff.ts';
import { addDeclarations, fetchPlanningState } from '../../core/planning/live-state.ts';
import { findRecommended } from '../../core/planning/opinions.ts';
import { omitRepeatedWrites } from '../../core/planning/same-writes.ts';
import { isOpposed, isRecordOf, selectFindingsToPlan } from '../../core/planning/select-findings.ts';
import { selectPlan } from '../../core/planning/select-plan.ts';
import type { Cluster } from '../../core/platform/ports/cluster.ts';
import { hashJson } from '../../core/platform/store/hash.ts';
import { evaluatePolicy } from '../../core/policy/evaluate.ts';
import { buildPolicyFacts } from '../../core/policy/facts.ts';
import { toSentence } from '../../text/text.ts';
import { describePolicy, describeReason } from '../../views/remediation/approval-reasons.ts';
import { describeInput } from '../../views/remediation/plan.ts';

/** A plan whose steps the reader runs, because there is no server. `rank` is that of its finding. */
interface OfflinePlan {
  rank: number;
  plan: Plan;
  /** The kubeconfig context that its commands name. A snapshot has none. */
  cluster: string | undefined;
  isOffline: true;
}

/** Proposed plans, and the findings for which no plan could be built. `rank` is that of the finding. */
export interface OfflinePlans {
  plans: (OfflinePlan & { policy: PolicyDecision; objections: string[] })[];
  /** The plans that Mendgate does not recommend, if they were asked for. */
  options?: OfflinePlan[];
  unplanned: { rank: number; object: string; reason: string }[];
  /** The plans that need a value from an approver. Their findings are also in `unplanned`. */
  incomplete: Plan[];
}

/** Offline planning does no dry run, so policy is evaluated as if it passed. The CLI output notes this. */
const assumedDryRun = { ok: true, rollback: { ok: true } };

/** Builds a plan for each finding and evaluates policy for it, without a triage severity. */
export async function buildOfflinePlans(options: {
  /** An exported incident has only its evidence to build on. */
  cluster: Cluster | ClusterStateRecord;
  /** The kubeconfig context of a live cluster. */
  context?: string | undefined;
  at: Instant;
  records: readonly Pick<FindingRecord, 'analysis' | 'actions' | 'onRequest'>[];
  findings: Diagnosis['findings'];
  config: DefaultConfig;
  withOptions?: boolean | undefined;
}): Promise<OfflinePlans> {
  const { cluster, at, records, findings, config } = options;
  const isSimulated = 'isSimulated' in cluster && cluster.isSimulated;
  const policyVersion = { document: 'policy', version: 0, sha256: hashJson(config.policy as Json) };
  const place = { cluster: options.context, isOffline: true } as const;
  const plans: OfflinePlans['plans'] = [];
  const unplanned: OfflinePlans['unplanned'] = [];
  const incomplete: Plan[] = [];
  const selected = selectFindingsToPlan(findings).flatMap(
    (finding) => records.find((record) => isRecordOf(record, finding)) ?? [],
  );
  const getRank = (record: (typeof records)[number]) => findings.find((item) => isRecordOf(record, item))?.rank ?? 1;
  const requested = options.withOptions
    ? records.map((record) => ({ rank: getRank(record), analysis: record.analysis, actions: record.onRequest ?? [] }))
    : [];
  const read =
    'reads' in cluster
      ? createClusterState(cluster)
      : await fetchPlanningState(cluster, [...selected, ...requested], at).catch(toMendgateError);
  const state = read instanceof Error ? read : addDeclarations(read, config.declarations, options.context);
  for (const record of selected) {
    const object = `${record.analysis.object.kind} ${record.analysis.object.name}`;
    const rank = getRank(record);
    // The diagnosis is still worth printing after a failed read.
    if (state instanceof Error) {
      unplanned.push({ rank, object, reason: state.message });
      continue;
    }
    const draft = selectPlan({ finding: record, findings, cluster: state, guardrails: config.guardrails, isSimulated });
    if ('refused' in draft) {
      unplanned.push({ rank, object, reason: draft.refused });
      continue;
    }
    const plan = addDiff(addOverwrites(draft.plan, state));
    if (plan.inputs !== undefined) {
      const needed = plan.inputs.map(describeInput).join('; ');
      unplanned.push({ rank, object, reason: `${plan.action.id} needs a value from an approver: ${needed}` });
      incomplete.push(plan);
      continue;
    }
    const facts = buildPolicyFacts({ plan, isSimulated, severity: undefined, dryRun: assumedDryRun });
    const policy = evaluatePolicy(config.policy, facts, policyVersion);
    const objections = policy.verdict === 'refuse' ? [toSentence(describeReason(policy))] : [];
    plans.push({ rank, plan, ...place, policy: describePolicy(policy), objections });
  }
  for (const finding of splitFindings(findings)) {
    const object = `${finding.object.kind} ${finding.object.name}`;
    const { rank } = findings.find(({ mergedFrom }) => mergedFrom?.includes(finding)) ?? finding;
    const objection = finding.actions.find(({ opinion }) => opinion?.verdict === 'opposed')?.opinion;
    if (plans.length === 0 && isOpposed(finding))
      unplanned.push({ rank, object, reason: `the LLM objects: ${objection?.reason}` });
    if (finding.origin === 'llm' && plans.length === 0 && findRecommended(findings) === undefined)
      unplanned.push({ rank, object, reason: `the LLM found "${finding.cause.title}", but recommends no plan` });
  }
  const result = { plans: omitRepeatedWrites(plans, ({ plan }) => plan), unplanned, incomplete };
  if (!options.withOptions || state instanceof Error) return result;
  const context = { cluster: state, guardrails: config.guardrails, findings, isSimulated };
  const built = requested.flatMap(({ rank, analysis, actions }) =>
    actions.map((action) => ({ rank, ...buildPlan({ ...context, analysis, action }) })),
  );
  return {
    ...result,
    options: built.flatMap((item) => ('plan' in item ? { rank: item.rank, plan: addDiff(item.plan), ...place } : [])),
  };
}
