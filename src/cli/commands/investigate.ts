import { Option } from 'commander';
import type { CreateIncidentRequest } from '../../contracts/api/incidents.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { ApiClient } from '../client/api-client.ts';
import { followSteps } from '../client/follow-steps.ts';
import { poll } from '../client/poll.ts';
import { defineCommand } from '../define-command.ts';
import { formatIncident } from '../output/incident.ts';
import { printLine, printStderr } from '../output/terminal.ts';

type Subject = Omit<CreateIncidentRequest, 'title'> & { pod?: string; thread?: string };

/** The `investigate` command. */
export const investigateCommand = defineCommand({
  usage: 'investigate [symptom]',
  description:
    'Open an incident, find its cause and propose a fix. The approval policy applies as for any alert. To only ask a question, use `ask`',
  arguments: { symptom: { description: 'What is wrong, or the name of an alert. Omit it to check a whole namespace' } },
  options: [
    new Option('-n, --namespace <name>', 'Namespace of the problem'),
    new Option('--cluster <id>', 'Cluster to investigate (default: the only one, if a namespace or workload is given)'),
    new Option('--workload <name>', 'Affected workload'),
    new Option('--severity <level>', 'low, medium, high or critical'),
    new Option('--description <text>', 'What you observed'),
    new Option('--project <name>', 'Default: the project that owns the namespace'),
    new Option('--pod <name>', 'Failing pod. Waits until it is fixed or needs a human').conflicts([
      'workload',
      'severity',
      'description',
      'project',
    ]),
    new Option('--thread <id>', 'With --pod, skip the fixes that have failed in this thread'),
    new Option('--no-wait', 'Print the incident ID without waiting for the result'),
  ],
  examples: [
    'investigate -n shop',
    'investigate "Checkout is slow" --cluster prod -n shop --workload checkout',
    'investigate ImagePullBackOff --cluster prod -n shop --pod cart-7d9f8b6c5d-x2k4q',
    'investigate InvoiceQueueBacklog',
  ],
  async run({ client, format, args: { symptom } }, { wait, ...subject }: Subject & { wait: boolean }) {
    const started = await startInvestigation(client, symptom, subject);
    const params = { incident: started.incident };
    if (format !== 'json') printLine(`Investigating in incident ${params.incident}.`);
    if (symptom?.trimEnd().endsWith('?'))
      printStderr(
        `\`${client.commandPrefix} ask\` answers a question without opening an incident or notifying anyone.`,
      );
    if (!wait) return started;
    const printSteps = followSteps(client, params.incident);
    return poll(async () => {
      const isFixing =
        subject.pod !== undefined && (await client.call('get-loop-status', { params })).status === 'running';
      const details = await client.call('get-incident', { params });
      await printSteps();
      return isFixing || details.incident.status === 'open' ? undefined : details;
    });
  },
  print(result, { commandPrefix }) {
    if ('alerts' in result) printLine(`\n${formatIncident(result, commandPrefix)}`);
  },
});

async function startInvestigation(
  client: ApiClient,
  symptom: string | undefined,
  { pod, thread, ...alert }: Subject,
): Promise<{ incident: string }> {
  const { cluster, namespace, project, workload, severity, description } = alert;
  const usageError = (message: string) =>
    new MendgateError('InvalidInput', message, `See the examples: ${client.commandPrefix} investigate --help`);
  if (pod !== undefined) {
    if (!symptom || !namespace) throw usageError('--pod needs --namespace and a symptom such as ImagePullBackOff');
    const body = { cluster, namespace, pod, errorType: symptom, thread };
    return { incident: (await client.call('process-error', { body })).id };
  }
  if (thread !== undefined) throw usageError('--thread needs --pod');
  if (symptom !== undefined) return client.call('create-incident', { body: { title: symptom, ...alert } });
  if (!namespace || workload || severity || description)
    throw usageError('say what is wrong, or pass only --namespace to check a whole namespace');
  return { incident: (await client.call('investigate-namespace', { body: { namespace, cluster, project } })).id };
}
