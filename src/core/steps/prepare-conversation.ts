import pMap from 'p-map';
import * as z from 'zod';
import type { LlmSettings } from '../../contracts/config/llm.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { type ConversationState, canInvestigate, InvestigationState } from '../incidents/llm-state.ts';
import { wouldNeedApproval } from '../incidents/proposals/decide.ts';
import { type Draft, draftProposals, listRefusals } from '../incidents/proposals/drafts.ts';
import { draftRunbook } from '../incidents/proposals/plan-runbook.ts';
import { hasExecutableFix } from '../incidents/relevant-findings.ts';
import { requireInvestigatedIncident } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { attachDeployers } from '../planning/deployers/attach.ts';
import { defineStep, type StepPorts } from './step.ts';

const Input = z.strictObject({ ...StepInput.shape, state: InvestigationState.default({}) });
type Input = z.infer<typeof Input>;

/** Decides whether the model is needed, by drafting the plans that the incident would get without it. It stores no plan. */
export const prepareConversation = defineStep({
  id: 'prepare-conversation',
  name: 'Prepare conversation',
  input: Input,
  async run(ports, input): Promise<ConversationState> {
    const { followUp, correction } = input.state;
    const incident = (await requireInvestigatedIncident(ports.store, input)).value;
    if (!ports.models.isAvailableFor(incident)) return { status: 'off' };
    const settings = (await ports.settings.read(input.tenant, 'llm')).value;
    if (!canInvestigate(incident, settings)) return { status: 'unneeded' };
    if (correction) return { status: 'needed', refusals: correction.refusals };
    // The matching runbooks have had their turn before a follow-up.
    if (!followUp && (await draftRunbook(ports, input, incident)).proposal) return { status: 'unneeded' };
    if (!hasExecutableFix(incident)) return { status: 'needed' };
    const drafts = await draftProposals(ports, input, incident, { isPreview: true });
    const isNeeded = await needsDecision(ports, input, incident, drafts, settings);
    return isNeeded ? { status: 'needed', refusals: listRefusals(drafts) } : { status: 'unneeded' };
  },
});

/** Whether the rules have no complete plan or, unless the model only advises, one that needs approval. */
async function needsDecision(
  ports: StepPorts<'prepare-conversation'>,
  { now, state }: Input,
  incident: Incident,
  drafts: readonly Draft[],
  { agent }: LlmSettings,
): Promise<boolean> {
  const complete = drafts.flatMap(({ draft }) =>
    'proposal' in draft && !draft.proposal.plan.inputs ? draft.proposal : [],
  );
  if (complete.length === 0) return true;
  // A fix that has worked, and that a deployment has only taken back, needs no second opinion.
  const isRepeat = ({ finding }: Draft) => finding.analysis.suspects?.[0]?.undidFix !== undefined;
  if (agent.role === 'advise' || (!state.followUp && drafts.every(isRepeat))) return false;
  const needsApproval = (proposal: Proposal) => wouldNeedApproval(ports, incident, proposal, now);
  if ((await pMap(complete, needsApproval)).includes(true)) return true;
  // The edit of a source can add a warning. Finding it takes seconds, so only a plan that would run unattended waits for that.
  return (await pMap(complete, (proposal) => attachDeployers(ports, proposal).then(needsApproval))).includes(true);
}
