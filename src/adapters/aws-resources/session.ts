import { NodeHttpHandler } from '@smithy/node-http-handler';
import type { AwsDescription, AwsEvent } from '../../contracts/aws/evidence.ts';
import type { AwsState } from '../../contracts/aws/resources.ts';
import { MendgateError, NoResponseError } from '../../contracts/common/errors.ts';
import type { Credentials } from '../aws/assume-role.ts';
import { getAwsErrorName, mapAwsError } from '../aws/errors.ts';

/** Selects credentials. Without any field, the SDK's default provider chain applies. */
export interface Connection {
  profile?: string;
  credentials?: Omit<Credentials, 'sessionToken'> & { sessionToken?: string };
  /** Overrides the endpoint of every service. */
  endpoint?: string;
}

/** Shared by all clients, which therefore hold no sockets of their own and need no cleanup. */
export const requestHandler = new NodeHttpHandler({
  connectionTimeout: 2000,
  requestTimeout: 8000,
  socketTimeout: 8000,
  throwOnRequestTimeout: true,
});

/** Options for any SDK client. */
export type ClientConfig = Connection & { region: string; maxAttempts: number; requestHandler: NodeHttpHandler };

/** The context of one `describe` call. */
export interface Session {
  config: ClientConfig;
  /** Builds the ARN of a resource in this account and Region. */
  toArn(service: string, resource: string): string;
  /** Awaits a secondary read. If it fails, records an evidence gap and returns undefined. */
  optional<T>(source: string, read: Promise<T>): Promise<T | undefined>;
}

/** The SDK types every response field as optional. */
type Unchecked<T> = T extends object ? { [K in keyof T]: Unchecked<T[K]> | undefined } : T;
/** A description that has not been validated yet, or undefined if the resource does not exist. */
export type Described =
  | ({ state: Unchecked<AwsState> } & Unchecked<Partial<Omit<AwsDescription, 'state'>>>)
  | undefined;

/** Returns an event as a list, which is empty if a field is missing. */
export const toEvents = (at: Date | number | undefined, message: string | undefined): AwsEvent[] =>
  at === undefined || message === undefined ? [] : [{ at: new Date(at).toISOString(), message }];

/** Returns undefined for the error of a missing resource, and rethrows any other. */
export function ignoreNotFound(error: unknown): undefined {
  if (/NotFound|DoesNotExist|NonExistent|InvalidInstanceID/.test(getAwsErrorName(error))) return undefined;
  throw error;
}

/** Maps an SDK error. Only `Unavailable` leaves open whether a write took effect. */
export function mapError(error: unknown, subject: string): MendgateError {
  const mapped = mapAwsError(error, subject);
  if (error instanceof MendgateError || mapped.code === 'Throttled') return mapped;
  const status = (error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode ?? 0;
  if (status === 403 || /AccessDenied|CredentialsProvider/.test(getAwsErrorName(error)))
    return new MendgateError(
      'Forbidden',
      mapped.message,
      'Check the credentials, and compare their policy with "mendgate integrations aws policy".',
    );
  if (status === 412) return new MendgateError('PreconditionFailed', mapped.message, 'Investigate again.');
  if (status >= 400 && status < 500 && status !== 408)
    return new MendgateError('Unprocessable', mapped.message, 'Check the resource in the AWS console.');
  return mapped instanceof NoResponseError ? mapped : new MendgateError('Unavailable', mapped.message, mapped.hint);
}
