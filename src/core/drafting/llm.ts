import * as z from 'zod';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Chunk } from '../../contracts/knowledge/document.ts';
import { getHeading } from '../../shared/knowledge/text.ts';
import { joinSections } from '../knowledge/page.ts';
import { callLlm, type LlmPorts } from '../llm/client.ts';
import { loadModelGuard, refusedCommand } from '../llm/prose.ts';
import { buildIdSchema } from '../llm/structured-output.ts';
import { toConfiguration } from '../llm/unknown-names.ts';
import { type CodeBlock, listCodeBlocks } from './blocks.ts';
import { getTerms, measureAgreement } from './similarity.ts';
import type { Problem, Topic } from './topics.ts';

/** The parts of a runbook. */
const phases = ['prerequisite', 'step', 'verification', 'rollback'] as const;

/** One thing that a passage says to do, according to the model. */
export interface Instruction {
  phase: (typeof phases)[number];
  text: string;
  command?: string;
  chunk: Chunk;
}

/** The instructions of a model's first reply. */
export interface LlmProposal {
  instructions: Instruction[];
  /** The first source with a step, because two sources may be two alternatives. Unset if none has a fix. */
  topic?: Topic | undefined;
  /** Whether that source was too long for the request or for the reply. */
  isPartial: boolean;
  /** How far a second reply agrees, from 0 to 1. */
  consistency: number;
}

const maxPassages = 16;
const maxInstructions = 25;

const collapse = (text: string) => text.replace(/\s+/g, ' ').trim();
const trimLines = (text: string) => text.split('\n').map(collapse).join('\n').trim();
const omitPrompts = (command: string) => command.replace(/^\$ /gm, '');

/** Removes the spaces and the final semicolon in which two copies of a command can differ. */
export const normalizeCommand = (command: string): string => trimLines(command).replace(/;$/, '');

const commandStart = /(^|[\n`]|[$:] |\b(run|ran|with) )$/i;
const commandEnd = /^(;?(`|\n[`~\n$]|$)|;\n|\.(\s|$))/;

/**
 * Whether a section has the whole command. A part of a command, such as an UPDATE without its WHERE clause, does
 * something else. Tickets and chats also have commands without Markdown.
 */
function hasCommand({ text, blocks }: { text: string; blocks: CodeBlock[] }, command: string): boolean {
  if (blocks.some(({ code }) => normalizeCommand(code) === normalizeCommand(omitPrompts(command)))) return true;
  const parts = trimLines(text).split(normalizeCommand(command));
  return parts.slice(1).some((following, index) => commandStart.test(parts[index] ?? '') && commandEnd.test(following));
}

function buildSchema(passages: ReadonlyMap<string, Chunk>, topics: readonly Topic[]) {
  // A passage can end in the middle of a command.
  const sections = topics
    .flatMap(({ chunks }) => joinSections(chunks))
    .filter(({ chunks }) => passages.values().some((passage) => chunks.includes(passage)))
    .map((section) => ({ ...section, ...listCodeBlocks(section.chunks) }));
  const instruction = z
    .strictObject({
      source: buildIdSchema([...passages.keys()], 'source'),
      quote: z.string().trim().min(10).max(300),
      phase: z.enum(phases),
      text: z.string().trim().min(1).max(400),
      command: z.string().trim().max(1000),
    })
    .superRefine(({ source, quote, command }, context) => {
      const passage = passages.get(source);
      const section = passage && sections.find(({ chunks }) => chunks.includes(passage));
      if (!collapse(passage?.text ?? '').includes(collapse(quote)))
        context.addIssue({ code: 'custom', path: ['quote'], message: `copy it exactly from ${source}` });
      if (command !== '' && !(section && hasCommand(section, command)))
        context.addIssue({
          code: 'custom',
          path: ['command'],
          message: `copy a whole code block from ${source}, or leave it empty`,
        });
    });
  return z.strictObject({ instructions: z.array(instruction).max(maxInstructions) });
}

/** Asks the model twice for the instructions in some sources. Every quote and command is checked against its source. */
export async function requestInstructions(
  ports: LlmPorts,
  { tenant, id: incident }: Incident,
  problem: Problem,
  topics: readonly Topic[],
): Promise<LlmProposal | { failure: string }> {
  const chunks = topics.flatMap((topic) => topic.chunks);
  const passages = new Map(chunks.slice(0, maxPassages).map((chunk, index) => [`K${index + 1}`, chunk]));
  const sources = [...passages].map(([id, chunk]) => ({ id, from: getHeading(chunk), text: chunk.text }));
  const schema = buildSchema(passages, topics);
  // A draft restates its documents, so it may name what they name.
  const configuration = toConfiguration(sources);
  const ask = () =>
    callLlm(ports, { tenant, incident, configuration, task: 'drafting', input: { problem, sources }, schema });
  const first = await ask();
  if (!first.ok) return { failure: first.failure.message };
  const guard = await loadModelGuard(ports.settings, tenant);
  const instructions = first.value.instructions.flatMap(({ source, phase, text, command }): Instruction[] => {
    const chunk = passages.get(source);
    if (chunk === undefined) return [];
    if (command === '') return [{ phase, text, chunk }];
    if (guard({ command: fillPlaceholders(omitPrompts(command)) }).verdict === 'refuse')
      return [{ phase, text: `${text} ${refusedCommand}`, chunk }];
    return [{ phase, text, chunk, command: omitPrompts(command) }];
  });
  const topic = topics.find((item) =>
    instructions.some(({ phase, chunk }) => phase === 'step' && item.chunks.includes(chunk)),
  );
  const second = topic && (await ask());
  const summarize = (draft: z.infer<typeof schema>) =>
    new Set(
      draft.instructions.flatMap(({ phase, command, quote }) =>
        [...getTerms(command || quote)].map((term) => `${phase} ${term}`),
      ),
    );
  return {
    instructions,
    topic,
    isPartial:
      instructions.length === maxInstructions ||
      chunks.slice(maxPassages).some((chunk) => topic?.chunks.includes(chunk)),
    consistency: second?.ok ? measureAgreement(summarize(first.value), summarize(second.value)) : 0,
  };
}

/** Writes a placeholder such as `<pod>` as `POD`, because a shell reads its brackets as redirections. */
const fillPlaceholders = (command: string): string =>
  command.replace(/<(\w[\w-]{0,39})>/g, (_, name: string) => name.toUpperCase());
