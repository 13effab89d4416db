import pMap from 'p-map';
import * as z from 'zod';
import { truncateText } from '../../contracts/common/text.ts';
import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord, Incident } from '../../contracts/incidents/incident.ts';
import { getOrigin } from '../../contracts/remediation/plan.ts';
import { openTarget } from '../incidents/collect/readers.ts';
import { canInvestigate, type Feedback, hasLlm, InvestigationState } from '../incidents/llm-state.ts';
import { addCitations } from '../incidents/proposals/citations.ts';
import type { DraftResult } from '../incidents/proposals/create-proposal.ts';
import { wouldNeedApproval } from '../incidents/proposals/decide.ts';
import { openRemediation, refuseRemediation } from '../incidents/proposals/open-remediation.ts';
import { draftFindingProposal, listAlternatives } from '../incidents/proposals/sources/finding.ts';
import { selectOwnFindings } from '../incidents/related.ts';
import { selectRelevantFindings } from '../incidents/relevant-findings.ts';
import { hasStaleEvidence } from '../incidents/status.ts';
import {
  buildEntry,
  combine,
  fromStep,
  requireInvestigatedIncident,
  type Transition,
} from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { findRecommended } from '../planning/opinions.ts';
import { omitRepeatedWrites } from '../planning/same-writes.ts';
import { isRecordOf, selectFindingsToPlan } from '../planning/select-findings.ts';
import { commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { loadItems } from '../platform/store/read.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

/** More findings than this indicate a cluster-wide problem, which is escalated. */
const maxRemediations = 10;

/** `ask_llm`: the model has yet to decide, or to hear why its fix was refused. */
type Output = { branch: 'planned' | 'none' | 'stale' } | { branch: 'ask_llm'; feedback: Feedback };

const Input = z.strictObject({ ...StepInput.shape, state: InvestigationState.default({}) });
type Input = z.infer<typeof Input>;

interface Draft {
  finding: FindingRecord;
  remediation: string;
  draft: DraftResult;
}

/** Opens a remediation for the fix that an LLM recommends or, without one, for each finding that is relevant to the alert. */
export const planRemediation = defineStep({
  id: 'plan-remediation',
  name: 'Plan remediation',
  input: Input,
  async run(ports, input): Promise<Output> {
    const { tenant, incident, now, state } = input;
    const { store } = ports;
    const initial = (await requireInvestigatedIncident(store, input)).value;
    const all = await draftProposals(ports, input, initial);
    const feedback = hasLlm(state) ? await buildFeedback(ports, input, initial, all) : undefined;
    if (feedback !== undefined) return { branch: 'ask_llm', feedback };
    // A recorded refusal keeps an incident from ending as recovered, which a misled model must not be able to cause.
    const hasPlan = all.some(({ draft }) => 'proposal' in draft);
    const drafts = all.filter((item) => !(hasPlan && isLlmDraft(item) && 'refused' in item.draft));
    const hasSeveralObjects = new Set(drafts.map(({ finding }) => formatObject(finding))).size > 1;
    return commit<Output>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('plan-remediation', input) },
      async () => {
        const storedIncident = await requireInvestigatedIncident(store, input);
        // Investigate alerts that joined since the diagnosis before requesting approval.
        if (hasStaleEvidence(storedIncident.value, now)) return { output: { branch: 'stale' } };
        const origin = fromStep('plan-remediation', now);
        const changes: Partial<Transition>[] = [];
        const opened: string[] = [];
        const refusals: string[] = [];
        for (const { finding, remediation, draft } of drafts) {
          const planSource = { type: 'finding', finding: finding.id } as const;
          if ('refused' in draft) {
            const object = formatObject(finding);
            const reason = `${object}: ${draft.refused}`;
            refusals.push(hasSeveralObjects ? reason : draft.refused);
            changes.push(
              refuseRemediation(origin, { id: remediation, incident, tenant, source: planSource, reason }, object),
            );
          } else {
            opened.push(remediation);
            const proposal = await addCitations(store, draft.proposal);
            changes.push(openRemediation(origin, planSource, proposal, { problem: finding.analysis }));
          }
        }
        const planned = opened.length > 0;
        const reason = planned
          ? storedIncident.value.reason
          : `no plan: ${[...new Set(refusals)].join('; ') || describeNoFix(storedIncident.value)}`;
        if (!planned) changes.push({ log: [buildEntry(origin, 'plan_invalidated', incident, { refusals })] });
        const next = { ...storedIncident.value, reason, remediations: opened, updatedAt: now };
        changes.push({ writes: [updateItem(schemas.incident, storedIncident, next)] });
        return { output: { branch: planned ? 'planned' : 'none' }, ...combine(...changes) };
      },
    );
  },
});

function describeNoFix(incident: Incident): string {
  const findings = selectRelevantFindings(incident);
  const opposed = findings.flatMap(({ actions }) => actions).find(({ opinion }) => opinion?.verdict === 'opposed');
  if (opposed) return `the LLM objects to "${opposed.message ?? opposed.id}": ${opposed.opinion?.reason}`;
  const own = findings.find(({ origin }) => origin === 'llm');
  if (own === undefined) return 'the findings do not explain this alert';
  const fix = own.actions.some(({ onRequest }) => onRequest)
    ? 'its fix is planned only on request'
    : 'has no fix that Mendgate can run';
  return `the LLM found "${own.cause.title}", but ${fix}`;
}

