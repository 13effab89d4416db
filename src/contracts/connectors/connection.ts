import * as z from 'zod';
import { AwsRegion } from '../aws/resources.ts';
import { nameSchema } from '../common/schema-names.ts';
import { type CredentialType, Name } from './credential.ts';
import type { ConnectionInfo, ConnectionType } from './request.ts';

const Host = z.union([z.hostname(), z.ipv6()], 'must be a host name or IP address, without a port');
/** A TCP port. */
export const Port = z.int().min(1).max(65_535);
const Identifier = z.string().regex(/^[^\p{Cc}]{1,128}$/u, 'must be 1 to 128 printable characters');
const Certificates = z.string().max(16_384).includes('-----BEGIN CERTIFICATE-----');
const BaseUrl = z
  .url()
  .max(1024)
  .regex(/^https?:\/\/[^@?#\s]+$/, 'must be an HTTP or HTTPS URL without credentials or a query');
const Origin = BaseUrl.regex(/^https?:\/\/[^/*]+\/?$/, 'must be an origin, such as https://example.com');

const common = {
  readOnly: z.boolean().default(true),
  shared: z.boolean().optional().describe('Lets the approvers of any project approve writes, unless a project owns it'),
  credential: Name,
};
/** The settings that lead to a database, for connections and evidence sources. */
export const databaseAddress = {
  host: Host,
  username: Identifier,
  database: Identifier,
  /** As in PostgreSQL's `sslmode`: `require` encrypts, but does not check the certificate. */
  tls: z.enum(['verify-full', 'require', 'disable']).default('verify-full'),
  ca: Certificates.optional(),
};
const database = {
  ...common,
  ...databaseAddress,
  allowModelSql: z
    .boolean()
    .optional()
    .describe("Lets Mendgate run a model's statement, after the approvers have confirmed its exact text"),
};
const api = {
  ...common,
  url: BaseUrl,
  /** Other origins that requests and redirects may reach. They never receive the credential. */
  allowedOrigins: z.array(Origin).max(20).default([]),
  /** What a connection test requests, relative to `url`. */
  testPath: z.string().max(1024).optional(),
  ca: Certificates.optional(),
};
const cloudApi = { ...api, url: BaseUrl.startsWith('https://') };

export const ConnectionSpec = z.discriminatedUnion('type', [
  z.strictObject({
    type: z.literal('ssh'),
    ...common,
    host: Host,
    port: Port.default(22),
    username: Identifier,
    hostKey: z
      .string()
      .trim()
      .max(4096)
      .regex(
        /^(SHA256:[A-Za-z0-9+/]{43}|(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(256|384|521)) [A-Za-z0-9+/=]+( .*)?)$/,
        'must be the content of /etc/ssh/ssh_host_ed25519_key.pub or another host key, or its SHA256: fingerprint',
      ),
  }),
  z.strictObject({ type: z.literal('postgres'), ...database, port: Port.default(5432) }),
  z
    .strictObject({ type: z.literal('mysql'), ...database, port: Port.default(3306) })
    // The driver does not compare a certificate with an IP address.
    .refine(({ tls, host }) => tls !== 'verify-full' || !/^[\d.]+$|:/.test(host), {
      path: ['host'],
      error: 'must be a DNS name if tls is verify-full',
    }),
  z.strictObject({
    type: z.literal('odbc'),
    ...common,
    // A whole connection string could load any library as its driver.
    dsn: z.string().regex(/^[\w .-]{1,32}$/, 'must be the name of a data source in odbc.ini'),
    username: z.string().regex(/^[\w.@\\-]{1,128}$/, 'must be a user name'),
  }),
  z.strictObject({
    type: z.literal('http'),
    ...api,
    credential: Name.optional(),
    /** The user for basic authentication with a password. */
    username: Identifier.optional(),
    /** The header that carries a token unchanged. By default, it is sent as a bearer token. */
    header: z
      .string()
      .regex(/^[\w-]{1,64}$/, 'must be a header name')
      .optional(),
  }),
  z
    .strictObject({
      type: z.literal('aws'),
      ...common,
      credential: Name.optional(),
      region: AwsRegion,
      roleArn: z
        .string()
        .regex(
          /^arn:aws[a-z-]{0,12}:iam::\d{12}:role\/[\w+=,.@-]{1,64}$/,
          'must be the ARN of an IAM role without a path',
        )
        .optional(),
    })
    .refine(({ credential, roleArn }) => (credential === undefined) !== (roleArn === undefined), {
      path: ['roleArn'],
      error: 'set either roleArn or credential',
    }),
  z.strictObject({ type: z.literal('azure'), ...cloudApi }),
  z.strictObject({ type: z.literal('gcp'), ...cloudApi }),
]);
export type ConnectionSpec = z.infer<typeof ConnectionSpec>;
nameSchema({ ConnectionSpec }, 'How to reach a target system.');
/** The settings of the given connection types. */
export type SpecOf<T extends ConnectionType> = Extract<ConnectionSpec, { type: T }>;

export const NamedConnection = z.strictObject({ name: Name, spec: ConnectionSpec });
export type NamedConnection = z.infer<typeof NamedConnection>;
nameSchema({ NamedConnection }, 'A target system that runbooks refer to by name.');

export const ConnectionList = z.strictObject({ items: z.array(NamedConnection) });
nameSchema({ ConnectionList }, 'All connections of the tenant.');

/** The result of connecting, signing in and sending a request that changes nothing. */
export const ConnectionTest = z.strictObject({ ok: z.boolean(), message: z.string() });
export type ConnectionTest = z.infer<typeof ConnectionTest>;
nameSchema({ ConnectionTest }, 'The result of a connection test.');

/** The credentials that each type of connection accepts. */
export const credentialTypes: Readonly<Record<ConnectionType, readonly CredentialType[]>> = {
  ssh: ['ssh-key', 'password'],
  postgres: ['password'],
  mysql: ['password'],
  odbc: ['password'],
  http: ['token', 'password'],
  aws: ['aws'],
  azure: ['azure'],
  gcp: ['gcp'],
};

/** Returns the name prefix of the IAM roles that a tenant may use. Tenants and Mendgate's own roles have no dots. */
export const getTargetRolePrefix = (tenant: string): string => `mendgate.${tenant}.`;

/** Returns the base URL of an HTTP connection, which its address starts with. */
export const getBaseUrl = ({ address }: ConnectionInfo): string => address.split(', ', 1).join('');

/** Whether an owner lets Mendgate run a model's statement on a connection. */
export const allowsModelSql = (spec: ConnectionSpec): boolean => 'allowModelSql' in spec && spec.allowModelSql === true;

/** The label of a connection on which Mendgate runs a model's statement. */
export const modelSqlAccess = "runs the model's SQL";

/** The label of a connection to which any project's approvers can approve writes. */
export const sharedAccess = 'read-write, shared';
