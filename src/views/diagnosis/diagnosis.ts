import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import { formatCount } from '../../text/text.ts';

/** Says how long an LLM expects the fix of a finding to take, if it gave an estimate. */
export const describeEstimate = ({ estimatedMinutes }: Finding): string | undefined =>
  estimatedMinutes === undefined
    ? undefined
    : `The model estimates that the fix takes ${formatCount(estimatedMinutes, 'minute')}.`;

/** Names what the rules had reported for a merged finding, so that a misled LLM cannot hide it. */
export const describeMergedRules = ({ mergedFrom = [] }: Finding): string[] =>
  mergedFrom.flatMap(({ origin, cause, object }) => (origin === 'llm' ? [] : `${cause.title} (${object.name})`));
