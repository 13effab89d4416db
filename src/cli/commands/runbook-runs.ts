import { globSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { Option } from 'commander';
import type { Execution } from '../../contracts/api/executions.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Remediation } from '../../contracts/remediation/remediation.ts';
import { loadCommandGuard } from '../../runtime/local/guard.ts';
import { sanitizeLine, sanitizeText } from '../../text/text.ts';
import { getPlanLabel, stepLabels } from '../../views/incidents/lifecycle.ts';
import { formatStepTitle } from '../../views/remediation/executions.ts';
import type { ApiClient } from '../client/api-client.ts';
import { fetchMatches, findIncident } from '../client/lookup.ts';
import { defineCommand } from '../define-command.ts';
import { readInputText } from '../options.ts';
import { formatPlan } from '../output/plan.ts';
import { colorize, printJson, printLine } from '../output/terminal.ts';
import type { Session } from '../session.ts';
import { readGuardSettings } from './guard.ts';

/** The `runbooks` subcommands that check and run runbooks. */
export const runbookRunCommands = [
  defineCommand({
    usage: 'validate <paths...>',
    description: 'Check YAML files or folders, without a server',
    options: [new Option('--rules <file>', 'JSON file with a `guard` settings document')],
    examples: ['runbooks validate examples/runbooks'],
    async run({ args: { paths } }, { rules }: { rules?: string }) {
      const { parseRunbook } = await import('../../runtime/local/runbooks.ts');
      const guard = await loadCommandGuard(readGuardSettings(rules));
      const items = paths.flatMap(listYamlFiles).map((file) => {
        const { problems } = parseRunbook(readInputText(file), guard);
        return { file, valid: problems.every(({ severity }) => severity !== 'error'), problems };
      });
      const validCount = items.filter(({ valid }) => valid).length;
      if (validCount < items.length) process.exitCode = 1;
      return { items, validCount };
    },
    print({ items, validCount }) {
      for (const { file, problems } of items)
        for (const { line, column, severity, path, message } of problems)
          printLine([`${file}:${line}:${column}`, severity, path, message].filter(Boolean).join(': '));
      printLine(`${validCount} of ${items.length} runbooks are valid.`);
    },
    toJson: ({ items }) => ({ items }),
  }),
  defineCommand({
    usage: 'run <name> [values...]',
    description: 'Run the active version with NAME=VALUE parameters, until it ends or needs a decision',
    options: [
      new Option('--incident <id>', 'Take values from this incident and withdraw its pending plans'),
      new Option('--cluster <id>', 'The cluster of catalog actions'),
      new Option('--project <name>', 'The project that the run belongs to'),
      new Option('--dry-run', 'Show the plan, its diff and the result of its dry run, and change nothing'),
      new Option('--no-wait', 'Print the incident ID and return'),
    ],
    examples: ['runbooks run systemd-restart-unit connection=web-1 unit=nginx'],
    async run(
      { args: { name: runbook, values }, ...session },
      options: { incident?: string; cluster?: string; project?: string; dryRun?: boolean; wait: boolean },
    ) {
      const params = Object.fromEntries(values.map(parseValue));
      const request = {
        runbook,
        params,
        incident: options.incident,
        cluster: options.cluster,
        project: options.project,
        dryRun: options.dryRun,
      };
      const body = await session.client.call('start-execution', { body: request });
      if (session.format !== 'json') printLine(`Requested ${runbook} in incident ${body.incident}.`);
      if (options.wait && options.dryRun) await printDryRun(session, body.incident);
      else if (options.wait)
        await printExecution(
          session,
          { incident: body.incident, id: await waitForPlan(session.client, body.incident) },
          true,
        );
      else if (session.format === 'json') printJson(body);
    },
  }),
  defineCommand({
    usage: 'logs <incident>',
    description: "Show the commands and output of an incident's latest execution",
    options: [new Option('--follow', 'Keep printing until it ends or needs a decision')],
    examples: ['runbooks logs 01KJM6Q8 --follow'],
    async run({ args: { incident: prefix }, ...session }, { follow = false }: { follow?: boolean }) {
      const query = { incident: (await findIncident(session.client, prefix)).id, limit: '1' };
      const [latest] = (await fetchMatches(session.client, 'list-executions', query)).items;
      if (latest === undefined)
        throw new MendgateError(
          'NotFound',
          `incident ${query.incident} ran no runbook`,
          'Start one with `mendgate runbooks run`.',
        );
      await printExecution(session, latest, follow);
    },
  }),
];

/** Returns a file, or the YAML files below a folder. */
export function listYamlFiles(path: string): string[] {
  if (statSync(path, { throwIfNoEntry: false })?.isFile()) return [path];
  const files = globSync('**/*.{yaml,yml}', { cwd: path }).map((file) => join(path, file));
  if (files.length > 0) return files.sort();
  throw new MendgateError('NotFound', `no YAML files found at ${path}`, 'Name a file, or a folder with .yaml files.');
}

function parseValue(text: string): [string, string] {
  const at = text.indexOf('=');
  if (at < 1) throw new MendgateError('InvalidInput', `cannot parse ${text}`, 'Write each parameter as NAME=VALUE.');
  return [text.slice(0, at), text.slice(at + 1)];
}

const fetchIncident = (client: ApiClient, id: string) => client.call('get-incident', { params: { incident: id } });

async function waitForPlan(client: ApiClient, id: string): Promise<string> {
  for (;;) {
    const { remediations, status, reason } = (await fetchIncident(client, id)).incident;
    if (remediations[0] !== undefined) return remediations[0];
    if (status !== 'open') throw new MendgateError('Unprocessable', reason, 'Correct this and run it again.');
    await setTimeout(500);
  }
}

async function printDryRun(session: Session, id: string): Promise<void> {
  await waitForPlan(session.client, id);
  for (;;) {
    const { proposals, remediations } = await fetchIncident(session.client, id);
    const [proposal, remediation] = [proposals[0], remediations[0]];
    if (proposal !== undefined && remediation?.status === 'ended') {
      const { plan, dryRun = null } = proposal;
      if (!dryRun?.ok) process.exitCode = 1;
      if (session.format === 'json') return printJson({ plan, dryRun });
      return printLine(`${formatPlan({ plan, dryRun })}\nResult: ${sanitizeLine(remediation.reason)}`);
    }
    await setTimeout(500);
  }
}

async function printExecution(
  session: Session,
  { incident, id }: Pick<Remediation, 'incident' | 'id'>,
  follow: boolean,
): Promise<void> {
  const printed = new Set<string>();
  for (;;) {
    const { approvalRequests } = await fetchIncident(session.client, incident);
    const pending = approvalRequests.find(({ remediation, status }) => remediation === id && status === 'pending');
    const execution = await session.client.call('get-execution', { params: { incident, execution: id } });
    const { remediation } = execution;
    if (session.format !== 'json') printNewLines(execution, printed);
    if (follow && pending === undefined && remediation.status !== 'ended') {
      await setTimeout(1000);
      continue;
    }
    if (follow && !['pending', 'recovered', 'looks_healthy', 'unverified'].includes(remediation.outcome))
      process.exitCode = 1;
    if (session.format === 'json') return printJson(execution);
    printLine(`Status: ${getPlanLabel(remediation).name} (${sanitizeLine(remediation.reason)})`);
    if (pending) printLine(`Review it with \`mendgate approvals show ${pending.code}\`.`);
    return;
  }
}

function printNewLines({ steps }: Execution, printed: Set<string>): void {
  const indent = (prefix: string, text: string) =>
    text === ''
      ? []
      : sanitizeText(text)
          .trimEnd()
          .split('\n')
          .map((line) => `   ${prefix} ${line}`);
  for (const step of steps.filter(({ startedAt }) => startedAt !== undefined)) {
    const title = sanitizeLine(formatStepTitle(step));
    const lines = [colorize('bold', title), ...indent('>', step.command), ...indent('|', step.log)];
    if (step.completedAt) lines.push(`   ${stepLabels[step.outcome].name}: ${sanitizeLine(step.message)}`);
    for (const [position, line] of lines.entries()) {
      const key = `${title} ${position} ${line}`;
      if (!printed.has(key)) printLine(line);
      printed.add(key);
    }
  }
}
