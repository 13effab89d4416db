import { Readable } from 'node:stream';
import { readWithinLimit } from '../../shared/common/streams.ts';

/** Position of {@link limitResponseSize} in a client's middleware stack: it must see the body before the deserializer. */
export const beforeParsing = { step: 'deserialize', priority: 'low' } as const;

/**
 * Creates AWS SDK middleware that rejects oversized responses. The SDK itself buffers a body of any size.
 *
 * @param maxBytes - Largest accepted body.
 * @param createError - Creates the error that the call rejects with.
 */
export function limitResponseSize(maxBytes: number, createError: () => Error) {
  return <Args, Result extends { response: unknown }>(next: (args: Args) => Promise<Result>) =>
    async (args: Args): Promise<Result> => {
      const result = await next(args);
      const response = result.response as { body: AsyncIterable<Buffer> };
      const chunks = await readWithinLimit(response.body, maxBytes);
      if (chunks === undefined) throw createError();
      response.body = Readable.from(chunks);
      return result;
    };
}