const formatObject = ({ analysis: { object } }: FindingRecord): string => `${object.kind}/${object.name}`;

const isLlmDraft = ({ finding }: Draft): boolean => getOrigin(finding.analysis) === 'llm';

const getPlan = ({ draft }: Draft) => ('proposal' in draft ? draft.proposal.plan : undefined);

/** Drafts a proposal for each finding to plan for. If the fix that an LLM recommends gets none, the rules' are tried. */
async function draftProposals(
  ports: StepPorts<'plan-remediation'>,
  input: Input,
  incident: Incident,
): Promise<Draft[]> {
  const { tenant, now, state } = input;
  const guardrails = (await ports.settings.read(tenant, 'guardrails')).value;
  const reader = await openTarget(ports, incident, { session: incident.id, at: now });
  const stored = await loadItems(
    ports.store,
    schemas.finding,
    incidentPartition(tenant, incident.id),
    prefixes.finding,
  );
  const findRecord = (finding: Finding) => stored.findLast(({ value }) => isRecordOf(value, finding))?.value;
  const drafts = new Map<FindingRecord | undefined, Draft>();
  const isRefused = (finding: Finding) => {
    const draft = drafts.get(findRecord(finding))?.draft;
    return draft !== undefined && 'refused' in draft;
  };
  const common = { incident, guardrails, now, isSimulated: reader.isSimulated, attempt: state.followUp?.attempt ?? 1 };
  const { maxAttempts } = (await ports.settings.read(tenant, 'workflow')).value;
  const relevant = await selectOwnFindings(ports.store, incident, selectRelevantFindings(incident));
  const recommended = findRecommended(relevant);
  for (;;) {
    const findings = selectFindingsToPlan(relevant, isRefused);
    // Escalate once instead of flooding approvers with requests.
    if (findings.length > maxRemediations) return [];
    const selected = findings.flatMap((finding) => findRecord(finding) ?? []);
    const pending = selected.filter((finding) => !drafts.has(finding));
    if (pending.length === 0) return omitRepeatedWrites([...drafts.values()], getPlan);
    // The approver gets one request, with the fixes of the other findings as alternatives.
    const others = (findings[0] === recommended && drafts.size === 0 ? relevant : [])
      .filter((finding) => finding !== recommended)
      .flatMap((finding) => findRecord(finding) ?? [])
      .filter(({ actions }) => actions.length > 0)
      .slice(0, maxRemediations);
    const cluster = await reader.readLive([...pending, ...others]);
    const drafted = await pMap(pending, async (finding) => {
      // An unchanged finding can have the record of an earlier investigation.
      const remediation = deriveId(incident.id, input.execution, 'remediation', finding.id);
      if (common.attempt > maxAttempts)
        return { finding, remediation, draft: { refused: `reached the limit of ${maxAttempts} plans` } };
      const options = { ...common, remediation, finding, cluster, isFollowUp: state.followUp !== undefined };
      const alternatives = await pMap(others, (other) => listAlternatives(ports, { ...options, finding: other }));
      return { finding, remediation, draft: await draftFindingProposal(ports, options, alternatives.flat()) };
    });
    for (const item of drafted) drafts.set(item.finding, item);
  }
}

/** Decides whether the model is asked: for its decision or, once, to correct a fix that planning has refused. */
async function buildFeedback(
  ports: StepPorts<'plan-remediation'>,
  { tenant, now, state: { evidence, followUp, llmFeedback, llmInvestigation } }: Input,
  incident: Incident,
  drafts: readonly Draft[],
): Promise<Feedback | undefined> {
  const settings = (await ports.settings.read(tenant, 'llm')).value;
  if (!canInvestigate(incident, settings)) return undefined;
  const listRefusals = (items: readonly Draft[]) =>
    items.flatMap(({ finding, draft }) =>
      'refused' in draft ? truncateText(`${formatObject(finding)}: ${draft.refused}`, 1000) : [],
    );
  const clusterState = evidence?.result?.clusterState;
  const next = { round: (llmFeedback?.round ?? 0) + 1, ...(clusterState !== undefined && { clusterState }) };
  if (llmFeedback || llmInvestigation) {
    const recommended = findRecommended(incident.diagnosis?.findings ?? []);
    const refusals = listRefusals(drafts.filter(({ finding }) => recommended && isRecordOf(finding, recommended)));
    return refusals.length === 0 || llmFeedback?.isCorrection ? undefined : { ...next, refusals, isCorrection: true };
  }
  const complete = drafts.flatMap(({ draft }) =>
    'proposal' in draft && !draft.proposal.plan.inputs ? draft.proposal : [],
  );
  // A fix that has worked, and that a deployment has only taken back, needs no second opinion.
  const isRepeat = ({ finding }: Draft) => finding.analysis.suspects?.[0]?.undidFix !== undefined;
  if (!followUp && complete.length > 0 && drafts.every(isRepeat)) return undefined;
  const approvals = await pMap(complete, (proposal) => wouldNeedApproval(ports, incident, proposal, now));
  const isWanted = complete.length === 0 || (settings.agent.role === 'decide' && approvals.includes(true));
  return isWanted ? { ...next, refusals: listRefusals(drafts), isCorrection: false } : undefined;
}
