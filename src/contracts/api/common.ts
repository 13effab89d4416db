import * as z from 'zod';
import type { ErrorCode } from '../common/errors.ts';

/** A binary body (`application/octet-stream`). */
export const Bytes = z.custom<Uint8Array>((body) => body instanceof Uint8Array);
export type Bytes = z.infer<typeof Bytes>;

/** The query parameters of a paginated list. */
export const PageQuery = z.object({
  limit: z.coerce.number().int().min(1).max(200).default(50),
  cursor: z
    .string()
    .max(2048)
    .optional()
    .describe('The `cursor` of the previous page of the same list. Other values are rejected.'),
});

/** Builds the schema of a list response. `cursor` fetches the next page and is null on the last one. */
export const pageSchema = <T extends z.ZodType>(item: T) =>
  z.strictObject({ items: z.array(item), cursor: z.string().nullable() });
/** One page of a list. */
export type ListResponse<Item> = { items: Item[]; cursor: string | null };

/** The general meaning of each error code, for documentation. Responses have a more specific `detail` and `hint`. */
export const errorDescriptions: Readonly<Record<ErrorCode, { readonly message: string; readonly hint: string }>> = {
  InvalidInput: {
    message: 'The request is invalid. Nothing was changed.',
    hint: 'Correct the fields listed in `detail` and retry.',
  },
  Unauthorized: {
    message: 'Credentials are missing or invalid.',
    hint: 'Sign in again. For a webhook, check its URL and secret.',
  },
  Forbidden: {
    message: 'The request needs a role or an approval that is missing, or its Host header is not allowed.',
    hint: 'Ask a user who has one of the roles listed in `hint`.',
  },
  NotFound: {
    message: 'The resource does not exist in your tenant.',
    hint: 'Check the ID against the corresponding list.',
  },
  MethodNotAllowed: {
    message: 'The path does not support this method.',
    hint: 'Use a method from the `Allow` header.',
  },
  Conflict: {
    message:
      'The request conflicts with the current state: the resource is already decided or closed, or its name is in use.',
    hint: 'Fetch the current state before you retry.',
  },
  PreconditionFailed: {
    message: 'The resource has changed since you read it. Nothing was changed.',
    hint: 'Fetch it again, then repeat the edit or decision.',
  },
  TooLarge: { message: 'The request exceeds a size limit. Nothing was stored.', hint: 'Send a smaller request.' },
  Unsupported: { message: 'The content type is not supported.', hint: 'Send JSON as `application/json`.' },
  Unprocessable: {
    message: 'The request is valid but cannot be completed in the current state.',
    hint: 'See `detail` for the reason.',
  },
  Throttled: { message: 'A rate limit or quota was exceeded.', hint: 'Retry later.' },
  HeadersTooLarge: {
    message: 'The URL and headers exceed the size limit.',
    hint: 'Shorten the URL, or clear the cookies.',
  },
  Internal: { message: 'An internal error occurred.', hint: 'Report it and include the request ID, if there is one.' },
  Contended: {
    message: 'There were too many concurrent changes to the resource. Nothing was changed.',
    hint: 'Retry the request.',
  },
  Unavailable: { message: 'A dependency is unavailable.', hint: 'Retry later.' },
};
