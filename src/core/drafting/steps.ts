// Turns what a model proposed or a reviewer selected into runbook steps.

import type { YAMLSeq } from 'yaml';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { RunbookCommand, RunbookDefinition, RunbookStep } from '../../contracts/runbooks/definition.ts';
import { parseYamlDocument } from '../../shared/common/parse-yaml.ts';
import { normalizeLine } from '../../text/text.ts';
import { requireValidRunbook } from '../planning/runbooks/parse.ts';
import type { CommandGuard } from '../policy/command-guard/guard.ts';
import { prepareCommand } from './runnable.ts';
import { omitComments } from './syntax.ts';
import { toLiteral } from './text.ts';

/** What a step is made from. `text` is what the user who approves or performs it should read. */
interface StepSource {
  name: string;
  text?: string;
  command?: string | undefined;
  sources?: string[] | undefined;
  /** Why the command cannot run, if its place on the page is the reason. */
  obstacle?: string | undefined;
}

/** A step, with the parameters that its placeholders became. `command` is unset for a manual step. */
export interface DraftedStep {
  step: RunbookStep;
  command?: RunbookCommand;
  parameters: RunbookDefinition['parameters'];
}

/** Builds a step. A command that is not read-only gets a checkpoint. Prose and commands that cannot run are manual. */
export function buildStep(source: StepSource, guard: CommandGuard): DraftedStep {
  const { name, text = '', command: code, sources } = source;
  const toManual = (...parts: string[]) => ({
    step: { name, manual: toLiteral([text, ...parts].filter(Boolean).join('\n\n')), sources },
    parameters: {},
  });
  if (code === undefined) return toManual();
  const prepared = prepareCommand(code, guard);
  const obstacle = prepared.obstacle ?? source.obstacle;
  if (obstacle !== undefined) return toManual(code, `Mendgate cannot run this command. ${obstacle}`);
  const command = { ...prepared.command, sources };
  if (prepared.guard.verdict === 'allow')
    return { step: { name, ...command }, command, parameters: prepared.parameters };
  // The name of a placeholder is too weak a reason to let an alert choose what is changed, so only checks add `from`.
  const parameters: DraftedStep['parameters'] = {};
  for (const parameter of Object.keys(prepared.parameters)) parameters[parameter] = { type: 'string' };
  return { step: { name, checkpoint: toLiteral(text) || true, ...command }, command, parameters };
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
