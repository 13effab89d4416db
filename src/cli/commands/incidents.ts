import { writeFile } from 'node:fs/promises';
import { Option } from 'commander';
import { maxLlmUsageDays } from '../../contracts/api/llm.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { countComments } from '../../contracts/incidents/comments.ts';
import type { EvidenceType } from '../../contracts/incidents/evidence.ts';
import { StatusName } from '../../contracts/incidents/lifecycle.ts';
import { isInProgress, type Question, type QuestionRequest } from '../../contracts/llm/question.ts';
import { formatAwsLocation } from '../../views/common/resource.ts';
import { formatAge } from '../../views/common/time.ts';
import { formatEvidence } from '../../views/incidents/evidence.ts';
import { getStatusName, incidentLabels } from '../../views/incidents/lifecycle.ts';
import { formatIncidentTitle, shortenIncidentId } from '../../views/incidents/overview.ts';
import {
  datasetNotices,
  formatRecord,
  listCostMetrics,
  listHelpMetrics,
  listOutcomeMetrics,
} from '../../views/learning/format.ts';
import type { ApiClient } from '../client/api-client.ts';
import { followSteps } from '../client/follow-steps.ts';
import { fetchMatches, findIncident, findIncidentOrRequest, type ListOptions } from '../client/lookup.ts';
import { poll } from '../client/poll.ts';
import { defineCommand } from '../define-command.ts';
import { printSnapshotWarning } from '../output/diagnosis.ts';
import { formatIncident, formatWholeIncident } from '../output/incident.ts';
import { formatAnswer } from '../output/reasoning.ts';
import { colorizeStatus, printLine, printTable } from '../output/terminal.ts';
import { lifecycleCommands } from './incident-lifecycle.ts';

interface EvidenceOptions {
  type?: EvidenceType;
  search?: string;
  collection?: string;
  export?: string;
}

