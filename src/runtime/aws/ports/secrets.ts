import { SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { createSecretsManagerReader, createSecretsManagerWriter } from '../../../adapters/secrets/secrets-manager.ts';
import type { Secrets, SecretWriter } from '../../../core/platform/ports/configuration.ts';
import { clientOptions, memoizePort } from './factory.ts';

/** Reads Secrets Manager secrets under the deployment's prefix. */
export const secrets = memoizePort((environment): Secrets => {
  const client = new SecretsManagerClient(clientOptions);
  return createSecretsManagerReader({ client, prefix: environment('SECRETS_PREFIX') });
});

/** Creates and rotates Secrets Manager secrets under the deployment's prefix. */
export const secretWriter = memoizePort((environment): SecretWriter => {
  const client = new SecretsManagerClient(clientOptions);
  return createSecretsManagerWriter({ client, prefix: environment('SECRETS_PREFIX') });
});
