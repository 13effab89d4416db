import * as z from 'zod';
import { Json } from '../common/json.ts';

/** The kinds of system that a connection can reach. */
export const ConnectionType = z.enum(['ssh', 'postgres', 'mysql', 'odbc', 'http', 'aws', 'azure', 'gcp']);
export type ConnectionType = z.infer<typeof ConnectionType>;

/** What a plan knows about a connection. An approval covers it, so a plan stops if any of it changes. */
export const ConnectionInfo = z.strictObject({
  name: z.string(),
  type: ConnectionType,
  readOnly: z.boolean(),
  /** Set if an owner lets Mendgate run a model's statement on it. */
  allowModelSql: z.literal(true).optional(),
  /** Where it leads, without secrets, such as `app@db.internal:5432/shop`. */
  address: z.string(),
});
export type ConnectionInfo = z.infer<typeof ConnectionInfo>;

/** The methods of an HTTP request. */
export const HttpMethod = z.enum(['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE']);
export type HttpMethod = z.infer<typeof HttpMethod>;

/** A POSIX shell command. An `aws` connection runs it on `instance` with SSM Run Command. */
const ShellRequest = z.strictObject({ type: z.literal('shell'), command: z.string(), instance: z.string().optional() });
export type ShellRequest = z.infer<typeof ShellRequest>;
/** One statement. The server binds `values` to `$1` (PostgreSQL) or `?` (others). */
const SqlRequest = z.strictObject({
  type: z.literal('sql'),
  text: z.string(),
  values: z.array(z.union([z.string(), z.number(), z.boolean(), z.null()])),
  /** Set if a model wrote it. The connection must allow that, and it is rolled back if it changes more rows. */
  fromModel: z.strictObject({ maxRows: z.int().min(0) }).optional(),
});
export type SqlRequest = z.infer<typeof SqlRequest>;
/** `url` is encoded. It is a path below the connection's base URL, or an absolute URL that the connection must allow. */
const HttpRequest = z.strictObject({
  type: z.literal('http'),
  method: HttpMethod,
  url: z.string(),
  headers: z.record(z.string(), z.string()),
  body: z.string().optional(),
});
export type HttpRequest = z.infer<typeof HttpRequest>;
/** One API call. `service` is named as in the AWS CLI (`elbv2`), and `operation` as in the API (`DescribeTargetHealth`). */
const AwsRequest = z.strictObject({
  type: z.literal('aws'),
  service: z.string(),
  operation: z.string(),
  input: z.record(z.string(), Json),
});
export type AwsRequest = z.infer<typeof AwsRequest>;
/** A request with all values filled in, after the command guard. */
export const ConnectorRequest = z.discriminatedUnion('type', [ShellRequest, SqlRequest, HttpRequest, AwsRequest]);
export type ConnectorRequest = z.infer<typeof ConnectorRequest>;

/** The connection types that can serve each type of request. */
export const connectionTypesByRequest: Readonly<Record<ConnectorRequest['type'], readonly ConnectionType[]>> = {
  shell: ['ssh', 'aws'],
  sql: ['postgres', 'mysql', 'odbc'],
  http: ['http', 'azure', 'gcp'],
  aws: ['aws'],
};

/** The limits of one request. */
export interface ConnectorOptions {
  /** Set if the guard found the request read-only. SQL then runs in a read-only transaction on any connection. */
  readOnly: boolean;
  /** Includes connecting. Above 90 only for `aws` connections, which return `pending` instead of waiting. */
  timeoutSeconds: number;
  /** The request is stopped once its output exceeds this. */
  maxOutputBytes: number;
  /** From an earlier `pending` result: report on that operation instead of starting one. */
  handle?: string | undefined;
  /** Receives a shell command's output as it arrives, without the connection's own credentials. */
  onOutput?(text: string): void;
}

/** What the target answered, without the connection's own credentials. Runbook expressions read it as `result`. */
export type ConnectorResponse =
  | { type: 'shell'; exitCode: number; stdout: string; stderr: string }
  | { type: 'sql'; rows: Record<string, Json>[]; rowCount: number }
  | { type: 'http'; status: number; headers: Record<string, string>; body: string }
  | { type: 'aws'; json: Json };

/** How a request ended. */
export type ConnectorResult =
  /** Also for a non-zero exit code or an HTTP error status. */
  | { is: 'completed'; response: ConnectorResponse }
  /** A long operation, such as an SSM command or automation, is still running. */
  | { is: 'pending'; handle: string; message: string }
  /** Nothing took effect: no connection, a changed host key, a write on a read-only connection, an SQL error. */
  | { is: 'rejected'; message: string }
  /** It started and may have taken effect in part: a timeout, too much output, a failed automation. */
  | { is: 'aborted'; message: string };
