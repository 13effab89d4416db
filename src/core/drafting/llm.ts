import * as z from 'zod';
import { formatVerdict } from '../../contracts/config/guard.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Chunk } from '../../contracts/knowledge/document.ts';
import { getHeading } from '../../contracts/knowledge/text.ts';
import { callLlm, type LlmPorts } from '../llm/client.ts';
import { loadModelGuard, refusedCommand } from '../llm/commands.ts';
import { type Instruction, isProhibition, phases } from './instructions.ts';
import { getTerms, measureAgreement } from './similarity.ts';
import type { Problem } from './topics.ts';

const maxPassages = 16;

const collapse = (text: string) => text.replace(/\s+/g, ' ').trim();
const trimLines = (text: string) => text.split('\n').map(collapse).join('\n').trim();

const commandStart = /(^|[\n`]|[$:] |\b(run|ran|with) )$/i;
const commandEnd = /^(;?(`|\n[`~\n$]|$)|;\n|\.(\s|$))/;

/**
 * Whether the passage has the whole command and does not warn against it. A part of a command, such as an UPDATE without
 * its WHERE clause, does something else.
 */
function recommendsCommand(passage: string, command: string): boolean {
  const parts = trimLines(passage).split(trimLines(command).replace(/;$/, ''));
  return parts.slice(1).some((following, index) => {
    const preceding = parts[index] ?? '';
    const introduction = preceding.split('\n').findLast((line) => /\w \w/.test(line)) ?? '';
    return commandStart.test(preceding) && commandEnd.test(following) && !isProhibition(introduction);
  });
}

function buildSchema(passages: ReadonlyMap<string, Chunk>) {
  const instruction = z
    .strictObject({
      source: z.enum([...passages.keys()]),
      quote: z.string().trim().min(10).max(300),
      phase: z.enum(phases),
      text: z.string().trim().min(1).max(400),
      command: z.string().trim().max(1000),
    })
    .superRefine(({ source, quote, command }, context) => {
      const passage = passages.get(source)?.text ?? '';
      if (!collapse(passage).includes(collapse(quote)))
        context.addIssue({ code: 'custom', path: ['quote'], message: `copy it exactly from ${source}` });
      if (command !== '' && !recommendsCommand(passage, command))
        context.addIssue({
          code: 'custom',
          path: ['command'],
          message: `copy a whole code block that ${source} recommends, or leave it empty`,
        });
    });
  return z.strictObject({ instructions: z.array(instruction).max(15) });
}

/** The first draft, and how far a second one agrees with it. No instructions means that the passages have no fix. */
export type LlmDraft = { instructions: Instruction[]; consistency: number } | { failure: string };

/** Asks the model twice for the instructions in some passages. Every quote and command is checked against its source. */
export async function requestInstructions(
  ports: LlmPorts,
  { tenant, id: incident }: Incident,
  problem: Problem,
  chunks: readonly Chunk[],
): Promise<LlmDraft> {
  const passages = new Map(chunks.slice(0, maxPassages).map((chunk, index) => [`K${index + 1}`, chunk]));
  const sources = [...passages].map(([id, chunk]) => ({ id, from: getHeading(chunk), text: chunk.text }));
  const schema = buildSchema(passages);
  const ask = () => callLlm(ports, { tenant, incident, task: 'drafting', input: { problem, sources }, schema });
  const first = await ask();
  if (!first.ok) return { failure: first.failure.message };
  const guard = await loadModelGuard(ports.settings, tenant);
  const instructions = first.value.instructions.flatMap(({ source, phase, text, command }): Instruction[] => {
    const chunk = passages.get(source);
    if (chunk === undefined) return [];
    if (command === '') return [{ phase, text, chunk }];
    const result = guard({ command });
    if (result.verdict === 'refuse') return [{ phase, text: `${text} ${refusedCommand}`, chunk }];
    // The other commands become steps, which get a checkpoint from their verdict. A rollback may stay prose.
    return [{ phase, text: phase === 'rollback' ? `${text} [${formatVerdict(result)}]` : text, chunk, command }];
  });
  const second = instructions.length > 0 ? await ask() : undefined;
  const summarize = (draft: z.infer<typeof schema>) =>
    new Set(
      draft.instructions.flatMap(({ phase, command, quote }) =>
        [...getTerms(command || quote)].map((term) => `${phase} ${term}`),
      ),
    );
  return {
    instructions,
    consistency: second?.ok ? measureAgreement(summarize(first.value), summarize(second.value)) : 0,
  };
}
