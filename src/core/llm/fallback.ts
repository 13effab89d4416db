// A tier can list several models. Each stands in for the ones before it, whatever the provider and the task.
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import { type Demotion, transientReasons } from '../../contracts/llm/call.ts';
import { compareStrings } from '../evidence/state/cluster-state.ts';
import type { Completion, FailedCompletion } from '../platform/ports/llm.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { loadDemotions, saveDemotions } from './ledger.ts';

/** The models that can serve a request, and the time that they have together. */
export interface ModelChoice {
  models: readonly string[];
  /** The model that has replied last in this conversation. It is asked first, because it has cached the prompt. */
  current?: string | undefined;
  deadline: Instant;
  /** The time limit for one request. */
  timeoutSeconds: number;
}

/** The model to ask, and when it must have answered. */
export interface ModelAttempt {
  model: string;
  deadline: Instant;
  hasNext: boolean;
}

/** `completion` is undefined if the request was not sent, as when the budget does not cover it. */
interface Sent {
  completion?: Completion | FailedCompletion | undefined;
}

/** The part of the remaining time that a model gets if another follows it. */
const timeShare = 2 / 3;
/** How long a model that has failed is asked last. */
const demotionSeconds = 300;

/** Whether a failure is about the model, the account or the network, so that the same request can succeed later. */
export const isOutage = (completion: Sent['completion']): completion is FailedCompletion & { isInvalid?: undefined } =>
  completion?.ok === false && !completion.isInvalid;

/**
 * Asks one model after another until one replies. A request that one model finds invalid also goes to the next, because
 * providers report a model's own limits, such as its context size, in the same way.
 *
 * @returns The reply, or else the failure that is likely to end first.
 */
export async function tryModels<Result extends Sent>(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  choice: ModelChoice,
  send: (attempt: ModelAttempt) => Promise<Result>,
): Promise<Result> {
  const demotions = choice.models.length > 1 ? await loadDemotions(store, clock.now()) : [];
  const remaining = orderModels(choice, demotions);
  const failures: { model: string; result: Result }[] = [];
  for (;;) {
    const model = remaining.shift() ?? '';
    const hasNext = remaining.length > 0;
    const now = clock.now();
    const share = Math.min(choice.timeoutSeconds, secondsBetween(now, choice.deadline) * timeShare);
    const result = await send({ model, hasNext, deadline: hasNext ? addSeconds(now, share) : choice.deadline });
    const { completion } = result;
    if (completion?.ok === false && hasNext) {
      failures.push({ model, result });
      continue;
    }
    // If all models fail, their order stays. Only one that hangs moves back, so that it cannot use up the time again.
    const demoted = failures.filter(({ result }) =>
      completion?.ok ? !isTooLong(result) && !isRefusal(result) : isTimeout(result),
    );
    const until = addSeconds(clock.now(), demotionSeconds);
    const added = demoted.map(({ model }) => ({ model, until }));
    const restored = completion?.ok && demotions.some((demotion) => demotion.model === model) ? model : undefined;
    if (added.length > 0 || restored !== undefined) await saveDemotions(store, added, restored);
    if (completion?.ok) return result;
    const results = [...failures.map((failure) => failure.result), result];
    return results.reduce((best, next) => (estimateDuration(next) < estimateDuration(best) ? next : best));
  }
}

/** Whether the prompt has exceeded a model's context. That says nothing about its availability. */
export const isTooLong = ({ completion }: Sent): boolean => completion?.ok === false && completion.isTooLong === true;
/** A refusal is about one prompt, so the model stays first for all others. */
const isRefusal = ({ completion }: Sent) => completion?.ok === false && completion.failure.reason === 'refused';
const isTimeout = ({ completion }: Sent) => completion?.ok === false && completion.failure.reason === 'timeout';

/** Models that have failed come last, the latest failure at the very end. */
function orderModels({ models, current }: ModelChoice, demotions: readonly Demotion[]): string[] {
  const getEnd = (model: string) => demotions.find((demotion) => demotion.model === model)?.until ?? '';
  return [...new Set(models)].sort(
    (a, b) => compareStrings(getEnd(a), getEnd(b)) || Number(b === current) - Number(a === current),
  );
}

/** Ranks failures: by the seconds to wait, then those that need an operator, and then those that never end. */
function estimateDuration({ completion }: Sent): number {
  if (!isOutage(completion)) return Number.POSITIVE_INFINITY;
  return transientReasons.has(completion.failure.reason) ? (completion.retryAfterSeconds ?? 0) : Number.MAX_VALUE;
}
