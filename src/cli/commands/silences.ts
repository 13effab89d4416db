import { Option } from 'commander';
import { parseMatcher } from '../../contracts/alerts/suppression.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { formatWeekly, parseWeekly } from '../../contracts/common/time.ts';
import { formatSelection } from '../../views/alerts/suppression.ts';
import { fetchMatches } from '../client/lookup.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues } from '../options.ts';
import { printLine, printTable } from '../output/terminal.ts';
import { formatMinute } from '../output/time.ts';
import { parseSeconds } from '../run-time.ts';

interface AddOptions {
  comment: string;
  duration?: string;
  start?: string;
  weekly?: string;
  except?: string[];
}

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
          ['SILENCE', 'MATCHES', 'STARTS', 'ENDS', 'WEEKLY', 'BY', 'COMMENT'],
          page.items.map((item) => [
            item.id,
            formatSelection(item),
            formatMinute(item.startsAt),
            formatMinute(item.endsAt),
            item.weekly ? formatWeekly(item.weekly) : '-',
            item.createdBy,
            item.comment,
          ]),
        );
      },
    }),
    defineCommand({
      usage: 'add <matchers...>',
      description: 'Silence the alerts that match every NAME=VALUE pair; * stands for any text',
      options: [
        new Option('--comment <text>', 'Why the alerts are silenced').makeOptionMandatory(),
        new Option('--duration <time>', 'How long, such as 30m, 2h or 7d (default: 1h, or a year with --weekly)'),
        new Option('--start <time>', 'RFC 3339 start time (default: now)'),
        new Option('--weekly <times>', 'Only at these times in UTC, such as "Sat,Sun 22:00-04:00"'),
        new Option('--except <matcher>', 'Not the alerts that match this NAME=VALUE pair (repeatable)').argParser(
          collectValues,
        ),
      ],
      examples: [
        'alerts silences add namespace=shop "title=KubePod*" --duration 2h --comment "Load test"',
        'alerts silences add cluster=staging --weekly "Sun 02:00-04:00" --except severity=critical --comment Patching',
      ],
      run({ client, args: { matchers } }, options: AddOptions) {
        const { comment, start, weekly, except, duration = weekly === undefined ? '1h' : '365d' } = options;
        const body = {
          match: toMatcher(matchers),
          except: except?.map((pair) => toMatcher([pair])),
          weekly:
            weekly === undefined
              ? undefined
              : (parseWeekly(weekly) ?? refuse(`--weekly ${weekly}`, 'Example: "Sat,Sun 22:00-04:00".')),
          durationSeconds: parseSeconds(duration) || refuse(`--duration ${duration}`, 'Examples: 30m, 2h, 7d.'),
          startsAt: start,
          comment,
        };
        return client.call('create-silence', { body });
      },
      print: ({ id, endsAt }) => printLine(`Created silence ${id}. It ends at ${formatMinute(endsAt)}.`),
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
            formatMinute(lastSeenAt),
            kind,
            reason,
          ]),
        );
      },
    }),
  ],
});

const toMatcher = (pairs: string[]) =>
  parseMatcher(pairs) ??
  refuse(`the matchers ${pairs.join(' ')}`, 'Write NAME=VALUE once per name. Use * for any text.');

function refuse(input: string, hint: string): never {
  throw new MendgateError('InvalidInput', `cannot parse ${input}`, hint);
}
