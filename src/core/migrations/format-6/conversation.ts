// The triage and the summary come from the answer of an investigation, whose prompts describe another reply format.

import { defaultPromptTag, maxPromptLength } from '../../../contracts/config/llm.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { type ConversionContext, convertBody, type Migration } from '../migration.ts';
import earlierLines from './earlier-prompts.json' with { type: 'json' };

/** For each of these prompts, `earlierLines` has the hashes of the lines of its defaults in formats 4 and 6. */
type Name = keyof typeof earlierLines;
type Prompts = Record<Name, string>;

interface Setting {
  tenant: string;
  name: string;
  document: Prompts & { tasks?: Record<string, unknown> };
}

/** Returns the lines that a team has added to a prompt, or has edited. */
const selectOwnText = (prompts: Prompts, name: Name): string =>
  prompts[name]
    .split('\n')
    .filter((line) => !earlierLines[name].split(' ').includes(deriveId(line.trim()).slice(0, 8)))
    .join('\n')
    .trim();

const joinParagraphs = (...paragraphs: string[]): string => paragraphs.filter(Boolean).join('\n\n');

/** Replaces the lines of the earlier default with the present one. A prompt that a team wrote from scratch stays. */
function renewPrompt(prompts: Prompts, name: Name): string {
  const own = selectOwnText(prompts, name);
  return own === prompts[name].trim()
    ? prompts[name]
    : joinParagraphs(defaultPromptTag, own.replace(/\n{3,}/g, '\n\n'));
}

function convertPrompts({ tenant, document }: Setting, { warn }: ConversionContext): object {
  const { summary: _removed, ...kept } = document;
  const planning = renewPrompt(document, 'planning');
  const moved = joinParagraphs(selectOwnText(document, 'triage'), selectOwnText(document, 'summary'));
  const extended = joinParagraphs(planning, moved && `For \`severity\`, \`category\` and \`summary\`:\n${moved}`);
  const fits = extended.length <= maxPromptLength;
  if (!fits)
    warn(`The prompt planning of tenant ${tenant} has no room for this text about triage and summaries: ${moved}`);
  return {
    ...kept,
    investigation: renewPrompt(document, 'investigation'),
    planning: fits ? extended : planning,
    question: renewPrompt(document, 'question'),
    reflection: renewPrompt(document, 'reflection'),
  };
}

function convertTasks({ document }: Setting): object {
  const { summary: _removed, ...tasks } = document.tasks ?? {};
  return { ...document, tasks };
}

function convertSetting(setting: Setting, context: ConversionContext): object {
  if (setting.name !== 'prompts' && setting.name !== 'llm') return setting;
  const document = setting.name === 'llm' ? convertTasks(setting) : convertPrompts(setting, context);
  return { ...setting, document };
}

/** An incident's reasoning has a copy of its triage, from which the summary is now derived. */
export const migrateConversations: Migration = {
  SETTING: convertBody(convertSetting),
  LLMTRIAGE: () => [],
  SUMMARY: () => [],
};
