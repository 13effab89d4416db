import * as z from 'zod';
import type { EvidenceLine } from '../../contracts/diagnosis/evidence.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { CitedText } from '../../contracts/llm/reasoning.ts';
import { callLlm, type LlmPorts } from './client.ts';
import { buildSourceIdsSchema } from './sources.ts';

const noAnswer = 'The evidence of this incident and the retrieved documents do not answer this question.';

/**
 * Asks the model for a summary or an answer. Every statement must cite a source that exists, which does not prove that
 * the source supports it. An answer without statements means that the model does not know.
 */
export async function requestCitedText(
  ports: LlmPorts,
  { tenant, id: incident }: Incident,
  task: 'summary' | 'question',
  input: { sources: readonly EvidenceLine[]; earlier?: object[]; question?: string },
): Promise<{ answer: CitedText } | { failure: string }> {
  const statement = z.strictObject({ text: z.string().min(1).max(600), sources: buildSourceIdsSchema(input.sources) });
  const result = await callLlm(ports, {
    tenant,
    incident,
    task,
    input,
    schema: z.strictObject({
      statements: z
        .array(statement)
        .min(task === 'summary' ? 1 : 0)
        .max(6),
    }),
  });
  if (!result.ok) return { failure: `${result.failure.message}. ${result.failure.hint}` };
  const { statements } = result.value;
  return {
    answer: {
      text: statements.map(({ text, sources }) => `${text} [${sources.join(', ')}]`).join(' ') || noAnswer,
      sources: input.sources.filter(({ id }) => statements.some(({ sources }) => sources.includes(id))),
      model: result.calls.at(-1)?.model ?? '',
    },
  };
}
