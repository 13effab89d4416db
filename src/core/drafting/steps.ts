// Turns the untrusted text of a page into runbook steps.

import type { YAMLSeq } from 'yaml';
import { MendgateError } from '../../contracts/common/errors.ts';
import { normalizeLine, sanitizeText, truncateText } from '../../contracts/common/text.ts';
import type { GuardResult } from '../../contracts/config/guard.ts';
import type { RunbookCommand, RunbookDefinition, RunbookStep } from '../../contracts/runbooks/definition.ts';
import { requireValidRunbook } from '../planning/runbooks/parse.ts';
import { parseYamlDocument } from '../platform/common/parse-yaml.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { CommandGuard } from '../policy/command-guard/guard.ts';

const maxTextLength = 3800;
/** A value that the reader fills in, such as `<pod>`, with its quotes. */
const placeholder = /(['"]?)<([A-Za-z][\w-]{0,40})>\1/g;
/** Each step has its own shell and no terminal, so it cannot use an editor, a session or an earlier variable. */
const needsSession =
  /^\s*(?:sudo )?(?:cd|export|ssh|su|vim?|nano|\w+=\S*$)(?:\s|$)|\b(?:kubectl|oc|systemctl) .*\bedit\b| -(?:it|ti) |\$\{?[A-Za-z_]{2}/m;

/** Whether a command is an SQL statement. */
export const isSql = (command: string): boolean =>
  /^(select|with|show|explain|insert|update|delete|alter|create|drop|vacuum|analyze|reindex|call|grant|revoke|flush|purge)\s/i.test(
    command,
  ) || /^(KILL|SET|TRUNCATE|START|STOP)\s/.test(command);

/** Removes the lines of a script that are only comments. */
export const omitComments = (code: string): string => code.replace(/^[ \t]*(?:#|-- ).*\n?/gm, '').trim();

/** Returns the expression that reads a parameter. */
export const referTo = (parameter: string): string => `\${{ params.${parameter} }}`;

/** Cleans untrusted text and keeps it from being read as an expression. */
export const toLiteral = (text: string): string =>
  truncateText(redactText(sanitizeText(text)).replaceAll('${{', '$ {{'), maxTextLength);

/** Whether `toLiteral` changes a command or may have changed it, so that it is no longer the one on the page. */
const isAltered = (code: string): boolean =>
  toLiteral(code) !== code || /REDACTED|\$ \{\{/i.test(code) || code.length >= maxTextLength - 1;

/** Checks a command of a page, whose placeholders have no values yet. */
export const checkCommand = (code: string, guard: CommandGuard): GuardResult =>
  guard({ command: code.replace(placeholder, '$1value$1'), shell: isSql(code) ? 'sql' : 'sh' });

/** What a step is made from. `text` is what the user who approves or performs it should read. */
interface StepSource {
  name: string;
  text?: string;
  command?: string | undefined;
  sources?: string[] | undefined;
}

/** A step, with the parameters that its placeholders became. `command` is unset for a manual step. */
export interface DraftedStep {
  step: RunbookStep;
  command?: RunbookCommand;
  parameters: RunbookDefinition['parameters'];
}

/** Builds a step. A command that is not read-only gets a checkpoint. Prose and commands that cannot run are manual. */
export function buildStep({ name, text = '', command: code, sources }: StepSource, guard: CommandGuard): DraftedStep {
  const toManual = (...parts: string[]) => ({
    step: { name, manual: toLiteral([text, ...parts].filter(Boolean).join('\n\n')), sources },
    parameters: {},
  });
  if (code === undefined) return toManual();
  if (isAltered(code)) return toManual(code);
  const { verdict, reason } = checkCommand(code, guard);
  if (verdict === 'refuse') return toManual(code, `Warning: the command guard refuses this command (${reason}).`);
  if (verdict === 'review' && !isSql(code) && needsSession.test(omitComments(code))) return toManual(code);
  const parameters: DraftedStep['parameters'] = {};
  const template = code.replace(placeholder, (_match, _quote, word: string) => {
    const parameter = word.replace(/\W/g, '_');
    parameters[parameter] = { type: 'string' };
    return referTo(parameter);
  });
  const command = { ...(isSql(code) ? { sql: template } : { run: template }), sources };
  const checkpoint = toLiteral(text) || true;
  return { step: { name, ...(verdict === 'review' && { checkpoint }), ...command }, command, parameters };
}

/** Names a step after its heading and the first line of its command. */
export const nameStep = (heading: string, command: string): string =>
  normalizeLine(toLiteral(`${heading}: ${omitComments(command).split('\n')[0]}`), 100);

/**
 * Moves entries of `leftOut` into the steps of a runbook's source, each in front of the step that it names.
 *
 * @param numbers - Positions in `leftOut`, from 1.
 * @throws MendgateError `Unprocessable` if the source is invalid or has no such entry.
 */
export function selectLeftOut(source: string, numbers: readonly number[], guard: CommandGuard): string {
  const { leftOut = [], steps, parameters } = requireValidRunbook(source);
  const missing = numbers.find((number) => number > leftOut.length);
  if (missing !== undefined)
    throw new MendgateError(
      'Unprocessable',
      `leftOut has no entry ${missing}`,
      'Use the numbers from `mendgate runbooks show`.',
    );
  const { document } = parseYamlDocument(source);
  const { items } = document.get('steps') as YAMLSeq;
  // Each entry is inserted in front of a node, because the positions change.
  const nodes = new Map(steps.map(({ id }, index) => [id, items[index]]));
  for (const [index, { text, heading, sources, before }] of leftOut.entries()) {
    if (!numbers.includes(index + 1)) continue;
    const drafted = buildStep({ name: nameStep(heading, text), command: text, sources }, guard);
    const next = before && nodes.get(before);
    items.splice(next ? items.indexOf(next) : items.length, 0, document.createNode(drafted.step));
    for (const [name, parameter] of Object.entries(drafted.parameters))
      if (!Object.hasOwn(parameters, name)) document.setIn(['parameters', name], parameter);
  }
  const list = document.get('leftOut') as YAMLSeq;
  list.items = list.items.filter((_, index) => !numbers.includes(index + 1));
  if (list.items.length === 0) document.delete('leftOut');
  return document.toString({ lineWidth: 0, flowCollectionPadding: false });
}
