import type { Guardrails } from '../../contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import { getOrigin, type Precondition, type Target } from '../../contracts/remediation/plan.ts';
import type { Remediation } from '../../contracts/remediation/remediation.ts';
import { deriveApprovalId } from '../approvals/requests.ts';
import { collectClusterState } from '../diagnosis/engine/collect/collect.ts';
import { diagnose } from '../diagnosis/engine/diagnose.ts';
import { revalidatePrecondition } from '../diagnosis/engine/revalidate.ts';
import { addCitations } from '../incidents/citations.ts';
import {
  buildRemediationUpdate,
  loadRemediationContext,
  type RemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import { type DraftResult, draftProposal, fetchPlanningObjects } from '../planning/proposal.ts';
import { filterExecutable, suggestRemediations } from '../planning/suggestions.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { deriveId } from '../store/hash.ts';
import { keys } from '../store/keys.ts';
import { loadItem, requireItem } from '../store/read.ts';
import { createItem, schemas, updateItem } from '../store/schemas.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

/**
 * Creates a new plan from the current cluster state after the preconditions changed or a user selected an alternative.
 * Only the former counts toward the attempt limit.
 */
export const replan = defineStep({
  id: 'replan',
  name: 'Replan',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const initial = await loadRemediationContext(store, input);
    const proposed = initial.proposal.value;
    const approvalRequest = await loadItem(
      store,
      schemas.approvalRequest,
      keys.approvalRequest(tenant, incident, deriveApprovalId(proposed.id)),
    );
    const action = approvalRequest?.value.selectedAlternative?.action;
    const chosen = action === undefined ? undefined : { previousAlternative: proposed.alternative, action };
    const attempt = proposed.attempt + (chosen === undefined ? 1 : 0);
    const result = await redraft(ports, initial, { attempt, ...(chosen && { chosen }) }, now);
    return commit<{ verdict: 'planned' | 'none' }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('replan', input) },
      async () => {
        const context = await loadRemediationContext(store, input);
        if ('refused' in result) {
          const next = {
            outcome: result.resolved ? ('withdrawn' as const) : ('failed' as const),
            reason: result.refused,
          };
          return {
            output: { verdict: 'none' },
            writes: await buildRemediationUpdate(store, context, now, next),
            log: [buildSystemEntry('replan', now, 'plan_invalidated', input.remediation, { message: result.refused })],
          };
        }
        const { finding } = result;
        const proposal = await addCitations(store, result.proposal);
        const next: Partial<Remediation> = {
          attempt,
          proposal: proposal.id,
          finding: finding.id,
          status: 'planning',
          outcome: 'pending',
          reason: 'replanned',
        };
        return {
          output: { verdict: 'planned' },
          writes: [
            createItem(schemas.finding, keys.finding(tenant, incident, finding.id), finding),
            createItem(schemas.proposal, keys.proposal(tenant, incident, proposal.id), proposal),
            // The old proposal was replaced before approval was requested.
            ...(context.proposal.value.status === 'drafted'
              ? [updateItem(schemas.proposal, context.proposal, { ...context.proposal.value, status: 'invalidated' })]
              : []),
            ...(await buildRemediationUpdate(store, context, now, next)),
          ],
          log: [
            buildSystemEntry('replan', now, 'plan_created', proposal.id, {
              action: proposal.plan.action.id,
              planHash: proposal.planHash,
              attempt,
              selectedAlternative: context.proposal.value.id,
            }),
          ],
        };
      },
    );
  },
});

type PlanAttempt = Pick<Parameters<typeof draftProposal>[0], 'attempt' | 'chosen'>;
type RedraftResult =
  | { finding: FindingRecord; proposal: Extract<DraftResult, { proposal: unknown }>['proposal'] }
  | Refusal;
type Refusal = { refused: string; resolved: boolean };

