import { Client, errors } from '@opensearch-project/opensearch';
import { AwsSigv4Signer } from '@opensearch-project/opensearch/aws-v3';
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { shortenAround } from '../../text/excerpt.ts';

/** The SigV4 scope of an endpoint. The service is `aoss` for a Serverless collection and `es` for a managed domain. */
export interface OpenSearchSigning {
  service: 'aoss' | 'es';
  region: string;
}

/** Creates a client. With `signing`, requests are signed with the default AWS credentials. */
export const createOpenSearchClient = (endpoint: string, signing?: OpenSearchSigning): Client =>
  // Every request is idempotent. `send` sets the deadline for all attempts together.
  new Client({ node: endpoint, maxRetries: 2, requestTimeout: 60_000, ...(signing && AwsSigv4Signer(signing)) });

/** The error of a request, or of one item in a batch. */
export const ErrorCause = z.object({
  type: z.string(),
  reason: z.string().nullish(),
  root_cause: z.array(z.object({ reason: z.string().nullish() })).optional(),
});

/**
 * Waits for a request and returns its body.
 *
 * @param expectedError - An error type for which the result is undefined.
 * @throws MendgateError `Unavailable` after the timeout, and the errors of {@link toOpenSearchError}.
 */
export async function send(
  request: Promise<{ body: unknown }> & { abort(): void },
  timeoutSeconds: number,
  expectedError?: 'index_not_found_exception' | 'resource_already_exists_exception',
): Promise<unknown> {
  const timer = setTimeout(() => request.abort(), timeoutSeconds * 1000);
  try {
    return (await request).body;
  } catch (error) {
    if (error instanceof errors.ResponseError) {
      const cause = ErrorCause.safeParse(error.body?.error).data ?? { type: 'error', reason: error.message };
      if (cause.type === expectedError) return undefined;
      throw toOpenSearchError(error.statusCode, cause);
    }
    const message =
      error instanceof errors.RequestAbortedError
        ? `OpenSearch did not respond within ${timeoutSeconds} seconds`
        : `OpenSearch is unreachable: ${error instanceof Error ? error.message : error}`;
    throw new MendgateError('Unavailable', message, retryHint);
  } finally {
    clearTimeout(timer);
  }
}

const retryHint = 'Try again. An idle Serverless collection takes up to 30 seconds to start.';

/** Returns `Unprocessable` for a vector of the wrong size, `Internal` for other bad requests, else `Unavailable`. */
export function toOpenSearchError(status: number, cause: z.infer<typeof ErrorCause>): MendgateError {
  const reason = cause.root_cause?.[0]?.reason ?? cause.reason ?? '';
  const message = `OpenSearch returned ${status} ${cause.type}: ${shortenAround(reason, 300)}`;
  if (status === 400 && /dimension/i.test(reason))
    return new MendgateError('Unprocessable', message, 'All vectors of one embedding model must have the same size.');
  if (status === 400)
    return new MendgateError(
      'Internal',
      message,
      'Use a NextGen vector collection, or OpenSearch 2.19 or later with k-NN.',
    );
  if (status === 401 || status === 403)
    return new MendgateError(
      'Unavailable',
      message,
      "Allow this function's role in the data access and network policies.",
      { status },
    );
  return new MendgateError('Unavailable', message, retryHint);
}

/**
 * Validates a response body.
 *
 * @throws MendgateError `Unavailable` if it is malformed or incomplete.
 */
export function parseResponse<T>(schema: z.ZodType<T>, body: unknown): T {
  const parsed = schema.safeParse(body);
  if (parsed.success) return parsed.data;
  const message = `OpenSearch returned an incomplete response, at "${parsed.error.issues[0]?.path.join('.')}"`;
  throw new MendgateError('Unavailable', message, 'Try again. If it persists, check the health of the index.');
}
