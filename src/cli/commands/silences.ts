import { Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import { parseSelector } from '../../shared/alerts/matcher-syntax.ts';
import { parseWeekly } from '../../shared/common/typed-time.ts';
import { sanitizeLine } from '../../text/text.ts';
import { describePreview, formatSelection, formatSilence } from '../../views/alerts/suppression.ts';
import { formatWeekly } from '../../views/common/time.ts';
import { fetchMatches } from '../client/lookup.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues } from '../options.ts';
import { printLine, printTable } from '../output/terminal.ts';
import { formatMinute } from '../output/time.ts';
import { parseRunTime, parseSeconds } from '../run-time.ts';

interface AddOptions {
  comment: string;
  duration?: string;
  start?: string;
  end?: string;
  weekly?: string;
  except?: string[];
}

const exceptOption = new Option(
  '--except <matchers>',
  'Not the alerts that satisfy all of these matchers (repeatable)',
).argParser(collectValues);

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
      description: 'Silence the alerts that satisfy every matcher (=, !=, =~ or !~); * is any text',
      options: [
        new Option('--comment <text>', 'Why the alerts are silenced').makeOptionMandatory(),
        new Option('--duration <time>', 'How long, such as 30m, 2h or 7d (default: 1h, or a year with --weekly)'),
        new Option('--start <time>', 'Such as "2027-01-05 14:00", in local time unless a zone follows (default: now)'),
        new Option('--end <time>', 'When it ends, instead of --duration').conflicts('duration'),
        new Option(
          '--weekly <times>',
          'Only at these times, such as "Sat,Sun 22:00-04:00", in UTC unless a zone follows',
        ),
        exceptOption,
      ],
      examples: [
        'alerts silences add namespace=shop "title=KubePod*" --duration 2h --comment "Load test"',
        'alerts silences add cluster=staging --weekly "Sun 02:00-04:00 Europe/Berlin" --except severity=critical --comment Patching',
      ],
      run({ client, args: { matchers } }, options: AddOptions) {
        const { comment, start, end, weekly, except, duration = weekly === undefined ? '1h' : '365d' } = options;
        const startsAt = start === undefined ? undefined : parseRunTime(start, new Date());
        const body = {
          ...toSelection(matchers, except),
          weekly: weekly === undefined ? undefined : parseWeekly(weekly),
          startsAt: startsAt?.toISOString(),
          ...(end === undefined
            ? { durationSeconds: parseDuration(duration) }
            : { endsAt: parseRunTime(end, startsAt ?? new Date()).toISOString() }),
          comment,
        };
        return client.call('create-silence', { body });
      },
      print(silence) {
        const period = `from ${formatMinute(silence.startsAt)} until ${formatMinute(silence.endsAt)}`;
        printLine(`Created silence ${silence.id}, ${period}: ${sanitizeLine(formatSilence(silence))}`);
      },
    }),
    defineCommand({
      usage: 'preview <matchers...>',
      description: 'List the firing alerts that a silence would match',
      options: [exceptOption],
      examples: ['alerts silences preview namespace=shop --except severity=critical'],
      run: ({ client, args: { matchers } }, { except }: Pick<AddOptions, 'except'>) =>
        client.call('preview-silence', { body: toSelection(matchers, except) }),
      print(preview) {
        for (const { text, alerts } of describePreview(preview))
          printLine([text, ...alerts.map(sanitizeLine)].join('\n  '));
      },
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

const toSelection = (matchers: string[], except: string[] | undefined) => ({
  match: parseSelector(matchers.join('\n')),
  except: except?.map(parseSelector),
});

function parseDuration(text: string): number {
  const seconds = parseSeconds(text);
  if (seconds) return seconds;
  throw new MendgateError('InvalidInput', `cannot parse --duration ${text}`, 'Examples: 30m, 2h, 7d.');
}
