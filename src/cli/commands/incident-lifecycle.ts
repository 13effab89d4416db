import { Option } from 'commander';
import type { IncidentCommand, TriageFeedback } from '../../contracts/api/lifecycle.ts';
import type { IncidentView } from '../../contracts/incidents/incident.ts';
import { getAlertState } from '../../contracts/incidents/incident.ts';
import { sanitizeLine } from '../../text/text.ts';
import type { ApiClient } from '../client/api-client.ts';
import { defineCommand } from '../define-command.ts';
import { printLine, printTable } from '../output/terminal.ts';

type TriageOptions = TriageFeedback['triage'] & { band?: string; notes?: string; falsePositive?: true };

const planArgument = { plan: { description: 'ID from `incidents controls`; needed if there are several' } };
const createReasonOption = () => new Option('--reason <text>', 'Why, for the audit log');

/** The `incidents` subcommands that manage one incident. */
export const lifecycleCommands = [
  defineCommand({
    usage: 'acknowledge <id>',
    description: 'Record that you are working on an incident',
    alias: 'ack',
    examples: ['incidents acknowledge 01KJM6Q8Z3T4'],
    run: ({ client, args }) => send(client, args.id, { command: 'acknowledge' }),
    print: printIncident,
  }),
  defineCommand({
    usage: 'assign <id> [user]',
    description: 'Assign an incident to a user',
    arguments: { user: { description: 'User ID; omit it to unassign' } },
    examples: ['incidents assign 01KJM6Q8Z3T4 ada'],
    run: ({ client, args }) => send(client, args.id, { command: 'assign', user: args.user ?? null }),
    print: printIncident,
  }),
  defineCommand({
    usage: 'comment <id> <text>',
    description: 'Add a comment to the timeline',
    examples: ['incidents comment 01KJM6Q8Z3T4 "Failing over the database"'],
    run: ({ client, args }) => send(client, args.id, { command: 'comment', text: args.text }),
    print: printIncident,
  }),
  defineCommand({
    usage: 'close <id>',
    description: 'Close an incident and withdraw its pending plans',
    options: [new Option('--reason <text>', 'Why it is closed')],
    examples: ['incidents close 01KJM6Q8Z3T4 --reason "The service was retired"'],
    run: ({ client, args }, { reason }: { reason?: string }) => send(client, args.id, { command: 'close', reason }),
    print: printIncident,
  }),
  defineCommand({
    usage: 'fixed <id> <note>',
    description: 'Say that you fixed an incident another way, so that Mendgate verifies the fix and remembers it',
    arguments: { note: { description: 'What you did. The next similar incident shows it' } },
    examples: ['incidents fixed 01KJM6Q8Z3T4 "Failed over to the replica"'],
    run: ({ client, args }) => send(client, args.id, { command: 'report_fix', note: args.note }),
    print: ({ id }) => printLine(`Recorded. Mendgate is verifying the fix, and incident ${id} will show the result.`),
  }),
  defineCommand({
    usage: 'reopen <id>',
    description: 'Reopen an incident for manual work',
    examples: ['incidents reopen 01KJM6Q8Z3T4'],
    run: ({ client, args }) => send(client, args.id, { command: 'reopen' }),
    print: printIncident,
  }),
  defineCommand({
    usage: 'erase <id>',
    description: 'Erase the content of an ended incident, and keep who did what and when',
    options: [new Option('--yes', 'Confirm that this cannot be undone').makeOptionMandatory()],
    examples: ['incidents erase 01KJM6Q8Z3T4 --yes'],
    run: ({ client, args }) => client.call('erase-incident', { params: { incident: args.id } }),
    print: ({ id }) =>
      printLine(`The content of incident ${id} is erased within a minute or two. Backups still have it.`),
  }),
  defineCommand({
    usage: 'investigate <id>',
    description: 'Withdraw pending plans and investigate an existing incident again',
    examples: ['incidents investigate 01KJM6Q8Z3T4'],
    run: ({ client, args }) => send(client, args.id, { command: 'investigate' }),
    print: printIncident,
  }),
  defineCommand({
    usage: 'controls <id>',
    description: 'List the plans that you can roll back, keep, undo or ask for',
    examples: ['incidents controls 01KJM6Q8Z3T4'],
    async run({ client, args }) {
      const { controls = [] } = await client.call('get-incident', { params: { incident: args.id } });
      return { items: controls, cursor: null };
    },
    print({ items }) {
      if (items.length === 0) return printLine('There is nothing to roll back, keep, undo or plan now.');
      printTable(
        ['COMMAND', 'PLAN', 'TITLE'],
        items.map(({ type, id, title }) => [type === 'roll_back' ? 'rollback' : type, id, title]),
      );
    },
  }),
  defineCommand({
    usage: 'rollback <id> [plan]',
    description: 'Roll back a plan that is being verified',
    arguments: planArgument,
    options: [createReasonOption()],
    examples: ['incidents rollback 01KJM6Q8Z3T4'],
    run: ({ client, args }, { reason }: { reason?: string }) =>
      client.call('stop-verification', {
        params: { incident: args.id },
        body: { type: 'roll_back', id: args.plan, reason },
      }),
    print: printStopRequest,
  }),
  defineCommand({
    usage: 'keep <id> [plan]',
    description: 'Keep a plan that is not verified yet',
    arguments: planArgument,
    options: [createReasonOption()],
    examples: ['incidents keep 01KJM6Q8Z3T4'],
    run: ({ client, args }, { reason }: { reason?: string }) =>
      client.call('stop-verification', {
        params: { incident: args.id },
        body: { type: 'keep', id: args.plan, reason },
      }),
    print: printStopRequest,
  }),
  defineCommand({
    usage: 'undo <id> [plan]',
    description: 'Ask for a plan that undoes a fix, in place of pending plans',
    arguments: planArgument,
    options: [createReasonOption()],
    examples: ['incidents undo 01KJM6Q8Z3T4'],
    run: ({ client, args }, { reason }: { reason?: string }) =>
      client.call('request-plan', { params: { incident: args.id }, body: { type: 'undo', id: args.plan, reason } }),
    print: printPlanRequest,
  }),
  defineCommand({
    usage: 'plan <id> [plan]',
    description: 'Ask for a plan for an option, such as a revert, in place of pending plans',
    arguments: planArgument,
    options: [createReasonOption()],
    examples: ['incidents plan 01KJM6Q8Z3T4'],
    run: ({ client, args }, { reason }: { reason?: string }) =>
      client.call('request-plan', { params: { incident: args.id }, body: { type: 'plan', id: args.plan, reason } }),
    print: printPlanRequest,
  }),
  defineCommand({
    usage: 'merge <id>',
    description: 'Move all alerts to another incident',
    options: [new Option('--into <id>', 'The incident that remains').makeOptionMandatory()],
    examples: ['incidents merge 01KJM6Q8Z3T4 --into 01KJM6R2B7C9'],
    run: ({ client, args }, { into }: { into: string }) => send(client, args.id, { command: 'merge', into }),
    print: printIncident,
  }),
  defineCommand({
    usage: 'alerts <id>',
    description: 'List the alerts of an incident',
    examples: ['incidents alerts 01KJM6Q8Z3T4'],
    async run({ client, args }) {
      const { alerts } = await client.call('get-incident', { params: { incident: args.id } });
      return { items: alerts, cursor: null };
    },
    print: ({ items }) =>
      printTable(
        ['ALERT', 'STATUS', 'RESOURCE', 'TITLE'],
        items.map(({ id, alert, ...record }) => [id, getAlertState(record), alert.resource?.name ?? '-', alert.title]),
      ),
  }),
  defineCommand({
    usage: 'split <id> <alerts...>',
    description: 'Move some alerts to a new incident',
    arguments: { alerts: { description: 'Alert IDs from `incidents alerts`' } },
    examples: ['incidents split 01KJM6Q8Z3T4 ALERT_ID'],
    run: ({ client, args }) => send(client, args.id, { command: 'split', alerts: args.alerts }),
    print: printIncident,
  }),
  defineCommand({
    usage: 'triage <id>',
    description: 'Correct the triage, or confirm it if no field is given',
    options: [
      new Option('--severity <level>', 'low, medium, high or critical'),
      new Option('--category <name>', 'database, network, application, infrastructure, security or other'),
      new Option('--summary <text>', 'What is happening'),
      new Option('--likely-cause <text>', 'What you believe the cause is'),
      new Option('--actionable', 'Override a false-positive verdict and investigate'),
      new Option('--false-positive', 'Close the incident as a false positive').conflicts('actionable'),
      new Option('--band <name>', 'Override the policy band and plan again'),
      new Option('--notes <text>', 'Why you corrected it'),
    ],
    examples: ['incidents triage 01KJM6Q8Z3T4 --severity critical --notes "Checkout is down"'],
    async run({ client, args }, { notes, band, falsePositive, ...fields }: TriageOptions) {
      const triage = { ...fields, ...(falsePositive && { actionable: false }) };
      return client.call('submit-triage-feedback', { params: { incident: args.id }, body: { triage, band, notes } });
    },
    print: printIncident,
  }),
];

const send = (client: ApiClient, incident: string, body: IncidentCommand): Promise<IncidentView> =>
  client.call('run-incident-command', { params: { incident }, body });

function printIncident({ id, status, assignee, reason }: IncidentView): void {
  const assignment = assignee === undefined ? '' : `, assigned to ${assignee}`;
  printLine(sanitizeLine(`Updated. Incident ${id} is ${status}${assignment}: ${reason}`));
}

function printStopRequest({ id }: IncidentView): void {
  printLine(`Requested. Incident ${id} will show the result.`);
}

/** Says what follows a request for a plan. */
export function printPlanRequest({ id }: IncidentView): void {
  printLine(`Planned. Incident ${id} will ask for approval if the plan passes the dry run and policy.`);
}
