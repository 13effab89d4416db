import { listParts } from '../../../../contracts/changes/suspect.ts';
import type { AnalysisResult } from '../../../../contracts/diagnosis/diagnosis.ts';
import { Kind } from '../../../../contracts/kubernetes/core.ts';
import type { Plan, SourcedCall } from '../../../../contracts/remediation/plan.ts';
import type { ProposedAction, Submitted } from '../../../../contracts/remediation/submission.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { describeSubmitter } from '../../../../views/remediation/submission.ts';
import { findTarget, listKnown } from '../../../actions/edit.ts';
import { actions } from '../../../actions/registry.ts';
import { listSecretParams } from '../../../approvals/edits.ts';
import { diagnose } from '../../../diagnosis/diagnose.ts';
import { getClusterState } from '../../../evidence/state/cluster-state.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { checkReply, loadModelGuard } from '../../../llm/prose.ts';
import { listSettings, toConfiguration } from '../../../llm/unknown-names.ts';
import { buildPlan, createEmptyAnalysis } from '../../../planning/build-plan.ts';
import { attachDeployers } from '../../../planning/deployers/attach.ts';
import { addIntents } from '../../../planning/intent/intent.ts';
import type { Ports } from '../../../platform/ports/ports.ts';
import { openResource, type TargetReader } from '../../collect/readers.ts';
import { createProposal, type DraftResult, type ProposalOptions } from '../create-proposal.ts';
import type { RebuildOptions } from './rebuild.ts';

/** The ports that drafting a submitted plan uses. */
export type DraftPorts = Pick<
  Ports,
  'store' | 'settings' | 'inventory' | 'clusters' | 'aws' | 'evidence' | 'secrets' | 'git' | 'renderer' | 'parser'
>;

/** Builds the proposal for a submitted action from live state, within the guardrails. */
export async function draftSubmittedProposal(
  ports: DraftPorts,
  options: ProposalOptions,
  submission: Submitted,
): Promise<DraftResult> {
  const { incident, now } = options;
  const { action: id, params, target } = submission.request;
  // `findAction` would also return internal actions, which can patch any field.
  const risk = actions.find((action) => action.id === id)?.risk;
  if (risk === undefined) return { refused: `unknown action ${id}` };
  if (listSecretParams(params).length > 0)
    return { refused: 'a parameter looks like a secret, which a plan must not store: reference a Secret instead' };

  const reader = await openResource(ports, { ...incident, resource: target }, { session: incident.id, at: now });
  const analysis = await diagnoseTarget(reader, submission.request);
  if ('refused' in analysis) return analysis;
  const action: SourcedCall = { id, params, risk, source: 'submitter', target: { ...analysis.object, ...target } };
  const cluster = await reader.readLive([{ id, rank: 1, analysis, actions: [action] }]);
  const guardrails = (await ports.settings.read(incident.tenant, 'guardrails')).value;
  const findings = incident.diagnosis?.findings;
  const result = buildPlan({
    analysis,
    action,
    findings,
    cluster,
    guardrails,
    isSimulated: reader.isSimulated,
    chosenBy: 'submitter',
  });
  if ('refused' in result) return { refused: result.refused };

  const plan = attributePlan(result.plan, submission, await checkReason(ports, incident.tenant, submission, cluster));
  return {
    proposal: await attachDeployers(
      ports,
      createProposal(options, { plan, isSimulated: reader.isSimulated, submission }),
    ),
  };
}

/** Builds the submitted action again, with the values that an approver may have edited. */
export async function rebuildFromSubmission(ports: DraftPorts, options: RebuildOptions): Promise<DraftResult> {
  const { submission, plan } = options.previous;
  if (submission === undefined) return { refused: 'the submission was not stored; submit it again' };
  const request = { ...submission.request, params: plan.action.params };
  return draftSubmittedProposal(ports, options, { ...submission, request });
}

/**
 * Policy can match on the cause, so it must come from Mendgate's own diagnosis. Without a cause, the diagnosis supplies
 * only the suspected changes of the target, by which a revert is recognized.
 */
async function diagnoseTarget(
  reader: TargetReader,
  { target, cause }: ProposedAction,
): Promise<AnalysisResult | { refused: string }> {
  const undiagnosed = createEmptyAnalysis(target, { id: 'external', title: 'Not diagnosed' });
  // A node has no releases, and its diagnosis would read the whole cluster.
  if (cause === undefined && target.kind === 'Node') return undiagnosed;
  const scope = target.namespace === undefined ? {} : { namespace: target.namespace };
  const evidence = await reader.collect(scope);
  const { findings, evidenceGaps } = diagnose(evidence, scope);
  const name = formatResource(target);
  if (cause === undefined) {
    const suspects = findings
      .flatMap(({ analysis }) => addIntents(getClusterState(evidence), analysis).suspects ?? [])
      .filter((suspect) => listParts(suspect).some(({ object }) => formatResource(object) === name));
    return { ...undiagnosed, suspects };
  }
  const found = findings.map(({ analysis }) => analysis).filter(({ object }) => formatResource(object) === name);
  const match = found.find((analysis) => analysis.cause.id === cause);
  if (match) return addIntents(getClusterState(evidence), match);
  const causes = found.map((analysis) => analysis.cause.id).join(', ') || 'none';
  const [gap] = evidenceGaps;
  const caveat = gap ? `; could not read ${gap.source}` : '';
  return { refused: `the diagnosis of ${name} does not confirm ${cause} (causes found: ${causes}${caveat})` };
}

/** A submitter may be a model, so its reason is checked as a model's text is, against what planning has read. */
async function checkReason(
  { settings }: DraftPorts,
  tenant: string,
  { request: { reason, target } }: Submitted,
  cluster: ClusterState,
): Promise<string> {
  const objects = Kind.options.flatMap((kind) => listKnown(cluster, kind, target.namespace));
  const own = findTarget({ target, cluster });
  const configuration = toConfiguration([
    [...objects, ...('object' in own ? [own.object] : [])].map(listSettings),
    cluster.aws?.resources.map(({ ref, state }) => [ref, state]),
  ]);
  return String(checkReply(reason, { guard: await loadModelGuard(settings, tenant), configuration }));
}

/** Keeps the submitter's statements apart from Mendgate's evidence in the fields that every channel shows. */
function attributePlan(plan: Plan, submission: Submitted, reason: string): Plan {
  const { cause, confidence } = submission.request;
  const by = describeSubmitter(submission);
  const notes = [
    `submitted by ${by}`,
    cause === undefined ? 'Mendgate has not checked the reason' : `Mendgate's diagnosis confirms ${cause}`,
    confidence === undefined ? 'no confidence was given' : "the confidence is the submitter's own estimate",
  ];
  return {
    ...plan,
    origin: 'external',
    rootCause: `${plan.rootCause}. According to ${by}: ${reason}`,
    basis: notes.join('; '),
    confidence: confidence ?? 0,
    preconditions: cause === undefined ? [] : plan.preconditions,
  };
}
