import type { Incident } from '../../contracts/incidents/incident.ts';
import { LlmJob } from '../../contracts/llm/reasoning.ts';
import { EnhancementJob } from '../../contracts/probes/schedule.ts';
import { suggestRunbook } from '../drafting/suggest.ts';
import { getTriageBasis, needsTriage } from '../incidents/answers/triage.ts';
import { loadIncidentDetails } from '../incidents/details.ts';
import { selectRelevantFindings } from '../incidents/relevant-findings.ts';
import { requireIncident } from '../incidents/transitions.ts';
import { maySendLogs } from '../knowledge/log-documents.ts';
import { listSources } from '../llm/sources.ts';
import { requestTriage } from '../llm/triage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';
import { processEnhancement } from '../probes/services/enhancement.ts';
import { answerAboutIncident } from '../questions/incident/answer.ts';
import { answerPrivately } from '../questions/private/answer.ts';
import { processQuestion } from '../questions/process.ts';
import { defineStep, type StepPorts } from './step.ts';

type JobPorts = StepPorts<'process-llm-job'>;

/** Answers a question, triages an incident that the model does not investigate, drafts a runbook or enhances a probe report, each only once. */
export const processLlmJob = defineStep({
  id: 'process-llm-job',
  name: 'Process LLM job',
  input: LlmJob.or(EnhancementJob),
  async run(ports, job) {
    if (job.kind === 'probe-report') await processEnhancement(ports, job);
    else if (job.kind === 'question') await processQuestion(ports, job, answerAboutIncident);
    else if (job.kind === 'private-question')
      await processQuestion(ports, { ...job, incident: job.thread }, answerPrivately);
    else {
      const incident = (await requireIncident(ports.store, job)).value;
      if (job.kind === 'summary' && ports.llm.models !== undefined) await storeTriage(ports, incident);
      await suggestRunbook(ports, incident);
    }
    return null;
  },
});

async function storeTriage(ports: JobPorts, incident: Incident): Promise<void> {
  const { store } = ports;
  const key = keys.llmTriage(incident.tenant, incident.id);
  const stored = await loadItem(store, schemas.llmTriage, key);
  const basis = getTriageBasis(incident);
  // A repeated job must not pay for a second answer about the same findings.
  if (stored?.value.basis === basis) return;
  const details = await loadIncidentDetails(store, incident);
  if (!needsTriage(details)) return;
  const sendLogs = await maySendLogs(ports.settings, incident.tenant);
  const sources = listSources(details, selectRelevantFindings(incident), details.reasoning?.citations ?? [], sendLogs);
  const result = await requestTriage(ports, incident, sources);
  // Ignore a conflict: a concurrent attempt has stored its result.
  await store.write([upsertItem(schemas.llmTriage, key, stored, { basis, ...result })]);
}
