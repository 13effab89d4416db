// Selects the commands of a page that a draft runs without an LLM: those that read something and could run as written.

import type { RunbookStep } from '../../contracts/runbooks/definition.ts';
import { resolveParameters } from '../planning/runbooks/parameters.ts';
import { attempt, type Variables } from '../planning/runbooks/template.ts';
import type { CommandGuard } from '../policy/command-guard/guard.ts';
import type { PageCommand } from './commands.ts';
import { usesCluster } from './programs.ts';
import { type PreparedCommand, prepareCommand } from './runnable.ts';
import { listFreeVariables } from './syntax.ts';

/** Where a command runs. All steps of a draft share one connection, so they have one place. */
type Place = 'cluster' | 'host' | 'database';

/** A command that became a step. */
interface Check extends Pick<PageCommand, 'chunk'>, Pick<PreparedCommand, 'parameters'> {
  id: string;
  fields: Pick<RunbookStep, 'run' | 'sql' | 'successCodes' | 'outputs'>;
}

/** A command that did not become a step. `before` is the ID of the step that follows it on the page. */
export type Omission = Pick<PageCommand, 'code' | 'chunk'> & { reason: string; before?: string };

/** The commands of a page, divided into steps and omissions. */
export interface CheckedPage {
  place: Place;
  checks: Check[];
  omissions: Omission[];
}

/** With their passages, the steps and the omissions of a draft must fit in one stored item. */
const maxChecks = 19;
/**
 * A failed step ends the run, but a check only informs. That an object is missing, a search has no match or a unit has
 * stopped is an answer too, and programs report such answers with the lowest exit codes.
 */
const answerCodes = [0, 1, 2, 3, 4];

/**
 * Selects the steps of a page. Commands for the cluster are preferred, because a page does not mark on which node or in
 * which container its other commands run.
 *
 * @param incident - The variables that fill parameters. A step may need no other value.
 */
export function selectChecks(commands: readonly PageCommand[], guard: CommandGuard, incident: Variables): CheckedPage {
  const anywhere = selectForPlace(commands, guard, incident, undefined);
  const place = anywhere.places.includes('cluster') ? 'cluster' : (anywhere.places[0] ?? 'host');
  const { checks, omissions } =
    new Set(anywhere.places).size > 1 ? selectForPlace(commands, guard, incident, place) : anywhere;
  return { place, checks, omissions };
}

function selectForPlace(
  commands: readonly PageCommand[],
  guard: CommandGuard,
  incident: Variables,
  place: Place | undefined,
) {
  const checks: Check[] = [];
  const omissions: Omission[] = [];
  const places: Place[] = [];
  /** The expressions for the variables that steps compute, and the variables of commands that were left out. */
  const outputs = new Map<string, string>();
  const missing = new Set<string>();

  function findReason({ code, obstacle }: PageCommand, prepared: PreparedCommand): string | undefined {
    if (prepared.obstacle !== undefined) return prepared.obstacle;
    if (prepared.guard.verdict !== 'allow') return prepared.guard.reason;
    if (obstacle !== undefined) return obstacle;
    if (listFreeVariables(code).some(({ name }) => missing.has(name)))
      return 'It needs the output of a left-out command.';
    const unfilled = listUnfilled(prepared, incident);
    if (unfilled.length > 0) return `The alert has no usable value for ${unfilled.join(' and ')}.`;
    if (place !== undefined && getPlace(prepared) !== place) return 'It needs another connection than the steps.';
    return checks.length < maxChecks ? undefined : 'The draft has too many steps.';
  }

  for (const command of commands) {
    const { code, chunk, variable } = command;
    const id = `check${checks.length + 1}`;
    const prepared = prepareCommand(code, guard, outputs);
    const reason = findReason(command, prepared);
    if (reason !== undefined) {
      if (!omissions.some((omission) => omission.code === code)) omissions.push({ code, chunk, reason, before: id });
      if (variable !== undefined) missing.add(variable);
      continue;
    }
    const { run, sql } = prepared.command;
    if (variable === undefined && checks.some(({ fields }) => fields.run === run && fields.sql === sql)) continue;
    checks.push({ id, chunk, parameters: prepared.parameters, fields: toFields(prepared, variable) });
    places.push(getPlace(prepared));
    if (variable === undefined) continue;
    outputs.set(variable, `\${{ steps.${id}.outputs.${variable} }}`);
    missing.delete(variable);
  }
  return { checks, omissions, places };
}

/** Parameters are asked for before the first step, although a page usually means a value that one of its steps reveals. */
function listUnfilled({ parameters }: PreparedCommand, incident: Variables): string[] {
  const result = attempt(() => resolveParameters(parameters, {}, incident).missing.map(({ name }) => name));
  return 'value' in result ? result.value : Object.keys(parameters);
}

function getPlace({ command, calls }: PreparedCommand): Place {
  if (command.sql !== undefined) return 'database';
  return calls.some(usesCluster) ? 'cluster' : 'host';
}

function toFields({ command }: PreparedCommand, variable: string | undefined): Check['fields'] {
  if (variable !== undefined) return { ...command, outputs: { [variable]: 'result.stdout.trim()' } };
  return command.run === undefined ? command : { ...command, successCodes: [...answerCodes] };
}