/** The `incidents` commands. */
export const incidentsCommand = defineCommand({
  usage: 'incidents',
  examples: ['incidents', 'incidents show 01KJM6Q8Z3T4'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List incidents, most urgent first',
      isDefault: true,
      options: [
        new Option('--status <status>', `active, ${StatusName.options.join(', ')}`),
        new Option('--severity <level>', 'low, medium, high or critical'),
        new Option('--source <name>', 'Alert source'),
        new Option('--cluster <id>', 'Cluster'),
        new Option('--project <name>', 'Project'),
        new Option('-n, --namespace <name>', 'Namespace'),
        new Option('--assignee <user>', 'User ID of the assignee'),
        new Option('--search <text>', 'Words in the ID, title, location, cause or reason'),
        new Option('--sort <order>', 'Which come first').choices(['urgent', 'newest']).default('urgent'),
        new Option('--cursor <cursor>', 'Continue from the cursor of an earlier JSON result'),
        new Option('--limit <n>', 'Maximum number of incidents').default('50'),
      ],
      examples: ['incidents list --limit 10', 'incidents list --status escalated --search cart'],
      run: ({ client }, options: ListOptions<'list-incidents'>) => fetchMatches(client, 'list-incidents', options),
      print(page) {
        if (page.items.length === 0) return printLine('No incidents found.');
        const now = Date.now();
        printTable(
          ['INCIDENT', 'STATUS', 'AGE', 'CLUSTER/NAMESPACE', 'SEVERITY', 'TITLE'],
          page.items.map((incident) => [
            shortenIncidentId(incident.id),
            colorizeStatus(incidentLabels[getStatusName(incident)]),
            formatAge(incident.openedAt, now),
            incident.cluster
              ? `${incident.cluster}/${incident.namespace ?? '-'}`
              : (formatAwsLocation(incident.resource) ?? '-'),
            incident.triage?.severity ?? '-',
            formatIncidentTitle(incident),
          ]),
        );
      },
    }),
    defineCommand({
      usage: 'show <id>',
      description: 'Show an incident by ID or ID prefix',
      options: [new Option('--verbose', 'Show every alert, change, finding and plan')],
      examples: ['incidents show 01KJM6Q8Z3T4', 'incidents show 01KJM6Q8Z3T4 --verbose'],
      run: ({ client, args: { id } }) => client.call('get-incident', { params: { incident: id } }),
      print: (details, { commandPrefix }, { verbose }: { verbose?: boolean }) =>
        printLine((verbose ? formatWholeIncident : formatIncident)(details, commandPrefix)),
    }),
    defineCommand({
      usage: 'evidence <id>',
      description: 'Print the logs, events and objects that were collected for an incident',
      options: [
        new Option('--type <type>', 'logs, events, objects or signals'),
        new Option('--search <text>', 'Only the lines that contain this text, in any case'),
        new Option('--collection <id>', 'An ID in `evidence` of `incidents show --format json`. Default: the latest'),
        new Option(
          '--export <file>',
          'Save the evidence, changes and alerts of the latest diagnosis, for `diagnose --snapshot`',
        ).conflicts(['type', 'search', 'collection']),
      ],
      examples: [
        'incidents evidence 01KJM6Q8Z3T4 --type logs --search error',
        'incidents evidence 01KJM6Q8Z3T4 > evidence.txt',
        'incidents evidence 01KJM6Q8Z3T4 --export incident.json.gz',
      ],
      async run({ client, args: { id } }, options: EvidenceOptions) {
        const params = { incident: (await findIncident(client, id)).id };
        if (options.export !== undefined)
          return saveSnapshot(options.export, await client.call('export-incident-snapshot', { params }));
        const { type, search } = options;
        const read = (position: { collection?: string | undefined; cursor?: string }) =>
          client.call('list-incident-evidence', { params, query: { type, q: search, limit: 1000, ...position } });
        const page = await read({ collection: options.collection });
        while (page.cursor !== null) {
          const next = await read({ collection: page.collection, cursor: page.cursor });
          page.items.push(...next.items);
          page.cursor = next.cursor;
        }
        return { ...page, search };
      },
      print(result) {
        if ('file' in result) printLine(`Wrote ${result.bytes} bytes to ${result.file}.`);
        else printLine(formatEvidence(result.items, result.search) || 'No evidence found.');
      },
    }),
    defineCommand({
      usage: 'postmortem <id>',
      description: 'Draft a postmortem in Markdown',
      examples: ['incidents postmortem 01KJM6Q8Z3T4 > postmortem.md'],
      run: ({ client, args: { id } }) => client.call('get-postmortem', { params: { incident: id } }),
      print: (draft) => printLine(draft.markdown.trimEnd()),
    }),
    defineCommand({
      usage: 'analytics',
      description: 'Show how many incidents Mendgate helped with, and how well its fixes work',
      options: [new Option('--days <n>', 'Length of the period, which ends today').default('30')],
      examples: ['incidents analytics', 'incidents analytics --days 7'],
      async run({ client }, query: { days: string }) {
        const [incidents, metrics, { solutions }] = await Promise.all([
          client.call('get-help-report', { query }),
          client.call('get-learning-metrics', { query }),
          client.call('get-knowledge-graph'),
        ]);
        const days = String(Math.min(Number(query.days), maxLlmUsageDays));
        return { incidents, metrics, solutions, llm: await client.call('get-llm-usage', { query: { days } }) };
      },
      print({ incidents, metrics, solutions, llm }, _, { days }) {
        printTable(
          [`LAST ${days} DAYS`, 'VALUE', 'DETAILS'],
          [...listHelpMetrics(incidents), ...listOutcomeMetrics(metrics), ...listCostMetrics(llm)],
        );
        if (solutions.length > 0) {
          printLine('\nThe record of each fix, over all time:');
          printTable(
            ['CAUSE', 'FIX', 'WORKED'],
            solutions.map((item) => [item.causeTitle, item.title, formatRecord(item, item.uses)]),
          );
        }
        const notice = datasetNotices[metrics.dataset];
        if (notice) printLine(`\n${notice}`);
      },
    }),
    defineCommand({
      usage: 'ask <id> <question>',
      summary: 'Ask about an incident or a pending plan, or for a fix',
      description:
        'Ask about an incident, or for a fix. The submitter of a pending plan answers, or else the LLM. ' +
        'With the code of an approval request, its submitter or another approver answers, and the request stays pending.',
      arguments: { id: { description: 'An incident, or the code of an approval request' } },
      options: [
        new Option('--replace-plan', 'Ask the LLM, and let its fix replace the plan that is waiting for approval'),
      ],
      examples: [
        'incidents ask 01KJM6Q8Z3T4 "Has this happened before?"',
        'incidents ask 01KJM6Q8Z3T4 "Raise the memory limit instead" --replace-plan',
        'incidents ask k7m2q "Does the node have enough memory?"',
      ],
      async run({ client, args: { id, question: text } }, { replacePlan }: Pick<QuestionRequest, 'replacePlan'>) {
        const subject = await findIncidentOrRequest(client, id);
        if (!('planHash' in subject)) return askAboutIncident(client, subject.id, { text, replacePlan });
        if (replacePlan) return askAboutIncident(client, subject.incident, { text, replacePlan });
        return client.call('submit-decision', {
          params: { approvalRequest: subject.name },
          body: {
            verdict: 'need_more_info',
            planHash: subject.planHash,
            seenComments: countComments(subject),
            reason: text,
          },
        });
      },
      print: (result) =>
        printLine(
          'requiredApprovals' in result
            ? 'Question recorded. The request is still pending.'
            : formatAnswer(result).join('\n'),
        ),
    }),
    ...lifecycleCommands,
  ],
});

/** Waits for the answer if the LLM gives it. */
async function askAboutIncident(client: ApiClient, incident: string, body: QuestionRequest): Promise<Question> {
  const params = { incident };
  const asked = await client.call('ask-question', { params, body });
  if (asked.to !== undefined) return asked;
  const printSteps = followSteps(client, incident, asked.id);
  const question = await poll(async () => {
    const { items } = await client.call('list-questions', { params });
    await printSteps();
    return items.find((item) => item.id === asked.id && !isInProgress(item));
  });
  if (question.answer === undefined)
    throw new MendgateError('Unavailable', 'the question was not answered', question.failure ?? 'Ask it again.');
  return question;
}

async function saveSnapshot(file: string, snapshot: Blob): Promise<{ file: string; bytes: number }> {
  await writeFile(file, await snapshot.bytes(), { mode: 0o600 }).catch((error: Error) => {
    throw new MendgateError('InvalidInput', `cannot write ${file}: ${error.message}`, 'Specify a writable file.');
  });
  printSnapshotWarning();
  return { file, bytes: snapshot.size };
}
