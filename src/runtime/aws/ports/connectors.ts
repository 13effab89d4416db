import { SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { createConnectors } from '../../../adapters/connectors/connectors.ts';
import { createExternalSecrets } from '../../../adapters/secrets/external/external-secrets.ts';
import { createSecretsManagerValues } from '../../../adapters/secrets/external/secrets-manager.ts';
import { credentialSecrets, parseSecretObject } from '../../../contracts/connectors/credential.ts';
import { createConnectionLookup } from '../../../core/platform/access/connections/lookup.ts';
import { store } from './dynamodb.ts';
import { clientOptions, memoizePort } from './factory.ts';
import { secrets } from './secrets.ts';

/** The credential values that Mendgate stores. IAM lets a function either read or write them. */
export const credentialValues = memoizePort((environment) =>
  createSecretsManagerValues(new SecretsManagerClient(clientOptions), environment('SECRETS_PREFIX')),
);

/** Sends requests over named connections. */
export const connectors = memoizePort((environment) => {
  const external = createExternalSecrets(async () => {
    const [config = '{}'] = await secrets(environment).read(credentialSecrets.storeConfig);
    return parseSecretObject(config);
  });
  return createConnectors(createConnectionLookup(store(environment), credentialValues(environment), external));
});
