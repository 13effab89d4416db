import { InvalidArgumentError, Option } from 'commander';
import type { PolicyOutcome, SimulationRequest } from '../../contracts/api/policy.ts';
import { AutonomySettings } from '../../contracts/learning/settings.ts';
import { isBuiltInBand, Policy } from '../../contracts/remediation/policy.ts';
import { checkPolicy, parseSetting } from '../../runtime/local/catalog.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatScope } from '../../views/learning/strategy.ts';
import { verdictLabels } from '../../views/policy/labels.ts';
import { describeReplay, runReplay } from '../../views/policy/replay.ts';
import { defineCommand } from '../define-command.ts';
import { readSettingText } from '../options.ts';
import { colorize, createProgressBar, printLine, printTable } from '../output/terminal.ts';
import { formatMinute } from '../output/time.ts';
import { parseRunTime } from '../run-time.ts';

type SimulateOptions = SimulationRequest['plan'] &
  Omit<SimulationRequest['alert'], 'title'> & { at?: string; policy?: string; autonomy?: string };

const maxPrintedChanges = 20;
const autonomyOption = new Option('--autonomy <file>', 'A draft to use instead of the saved autonomy setting');

const readDraft = (policy: string | undefined, autonomy: string | undefined) => ({
  ...(policy && { policy: parseSetting(Policy, readSettingText('policy', policy)) }),
  ...(autonomy && { autonomy: parseSetting(AutonomySettings, readSettingText('autonomy', autonomy)) }),
});

