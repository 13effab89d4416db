import { mean } from 'simple-statistics';
import * as z from 'zod';
import { addSeconds } from '../../contracts/common/time.ts';
import {
  type Episode,
  type FailureMode,
  hasEndedSymptom,
  hasWorked,
  type Reflection,
} from '../../contracts/learning/episode.ts';
import type { LearningSettings } from '../../contracts/learning/settings.ts';
import type { Strategy } from '../../contracts/learning/strategy.ts';
import { truncateText } from '../../text/text.ts';
import { formatScope } from '../../views/learning/strategy.ts';
import { opinionLabel } from '../../views/llm/opinion.ts';
import { callLlm, type LlmPorts } from '../llm/client.ts';
import { buildIdSchema } from '../llm/structured-output.ts';
import { loadConfiguration } from '../llm/unknown-names.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { getFixTitle } from './fix-title.ts';
import { countRecoveries } from './strategies.ts';

type Settings = LearningSettings['reflection'];
type Subject = Pick<Episode, 'strategy' | 'decision' | 'comment' | 'outcome' | 'observation'>;

const insightsByDepth = { shallow: 1, medium: 3, deep: 5 } as const;
/** An LLM is asked to improve a reflection that scores below this. */
const minQuality = 0.6;
const maxCycles = 5;

const explanations: Record<FailureMode, string> = {
  cause_persisted: 'The change took effect and the same failure returned, so it was too small or missed the cause.',
  new_problem: 'The target could not start with the change, so more of the same is unlikely to help.',
  step_failed: 'A step failed, so the fix never took full effect.',
  unhealthy: 'The target did not become healthy after the change.',
};

/**
 * Draws conclusions from an episode by fixed rules. The quality is the mean of three parts: the outcome is known, it is
 * explained, and there are as many insights as the depth asks for.
 *
 * @param strategies - The strategies in the problem's scopes before this episode, widest first.
 */
export function reflectByRules(subject: Subject, strategies: readonly Strategy[], { depth }: Settings): Reflection {
  const { outcome, observation, comment, strategy } = subject;
  const records = strategies.filter(({ name }) => name === strategy).reverse();
  const insights = [
    explainOutcome(subject),
    ...observation.anomalies,
    ...(comment ? [`The approver wrote: ${comment}`] : []),
    ...(records.length === 0
      ? [`There was no earlier record of "${getFixTitle(strategy)}".`]
      : describeRecords(records)),
  ].slice(0, insightsByDepth[depth]);
  const isKnown = hasEndedSymptom(subject) || outcome === 'failure';
  const isExplained = isKnown ? observation.failureMode !== 'unhealthy' : Boolean(comment);
  const quality = mean([Number(isKnown), Number(isExplained), insights.length / insightsByDepth[depth]]);
  return {
    origin: 'rules',
    insights: insights.map(toStoredText),
    suggestions: suggest(subject),
    quality,
    cycles: [quality],
  };
}

const toStoredText = (text: string): string => truncateText(redactText(text), 500);

function explainOutcome({ outcome, decision, observation: { failureMode = 'unhealthy', seconds } }: Subject): string {
  if (outcome === 'failure') return explanations[failureMode];
  if (outcome === 'unknown') return 'There is no evidence of recovery or failure, so the attempt counts as neither.';
  if (outcome === 'mitigated') return 'The symptom ended, but its cause remains.';
  if (outcome === 'success') return `The incident recovered ${Math.round(seconds.total ?? 0)} seconds after it opened.`;
  if (outcome === 'looks_healthy')
    return 'The service looks healthy. That raises the rank of the fix, and does not count toward autonomy.';
  if (decision === 'replaced')
    return 'An approver selected an alternative, which does not lower the rank of this plan.';
  return decision === 'expired'
    ? 'Nobody decided in time, which says nothing about the fix.'
    : 'An approver declined the plan, which lowers its rank.';
}

/** A wider scope is mentioned only if it adds attempts. */
const describeRecords = (records: readonly Strategy[]): string[] =>
  records
    .filter(({ counts }, index) => counts.attempts > (records[index - 1]?.counts.attempts ?? 0))
    .map(
      ({ name, counts, scope }) =>
        `Before this, "${getFixTitle(name)}" ended the symptom in ${countRecoveries(counts)} of ${counts.attempts} attempts for ${formatScope(scope)}.`,
    );

