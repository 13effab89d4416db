// A model that has declined a prompt also declines every prompt that continues it, and may charge for that.
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { Refusal } from '../../contracts/llm/call.ts';
import type { CompletionRequest } from '../platform/ports/llm.ts';
import { sha256Hex } from '../platform/store/hash.ts';

type Request = Pick<CompletionRequest, 'model' | 'system' | 'messages' | 'image'>;

/** After this time, the provider may have changed its filter or admitted the account. */
const refusalSeconds = 3600;

/** The text of a request that continues a conversation starts with that of the earlier request. */
const toText = ({ system, messages, image }: Request): string =>
  [
    system,
    image && sha256Hex(image),
    ...messages.flatMap(({ results = [], text, calls = [] }) => [
      ...results.map((result) => result.text),
      text,
      ...calls.map(({ input }) => input),
    ]),
  ].join('');

/** Identifies a refused request without keeping its text. */
export function toRefusal(request: Request, now: Instant): Refusal {
  const text = toText(request);
  return { model: request.model, length: text.length, sha256: sha256Hex(text), until: addSeconds(now, refusalSeconds) };
}

/** Whether a request repeats or continues one that its model has refused. */
export const repeatsRefusal = (request: Request, refusals: readonly Refusal[]): boolean =>
  refusals.some(
    ({ model, length, sha256 }) => model === request.model && sha256Hex(toText(request).slice(0, length)) === sha256,
  );
