import { setTimeout } from 'node:timers/promises';
import { InvalidArgumentError, Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { ProbeReport } from '../../contracts/probes/report.ts';
import type { ProbeRunRecord } from '../../contracts/probes/schedule.ts';
import { formatSummary } from '../../views/probes/report.ts';
import { explainMissingReport, formatSchedule } from '../../views/probes/runs.ts';
import type { ApiClient } from '../client/api-client.ts';
import { defineCommand } from '../define-command.ts';
import { readInputText } from '../options.ts';
import { printReport } from '../output/probes.ts';
import { printLine, printTable } from '../output/terminal.ts';
import { formatMinute } from '../output/time.ts';
import { requestQueriesCommand } from './request-queries.ts';

const pollIntervalMs = 500;

/** The `services` commands. */
export const servicesCommand = defineCommand({
  usage: 'services',
  examples: ['services set services.yaml --every 5', 'services list'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List manifests and their latest results',
      isDefault: true,
      examples: ['services list'],
      run: ({ client }) => client.call('list-manifests'),
      print(list) {
        if (list.items.length === 0)
          return printLine('No manifests are stored. Add one with `mendgate services set FILE`.');
        printTable(
          ['MANIFEST', 'SCHEDULE', 'LAST RUN', 'RESULT'],
          list.items.map(({ name, intervalMinutes, latest }) => [
            name,
            formatSchedule(intervalMinutes),
            latest ? formatMinute(latest.at) : '-',
            latest ? formatResult(latest) : '-',
          ]),
        );
      },
    }),
    defineCommand({
      usage: 'set <file>',
      description: 'Store a manifest, or replace the one with its name',
      options: [
        new Option('--every <minutes>', 'Time between runs, or "never" (default: unchanged, or 5)').argParser(
          parseInterval,
        ),
      ],
      examples: ['services set services.yaml --every 5'],
      run({ client, args: { file } }, { every }: { every?: number | 'never' }) {
        const request = { source: readInputText(file), intervalMinutes: every === 'never' ? null : every };
        return client.call('save-manifest', { body: request });
      },
      print: ({ manifest, intervalMinutes }) =>
        printLine(`Stored ${manifest.name}. It runs ${formatSchedule(intervalMinutes)}.`),
    }),
    defineCommand({
      usage: 'delete <manifest>',
      description: 'Delete a manifest and its reports',
      examples: ['services delete shop'],
      run: ({ client, args: { manifest: name } }) => client.call('delete-manifest', { params: { manifest: name } }),
      print: (_, { args: { manifest: name } }) => printLine(`Deleted ${name}. Its alerts resolve within a minute.`),
    }),
    defineCommand({
      usage: 'run <manifest>',
      description: 'Probe now, and exit with 1 unless all services are healthy',
      options: [new Option('--enhanced', 'Also let the LLM investigate the issues')],
      examples: ['services run shop --enhanced'],
      async run({ client, args: { manifest: name } }, options: { enhanced?: true }) {
        const params = { manifest: name };
        const wait = ({ id }: ProbeRunRecord) => waitForReport(client, name, id);
        let report = await wait(await client.call('start-probe-run', { params }));
        if (options.enhanced)
          report = await wait(await client.call('enhance-probe-run', { params: { ...params, run: report.id } }));
        if (report.summary.healthy < report.summary.total) process.exitCode = 1;
        return report;
      },
      print(report, { client, args: { manifest: name } }) {
        printReport(report);
        printLine(`Report: ${client.address}/services/${name}/runs/${report.id}`);
      },
    }),
    requestQueriesCommand,
  ],
});

function parseInterval(text: string): number | 'never' {
  if (text === 'never') return text;
  if (/^\d+m?$/.test(text)) return Number.parseInt(text, 10);
  throw new InvalidArgumentError('Use a number of minutes, or "never".');
}

const formatResult = ({ summary, status }: ProbeRunRecord): string =>
  summary ? formatSummary({ summary }) : `run ${status}`;

/** The server reports a run that is overdue as failed, so this ends. */
async function waitForReport(client: ApiClient, manifest: string, id: string): Promise<ProbeReport> {
  for (;;) {
    const { run, report } = await client.call('get-probe-run', { params: { manifest, run: id } });
    if (run.status === 'completed' && report) return report;
    if (run.status !== 'pending')
      throw new MendgateError(
        'Unprocessable',
        explainMissingReport(run),
        `Start another run with \`mendgate services run ${manifest}\`.`,
      );
    await setTimeout(pollIntervalMs);
  }
}