function suggest({ outcome, strategy, observation }: Subject): Reflection['suggestions'] {
  if (hasWorked({ outcome })) return [{ kind: 'prefer', strategy, reason: 'Use it again for this problem.' }];
  if (outcome !== 'failure') return [];
  return observation.failureMode === 'cause_persisted'
    ? [{ kind: 'prefer', strategy, reason: 'Try it with other values, if the evidence supports any.' }]
    : [{ kind: 'avoid', strategy, reason: 'Try a different kind of fix first.' }];
}

/** Adds an LLM's reflection to the rules'. Its suggestions take precedence only if its quality is sufficient. */
export function mergeReflections(rules: Reflection, llm: Reflection | undefined): Reflection {
  if (llm === undefined || llm.cycles.length === 0) return { ...rules, note: llm?.note };
  if (llm.quality < minQuality)
    return { ...rules, cycles: llm.cycles, note: "The LLM's reflection scored too low to be used." };
  const remaining = rules.suggestions.filter(
    ({ strategy }) => !llm.suggestions.some((item) => item.strategy === strategy),
  );
  return {
    ...llm,
    origin: 'llm',
    insights: [...rules.insights, ...llm.insights.slice(0, 5).map(labelAsOpinion)],
    suggestions: [
      ...llm.suggestions.slice(0, 5).map((item) => ({ ...item, reason: labelAsOpinion(item.reason) })),
      ...remaining,
    ],
  };
}

/** The model's lessons are shown in one list with those of the rules. */
const labelAsOpinion = (text: string): string => toStoredText(`${opinionLabel}: ${text}`);

/** All cycles share this time, because the next attempt waits for them. */
const timeLimitSeconds = 60;
const minQuoteLength = 8;

const buildReplySchema = (strategies: string[]) =>
  z.object({
    insights: z.array(z.object({ text: z.string().min(1).max(400), quote: z.string().max(400) })).max(5),
    suggestions: z
      .array(
        z.object({
          kind: z.enum(['prefer', 'avoid']),
          strategy: buildIdSchema(strategies, 'strategy'),
          reason: z.string().max(400),
        }),
      )
      .max(5),
  });
type Reply = z.infer<ReturnType<typeof buildReplySchema>>;

/** Asks an LLM why a fix failed or worked. A low-quality reply is sent back with its defects, up to `maxCycles` replies in all. */
export async function reflectWithLlm(
  ports: LlmPorts & Pick<Ports, 'objects'>,
  { tenant, incident }: Episode,
  input: { evidence: string[]; strategies: string[] },
  settings: Settings,
): Promise<Reflection> {
  const wanted = insightsByDepth[settings.depth];
  const deadline = addSeconds(ports.clock.now(), timeLimitSeconds);
  const request = {
    tenant,
    incident,
    deadline,
    configuration: await loadConfiguration(ports, tenant, incident),
    variables: { insights: wanted },
    schema: buildReplySchema(input.strategies),
  };
  const cycles: number[] = [];
  let best: Reflection = { origin: 'llm', insights: [], suggestions: [], quality: 0, cycles };
  let review: { previousReply: Reply; defects: string[] } | undefined;
  do {
    const result = await callLlm<Reply>(ports, { ...request, task: 'reflection', input: { ...input, ...review } });
    if (!result.ok) return { ...best, note: result.failure.reason === 'disabled' ? undefined : result.failure.message };
    const { defects, ...scored } = scoreReply(result.value, input.evidence, wanted);
    cycles.push(scored.quality);
    if (scored.quality > best.quality) best = { ...best, ...scored };
    review = { previousReply: result.value, defects };
  } while (best.quality < minQuality && cycles.length < maxCycles);
  return best;
}

/** Two thirds of the quality are for distinct insights that quote the evidence, and one third is for giving advice. */
function scoreReply(reply: Reply, evidence: readonly string[], wanted: number) {
  const grounded = reply.insights.filter(
    ({ quote }) => quote.length >= minQuoteLength && evidence.some((line) => line.includes(quote)),
  );
  const insights = [...new Set(grounded.map(({ text }) => toStoredText(text)))];
  const suggestions = reply.suggestions.map((item) => ({ ...item, reason: toStoredText(item.reason) }));
  const defects = [
    ...(insights.length < wanted
      ? [`Only ${insights.length} of ${wanted} insights are distinct and quote the evidence exactly.`]
      : []),
    ...(suggestions.length === 0 ? ['There is no suggestion.'] : []),
  ];
  const quality = (2 * Math.min(1, insights.length / wanted) + Number(suggestions.length > 0)) / 3;
  return { insights, suggestions, quality, defects };
}
