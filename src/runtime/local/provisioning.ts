import { sourceChecks } from '../../adapters/evidence/setup.ts';
import { readTextFile } from '../../adapters/shared/limited-file.ts';
import { systemClock } from '../../adapters/shared/system-clock.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { DefaultConfig } from '../../contracts/config/settings.ts';
import { type Configuration, listSecretReferences, type Problem } from '../../contracts/configuration/document.ts';
import { waitAtMost } from '../../core/platform/common/deadline.ts';
import { checkEntries, type Deployment } from '../../core/provisioning/check.ts';
import type { DeployedSecret } from '../../core/provisioning/digests.ts';
import { type ProvisioningPorts, provision } from '../../core/provisioning/provision.ts';
import { createDeploymentClient } from '../../core/routes/deployment-client.ts';
import { type ConfigurationFile, parseConfiguration } from '../../shared/configuration/parse.ts';
import { defaultTenant as tenant } from './bootstrap.ts';

/** The configuration document of a server, and the environment that has its secrets. */
export interface ProvisioningOptions {
  file: string;
  env: NodeJS.ProcessEnv;
}

/** A checked document, and the values of its secrets by variable. */
interface LocalConfiguration {
  file: ConfigurationFile;
  secrets: ReadonlyMap<string, string>;
}

/** A Git host that does not answer must not keep the server from receiving alerts. */
const maxWaitSeconds = 20;

/**
 * Reads a configuration document and the secrets that it names.
 *
 * @throws MendgateError `InvalidInput`, with the line and key of each problem.
 */
export async function readDeployedConfiguration(
  { file: path, env }: ProvisioningOptions,
  defaults: DefaultConfig,
): Promise<LocalConfiguration> {
  const file = parseConfiguration(readDocument(path), path, defaults);
  const secrets = new Map<string, string>();
  const problems: Problem[] = [];
  for (const { section, name, key, variable } of listSecretReferences(file.document)) {
    const value = env[variable]?.trim();
    const message = `${variable} is not set. Add it to the server's environment or the chart's Secret`;
    if (value) secrets.set(variable, value);
    else problems.push({ path: [section, name, key], message });
  }
  problems.push(...(await checkDeployedEntries(file.document, { mode: 'local', tenant, defaults, secrets })));
  if (problems.length > 0) throw file.reject(problems);
  return { file, secrets };
}

/** Finds the entries of a document that every installation would refuse. */
export const checkDeployedEntries = (document: Configuration, deployment: Omit<Deployment, 'now' | 'evidenceSetup'>) =>
  checkEntries(document, { ...deployment, now: systemClock.now(), evidenceSetup: sourceChecks });

function readDocument(path: string): string {
  try {
    return readTextFile(path);
  } catch (error) {
    const message = `--provision cannot be read: ${(error as Error).message}`;
    throw new MendgateError('InvalidInput', message, 'Name a file such as `mendgate config export` writes.');
  }
}

/** Applies a document as the server starts. It never throws, because an owner can only correct a server that runs. */
export async function applyDeployedConfiguration(
  ports: ProvisioningPorts,
  { file, secrets: values }: LocalConfiguration,
  { print, onError }: { print(text: string): void; onError(operation: string, error: unknown): void },
): Promise<void> {
  const apply = async () => {
    const secrets = new Map<string, DeployedSecret>();
    for (const [variable, value] of values)
      secrets.set(variable, { value, version: await ports.secretHasher.hash(value, 'configuration') });
    const client = createDeploymentClient(ports, tenant);
    const { applied, problems, warnings } = await provision(ports, { tenant, client }, { file, secrets });
    if (applied > 0) print(`Applied ${applied} ${applied === 1 ? 'change' : 'changes'} of the configuration.`);
    for (const warning of warnings) print(`Warning: ${warning}`);
    for (const problem of problems)
      onError('provisioning', new MendgateError('Unprocessable', problem, 'It is tried again at the next start.'));
  };
  await waitAtMost(
    maxWaitSeconds,
    apply().catch((error) => onError('provisioning', error)),
  );
}
