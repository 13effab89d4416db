import * as z from 'zod';
import { Json } from '../../contracts/common/json.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { getOrigin } from '../../contracts/remediation/plan.ts';
import { formatRefusal } from '../../views/incidents/status-reason.ts';
import { hasLlm, InvestigationState, type LlmHandover } from '../incidents/llm-state.ts';
import { queueRemediation } from '../incidents/planned-incident.ts';
import { addCitations } from '../incidents/proposals/citations.ts';
import { type Draft, draftProposals, formatObject, listRefusals } from '../incidents/proposals/drafts.ts';
import { openRemediation, refuseRemediation } from '../incidents/proposals/open-remediation.ts';
import { planRunbook, RunbookRequest } from '../incidents/proposals/plan-runbook.ts';
import { selectRelevantFindings } from '../incidents/relevant-findings.ts';
import { hasStaleEvidence } from '../incidents/status.ts';
import {
  buildEntry,
  buildNextInvestigation,
  combine,
  fromStep,
  requireInvestigatedIncident,
  type Transition,
} from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { findRecommended } from '../planning/opinions.ts';
import { isRecordOf } from '../planning/select-findings.ts';
import type { Store } from '../platform/ports/storage.ts';
import { type ChangeSet, commit, readReceipt } from '../platform/store/commit.ts';
import { queueFollowUp } from '../platform/store/outbox.ts';
import { type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { planAnswer } from '../questions/incident/plan.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

/** `none`: the incident is escalated. `stale`: an alert has joined. `done`: this execution has no remediation to start. */
type Output = { branch: 'planned' | 'none' | 'stale' | 'done' };

const State = InvestigationState.extend({ runbook: RunbookRequest.optional() });
const Input = z.strictObject({ ...StepInput.shape, state: State.default({}) });
type Input = z.infer<typeof Input>;

/**
 * Starts a remediation for a requested or matching runbook, or else for the fix that an LLM recommends, or else for each
 * finding that is relevant to the alert. If the LLM's fix is refused, that is the next message of its conversation.
 */
export const planRemediation = defineStep({
  id: 'plan-remediation',
  name: 'Plan remediation',
  input: Input,
  async run(ports, input): Promise<Output> {
    const { tenant, incident } = input;
    const { store } = ports;
    const receipt = getStepIdempotencyKey('plan-remediation', input);
    const start = { tenant, incident, receipt: `${receipt}#start` };
    // A remediation that has started changes the incident, so a retry must not plan again.
    const output = (await readReceipt<Output>(store, start)) ?? (await plan(ports, input, receipt));
    return output.branch === 'planned' ? commit(store, start, () => buildStart(store, input)) : output;
  },
});

async function plan(ports: StepPorts<'plan-remediation'>, input: Input, receipt: string): Promise<Output> {
  const { tenant, incident, now, state } = input;
  const { question, review, runbook, followUp, failure } = state;
  const { store } = ports;
  if (question !== undefined) await planAnswer(ports, { ...input, question });
  // A review that calls for another plan has started an investigation.
  if (question !== undefined || review) return { branch: 'done' };

  if (!followUp && (await planRunbook(ports, input, `${receipt}#runbook`, runbook))) return { branch: 'planned' };
  if (runbook || failure) return { branch: 'none' };

  const initial = (await requireInvestigatedIncident(store, input)).value;
  if (initial.health !== 'unhealthy') return { branch: 'none' };
  const drafts = await draftProposals(ports, input, initial);
  return commit<Output>(store, { tenant, incident, receipt }, async () => {
    const stored = await requireInvestigatedIncident(store, input);
    // Investigate alerts that joined since the diagnosis before requesting approval.
    if (hasStaleEvidence(stored.value, now)) return { output: { branch: 'stale' } };
    const correction = await buildCorrection(store, stored, drafts, input);
    return correction ? { output: { branch: 'done' }, ...correction } : openRemediations(store, stored, drafts, now);
  });
}

/** Queues one independent workflow execution per remediation. If the model was not needed, its triage follows the plans. */
async function buildStart(store: Store, input: Input): Promise<ChangeSet<Output>> {
  const { tenant, incident, now, state } = input;
  const llm = {} satisfies LlmHandover;
  const record = (await requireInvestigatedIncident(store, input)).value;
  const started = record.remediations;
  return {
    output: { branch: 'planned' },
    writes: [
      ...started.map((remediation) => queueRemediation(record, remediation, now, hasLlm(state) ? { llm } : {})),
      ...(state.conversation?.result?.status === 'unneeded'
        ? [queueFollowUp('summarize', { tenant, incident, at: now }, input.execution)]
        : []),
    ],
    log: [buildEntry(fromStep('plan-remediation', now), 'remediations_started', incident, { started })],
  };
}

/** Starts the investigation in which the model may correct its fix, if that was refused and is not a correction itself. */
async function buildCorrection(
  store: Store,
  stored: Stored<Incident>,
  drafts: readonly Draft[],
  { now, state: { conversation, correction, followUp } }: Input,
): Promise<Transition | undefined> {
  const { diagnosis, bandOverride, investigation } = stored.value;
  const answer = conversation?.result?.answer;
  const recommended = findRecommended(diagnosis?.findings ?? []);
  const refusals = listRefusals(drafts.filter(({ finding }) => recommended && isRecordOf(finding, recommended)));
  if (answer === undefined || correction || refusals.length === 0) return undefined;
  const input = { correction: { answer, refusals }, ...(followUp && { followUp: Json.parse(followUp) }) };
  const restart = { reason: "the LLM's plan was refused", input, bandOverride, isForGroup: investigation?.isForGroup };
  return buildNextInvestigation(store, stored, restart, fromStep('plan-remediation', now));
}

async function openRemediations(
  store: Store,
  stored: Stored<Incident>,
  all: readonly Draft[],
  now: Input['now'],
): Promise<ChangeSet<Output>> {
  const { tenant, id: incident } = stored.value;
  // A recorded refusal keeps an incident from ending as recovered, which a misled model must not be able to cause.
  const hasPlan = all.some(({ draft }) => 'proposal' in draft);
  const drafts = all.filter((item) => !(hasPlan && isLlmDraft(item) && 'refused' in item.draft));
  const hasSeveralObjects = new Set(drafts.map(({ finding }) => formatObject(finding))).size > 1;
  const origin = fromStep('plan-remediation', now);
  const changes: Partial<Transition>[] = [];
  const opened: string[] = [];
  const refusals: { object?: string; refusal: string }[] = [];
  for (const { finding, remediation, draft } of drafts) {
    const planSource = { type: 'finding', finding: finding.id } as const;
    if ('refused' in draft) {
      const object = formatObject(finding);
      const reason = `${object}: ${draft.refused}`;
      refusals.push({ ...(hasSeveralObjects && { object }), refusal: draft.refused });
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
  const missing: StatusReason = refusals.length > 0 ? { type: 'plans_refused', refusals } : explainNoFix(stored.value);
  const detail = { refusals: refusals.map(formatRefusal) };
  if (!planned) changes.push({ log: [buildEntry(origin, 'plan_invalidated', incident, detail)] });
  const reasons = planned ? stored.value.reasons : [missing];
  const next = { ...stored.value, reasons, remediations: opened, updatedAt: now };
  changes.push({ writes: [updateItem(schemas.incident, stored, next)] });
  return { output: { branch: planned ? 'planned' : 'none' }, ...combine(...changes) };
}

function explainNoFix(incident: Incident): StatusReason {
  const findings = selectRelevantFindings(incident);
  const opposed = findings.flatMap(({ actions }) => actions).find(({ opinion }) => opinion?.verdict === 'opposed');
  if (opposed)
    return { type: 'llm_objects', fix: opposed.message ?? opposed.id, objection: opposed.opinion?.reason ?? '' };
  const own = findings.find(({ origin }) => origin === 'llm');
  if (own === undefined) return { type: 'findings_unrelated' };
  const hasFixOnRequest = own.actions.some(({ onRequest }) => onRequest) || undefined;
  return { type: 'llm_has_no_plan', cause: own.cause.title, hasFixOnRequest };
}

const isLlmDraft = ({ finding }: Draft): boolean => getOrigin(finding.analysis) === 'llm';
