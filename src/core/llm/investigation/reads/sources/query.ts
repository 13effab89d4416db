// What the tools of evidence sources share: their common parameters, limits and failures.
import * as z from 'zod';
import type { TimeRange } from '../../../../../contracts/aws/evidence.ts';
import { toMendgateError } from '../../../../../contracts/common/errors.ts';
import { addSeconds } from '../../../../../contracts/common/time.ts';
import { normalizeLine } from '../../../../../text/text.ts';
import { signalBudget } from '../../../../diagnosis/collect/run-queries.ts';
import { maskText } from '../../../../platform/common/masking.ts';
import type {
  EvidenceClient,
  EvidenceReader,
  EvidenceResult,
  SignalBudget,
} from '../../../../platform/ports/evidence-sources.ts';
import { type ToolContext, type ToolResult, toNotice } from '../reader.ts';

/** A source that supports a method. */
export type SourceWith<Method extends keyof EvidenceReader> = EvidenceClient & Pick<EvidenceReader, Method>;

/** Lists the incident's sources that support a method. */
export const selectSources = <Method extends keyof EvidenceReader>({ sources = [] }: ToolContext, method: Method) =>
  sources.filter((source): source is SourceWith<Method> => source[method] !== undefined);

/** Returns the namespaces to which a query of this source must be limited, or undefined if it needs no limit. */
export const getAllowedNamespaces = (
  { subject }: ToolContext,
  source: EvidenceClient,
): readonly string[] | undefined => (source.isProjectSource ? undefined : subject.scope.projectNamespaces);

/** Builds the parameter that selects one of the sources, of which there is at least one. A single one is the default. */
export function createSourceInput<Source extends EvidenceClient>(sources: readonly Source[]): z.ZodType<Source> {
  const names = z.enum(sources.map(({ name }) => name));
  const [only, other] = names.options;
  return (only !== undefined && other === undefined ? names.default(only) : names).transform(
    (wanted) => sources.find(({ name }) => name === wanted) as Source,
  );
}

/** Says which query language each source has, such as `prod, edge: PromQL.` */
export function describeLanguages(sources: readonly EvidenceClient[], method: 'queryMetrics' | 'searchLogs'): string {
  const groups = Map.groupBy(sources, ({ languages, type }) => languages?.[method] ?? type);
  return [...groups].map(([language, group]) => `${group.map(({ name }) => name).join(', ')}: ${language}.`).join(' ');
}

const weekMinutes = 7 * 24 * 60;

/** Builds the parameters that select a time range of at most `maxMinutes`. */
export const createRangeInput = (maxMinutes: number) => ({
  minutes: z.int().min(1).max(maxMinutes).default(60),
  endMinutesAgo: z.int().min(0).max(weekMinutes).optional(),
});

/** Returns the range of a call. It is relative to the time of the evidence, or of the question. */
export function getRange(
  { now, subject }: ToolContext,
  { minutes, endMinutesAgo = 0 }: { minutes: number; endMinutesAgo?: number | undefined },
): TimeRange {
  const to = addSeconds(now ?? subject.clusterState.at, -60 * endMinutesAgo);
  return { from: addSeconds(to, -60 * minutes), to };
}

/** A reply's calls must end before another attempt takes over the conversation. */
const maxSeconds = 45;
/** A result is condensed to a few kilobytes, and ten calls can run at once. */
const maxBytes = 8_000_000;

/** Returns the limits of one call. */
export function getBudget({ settings }: ToolContext): SignalBudget {
  const { calls, bytes, seconds } = settings.signals ?? signalBudget;
  return { calls, bytes: Math.min(bytes, maxBytes), seconds: Math.min(seconds, maxSeconds) };
}

/** Says what failed and what to do about it. */
export function describeFailure(error: unknown): string {
  const { message, hint } = toMendgateError(error);
  const reason = normalizeLine(maskText(message.slice(0, 5000)), 500).replace(/\.$/, '');
  return `Could not be read: ${reason}. ${hint} This is an evidence gap, not a sign of health.`;
}

/** Runs a read. Its failure becomes a notice, which cannot be cited. */
export const readOrExplain = (from: string, read: () => Promise<ToolResult>): Promise<ToolResult> =>
  read().catch((error) => toNotice(from, describeFailure(error)));

const maxLinkLength = 4000;

/** Builds a result that starts with what the source left out, and keeps its link. */
export function toSourceResult(
  { type, from }: Pick<ToolResult, 'type' | 'from'>,
  { truncated, link = '' }: EvidenceResult,
  parts: readonly (string | false)[],
): ToolResult {
  const incomplete = truncated !== undefined && `Incomplete: ${normalizeLine(maskText(truncated), 400)}`;
  const isLinked = /^https?:\/\//.test(link) && link.length <= maxLinkLength;
  return { type, from, text: [incomplete, ...parts].filter(Boolean).join('\n'), ...(isLinked && { link }) };
}
