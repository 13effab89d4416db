import { Option } from 'commander';
import { errorCodes, MendgateError } from '../../contracts/common/errors.ts';
import { listSecretReferences, type SecretReference } from '../../contracts/configuration/document.ts';
import { Policy } from '../../contracts/remediation/policy.ts';
import {
  applyChanges,
  type Change,
  exportConfiguration,
  openTarget,
  planConfiguration,
} from '../../runtime/local/configuration.ts';
import { type ConfigurationFile, parseConfiguration } from '../../shared/configuration/parse.ts';
import { addPeriod, formatCount, sanitizeLine, truncateText } from '../../text/text.ts';
import { listNewWarnings, printWarning } from '../client/save-setting.ts';
import { askToConfirm } from '../confirm.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues, readInputText } from '../options.ts';
import { formatChange, formatEntry, formatYaml, toChangeView } from '../output/configuration.ts';
import { printLine, printStderr } from '../output/terminal.ts';
import type { Session } from '../session.ts';

/** The `config export` command. */
export const exportCommand = defineCommand({
  usage: 'export',
  examples: ['config export > configuration.yaml'],
  run: async ({ client }) => exportConfiguration(await openTarget(client)),
  print: (document) => printLine(formatYaml(document)),
});

interface ApplyOptions {
  dryRun?: true;
  prune?: true;
  secrets: boolean;
  updateSecret?: string[];
}

/** The `config apply` command. */
export const applyCommand = defineCommand({
  usage: 'apply <file>',
  arguments: { file: { description: 'A YAML or JSON file, or - for stdin' } },
  options: [
    new Option('--dry-run', 'Check the file and show the difference, without changing anything'),
    new Option('--prune', 'Also delete what the file does not declare'),
    new Option('--no-secrets', 'Make a dry run that does not look for the secrets').implies({ dryRun: true }),
    new Option('--update-secret <variable>', 'Store the value of this variable again (repeatable)').argParser(
      collectValues,
    ),
  ],
  examples: ['config apply configuration.yaml --dry-run', 'config apply configuration.yaml --prune'],
  async run(session, options: ApplyOptions) {
    const file = parseConfiguration(readInputText(session.args.file), session.args.file);
    const { target, changes, warnings, undeclared } = await compare(session, file, options);
    if (session.format !== 'json') {
      for (const change of changes) printLine(formatChange(change));
      if (undeclared.length > 0)
        printLine(`Kept, because only --prune deletes: ${truncateText(undeclared.join(', '), 500)}`);
    }
    for (const warning of warnings) printWarning(warning);
    if (options.dryRun || changes.length === 0)
      return { isApplied: false, changes: changes.map(toChangeView), failures: [], warnings, undeclared };
    const hint = 'Nothing was changed. To apply the difference without a question, repeat the command with --yes.';
    if (!(await askToConfirm(session, `Make ${formatCount(changes.length, 'change')}?`, hint)))
      throw new MendgateError('Unprocessable', 'the configuration was not applied', hint);
    const results = await applyChanges(target, changes, readSecret);
    const added = results.flatMap((result) => result.warnings).filter((warning) => !warnings.includes(warning));
    // Each new approver repeats the warning about a quorum.
    for (const warning of new Set(added)) printWarning(warning);
    const failures = results.flatMap(({ change: { section, name }, error }) => {
      if (error === undefined) return [];
      process.exitCode = errorCodes[error.code].exitCode;
      return file.format({ path: [section, name], message: `${addPeriod(error.message)} ${error.hint}` });
    });
    return {
      isApplied: true,
      changes: changes.map(toChangeView),
      failures,
      warnings: [...warnings, ...added],
      undeclared,
    };
  },
  print({ isApplied, changes, failures }) {
    const total = formatCount(changes.length, 'change');
    for (const failure of failures) printStderr(`Failed: ${sanitizeLine(failure)}`);
    if (changes.length === 0) printLine('No changes.');
    else if (!isApplied) printLine(`Dry run: ${total} would be made.`);
    else if (failures.length === 0) printLine(`Made ${total}.`);
    else
      printLine(`Made ${changes.length - failures.length} of ${total}. Correct the cause, and apply the file again.`);
  },
});

const readSecret = ({ variable }: SecretReference) => process.env[variable];

/** Checks the whole file against the server, and throws if anything in it cannot be applied. */
async function compare(session: Session, file: ConfigurationFile, options: ApplyOptions) {
  const { dryRun, prune = false, updateSecret = [] } = options;
  const variables = listSecretReferences(file.document).map(({ variable }) => variable);
  // The value is not quoted, in case it is the secret itself.
  if (updateSecret.some((variable) => !variables.includes(variable)))
    throw new MendgateError(
      'InvalidInput',
      '--update-secret names a variable that the file does not',
      `Its variables are: ${truncateText(variables.join(', '), 500) || '(none)'}.`,
    );
  const target = await openTarget(session.client);
  if (target.isServiceToken && !dryRun)
    throw new MendgateError(
      'Forbidden',
      'a service token cannot apply a configuration, because that decides what may run and who approves it',
      'Add --dry-run to review the file. An owner applies it, or the deployment does.',
    );
  const plan = await planConfiguration(target, file.document, {
    readSecret: options.secrets ? readSecret : undefined,
    shouldPrune: () => prune,
    isSecretChanged: ({ variable }) => updateSecret.includes(variable),
  });
  if (plan.problems.length > 0) throw file.reject(plan.problems);
  const warnings = [...plan.warnings.map(file.format), ...(await reviewPolicy(session, plan.changes))];
  return { target, changes: plan.changes, warnings, undeclared: plan.undeclared.map(formatEntry) };
}

async function reviewPolicy(session: Session, changes: readonly Change[]): Promise<string[]> {
  const change = changes.find(({ section, name }) => section === 'settings' && name === 'policy');
  // Nothing can be compared with an invalid policy, and its repair must not be held up.
  const isComparable = change !== undefined && Policy.safeParse(change.stored?.entry).success;
  return isComparable ? listNewWarnings(session, JSON.stringify(change.entry)) : [];
}
