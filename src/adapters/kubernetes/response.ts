import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { tryParseJson } from '../../contracts/common/json.ts';
import { shortenAround } from '../../text/excerpt.ts';
import type { CallerInfo } from './connection.ts';
import type { HttpResponse } from './request.ts';

/** The body of a Kubernetes error response. */
const Status = z.looseObject({
  kind: z.literal('Status'),
  message: z.string().default(''),
  reason: z.string().default(''),
  details: z.looseObject({ name: z.string().optional(), causes: z.array(z.unknown()).optional() }).nullish(),
});
export type Status = z.infer<typeof Status>;

/** Describes a request in error messages. */
export interface RequestContext {
  verb: 'list' | 'get' | 'patch' | 'create' | 'delete' | 'evict';
  /** `deployment/shop/cart`, `Pod in shop`, `logs of pod/shop/cart-1`. */
  resource: string;
  caller: CallerInfo;
}

/** Parses the response body as a `Status`. Returns undefined for any other body. */
export function parseStatus(response: HttpResponse): Status | undefined {
  return Status.safeParse(tryParseJson(response.body.toString('utf8'))).data;
}

/** Whether the requested object does not exist. A 404 without an object name means that the kind is not served. */
export const isObjectNotFound = (response: HttpResponse): boolean =>
  response.status === 404 && !!parseStatus(response)?.details?.name;

/** Returns the server's message with any quoted object removed. Strict decoding errors include environment values. */
export function getStatusMessage(status: Status | undefined, response: HttpResponse): string {
  let message =
    status?.message.trim() ||
    (response.status === 404 ? 'not served by this cluster (404)' : `status ${response.status} with no message`);
  const start = message.indexOf('"{');
  const end = message.lastIndexOf('}"');
  if (start >= 0 && end > start) message = `${message.slice(0, start)}(the object)${message.slice(end + 2)}`;
  return shortenAround(message, 1000);
}

/**
 * Converts an error response to a `MendgateError`. A 403 comes from either authorization (RBAC) or admission (quota,
 * Pod Security, webhooks), and only the message distinguishes them. Tested against Kubernetes 1.36.
 */
export function mapApiError(response: HttpResponse, context: RequestContext): MendgateError {
  const status = parseStatus(response);
  const message = getStatusMessage(status, response);
  const { description } = context.caller;
  const isWrite = context.verb !== 'list' && context.verb !== 'get';
  // Mendgate's demo cluster gives this reason when it is served over HTTP.
  const extra = { status: response.status, ...(status?.reason === 'NotSimulated' && { absentFrom: 'simulation' }) };
  const createError = (
    code: 'Forbidden' | 'NotFound' | 'PreconditionFailed' | 'Unprocessable' | 'Unavailable',
    hint: string,
  ): MendgateError => new MendgateError(code, `${context.verb} ${context.resource}: ${message}`, hint, extra);

  if (response.status === 401)
    return createError(
      'Forbidden',
      context.caller.unauthorizedHint ?? `Authentication failed for ${description}. Sign in again or renew the token.`,
    );
  if (response.status === 403 && !(isWrite && isAdmissionDenial(message)))
    return createError(
      'Forbidden',
      `${description} is not allowed to ${context.verb} ${context.resource}. Grant the permission or use another context.`,
    );
  if (response.status === 404)
    return isObjectNotFound(response)
      ? createError('NotFound', 'The object does not exist. Run the diagnosis again.')
      : createError('Unavailable', 'This cluster does not serve that kind. PodMetrics requires the metrics server.');
  if (response.status === 409 && status?.reason !== 'AlreadyExists')
    return createError('PreconditionFailed', 'The object was modified by another client. Create a new plan.');
  if (response.status === 429 || response.status >= 500)
    return createError('Unavailable', 'The API server is overloaded or failing. Try again in a moment.');
  if (message.includes('does not support dry run'))
    return createError('Unprocessable', 'An admission webhook does not support dry runs. Set its sideEffects to None.');
  if (response.status >= 400) {
    if (isWrite)
      return createError(
        'Unprocessable',
        'The API server rejected the change. Update the plan or the policy that rejects it.',
      );
    return createError('Unavailable', 'The server rejected the request. Check that it is a Kubernetes API server.');
  }
  return createError(
    'Unavailable',
    `Status ${response.status} is not expected from an API server. Check the address in ${description}.`,
  );
}

const isAdmissionDenial = (message: string): boolean => {
  // The RBAC, Node and webhook authorizers all use this wording.
  if (/\bUser "[^"]*" cannot \w+ /.test(message)) return false;
  // Admission policies return 422 by default. One configured to return 403, like the dry-run policy, restricts the
  // caller.
  if (message.includes("ValidatingAdmissionPolicy '")) return false;
  return message.includes('admission webhook "') || message.includes(' is forbidden: ');
};

const maxWarnings = 20;

/** Extracts the messages from a `Warning` header (RFC 7234, section 5.5), such as `299 - "spec.x: deprecated"`. */
export function parseWarnings(header: string | string[] | undefined): string[] {
  const line = (Array.isArray(header) ? header.join(', ') : (header ?? '')).slice(0, 64 * 1024);
  const texts: string[] = [];
  for (const [, quoted = ''] of line.matchAll(/(?:^|,)\s*\d{3} [^\s",]+ "((?:[^"\\]|\\.)*)"/g))
    texts.push(quoted.replace(/\\(.)/g, '$1').slice(0, 1000));
  return texts.slice(0, maxWarnings);
}
