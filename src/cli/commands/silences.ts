import { Option } from 'commander';
import { formatMatcher, parseMatcher } from '../../contracts/alerts/suppression.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { fetchMatches } from '../client/lookup.ts';
import { defineCommand } from '../define-command.ts';
import { parseDuration } from '../options.ts';
import { printLine, printTable } from '../output/terminal.ts';
import { formatTimestamp } from '../output/time.ts';

/** The `silences` commands. */
export const silencesCommand = defineCommand({
  usage: 'silences',
  examples: ['alerts silences', 'alerts silences suppressed'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List active and scheduled silences',
      isDefault: true,
      examples: ['alerts silences list'],
      run: ({ client }) => client.call('list-silences'),
      print(page) {
        if (page.items.length === 0) return printLine('No silences found.');
        printTable(
          ['SILENCE', 'MATCHES', 'STARTS', 'ENDS', 'BY', 'COMMENT'],
          page.items.map(({ id, match, startsAt, endsAt, createdBy, comment }) => [
            id,
            formatMatcher(match),
            formatTimestamp(startsAt),
            formatTimestamp(endsAt),
            createdBy,
            comment,
          ]),
        );
      },
    }),
    defineCommand({
      usage: 'add <matchers...>',
      description: 'Silence the alerts that match every NAME=VALUE pair; * stands for any text',
      options: [
        new Option('--comment <text>', 'Why the alerts are silenced').makeOptionMandatory(),
        new Option('--duration <time>', 'How long, such as 30m, 2h or 7d').default('1h'),
        new Option('--start <time>', 'RFC 3339 start time (default: now)'),
      ],
      examples: ['alerts silences add namespace=shop "title=KubePod*" --duration 2h --comment "Load test"'],
      run({ client, args: { matchers: pairs } }, options: { comment: string; duration: string; start?: string }) {
        const match = parseMatcher(pairs);
        if (match === undefined)
          throw new MendgateError(
            'InvalidInput',
            `cannot parse the matchers: ${pairs.join(' ')}`,
            'Write NAME=VALUE once per name. Use * for any text.',
          );
        const durationSeconds = parseDuration(options.duration);
        if (durationSeconds === undefined)
          throw new MendgateError(
            'InvalidInput',
            `--duration ${options.duration} is not a duration`,
            'Examples: 30m, 2h, 7d.',
          );
        const request = { match, durationSeconds, comment: options.comment, startsAt: options.start };
        return client.call('create-silence', { body: request });
      },
      print: ({ id, endsAt }) => printLine(`Created silence ${id}. It ends at ${formatTimestamp(endsAt)}.`),
    }),
    defineCommand({
      usage: 'expire <id>',
      description: 'End a silence. Alerts that are still firing then open incidents',
      examples: ['alerts silences expire 01KJM6Q8Z3T4V5W6X7Y8Z9A0BC'],
      run: ({ client, args: { id } }) => client.call('expire-silence', { params: { silence: id } }),
      print: (result) => printLine(`Expired silence ${result.id}.`),
    }),
    defineCommand({
      usage: 'suppressed',
      description: 'List suppressed alerts and heartbeats with the reason',
      options: [
        new Option('--search <text>', 'Words in the title, location or reason'),
        new Option('--limit <n>', 'Maximum number of alerts').default('200'),
      ],
      examples: ['alerts silences suppressed --search watchdog'],
      run: ({ client }, options: { search?: string; limit: string }) =>
        fetchMatches(client, 'list-suppressed-alerts', options),
      print(page) {
        if (page.items.length === 0) return printLine('No suppressed alerts found.');
        printTable(
          ['TITLE', 'STATUS', 'COUNT', 'LAST SEEN', 'KIND', 'REASON'],
          page.items.map(({ alert, count, lastSeenAt, kind, reason }) => [
            alert.title,
            alert.status,
            String(count),
            formatTimestamp(lastSeenAt),
            kind,
            reason,
          ]),
        );
      },
    }),
  ],
});
