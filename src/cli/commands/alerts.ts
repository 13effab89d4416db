import type { Command } from 'commander';
import { AlertSource } from '../../contracts/alerts/alert.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { parseAlertPayload, sendAlertPayload } from '../../runtime/local/webhook-client.ts';
import { formatExamples, readInputBytes } from '../options.ts';
import { printJson, printLine } from '../output/terminal.ts';
import { createSession } from '../session.ts';

/** Registers `alerts send` and `alerts parse`. */
export function registerAlertCommands(program: Command): void {
  const alerts = program
    .command('alerts')
    .description('Send and parse alert payloads')
    .addHelpText('after', formatExamples('alerts parse --source alertmanager alert.json'));
  alerts
    .command('send <file>')
    .description('Send an alert payload to a webhook of the local server (use - for stdin)')
    .addHelpText('after', formatExamples('alerts send --source alertmanager alert.json'))
    .requiredOption('--source <source>', `Alert source: ${AlertSource.options.join(', ')}`)
    .action(async (file: string, options: { source: string }, command: Command) => {
      const session = createSession(command);
      // Webhook secrets are read from the local data directory. The API returns a secret only when it is created.
      if (!session.isLocal)
        throw new MendgateError(
          'Unprocessable',
          'alerts send does not support --server because it reads the webhook secret from the data directory',
          `Find the URL with \`${session.commandPrefix} webhooks list\`, then POST the payload with the webhook's secret.`,
        );
      const result = await sendAlertPayload({
        data: session.data,
        source: parseSource(options.source),
        bytes: readInputBytes(file),
      });
      if (session.format === 'json') return printJson(result);
      printLine(
        `Accepted ${result.alerts} alert${result.alerts === 1 ? '' : 's'}. To follow progress: ${session.commandPrefix} watch`,
      );
    });
  alerts
    .command('parse <file>')
    .description('Parse an alert payload offline and print { alerts, ignored } (use - for stdin)')
    .addHelpText(
      'after',
      formatExamples(
        'alerts parse --source cloudwatch event.json',
        'alerts parse --source alertmanager - < alert.json',
      ),
    )
    .requiredOption('--source <source>', `Alert source: ${AlertSource.options.join(', ')}`)
    .action((file: string, options: { source: string }) => {
      printJson(parseAlertPayload(parseSource(options.source), readInputBytes(file)));
    });
}

function parseSource(text: string): AlertSource {
  const source = AlertSource.safeParse(text);
  if (!source.success)
    throw new MendgateError(
      'InvalidInput',
      `unknown alert source "${text}"`,
      `Use one of: ${AlertSource.options.join(', ')}.`,
    );
  return source.data;
}
