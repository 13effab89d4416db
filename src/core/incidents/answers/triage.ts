// The answer of an investigation has the model's triage. An incident that the model does not investigate gets one from a
// separate request, for which nothing waits.

import type { IncidentDetails } from '../../../contracts/api/incidents.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { isSettled } from '../../../contracts/incidents/lifecycle.ts';
import type { IncidentOverview } from '../../../contracts/incidents/overview.ts';
import { type CitedText, emptyReasoning, type LlmTriage, type Reasoning } from '../../../contracts/llm/reasoning.ts';
import { addPeriod } from '../../../text/text.ts';
import { toTargetKey } from '../../evidence/format.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { hashJson } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { selectRelevantFindings } from '../relevant-findings.ts';
import { buildFailureNote } from '../workflow-state.ts';

/** A summary names this many of the latest attempts and decisions. */
const maxAttempts = 3;

/** Identifies the findings that a separate triage is about. It is shown only for as long as they stand. */
export const getTriageBasis = (incident: Incident): string =>
  hashJson(selectRelevantFindings(incident).map(({ cause, object }) => `${cause.id} ${toTargetKey(object)}`));

/** Whether the model has a triage, or has been asked to investigate. A note says that it failed or will answer later. */
const isAssessed = ({ triage, investigation, notes }: Reasoning = emptyReasoning): boolean =>
  (triage ?? investigation) !== undefined || notes.some(({ stage }) => stage !== 'knowledge');

/** Whether an incident needs the separate request. One that is open without a plan is still being investigated. */
export const needsTriage = ({ incident, reasoning }: IncidentDetails): boolean =>
  !isAssessed(reasoning) && (incident.status !== 'open' || incident.remediations.length > 0);

/** Adds the result of the separate request to an incident's reasoning. */
export async function addSeparateTriage(
  store: Store,
  incident: Incident,
  reasoning: Reasoning | undefined,
): Promise<Reasoning | undefined> {
  if (isAssessed(reasoning)) return reasoning;
  const stored = await loadItem(store, schemas.llmTriage, keys.llmTriage(incident.tenant, incident.id));
  if (stored === undefined || stored.value.basis !== getTriageBasis(incident)) return reasoning;
  const { triage, failure } = stored.value;
  const known = reasoning ?? emptyReasoning;
  if (failure !== undefined) return { ...known, notes: [...known.notes, buildFailureNote('triage', failure)] };
  return triage ? { ...known, triage } : reasoning;
}

/** Summarizes a settled incident: what failed in the model's words, and then its cause, fixes and next step as recorded. */
export function deriveSummary(
  incident: Incident,
  { why, done, next }: IncidentOverview,
  triage: LlmTriage | undefined,
): CitedText | undefined {
  if (triage === undefined || !isSettled(incident.status)) return undefined;
  // For a model's finding, `why` only has the facts that lead to it.
  const found = selectRelevantFindings(incident).find(({ origin }) => origin === 'llm')?.cause.title ?? '';
  const sentences = [triage.summary, found, why, ...done.slice(-maxAttempts), next.text].filter(Boolean).map(addPeriod);
  return { text: [...new Set(sentences)].join(' '), sources: triage.sources, model: triage.model };
}
