import { Json } from '../../../../contracts/common/json.ts';
import { getOrigin, type Plan, type SourcedCall } from '../../../../contracts/remediation/plan.ts';
import { joinSentences } from '../../../../text/text.ts';
import { buildLlmPrecondition } from '../../../diagnosis/llm-precondition.ts';
import { describeBasis } from '../../../planning/build-plan.ts';
import { estimateConfidence } from '../../../planning/confidence.ts';
import { parseRunbookActionId } from '../../../planning/runbooks/compile.ts';
import type { BuiltPlans, SelectOptions } from '../../../planning/select-plan.ts';
import type { ProposalOptions } from '../create-proposal.ts';
import { draftRunbookProposal, type RunbookPorts } from '../runbook-proposal.ts';

type Options = ProposalOptions & SelectOptions;

/** Builds the plan for an LLM's finding that names a runbook. Returns undefined for any other finding. */
export async function buildLlmRunbookPlans(ports: RunbookPorts, options: Options): Promise<BuiltPlans | undefined> {
  const {
    actions: [call],
    analysis,
  } = options.finding;
  const name = call && getOrigin(analysis) === 'llm' ? parseRunbookActionId(call.id) : undefined;
  return call === undefined || name === undefined ? undefined : planRunbook(ports, options, name, call);
}

async function planRunbook(
  ports: RunbookPorts,
  options: Options,
  name: string,
  call: SourcedCall,
): Promise<BuiltPlans> {
  const { incident, remediation, now, finding, chosen } = options;
  const { analysis } = finding;
  const refuse = (reason: string) => ({ plans: [], refusals: [reason] });
  // No human has matched this runbook to the alert, so the alert's text supplies no value.
  const variables = { alert: { labels: {} }, resource: Json.parse(call.target ?? analysis.object), causes: [] };
  const runbook = { name, reason: analysis.cause.title, given: call.params, variables };
  const inputs = chosen?.inputs && { action: call.id, inputs: chosen.inputs };
  const draft = await draftRunbookProposal(ports, {
    incident,
    remediation,
    now,
    runbook,
    givenBy: 'llm',
    chosen: inputs,
  });
  if ('refused' in draft) return refuse(draft.refused);
  const { plan: compiled, inputError } = draft.proposal;
  if (inputError !== undefined) return refuse(inputError);
  if (compiled.action.risk === 'critical')
    return refuse(`runbook ${name} has critical risk, so an LLM cannot propose it`);
  const plan: Plan = {
    ...compiled,
    ...call.stopgap,
    origin: 'llm',
    evidence: analysis.evidence.map((line, index) => ({ id: `e${index + 1}`, ...line })),
    solution: joinSentences(compiled.solution, call.reason),
    basis: `runbook ${name}, version ${compiled.runbook?.version}; ${describeBasis(analysis)}`,
    confidence: estimateConfidence({
      diagnosis: analysis.confidence,
      isMitigation: false,
      sources: ['runbook', call.source],
      hasOtherFaults: false,
    }),
    preconditions: [buildLlmPrecondition(analysis, call)],
  };
  return { plans: [plan], refusals: [] };
}
