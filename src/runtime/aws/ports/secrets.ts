import { SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { createSecretHasher } from '../../../adapters/secrets/secret-hasher.ts';
import { createSecretsManagerReader, createSecretsManagerWriter } from '../../../adapters/secrets/secrets-manager.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { hashKeySecretName } from '../../../contracts/connectors/credential.ts';
import type { Secrets, SecretWriter } from '../../../core/platform/ports/configuration.ts';
import { clientOptions, memoizePort } from './factory.ts';

/** Reads Secrets Manager secrets under the deployment's prefix. */
export const secrets = memoizePort((environment): Secrets => {
  const client = new SecretsManagerClient(clientOptions);
  return createSecretsManagerReader({ client, prefix: environment('SECRETS_PREFIX') });
});

/** Hashes secrets with the stack's key. */
export const secretHasher = memoizePort((environment) =>
  createSecretHasher(async () => {
    const [key] = await secrets(environment).read(hashKeySecretName);
    if (key !== undefined) return key;
    throw new MendgateError(
      'Unavailable',
      `secret ${hashKeySecretName} does not exist`,
      'Restore it in Secrets Manager.',
    );
  }),
);

/** Creates and rotates Secrets Manager secrets under the deployment's prefix. */
export const secretWriter = memoizePort((environment): SecretWriter => {
  const client = new SecretsManagerClient(clientOptions);
  return createSecretsManagerWriter({ client, prefix: environment('SECRETS_PREFIX') });
});
