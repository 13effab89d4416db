import type { IncidentDetails } from '../../contracts/api/incidents.ts';
import { LlmJob } from '../../contracts/llm/reasoning.ts';
import { EnhancementJob } from '../../contracts/probes/schedule.ts';
import { suggestRunbook } from '../drafting/suggest.ts';
import { loadIncidentDetails } from '../incidents/details.ts';
import { processQuestion } from '../incidents/questions/answer.ts';
import { selectRelevantFindings } from '../incidents/relevant-findings.ts';
import { requireIncident } from '../incidents/transitions.ts';
import { maySendLogs } from '../knowledge/log-documents.ts';
import { listSources } from '../llm/sources.ts';
import { requestSummary } from '../llm/summary.ts';
import { keys } from '../platform/store/keys.ts';
import { requireItem } from '../platform/store/read.ts';
import { createItem, schemas } from '../platform/store/schemas.ts';
import { processEnhancement } from '../probes/services/enhancement.ts';
import { defineStep, type StepPorts } from './step.ts';

type JobPorts = StepPorts<'process-llm-job'>;

/** Answers a question, summarizes an ended incident, drafts a runbook or enhances a probe report, each only once. */
export const processLlmJob = defineStep({
  id: 'process-llm-job',
  name: 'Process LLM job',
  input: LlmJob.or(EnhancementJob),
  async run(ports, job) {
    if (job.kind === 'probe-report') await processEnhancement(ports, job);
    else if (job.kind === 'question') await processQuestion(ports, job);
    else {
      if (job.kind === 'summary' && ports.llm.models !== undefined)
        await summarize(ports, await loadDetails(ports, job));
      await suggestRunbook(ports, (await requireIncident(ports.store, job)).value);
    }
    return null;
  },
});

async function loadDetails({ store }: JobPorts, { tenant, incident }: LlmJob): Promise<IncidentDetails> {
  const stored = await requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`);
  return loadIncidentDetails(store, stored.value);
}

async function summarize(ports: JobPorts, details: IncidentDetails): Promise<void> {
  if (details.summary !== undefined) return;
  const { incident } = details;
  const sendLogs = await maySendLogs(ports.settings, incident.tenant);
  const sources = listSources(details, selectRelevantFindings(incident), [], sendLogs);
  const result = await requestSummary(ports, incident, sources);
  if ('answer' in result)
    await ports.store.write([
      createItem(
        schemas.summary,
        keys.summary(incident.tenant, incident.id, incident.investigation?.number),
        result.answer,
      ),
    ]);
}
