import * as z from 'zod';
import { formatIssues, MendgateError } from '../common/errors.ts';
import { tryParseJson } from '../common/json.ts';
import { nameSchema } from '../common/schema-names.ts';

/** The name of a connection or credential. */
export const Name = z.string().regex(/^[a-z0-9][a-z0-9_-]{0,62}$/, 'must be 1 to 63 lowercase letters, digits, - or _');

/** An external secret can be referenced only if this tag has the tenant's name as its value. */
export const tenantTag = 'mendgate-tenant';
/** On AWS, the prefix of the values that Mendgate stores, and the secret that configures the external stores. */
export const credentialSecrets = { prefix: 'credentials/', storeConfig: 'credential-stores' } as const;
/** On AWS, the secret that has the key with which other secrets are hashed. */
export const hashKeySecretName = 'hash-key';

/** The query of a request that stores a secret. */
export const StoreSecretQuery = z.strictObject({
  refuseRevoked: z
    .enum(['true', 'false'])
    .optional()
    .describe('Whether to refuse a secret that an owner has removed from this entry or has replaced.'),
});

const Text = z.string().min(1).max(16_384);
const SlackToken = Text.regex(/^x[\w.-]+$/, 'must be a Slack token, such as xoxb-...');

/** The value of a credential. Other fields are dropped, so that a key file cannot name a URL or a program. */
export const Secret = z.discriminatedUnion('type', [
  z.object({ type: z.literal('password'), password: Text }),
  z.object({ type: z.literal('token'), token: Text }),
  z.object({ type: z.literal('ssh-key'), privateKey: Text, passphrase: Text.optional() }),
  z.object({ type: z.literal('aws'), accessKeyId: Text, secretAccessKey: Text, sessionToken: Text.optional() }),
  z.object({ type: z.literal('azure'), tenantId: Text, clientId: Text, clientSecret: Text }),
  z.object({ type: z.literal('gcp'), client_email: Text, private_key: Text, private_key_id: Text }),
  z.object({
    type: z.literal('slack'),
    botToken: SlackToken,
    appToken: SlackToken.optional(),
    signingSecret: Text.min(16).optional(),
  }),
]);
export type Secret = z.infer<typeof Secret>;

export const CredentialType = z.enum(['password', 'token', 'ssh-key', 'aws', 'azure', 'gcp', 'slack']);
export type CredentialType = z.infer<typeof CredentialType>;

/** Where a value is kept. `mendgate` is the encrypted local store, or the stack's own secrets on AWS. */
export const CredentialStore = z.enum(['mendgate', 'secrets-manager', 'vault', 'azure-key-vault']);

const settings = {
  type: CredentialType,
  store: CredentialStore.default('mendgate'),
  /** The name or path of the secret in an external store. */
  path: z
    .string()
    .max(512)
    .regex(/^[\w/+=.@!:-]+$/, 'must be a secret name or path')
    .refine((path) => !path.includes('..'), 'must not contain ".."')
    .optional(),
  /** Selects one field of a JSON secret. */
  field: z.string().min(1).max(128).optional(),
  environment: z.string().min(1).max(64).optional(),
  service: z.string().min(1).max(64).optional(),
};

/** A named reference to a secret. It never contains the value. */
export const Credential = z.strictObject({
  name: Name,
  ...settings,
  /** Set while it is being deleted. If it stays set, repeat the deletion. */
  deleting: z.literal(true).optional(),
});
export type Credential = z.infer<typeof Credential>;
nameSchema({ Credential }, 'A named reference to a secret, without its value.');

/** Creates or replaces a credential. */
export const PutCredentialRequest = z
  .strictObject({ ...settings, value: Text.optional() })
  .refine(({ store, value }) => (store === 'mendgate') === (value !== undefined), {
    path: ['value'],
    error: 'is required for the store "mendgate", and not allowed for others',
  })
  .refine(({ store, path }) => (store === 'mendgate') === (path === undefined), {
    path: ['path'],
    error: 'is required for an external store, and not allowed for "mendgate"',
  });
export type PutCredentialRequest = z.infer<typeof PutCredentialRequest>;
nameSchema({ PutCredentialRequest }, 'A secret value, or its path in an external store.');

export const CredentialList = z.strictObject({ items: z.array(Credential) });
nameSchema({ CredentialList }, 'All credentials of the tenant.');

/** A value in the local store. */
export const EncryptedValue = z.strictObject({ ciphertext: z.string() });

/** Parses a JSON object. It never throws, because a syntax error would quote the secret text. */
export function parseSecretObject(text: string): Record<string, unknown> | undefined {
  return z.record(z.string(), z.unknown()).safeParse(tryParseJson(text)).data;
}

/**
 * Parses a stored value: a JSON object with the fields of its type, or just the password, token or private key.
 *
 * @throws MendgateError `InvalidInput`, naming the missing fields.
 */
export function parseSecret({ name, type, field }: Credential, stored: string): Secret {
  const invalid = (reason: string) =>
    new MendgateError(
      'InvalidInput',
      `the value of credential ${name} ${reason}`,
      'Store it again. Its form under Settings > Integrations describes the format.',
    );
  const text = field === undefined ? stored : parseSecretObject(stored)?.[field];
  if (typeof text !== 'string') throw invalid(`has no text field "${field}"`);
  const fields = parseSecretObject(text) ?? { password: text, token: text, privateKey: text };
  const secret = Secret.safeParse({ ...fields, type });
  if (!secret.success) throw invalid(`is not of type ${type}: ${formatIssues(secret.error)}`);
  return secret.data;
}
