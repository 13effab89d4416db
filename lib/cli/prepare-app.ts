import { InvalidContextError, readContext } from '../context.ts';
import { selectDeploymentFile } from '../deployment-files.ts';
import { requirePreflight } from './preflight.ts';
import { connectTarget, createAccountError, readAccount } from './target.ts';

/** Another value would apply one stack's file to another stack. */
const identityKeys = ['account', 'region', 'stack'];

/**
 * Selects the configuration file for a CDK command and checks the account. The CDK does not tell an app which command
 * runs it, so `synth` and `diff` are checked like `deploy`.
 *
 * @param env - Has `CDK_DEFAULT_ACCOUNT` if the CDK found credentials.
 * @returns The path of the file, or undefined if none is named and there are no credentials to select one.
 * @throws InvalidContextError if the command must stop.
 */
export async function prepareApp(
  cdkContext: Readonly<Record<string, unknown>>,
  env: NodeJS.ProcessEnv,
  log: (message: string) => void,
): Promise<string | undefined> {
  const { CDK_DEFAULT_ACCOUNT: account, CDK_DEFAULT_REGION: region = '' } = env;
  const named = cdkContext['mendgate:config'] === undefined ? undefined : String(cdkContext['mendgate:config']);
  if (!account) {
    log(
      named === undefined
        ? 'There are no AWS credentials to select a file in deployments/, so this is a preview that cannot be deployed. To deploy, set AWS_PROFILE or run `aws sso login`.'
        : 'There are no AWS credentials, so the account was not checked.',
    );
    return named;
  }
  const file = named ?? selectDeploymentFile('deployments', { account, region }, log);
  const context = readContext({ ...cdkContext, 'mendgate:config': file });
  log(`Using ${file}`);
  if (context.skipChecks.includes('all')) return file;
  const override = identityKeys.find((key) => cdkContext[`mendgate:${key}`] !== undefined);
  if (override !== undefined)
    throw new InvalidContextError(`Set "${override}" in a file in deployments/ instead of with -c.`);
  if (context.account !== account) throw createAccountError(file, context, account);
  // The CDK bundles no stack for `bootstrap`, `destroy` and `list`, which must work in an account that is not ready.
  if (String(cdkContext['aws:cdk:bundling-stacks'] ?? '**') === '') return file;
  const target = connectTarget(file, cdkContext);
  if ((await readAccount(target).catch(() => undefined)) !== account)
    throw new InvalidContextError(
      'The CDK does not pass --profile to the checks of the account. Run `AWS_PROFILE=NAME npx cdk ...` instead.',
    );
  await requirePreflight(target, log, (name) => `-c mendgate:${name}=`);
  return file;
}
