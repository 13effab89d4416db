import { type Command, Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import { locateDocs } from '../../runtime/local/docs.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues } from '../options.ts';
import { printLine, printStderr } from '../output/terminal.ts';

/** The `backup` command. */
export const backupCommand = defineCommand({
  usage: 'backup <file>',
  arguments: { file: { description: 'File to create, or - for stdout' } },
  examples: ['server backup mendgate.tar.gz'],
  async run({ data, command, args: { file } }) {
    const options = { data, ...resolveOptions(file, command) };
    if (file === '-' && process.stdout.isTTY)
      throw new MendgateError('InvalidInput', 'cannot write a backup to a terminal', 'Redirect the output to a file.');
    const { createBackup } = await import('../../runtime/local/backup/create.ts');
    const manifest = await createBackup(options);
    if (file !== '-') return { file, ...manifest };
    // The backup itself is on stdout.
    printStderr(describeBackup(manifest.files, data));
    return undefined;
  },
  print: ({ files }, { data }) => printLine(describeBackup(files, data)),
});

/** The `restore` command. */
export const restoreCommand = defineCommand({
  usage: 'restore <file>',
  arguments: { file: { description: 'File made by `server backup`, or - for stdin' } },
  options: [
    new Option('--check', 'Verify the backup without changing the data directory'),
    new Option('--replace', 'Move existing data into a subfolder, and keep the revocations that it has'),
    new Option('--confirm-user <id>', 'Give a user (ID or TENANT/ID) their roles in the backup (repeatable)').argParser(
      collectValues,
    ),
  ],
  examples: ['server restore mendgate.tar.gz --check', 'server restore mendgate.tar.gz --data ./restored'],
  async run({ data, command, args: { file } }, flags: { check?: boolean; replace?: boolean; confirmUser?: string[] }) {
    const options = { ...flags, data, ...resolveOptions(file, command) };
    const { checkBackup, restoreBackup } = await import('../../runtime/local/backup/restore.ts');
    return (flags.check ? checkBackup : restoreBackup)(options);
  },
  print(result, { data, commandPrefix }, flags) {
    if (flags.check) return printLine(`The backup of ${result.createdAt} (version ${result.version}) can be restored.`);
    printLine(`Restored the backup of ${result.createdAt} to ${data}.`);
    for (const notice of result.notices) printLine(notice);
    if (result.previous !== undefined) printLine(`The previous data is in ${result.previous}.`);
    for (const { tenant, incident } of result.interrupted)
      printLine(
        `Incident ${incident} (tenant ${tenant}) had a plan in progress, which will not continue. Check its target.`,
      );
    printLine(
      result.hasLaterRevocations
        ? 'Users, tokens, webhooks and autonomy that were revoked after the backup stay revoked.'
        : 'Later revocations are unknown, so all tokens, sessions and grants of autonomy have ended. Webhook secrets are those of the backup.',
    );
    for (const { tenant, id, roles } of result.unconfirmed)
      printLine(
        `${id} (tenant ${tenant}) has no access until an owner runs \`${commandPrefix} access users update ${id} ${roles.map((role) => `--role ${role}`).join(' ')}\`.`,
      );
    printLine('The kill switch is on. An owner can turn it off after reviewing the restored settings and runbooks.');
    printLine(`Stop the original server, then run \`${commandPrefix} start\` with its options.`);
  },
});

const describeBackup = (files: readonly unknown[], data: string): string =>
  `Backed up ${files.length} files from ${data}.\nThe backup contains keys and credentials. Store it encrypted.`;

function resolveOptions(file: string, command: Command) {
  if (command.optsWithGlobals().server !== undefined)
    throw new MendgateError(
      'InvalidInput',
      `${command.name()} works on a data directory and does not take --server`,
      `Run it on the server's host. For AWS, see ${locateDocs('docs/guides/back-up.md')}.`,
    );
  return { file, version: command.parent?.parent?.version() ?? '' };
}
