import { SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { createEvidenceSetup } from '../../../adapters/evidence/setup.ts';
import { createSecretsManagerValues } from '../../../adapters/secrets/external/secrets-manager.ts';
import { sourceCredentialPrefix } from '../../../contracts/diagnosis/evidence-sources.ts';
import { clientOptions, memoizePort } from './factory.ts';

/** The credentials of stored evidence sources. IAM lets a function either read or write them. */
export const sourceCredentials = memoizePort((environment) =>
  createSecretsManagerValues(
    new SecretsManagerClient(clientOptions),
    environment('SECRETS_PREFIX'),
    sourceCredentialPrefix,
  ),
);

/** Validates stored evidence sources and writes their credentials. */
export const evidenceSetup = memoizePort((environment) => createEvidenceSetup(sourceCredentials(environment)));
