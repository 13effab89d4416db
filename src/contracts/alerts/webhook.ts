import * as z from 'zod';
import { AlertSource } from './alert.ts';
import { TopicArn } from './sns.ts';

/** How many of its secrets a webhook remembers. Its record is read for every delivery, so it must stay small. */
export const maxIssuedSecrets = 30;

/**
 * An endpoint that receives alerts at `POST /webhooks/<source>/<id>`. `secret` is the name of its secret, not the
 * value.
 */
export const Webhook = z.strictObject({
  id: z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/),
  tenant: z.string(),
  source: AlertSource,
  /**
   * How the sender authenticates: bearer token, basic auth password, custom header, `?token=` in the URL, the source's
   * HMAC signature, or an Amazon SNS signature from one of the listed topics. SNS needs no secret.
   */
  auth: z.discriminatedUnion('kind', [
    z.strictObject({ kind: z.literal('bearer') }),
    z.strictObject({ kind: z.literal('basic'), user: z.string() }),
    z.strictObject({ kind: z.literal('header'), header: z.string() }),
    z.strictObject({ kind: z.literal('query') }),
    z.strictObject({ kind: z.literal('signature') }),
    z.strictObject({ kind: z.literal('sns'), topics: z.array(TopicArn).min(1).max(20) }),
  ]),
  secret: z.string(),
  /**
   * Set once a secret was revoked: only secrets with these hashes are valid, newest first. Secrets are cached, but this
   * record is read for every request. A generated secret has its SHA-256, and one that a user chose has a keyed hash.
   */
  secretHashes: z.array(z.string()).max(2).optional(),
  /** The hashes of its latest secrets, newest first. Those that `secretHashes` lacks cannot be set again. */
  issuedHashes: z.array(z.string()).max(maxIssuedSecrets).optional(),
  /** Either one rejects all requests. A removed webhook keeps its record, because its incidents refer to it. */
  status: z.enum(['disabled', 'removed']).optional(),
  /** The default cluster for alerts that do not specify one. */
  cluster: z.string().optional(),
  /** The `cluster` that the server gave a built-in webhook. It is set while an owner has chosen another one. */
  replacedCluster: z.string().nullable().optional(),
  /** The other clusters that its alerts may name. By default, all of the tenant's clusters. */
  clusters: z.array(z.string().min(1).max(200)).max(100).optional(),
  /** The name of a built-in mapping, or a CEL expression that converts `payload` to the format of the source. */
  mapping: z.string().min(1).max(8192).optional(),
});
export type Webhook = z.infer<typeof Webhook>;

/** Prefix of every webhook secret's name. IAM policies use it to exclude all other secrets. */
export const webhookSecretPrefix = 'webhook.';
