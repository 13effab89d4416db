import type { Guardrails } from '../../contracts/config/settings.ts';
import type { FindingRecord, Incident } from '../../contracts/incidents/incident.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { Alternative, Proposal } from '../../contracts/remediation/remediation.ts';
import type { Cluster } from '../ports.ts';
import { deriveId } from '../store/hash.ts';
import { findAction } from './actions/registry.ts';
import { buildPlan } from './build-plan.ts';
import { computePlanHash } from './plan-hash.ts';
import { proposeActions } from './suggestions.ts';

/** Fetches the live objects needed to build a plan. Stored evidence cannot be used because it is redacted. */
export async function fetchPlanningObjects(cluster: Cluster, finding: FindingRecord): Promise<KubeObject[]> {
  const { namespace } = finding.analysis.object;
  const lists = await Promise.all(
    (['Deployment', 'ReplicaSet', 'Service', 'Pod'] as const).map((kind) => cluster.list(kind, namespace)),
  );
  return lists.flat();
}

/** A drafted proposal, or the reason that none is possible. */
export type DraftResult = { proposal: Proposal } | { refused: string };

/**
 * Drafts a proposal from the first action that yields a plan, trying `chosen` first. Other viable actions become
 * alternatives.
 *
 * @returns The proposal, or the last refusal if no action yields a plan.
 */
export function draftProposal(options: {
  incident: Pick<Incident, 'id' | 'tenant' | 'cluster' | 'alertRevision'>;
  remediation: string;
  finding: FindingRecord;
  attempt: number;
  /** The action that a user selected, and the alternative number of the proposal it replaces. */
  chosen?: { previousAlternative: number; action: string };
  objects: readonly KubeObject[];
  guardrails: Guardrails;
  demo: boolean;
  now: string;
}): DraftResult {
  const { incident, remediation, finding, attempt, chosen, now } = options;
  let refused = explainNoAction(finding, options.objects, options.guardrails);
  const plans = finding.actions
    .toSorted((a, b) => Number(b.id === chosen?.action) - Number(a.id === chosen?.action))
    .flatMap((action) => {
      const result = buildPlan({
        analysis: finding.analysis,
        action,
        objects: options.objects,
        guardrails: options.guardrails,
        demo: options.demo,
      });
      if ('plan' in result) return [result.plan];
      refused = result.refused;
      return [];
    });
  const [plan, ...alternatives] = plans;
  if (plan === undefined) return { refused };
  const alternative = chosen === undefined ? 0 : chosen.previousAlternative + 1;
  const proposal: Proposal = {
    id: deriveId(remediation, attempt, alternative),
    remediation,
    incident: incident.id,
    tenant: incident.tenant,
    attempt,
    alternative,
    cluster: incident.cluster,
    plan,
    planHash: computePlanHash(plan),
    ...(alternatives.length > 0 && { alternatives: alternatives.map(toAlternative) }),
    demo: options.demo,
    status: 'drafted',
    createdAt: now,
    ...(incident.alertRevision !== undefined && { alertRevision: incident.alertRevision }),
  };
  return { proposal };
}

/** Explains why a finding has no executable action. */
function explainNoAction({ analysis }: FindingRecord, objects: readonly KubeObject[], guardrails: Guardrails): string {
  const { kind, namespace, name } = analysis.object;
  const candidates = proposeActions(analysis, guardrails);
  if (candidates.length === 0) return `no executable action is available for ${analysis.cause.id}`;
  for (const { id, params } of candidates) {
    const result = findAction(id)?.computeChanges(params, analysis.object, objects);
    if (result !== undefined && 'refused' in result) return result.refused;
  }
  return `${kind} ${namespace ?? ''}/${name} must be fixed manually`;
}

const toAlternative = ({ action, title, solution, confidence }: Plan): Alternative => ({
  action,
  title,
  solution,
  confidence,
});
