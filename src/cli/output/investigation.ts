import type { OfflineInvestigation } from '../../runtime/local/offline-investigation.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatCost } from '../../views/llm/cost.ts';
import { opinionLabel } from '../../views/llm/opinion.ts';
import { type FormatOptions, formatSection } from './screen.ts';
import { colorize } from './terminal.ts';

/** Formats the agent's steps, its notes and the cost. */
export function formatInvestigation({ steps, notes, usage }: OfflineInvestigation, options: FormatOptions): string[] {
  const { calls, inputTokens, outputTokens } = usage.total;
  const cost = formatCost(usage.total);
  const lines = steps.flatMap(({ number, tool, input, reason }) => [
    `${number}. ${tool}: ${tool === 'answer' ? reason : input}`,
    ...(options.verbose && tool !== 'answer' ? [reason] : []),
  ]);
  return [
    `${colorize('bold', 'LLM investigation')} (the reasons are the ${opinionLabel})`,
    ...formatSection('Steps', lines.map(sanitizeLine), options),
    ...formatSection('Notes', notes.map(sanitizeLine), options),
    ...formatSection('Usage', [`${calls} calls, ${inputTokens + outputTokens} tokens, ${cost}`], options),
  ];
}
