import type { IncidentDetails } from '../../contracts/api/incidents.ts';
import type { EvidenceLine } from '../../contracts/diagnosis/evidence.ts';
import type { Citation } from '../../contracts/knowledge/citation.ts';
import type { Question } from '../../contracts/llm/question.ts';
import type { CitedText, LlmTriage } from '../../contracts/llm/reasoning.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatCitation } from '../../views/knowledge/citation.ts';
import { describeSuccesses } from '../../views/learning/format.ts';
import { formatUserFix } from '../../views/learning/user-fix.ts';
import { opinionLabel } from '../../views/llm/opinion.ts';
import { formatSection, getFormatOptions } from './screen.ts';

const section = (label: string, texts: readonly string[]): string[] =>
  formatSection(label, texts.map(sanitizeLine), getFormatOptions());

const formatSource = ({ id, from, message }: EvidenceLine): string => `[${id}] ${from}: ${shortenAround(message, 160)}`;

const formatPassage = (citation: Citation): string =>
  `${formatCitation(citation)}${citation.title && citation.title !== citation.document.title ? `: ${citation.title}` : ''}`;

/** Formats a model's answer or summary with the sources that it cites. */
export const formatCitedText = (label: string, { text, sources, model }: CitedText): string[] => [
  ...section(label, [`${opinionLabel} (${model}):`, ...text.split('\n')]),
  ...section('Sources', sources.map(formatSource)),
];

/** Formats the answer to a question, with its notes and what became of its fix. */
export const formatAnswer = ({ answer, to, notes = [], plan }: Question): string[] => [
  ...(answer ? formatCitedText('Answer', answer) : section('Sent to', [`${to}. The plan stays pending.`])),
  ...section('Notes', notes),
  ...section('Plan', plan ? [plan.message] : []),
];

/** Formats what the knowledge base and the LLM added to an incident. */
export function formatReasoning({ reasoning, summary }: IncidentDetails): string[] {
  const { triage, investigation, citations = [], similarFixes = [], solutions = [], notes = [] } = reasoning ?? {};
  const related = citations.filter(({ id }) => !similarFixes.some((fix) => fix.id === id));
  return [
    ...(summary ? formatCitedText('Summary', summary) : []),
    ...(triage ? formatTriage(triage) : []),
    ...section(
      'Agent',
      (investigation?.steps ?? []).map(({ number, tool, input }) => `${number}. ${input || tool}`),
    ),
    ...section(
      'Similar',
      similarFixes.map((fix) => `${formatCitation(fix)}, score ${fix.score.toFixed(2)}`),
    ),
    ...section('Related', related.map(formatPassage)),
    ...section(
      'History',
      solutions.map((fix) => `${fix.title}: ${describeSuccesses(fix, fix.uses)}`),
    ),
    ...section('By users', (reasoning?.userFixes ?? []).map(formatUserFix)),
    ...notes.flatMap(({ level, message }) => section(level === 'warning' ? 'Warning' : 'Note', [message])),
  ];
}

const formatTriage = (triage: LlmTriage): string[] => [
  ...section('LLM', [
    `${triage.severity}, ${triage.category} (${opinionLabel}, from ${triage.model}): ${triage.summary}`,
    ...(triage.likelyFalsePositive ? ['The alert may be a false positive.'] : []),
    `Likely cause: ${triage.likelyCause}`,
    ...triage.recommendedActions.map((action) => `- ${action}`),
  ]),
  ...section('Sources', triage.sources.map(formatSource)),
];
