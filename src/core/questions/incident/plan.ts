import type { FindingRecord, Incident } from '../../../contracts/incidents/incident.ts';
import { hasEnded } from '../../../contracts/incidents/lifecycle.ts';
import type { QuestionOrigin, QuestionPlan } from '../../../contracts/llm/question.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { openResource } from '../../incidents/collect/readers.ts';
import { findRequestObstacle, loadControlRecords } from '../../incidents/controls/list.ts';
import { addCitations } from '../../incidents/proposals/citations.ts';
import { openRemediation } from '../../incidents/proposals/open-remediation.ts';
import { buildRequestedStart } from '../../incidents/proposals/requested.ts';
import { draftFindingProposal, type FindingPorts } from '../../incidents/proposals/sources/finding.ts';
import {
  buildIncidentVeto,
  combine,
  fromStep,
  type Origin,
  requireIncident,
  type Transition,
  withChanges,
} from '../../incidents/transitions.ts';
import type { StepInput } from '../../incidents/workflow-state.ts';
import { listNamedObjects, openLazily, readTargets } from '../../llm/fixes/read-targets.ts';
import { loadSubject, openClients } from '../../llm/investigation/reads/open.ts';
import { loadInvestigation } from '../../llm/investigation/store.ts';
import { sanitizeReply, validateFinding } from '../../llm/investigation/validate.ts';
import { filterPlannable } from '../../planning/suggestions.ts';
import { findForeignTarget } from '../../platform/access/tenancy/plans.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { commit } from '../../platform/store/commit.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import { createItem, type Stored, schemas, updateItem } from '../../platform/store/schemas.ts';
import { listQuestionAuthors, loadAsker } from '../asker.ts';
import { isFixOverdue, listOrigins, loadQuestion, queueQuestion } from '../store.ts';

type PlanPorts = FindingPorts & Pick<Ports, 'clock' | 'inventory' | 'evidence'>;
type Input = StepInput & { question: string };
type Draft = { proposal: Proposal; finding: FindingRecord };
type Refusal = { refused: string };

/**
 * Opens a remediation for the fix that an answer proposes, or records why not. The fix comes from a model, so it is
 * validated against evidence that this step collects, and against the asker's current rights.
 */
export async function planAnswer(ports: PlanPorts, input: Input): Promise<void> {
  const { store } = ports;
  const { tenant, incident, now } = input;
  const asked = (await loadQuestion(store, input)).origin?.value;
  if (asked === undefined || asked.isUnconfirmed || asked.plan !== undefined) return;
  const draft = await draftPlan(ports, input, asked);
  await commit(store, { tenant, incident }, async () => {
    const { origin } = await loadQuestion(store, input);
    if (origin === undefined || origin.value.plan !== undefined) return { output: null };
    const stored = await requireIncident(store, input);
    const record = (plan: QuestionPlan) => updateItem(schemas.questionOrigin, origin, { ...origin.value, plan });
    const refuse = (reason: string) => ({
      output: null,
      writes: [
        record({ status: 'refused', message: sanitizeReply(`The proposed fix was not planned: ${reason}`) }),
        queueQuestion(input, 'refused', now),
      ],
    });
    if ('refused' in draft) return refuse(draft.refused);
    if (hasEnded(stored.value.status)) return refuse('the incident has ended. Reopen it, then ask again.');
    const obstacle = findRequestObstacle(await loadControlRecords(store, stored.value), asked.replacePlan === true);
    if (obstacle !== undefined) return refuse(obstacle);
    const { remediation, plan } = draft.proposal;
    const message = `Proposed for approval: ${plan.title}`;
    const opening = await buildOpening(store, stored, draft, input, asked);
    return { output: null, ...combine(opening, { writes: [record({ status: 'proposed', message, remediation })] }) };
  });
}

async function draftPlan(ports: PlanPorts, input: Input, asked: QuestionOrigin): Promise<Draft | Refusal> {
  const { store } = ports;
  const { tenant, question, now } = input;
  // The LLM worker could otherwise attach a fix to any earlier question.
  if (isFixOverdue(asked, now)) return { refused: 'the question is too old. Ask again.' };
  const { value } = await requireIncident(store, input);
  const asker = await loadAsker(store, value, asked, now);
  if (asker === undefined) return { refused: `${asked.by} is no longer signed in with access to this incident.` };
  if (asker.limit !== undefined) return { refused: `${asker.limit}.` };
  const result = await loadInvestigation(store, tenant, value.id, question);
  if (result === undefined) return { refused: 'the answer has been deleted.' };

  const incident = { ...value, askedBy: listQuestionAuthors(await listOrigins(store, input), asked) };
  const reader = await openResource(ports, incident, { session: incident.id, at: now });
  const { namespace } = incident;
  const clusterState = await reader.collect(namespace === undefined ? {} : { namespace });
  const subject = await readTargets(
    await loadSubject(ports, incident, clusterState, asker.user),
    listNamedObjects(result.finding),
    openLazily(() => openClients(ports, incident, clusterState, asker.user)),
  );
  const { accepted: fix, problems } = validateFinding(result.finding, result.observations, subject);
  const actions = filterPlannable(fix?.action ? [fix.action] : []);
  if (fix === undefined || actions.length === 0) return { refused: problems.join(' ') || 'it has no action.' };

  const remediation = deriveId(incident.id, question, 'remediation');
  // It has no rank, because it is not part of the incident's diagnosis.
  const finding = {
    id: deriveId(remediation, 'finding'),
    rank: 0,
    analysis: fix.analysis,
    actions,
    affected: fix.affected,
  };
  const cluster = await reader.readLive([finding]);
  const { guardrails } = subject;
  const draft = await draftFindingProposal(ports, {
    incident,
    remediation,
    finding,
    cluster,
    guardrails,
    now,
    isSimulated: reader.isSimulated,
  });
  if ('refused' in draft) return draft;
  const foreign = await findForeignTarget(store, draft.proposal);
  return foreign === undefined
    ? { proposal: await addCitations(store, draft.proposal), finding }
    : { refused: `${foreign} is outside the project.` };
}

async function buildOpening(
  store: Store,
  stored: Stored<Incident>,
  { proposal, finding }: Draft,
  { tenant, incident: id, execution, question, now }: Input,
  { by }: QuestionOrigin,
): Promise<Transition> {
  const origin: Origin = fromStep('plan-remediation', now);
  const askedBy = [...new Set([...(stored.value.askedBy ?? []), ...(proposal.askedBy ?? [])])];
  const reason = `${by} asked for a fix: ${finding.analysis.cause.title}`;
  const request = { remediation: proposal.remediation, execution, by, reason, input: { llm: {} } };
  const description = { problem: finding.analysis, detail: { question, askedBy } };
  return combine(
    await buildRequestedStart(store, withChanges(stored, { askedBy }), request, origin),
    // The user has asked for this plan in place of the others.
    { writes: await buildIncidentVeto(store, stored.value, origin) },
    { writes: [createItem(schemas.finding, keys.finding(tenant, id, finding.id), finding)] },
    openRemediation(origin, { type: 'finding', finding: finding.id }, { ...proposal, askedBy }, description),
  );
}
