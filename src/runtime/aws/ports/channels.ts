import { SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { createChannels } from '../../../adapters/channels/registry.ts';
import { createSecretsManagerValues } from '../../../adapters/secrets/external/secrets-manager.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { createConnectionLookup } from '../../../core/platform/access/connections/lookup.ts';
import type { ExternalSecrets } from '../../../core/platform/ports/connectors.ts';
import { store } from './dynamodb.ts';
import { clientOptions, memoizePort } from './factory.ts';

/** Access to an external store would include the credentials of hosts and databases. */
const noExternalSecrets: ExternalSecrets = {
  async read(name) {
    throw new MendgateError(
      'Unprocessable',
      `on AWS, channels cannot read credentials from the store ${name}`,
      'Set the credential with a value. It is then kept in Secrets Manager.',
    );
  },
};

/** Sends to Slack, Teams, PagerDuty and webhooks. */
export const channels = memoizePort((environment) => {
  const values = createSecretsManagerValues(new SecretsManagerClient(clientOptions), environment('SECRETS_PREFIX'));
  return createChannels(createConnectionLookup(store(environment), values, noExternalSecrets));
});
