import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { GetSecretValueCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import pMap from 'p-map';
import { getAwsErrorName, mapAwsError } from '../../../adapters/aws/errors.ts';
import { MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import { listSecretReferences } from '../../../contracts/configuration/document.ts';
import { configurationSecretPrefix } from '../../../contracts/deployment/environment.ts';
import { waitAtMost } from '../../../core/platform/common/deadline.ts';
import type { DeployedSecret } from '../../../core/provisioning/digests.ts';
import { type ProvisioningPorts, provision } from '../../../core/provisioning/provision.ts';
import { createDeploymentClient } from '../../../core/routes/deployment-client.ts';
import { parseConfiguration } from '../../../shared/configuration/parse.ts';
import { type LambdaHandler, withMiddleware } from '../middleware.ts';
import { clientOptions, createLazyRuntime, type PortFactories } from '../ports/factory.ts';
import { logger } from '../telemetry.ts';
import { CustomResourceEvent, sendResponse } from './custom-resource.ts';

const resourceId = 'configuration';
/** Leaves a minute of the function's time for the response. */
const workSeconds = 840;

/**
 * Creates the handler of the custom resource that applies the stack's configuration document.
 *
 * It never fails a deployment. The table may have just been migrated, and a rollback would then leave functions that cannot
 * read it. A problem becomes the stack's output instead, and an error of the function, which Lambda retries.
 */
export function createProvisionerHandler(
  factories: PortFactories<keyof ProvisioningPorts>,
  env?: NodeJS.ProcessEnv,
): LambdaHandler<string> {
  const getRuntime = createLazyRuntime(factories, env);
  async function apply(): Promise<string> {
    const { ports, environment } = getRuntime();
    const [path, tenant] = [environment('CONFIGURATION_FILE'), environment('MENDGATE_TENANT')];
    if (path === undefined) return 'The stack has no configuration document.';
    const file = parseConfiguration(readFileSync(path, 'utf8'), basename(path));
    const names = listSecretReferences(file.document).map(({ variable }) => variable);
    const secrets = await readSecrets(`${environment('SECRETS_PREFIX')}/${configurationSecretPrefix}`, names);
    const client = createDeploymentClient(ports, tenant);
    const result = await waitAtMost(workSeconds, provision(ports, { tenant, client }, { file, secrets }));
    const { applied = 0, problems = ['it took too long'], warnings = [] } = result ?? {};
    for (const warning of warnings) logger.warn(warning);
    if (problems.length === 0) return [`Applied. Changed entries: ${applied}.`, ...warnings].join(' ');
    throw new MendgateError('Unprocessable', problems.join('; '), 'Correct that, and invoke this function again.');
  }
  return withMiddleware('provisioner', async (raw) => {
    const event = CustomResourceEvent.safeParse(raw).data;
    // An operator invokes the function after a secret has changed, or a problem has been corrected.
    if (event === undefined) return apply();
    // What the document has declared stays when the option is removed.
    if (event.RequestType === 'Delete') return sendResponse(event, resourceId).then(() => 'Nothing was removed.');
    const result = await apply().catch(async (error) => {
      await sendResponse(event, resourceId, { result: `NOT FULLY APPLIED: ${toMendgateError(error).message}` });
      throw error;
    });
    await sendResponse(event, resourceId, { result });
    return result;
  });
}

/** Reads those of the secrets that exist. A digest of a value could be guessed, so the version is that of Secrets Manager. */
async function readSecrets(prefix: string, names: readonly string[]): Promise<Map<string, DeployedSecret>> {
  const client = new SecretsManagerClient(clientOptions);
  const secrets = new Map<string, DeployedSecret>();
  const read = async (name: string) => {
    try {
      const { SecretString, VersionId = '' } = await client.send(
        new GetSecretValueCommand({ SecretId: prefix + name }),
      );
      if (SecretString?.trim()) secrets.set(name, { value: SecretString.trim(), version: VersionId });
    } catch (error) {
      // The second is the error for a secret that is marked for deletion.
      if (!['ResourceNotFoundException', 'InvalidRequestException'].includes(getAwsErrorName(error) ?? ''))
        throw mapAwsError(error, `secret ${prefix}${name}`);
    }
  };
  await pMap(new Set(names), read, { concurrency: 8 });
  return secrets;
}
