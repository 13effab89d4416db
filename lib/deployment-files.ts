import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { locateDocs } from '../src/runtime/local/docs.ts';
import { getEmulatorHint, InvalidContextError, importConfigFile } from './context.ts';

/** The account and Region of the current credentials. */
interface AwsLocation {
  account: string;
  region: string;
}

/** Its resources do not exist, so it is used only if it is named. */
const exampleFile = 'example.ts';
/** An account that is written as a number still selects the file, whose validation then reports it. */
const Location = z.object({
  account: z.union([z.string(), z.number().transform(String)]),
  region: z.string().optional(),
});

/**
 * Returns the path of the one file in `folder` that is for an account and Region.
 *
 * @param warn - Is told about each file that cannot be loaded and does not mention the account.
 * @throws InvalidContextError if there is no such file, or there may be several.
 */
export function selectDeploymentFile(
  folder: string,
  { account, region }: AwsLocation,
  warn: (message: string) => void,
): string {
  const files = listFiles(folder).flatMap((path) => {
    try {
      // A module without an account, such as shared defaults, is not a deployment.
      const { data } = Location.safeParse(importConfigFile(path));
      return data === undefined ? [] : [{ path, ...data }];
    } catch (error) {
      // It may be the current file of this stack, and a loadable one an old copy.
      if (!(error instanceof InvalidContextError) || readFileSync(path, 'utf8').includes(account)) throw error;
      warn(`Ignoring a file that does not mention account ${account}. ${error.message.split('\n')[0]}`);
      return [];
    }
  });
  const [match, ...others] = files.filter((file) => file.account === account && file.region === region);
  if (match === undefined)
    throw new InvalidContextError(describeMissingFile(folder, { account, region }, files) + getEmulatorHint(account));
  if (others.length > 0)
    throw new InvalidContextError(
      `Several files are for account ${account} in ${region}. Select one:\n${[match, ...others].map(({ path }) => `  -c mendgate:config=${path}`).join('\n')}`,
    );
  return match.path;
}

const listFiles = (folder: string): string[] =>
  (existsSync(folder) ? readdirSync(folder) : [])
    .filter((name) => /^[^.].*(?<!\.d)\.m?[jt]s$/.test(name) && name !== exampleFile)
    .toSorted()
    .map((name) => join(folder, name));

function describeMissingFile(
  folder: string,
  { account, region }: AwsLocation,
  files: readonly ({ path: string } & z.infer<typeof Location>)[],
): string {
  const existing = files.map((file) => `  ${file.path}: account ${file.account}, Region ${file.region ?? 'missing'}`);
  return [
    `No file in ${folder}/ is for account ${account} in ${region}. Create ${join(folder, `${account}-${region}.ts`)}:`,
    '',
    "  import type { DeploymentConfig } from '../lib/context.ts';",
    '',
    `  export default { account: '${account}', region: '${region}' } satisfies DeploymentConfig;`,
    '',
    `Then add your clusters and other options, as in ${exampleFile}, which is never selected. See ${locateDocs('docs/guides/deploy-aws.md')}.`,
    'If Mendgate already runs there, get the file that it was deployed with instead.',
    ...(existing.length > 0
      ? ['To deploy an existing file instead, set AWS_PROFILE and AWS_REGION:', ...existing]
      : []),
  ].join('\n');
}