/** The `policy` commands. */
export const policyCommand = defineCommand({
  usage: 'policy',
  examples: ['config policy check policy.json', 'config policy replay policy.json'],
  commands: [
    defineCommand({
      usage: 'check <file>',
      description: 'Validate a policy file without applying it',
      examples: ['config policy check policy.json'],
      run: ({ args: { file } }) => ({ ok: true, warnings: checkPolicy(readSettingText('policy', file)) }),
      print({ warnings }, { args: { file } }) {
        for (const line of [`${colorize('green', 'Valid')}: ${file}`, ...warnings]) printLine(line);
      },
    }),
    defineCommand({
      usage: 'simulate <title>',
      description: 'Show what triage and policy would do with an alert',
      options: [
        new Option('--severity <level>', 'low, medium, high or critical'),
        new Option('--cluster <id>', 'The cluster of the alert'),
        new Option('-n, --namespace <name>', 'The namespace of the alert'),
        new Option('--action <id>', 'The action of the plan'),
        new Option('--cause <id>', 'The diagnosed cause'),
        new Option('--risk <level>', "The risk of the plan (default: the action's, or each level)"),
        new Option('--confidence <fraction>', 'The confidence of the plan (default: 0.9)').argParser(Number),
        new Option('--workloads <count>', 'Affected workloads (default: 1)').argParser(Number),
        new Option('--replicas <count>', 'Affected pods (default: 1)').argParser(Number),
        new Option('--steps <count>', 'Steps in the plan (default: 1)').argParser(Number),
        new Option('--irreversible', 'A step cannot be undone'),
        new Option('--at <time>', 'A date and time, in local time unless a zone follows (default: now)'),
        new Option('--policy <file>', 'A draft to use instead of the saved policy'),
        autonomyOption,
      ],
      examples: [
        'config policy simulate KubePodCrashLooping -n staging --action workload.set-resources',
        'config policy simulate HighErrorRate --policy policy.json --at 2027-11-26T09:00:00-05:00',
      ],
      run({ client, args: { title } }, options: SimulateOptions) {
        const { severity, cluster, namespace, at: time, policy, autonomy, ...plan } = options;
        const at = time === undefined ? undefined : parseRunTime(time, new Date()).toISOString();
        const alert = { title, severity, cluster, namespace };
        return client.call('simulate-policy', { body: { alert, plan, at, ...readDraft(policy, autonomy) } });
      },
      print(result) {
        const { triage, outcomes } = result;
        printLine(`Triage: ${triage.severity}, ${triage.category}`);
        if (!triage.actionable) printLine(`Not investigated: ${sanitizeLine(triage.reasons.join('; '))}`);
        for (const outcome of outcomes) {
          const { plan, reason, requiredApprovals, notBefore, hourlyLimits } = outcome;
          printLine(`\nA ${plan.risk}-risk plan: ${formatOutcome(outcome)}\n  ${sanitizeLine(reason)}`);
          if (requiredApprovals > 1) printLine(`  Required approvals: ${requiredApprovals}`);
          if (notBefore > result.at) printLine(`  Next maintenance window: ${formatMinute(notBefore)}`);
          if (hourlyLimits.length > 0) printLine(`  Hourly limits: ${sanitizeLine(hourlyLimits.join(', '))}`);
        }
      },
    }),
    defineCommand({
      usage: 'replay [file]',
      description: 'Compare a draft with the saved rules on past incidents',
      options: [
        new Option('--limit <count>', 'The most incidents to replay, newest first')
          .argParser(parseLimit)
          .default(10_000),
        autonomyOption,
      ],
      examples: ['config policy replay policy.json', 'config policy replay --autonomy autonomy.json --limit 500'],
      run({ client, args: { file } }, { limit, autonomy }: { limit: number; autonomy?: string }) {
        const progress = createProgressBar();
        return runReplay(readDraft(file, autonomy), {
          maxIncidents: limit,
          fetchPage: (request) => client.call('replay-policy', { body: request }),
          onProgress: (done) => progress.show({ phase: 'Incidents, up to --limit:', done, total: limit }),
        }).finally(() => progress.end());
      },
      print(report) {
        for (const line of describeReplay(report)) printLine(sanitizeLine(line));
        for (const { incident, before, after, title } of report.changes.slice(0, maxPrintedChanges)) {
          printLine(`\n${incident}: ${sanitizeLine(title)}`);
          printLine(
            `  ${formatOutcome(before, after)} → ${formatOutcome(after, before)}\n  ${sanitizeLine(after.reason)}`,
          );
        }
        if (report.changes.length > maxPrintedChanges) printLine('\nUse --format json to list every change.');
      },
    }),
    defineCommand({
      usage: 'autonomy',
      description: 'List the fixes that have earned autonomy, or grant or revoke it',
      options: [
        new Option('--grant <strategy>', 'Accept a suggestion').conflicts('revoke'),
        new Option('--revoke <strategy>', 'Require approval until autonomy is earned and granted again'),
      ],
      examples: ['config policy autonomy', 'config policy autonomy --grant 3f9c1a7be2d04c58a611-90b7d2e4c1'],
      async run({ client }, { grant, revoke }: { grant?: string; revoke?: string }) {
        const strategy = grant ?? revoke;
        if (strategy === undefined) return client.call('list-autonomy');
        const body = { granted: grant !== undefined };
        return { items: [await client.call('set-autonomy', { params: { strategy }, body })], cursor: null };
      },
      print({ items }) {
        if (items.length === 0) return printLine('No fix has earned autonomy yet.');
        printTable(
          ['ID', 'STATUS', 'FIX', 'CAUSE', 'SCOPE', 'REASON'],
          items.map(({ id, title, causeTitle, scope, autonomy }) => [
            id,
            autonomy?.status ?? '',
            title,
            causeTitle,
            formatScope(scope),
            autonomy?.reason ?? '',
          ]),
        );
      },
    }),
  ],
});

function parseLimit(text: string): number {
  if (!/^[1-9]\d{0,5}$/.test(text)) throw new InvalidArgumentError('Use a whole number from 1 to 999999.');
  return Number(text);
}

/** Names the band if the team has defined it, or if the verdict alone would not show how `other` differs. */
const formatOutcome = ({ verdict, band }: PolicyOutcome, other?: PolicyOutcome): string =>
  isBuiltInBand(band) && other?.verdict !== verdict
    ? verdictLabels[verdict]
    : `${verdictLabels[verdict]} (${sanitizeLine(band)})`;
