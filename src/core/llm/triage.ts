import * as z from 'zod';
import type { TriageSettings } from '../../contracts/config/settings.ts';
import { type Diagnosis, splitFindings } from '../../contracts/diagnosis/diagnosis.ts';
import type { EvidenceLine } from '../../contracts/diagnosis/evidence.ts';
import type { Incident, Triage } from '../../contracts/incidents/incident.ts';
import type { InvestigationResult } from '../../contracts/llm/investigation.ts';
import { LlmTriage, type LlmTriageResult } from '../../contracts/llm/reasoning.ts';
import { truncateText } from '../../text/text.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { callLlm, type LlmPorts } from './client.ts';
import { sanitizeReply } from './investigation/validate.ts';
import { buildSourceIdsSchema } from './sources.ts';
import { loadConfiguration } from './unknown-names.ts';

const maxListItemLength = 300;
/** Small models repeat an item until the list is full, so the JSON Schema asks for fewer items than are accepted. */
const requestedListLength = 5;

/**
 * Derives the triage from the answer of an investigation. Its cause is the finding that was accepted: the model's, or else
 * that of the rules. There is none if the model's finding was rejected, because its summary would repeat that finding.
 *
 * @param diagnosis - The diagnosis with the validated answer.
 * @param byRules - Supplies what the answer leaves out.
 */
export function deriveTriage(
  { assessment, finding: proposed, model = '' }: InvestigationResult,
  diagnosis: Diagnosis,
  byRules: Triage,
  { maxSummaryLength, maxLikelyCauseLength, maxListLength }: TriageSettings,
): LlmTriage | undefined {
  const findings = splitFindings(diagnosis.findings);
  const own = findings.find(({ origin }) => origin === 'llm');
  if (own === undefined && (proposed !== null || assessment === undefined)) return undefined;
  const finding = own ?? findings[0];
  const likelyCause = finding?.cause.title ?? 'No cause was found.';
  const recommended = findings
    .flatMap(({ actions }) => actions)
    .filter(({ opinion }) => opinion?.verdict === 'recommended');
  const actions = [...recommended, ...(finding?.actions ?? [])].flatMap(({ message }) => message ?? []);
  const toList = (items: string[]) =>
    [...new Set(items)].slice(0, maxListLength).map((item) => truncateText(item, maxListItemLength));
  const { severity, category } = assessment ?? byRules;
  const hasFault = finding !== undefined && !finding.needsNoAction;
  return {
    model: sanitizeReply(model),
    severity,
    category,
    confidence: finding?.confidence ?? 0,
    summary: truncateText(sanitizeReply(assessment?.summary ?? likelyCause), maxSummaryLength),
    likelyCause: truncateText(likelyCause, maxLikelyCauseLength),
    affectedServices: toList(
      finding ? [finding.object, ...finding.affected].map(({ name }) => name) : byRules.affectedServices,
    ),
    recommendedActions: toList([...actions, ...(own?.advice ? [own.advice] : [])]),
    likelyFalsePositive: !hasFault && assessment?.likelyFalsePositive === true,
    sources: (finding?.evidence ?? []).map(({ id, from, message }) => ({ id, from, message })),
  };
}

const limitedText = (limit: number) =>
  z
    .string()
    .min(1)
    .max(limit, { error: ({ input }) => `has ${String(input).length} characters, and the limit is ${limit}` });

/** Builds the schema of an LLM triage with the configured limits. */
export function buildTriageSchema(settings: TriageSettings) {
  const list = z
    .array(limitedText(maxListItemLength))
    .max(settings.maxListLength)
    .meta({ maxItems: Math.min(requestedListLength, settings.maxListLength) })
    .transform((items) => [...new Set(items)]);
  return LlmTriage.extend({
    summary: limitedText(settings.maxSummaryLength),
    likelyCause: limitedText(settings.maxLikelyCauseLength),
    affectedServices: list,
    recommendedActions: list,
  });
}

/** Asks the model to assess an incident that it does not investigate. Returns neither a triage nor a failure if the task is disabled. */
export async function requestTriage(
  ports: LlmPorts & Pick<Ports, 'objects'>,
  { tenant, id: incident }: Incident,
  sources: readonly EvidenceLine[],
): Promise<Omit<LlmTriageResult, 'basis'>> {
  const settings = (await ports.settings.read(tenant, 'triage')).value;
  const result = await callLlm(ports, {
    tenant,
    incident,
    configuration: await loadConfiguration(ports, tenant, incident),
    evidence: sources,
    task: 'triage',
    input: { sources },
    variables: { triage: settings },
    schema: buildTriageSchema(settings)
      .omit({ model: true })
      .extend({ sources: buildSourceIdsSchema(sources) }),
  });
  if (!result.ok) {
    const { reason, message, hint } = result.failure;
    return reason === 'disabled' ? {} : { failure: `${message}. ${hint}` };
  }
  const cited = sources.filter(({ id }) => result.value.sources.includes(id));
  return { triage: { ...result.value, model: result.calls.at(-1)?.model ?? '', sources: cited } };
}
