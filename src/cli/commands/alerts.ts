import { Option } from 'commander';
import * as z from 'zod';
import { AlertSource } from '../../contracts/alerts/alert.ts';
import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import {
  parseAlertPayload,
  postToWebhook,
  readWebhookSecret,
  type WebhookTarget,
} from '../../runtime/local/webhook-client.ts';
import { formatCount } from '../../text/text.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues, readInputBytes, readInputText } from '../options.ts';
import { printLine } from '../output/terminal.ts';
import type { Session } from '../session.ts';
import { mappingOption, parseSource, readMapping } from './webhooks.ts';

const sourceHelp = `Alert source: ${AlertSource.options.join(', ')}`;

interface TargetOptions {
  webhook?: string;
  secretFile?: string;
}

const targetOptions = [
  new Option('--webhook <id>', 'Webhook to send to (default: the one named after the source)'),
  new Option('--secret-file <file>', "File containing the webhook's secret (required with --server)"),
];

/** The `alerts` commands. */
export const alertsCommand = defineCommand({
  usage: 'alerts',
  examples: ['alerts parse --source alertmanager alert.json'],
  commands: [
    defineCommand({
      usage: 'send <file>',
      description: 'Send an alert payload to a webhook (use - for stdin)',
      options: [...targetOptions, new Option('--source <source>', sourceHelp).makeOptionMandatory()],
      examples: ['alerts send --source datadog events/datadog/triggered.json'],
      async run({ args: { file }, ...session }, options: TargetOptions & { source: string }) {
        const source = parseSource(options.source);
        const bytes = readInputBytes(file);
        return postToWebhook(await findTarget(session, source, options), bytes);
      },
      print(result, session) {
        for (const { item, reason } of result.ignored) printLine(`Ignored ${item}: ${reason}.`);
        printAccepted(session, result.alerts);
      },
    }),
    defineCommand({
      usage: 'parse <file>',
      description: 'Parse an alert payload offline and print { alerts, ignored } (use - for stdin)',
      options: [new Option('--source <source>', sourceHelp).makeOptionMandatory(), mappingOption],
      examples: [
        'alerts parse --source cloudwatch event.json',
        'alerts parse --source generic --mapping mapping.cel - < alert.json',
      ],
      run: ({ args: { file } }, { source, mapping }: { source: string; mapping?: string }) =>
        parseAlertPayload(parseSource(source), readInputBytes(file), mapping && readMapping(mapping)),
    }),
    defineCommand({
      usage: 'simulate',
      description: 'Send sample Alertmanager alerts in bulk; they are investigated like real ones',
      options: [
        ...targetOptions,
        new Option('--count <number>', 'Number of alerts').default('10'),
        new Option('--namespace <namespace>', 'Namespace that the alerts name').default('simulated'),
        new Option(
          '--workload <name>',
          'Workload that the alerts name (repeatable; default: web, api, worker)',
        ).argParser(collectValues),
        new Option('--resolve', 'Resolve the alerts of an earlier run with the same options'),
      ],
      examples: ['alerts simulate --count 100', 'alerts simulate --namespace shop --workload cart --resolve'],
      async run(session, options: TargetOptions) {
        const simulation = Simulation.safeParse(options);
        if (!simulation.success)
          throw new MendgateError('InvalidInput', formatIssues(simulation.error), 'Correct the listed options.');
        const { count, namespace, workload, resolve } = simulation.data;
        const target = await findTarget(session, 'alertmanager', options);
        const now = new Date().toISOString();
        const alerts = Array.from({ length: count }, (_, index) => ({
          ...(resolve ? { status: 'resolved', endsAt: now } : { status: 'firing', startsAt: now }),
          labels: {
            alertname: 'SimulatedAlert',
            severity: 'warning',
            namespace,
            workload: workload[index % workload.length],
            sample: String(index),
          },
        }));
        let accepted = 0;
        for (let start = 0; start < count; start += alertsPerDelivery) {
          const payload = JSON.stringify({ alerts: alerts.slice(start, start + alertsPerDelivery) });
          accepted += (await postToWebhook(target, Buffer.from(payload))).alerts;
        }
        return { alerts: accepted };
      },
      print: ({ alerts }, session) => printAccepted(session, alerts),
    }),
  ],
});

async function findTarget(session: Session, source: AlertSource, options: TargetOptions): Promise<WebhookTarget> {
  const { webhook: id = source, secretFile } = options;
  if (!session.isLocal && secretFile === undefined)
    throw new MendgateError(
      'Unprocessable',
      'the webhook secret is required with --server, because the API does not return it',
      `Pass --secret-file. To find the webhook: ${session.commandPrefix} webhooks list`,
    );
  const client = session.client;
  const webhooks = await client.listAll('list-webhooks');
  const webhook = webhooks.find((candidate) => candidate.id === id && candidate.source === source);
  if (webhook === undefined)
    throw new MendgateError(
      'NotFound',
      `there is no ${source} webhook named ${id}`,
      `Pass --webhook with an ID from: ${session.commandPrefix} webhooks list`,
    );
  const secret = secretFile ? readInputText(secretFile).trim() : await readWebhookSecret(session.data, id);
  return { address: client.address, webhook, secret };
}

function printAccepted(session: Session, count: number): void {
  printLine(`Accepted ${formatCount(count, 'alert')}. To follow progress: ${session.commandPrefix} incidents watch`);
}

const Simulation = z.object({
  count: z.coerce.number().int().min(1).max(100_000),
  namespace: z.string(),
  workload: z.array(z.string()).default(['web', 'api', 'worker']),
  resolve: z.boolean().default(false),
});
const alertsPerDelivery = 500;