async function redraft(
  ports: StepPorts<'replan'>,
  context: RemediationContext,
  next: PlanAttempt,
  now: string,
): Promise<RedraftResult> {
  const { attempt, chosen } = next;
  const { tenant, id: incident, cluster: clusterName } = context.incident.value;
  const workflow = (await ports.settings.read(tenant, 'workflow')).value;
  if (attempt > workflow.maxAttempts)
    return { refused: `reached the limit of ${workflow.maxAttempts} plans`, resolved: false };
  const guardrails = (await ports.settings.read(tenant, 'guardrails')).value;
  const settings = (await ports.settings.read(tenant, 'diagnosis')).value;
  const cluster = await ports.clusters.open(clusterName, 'reader', { session: context.proposal.value.id });
  const previousFinding = await requireItem(
    ports.store,
    schemas.finding,
    keys.finding(tenant, incident, context.remediation.value.finding),
    'finding',
  );
  const { object } = previousFinding.value.analysis;
  const scope = object.namespace === undefined ? {} : { namespace: object.namespace };
  const clusterState = await collectClusterState({ cluster, source: clusterName, at: now, scope, settings });
  const [precondition] = context.proposal.value.plan.preconditions;
  const current =
    precondition !== undefined && getOrigin(precondition) === 'llm'
      ? reuseLlmFinding(previousFinding.value, precondition, clusterState)
      : diagnoseAgain(object, precondition, clusterState, guardrails);
  if ('refused' in current) return current;
  const finding: FindingRecord = {
    ...current,
    id: deriveId(context.remediation.value.id, 'finding', attempt, ...(chosen ? [chosen.previousAlternative + 1] : [])),
  };
  const objects = await fetchPlanningObjects(cluster, finding);
  const draft = draftProposal({
    incident: context.incident.value,
    remediation: context.remediation.value.id,
    finding,
    ...next,
    objects,
    guardrails,
    demo: cluster.demo,
    now,
  });
  return 'refused' in draft ? { refused: draft.refused, resolved: false } : { finding, proposal: draft.proposal };
}

/** Keeps an LLM's finding while its precondition holds. Rules do not take over: their plan could be auto-approved. */
function reuseLlmFinding(
  finding: FindingRecord,
  precondition: Precondition,
  clusterState: ClusterStateRecord,
): FindingRecord | Refusal {
  const result = revalidatePrecondition(precondition, clusterState);
  if (result.is === 'valid') return finding;
  return result.is === 'gone' && result.state === 'healthy'
    ? { refused: `withdrawn because the problem has resolved: ${result.message}`, resolved: true }
    : { refused: `the LLM's finding can no longer be confirmed: ${result.message}`, resolved: false };
}

function diagnoseAgain(
  object: Target,
  precondition: Precondition | undefined,
  clusterState: ClusterStateRecord,
  guardrails: Guardrails,
): Omit<FindingRecord, 'id'> | Refusal {
  const scope = object.namespace === undefined ? {} : { namespace: object.namespace };
  const { diagnosis, analyses } = diagnose(clusterState, scope, (analysis) =>
    suggestRemediations(analysis, guardrails, clusterState),
  );
  const rank = analyses.findIndex(
    (analysis) => analysis.object.kind === object.kind && analysis.object.name === object.name,
  );
  const analysis = analyses[rank];
  if (analysis === undefined) {
    const gap = diagnosis.evidenceGaps[0];
    if (gap !== undefined)
      return { refused: `could not collect evidence for a new plan: ${gap.reason}`, resolved: false };
    // Revalidation distinguishes recovery from a workload that was deleted or scaled to zero.
    const revalidation = precondition && revalidatePrecondition(precondition, clusterState);
    if (revalidation?.is === 'gone' && revalidation.state === 'healthy')
      return { refused: `withdrawn because the problem has resolved: ${revalidation.message}`, resolved: true };
    const message =
      revalidation !== undefined && 'message' in revalidation
        ? revalidation.message
        : 'there are no longer any findings';
    return { refused: `no other plan for ${object.kind} ${object.name}: ${message}`, resolved: false };
  }
  return { rank: rank + 1, analysis, actions: filterExecutable(diagnosis.findings[rank]?.actions ?? []) };
}
