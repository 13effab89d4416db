import { type Json, parseTrustedJson } from '../../contracts/common/json.ts';
import type { Chunk } from '../../contracts/knowledge/document.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import type { RunbookDefinition, RunbookStep } from '../../contracts/runbooks/definition.ts';
import { normalizeLine } from '../../text/text.ts';
import { fillTemplate, type Variables } from '../planning/runbooks/template.ts';
import { redactJson } from '../platform/common/redaction.ts';
import type { CommandGuard } from '../policy/command-guard/guard.ts';
import { type CheckedPage, type Omission, selectChecks } from './checks.ts';
import { listCommands, type PageCommand } from './commands.ts';
import { type Instruction, type LlmProposal, normalizeCommand } from './llm.ts';
import { referTo } from './placeholders.ts';
import { buildStep, type DraftedStep, nameStep } from './steps.ts';
import { toLiteral } from './text.ts';

/** A runbook without its name, title and match conditions. No connection is set: the reviewer chooses it. */
export type DraftBody = Omit<RunbookDefinition, 'name' | 'title' | 'match'>;

/** With their passages, the omissions and the steps of a draft must fit in one stored item. */
const maxOmissions = 40;
/** For prerequisites and for verification. */
const maxChecks = 5;
const lastStepId = 'rest';

/** Returns the entry for `sources`. It names the document, so that it still has a meaning after an export. */
export const getSourceId = ({ id, document }: Chunk): string =>
  `${normalizeLine(toLiteral(document.path), 150)}#${id.slice(-8)}`;

const getSectionName = ({ title, document }: Chunk): string =>
  normalizeLine(
    toLiteral(
      title
        .split(' > ')
        .at(-1)
        ?.replace(/ \{#[\w-]+\}$/, '') || document.title,
    ),
    80,
  ) || 'Introduction';

/**
 * Drafts a page without an LLM. The read-only commands that could run as written become steps, and the others are listed
 * for the reviewer to select. Returns undefined if there is no such step.
 *
 * @param incident - The variables of the incident for which the page is drafted.
 */
export function buildFromPage(
  chunks: readonly Chunk[],
  guard: CommandGuard,
  incident: Variables,
): DraftBody | undefined {
  const { commands, isComplete } = listCommands(chunks, guard);
  const page = selectChecks(commands, guard, incident);
  const { checks, omissions } = page;
  // A step that only computes a variable tells the reader nothing.
  const first = checks.find(({ fields }) => fields.outputs === undefined);
  if (first === undefined) return undefined;
  const steps = [
    ...checks.map(({ id, chunk, fields }) => ({
      id,
      name: nameStep(getSectionName(chunk), showExpressions(fields.run ?? fields.sql ?? '')),
      ...fields,
      sources: [getSourceId(chunk)],
    })),
    continueByHand(first.chunk),
  ];
  const notes = [
    describeConnection(page),
    ...(isComplete ? [] : ['The page is too long to list all of its commands.']),
  ];
  return {
    risk: 'medium',
    parameters: mergeParameters(checks),
    prerequisites: [],
    steps,
    verification: [],
    ...listOmissions(omissions, steps, notes),
  };
}

/** A step's name is not a template, so it shows `${{ params.pod }}` as `<pod>`. */
const showExpressions = (template: string): string =>
  fillTemplate(template, (expression) => `<${expression.split('.').at(-1)}>`);

function describeConnection({ place }: CheckedPage): string {
  if (place === 'database') return 'The steps need a connection to the database that the page is about.';
  if (place === 'host') return 'The steps need a connection to the host that the page is about.';
  return "The steps need a connection to a host that can reach the alert's cluster.";
}

/**
 * Drafts what a model proposed from a page. The commands of the page that it did not use are listed for the reviewer.
 * Returns undefined if none of the proposed steps has a command that could run.
 */
export function buildFromProposal(
  { instructions, isPartial }: LlmProposal,
  chunks: readonly Chunk[],
  guard: CommandGuard,
): DraftBody | undefined {
  const { commands } = listCommands(chunks, guard);
  const drafted = instructions
    .filter(({ chunk }) => chunks.includes(chunk))
    .map((instruction) => ({ instruction, ...buildInstructionStep(instruction, commands, guard) }));
  const {
    prerequisite = [],
    step = [],
    verification = [],
    rollback = [],
  } = Object.groupBy(drafted, ({ instruction }) => instruction.phase);
  const keepChecks = (items: typeof drafted) =>
    items.filter((item) => item.command && !item.step.checkpoint).slice(0, maxChecks);
  const before = keepChecks(prerequisite);
  const after = keepChecks(verification);
  const main = [...prerequisite, ...step, ...verification].filter((item) => ![...before, ...after].includes(item));
  if (!main.some((item) => item.command)) return undefined;
  // With several changes, only the reviewer can tell which of them a rollback command undoes.
  const changes = main.filter((item) => item.step.checkpoint || (item.instruction.command && !item.command));
  const isReversible = changes.length === 1 && changes[0]?.command && rollback.length === 1 && rollback[0]?.command;
  const undo = isReversible ? rollback[0] : undefined;
  const used = [...before, ...main, ...after, ...(undo ? [undo] : [])];
  const steps = [
    ...main.map((item) => (undo && item.step.checkpoint ? { ...item.step, rollback: undo.command } : item.step)),
    ...(isPartial && main[0] ? [continueByHand(main[0].instruction.chunk)] : []),
  ];

  const unused = instructions.filter((instruction) => !used.some((item) => item.instruction === instruction));
  const omissions: Omission[] = [
    ...unused.flatMap(({ command, chunk }) => {
      const reason = chunks.includes(chunk)
        ? 'It is a rollback that could not be assigned to one step.'
        : 'It is from another source.';
      return command === undefined ? [] : { code: command, chunk, reason };
    }),
    ...commands
      .filter((command) => !instructions.some((instruction) => isPartOf(command, instruction)))
      .map((command) => ({ ...command, reason: 'The LLM did not propose it.' })),
  ];
  const notes = rollback.filter((item) => !item.instruction.command).map((item) => `To undo: ${item.instruction.text}`);
  return {
    risk: 'medium',
    parameters: mergeParameters(used),
    prerequisites: before.map((item) => item.step),
    steps,
    verification: after.map((item) => item.step),
    ...listOmissions(omissions, steps, notes),
  };
}

/** The first sentence names the step. The others, such as a condition or a warning, are shown at its checkpoint. */
function buildInstructionStep(
  instruction: Instruction,
  commands: readonly PageCommand[],
  guard: CommandGuard,
): DraftedStep {
  const { text, command, chunk } = instruction;
  const name = normalizeLine(toLiteral(text).split(/\.(?:\s|$)/)[0] ?? '', 100) || getSectionName(chunk);
  const obstacle = commands.find((item) => item.obstacle !== undefined && isPartOf(item, instruction))?.obstacle;
  return buildStep({ name, text, command, obstacle, sources: [getSourceId(chunk)] }, guard);
}

/** An instruction has a whole code block, which can consist of several commands. */
const isPartOf = ({ written }: PageCommand, { command = '' }: Instruction): boolean =>
  `\n${normalizeCommand(command)}\n`.includes(`\n${normalizeCommand(written)}\n`);

function mergeParameters(steps: readonly Pick<DraftedStep, 'parameters'>[]): DraftBody['parameters'] {
  const merged = new Map<string, DraftBody['parameters'][string]>();
  for (const [name, parameter] of steps.flatMap(({ parameters }) => Object.entries(parameters)))
    merged.set(name, { ...merged.get(name), ...parameter });
  return Object.fromEntries(merged);
}

/** Keeps a part of a procedure from passing for all of it. */
const continueByHand = (chunk: Chunk): RunbookStep => ({
  id: lastStepId,
  name: 'Continue with the page',
  manual: toLiteral(`This runbook has only a part of ${chunk.document.path}. Read the page, and do what applies.`),
  sources: [getSourceId(chunk)],
});

function listOmissions(
  omissions: readonly Omission[],
  steps: readonly RunbookStep[],
  notes: readonly string[],
): Pick<DraftBody, 'description' | 'leftOut'> {
  const { length } = omissions;
  const lines = [
    ...notes,
    ...(length > maxOmissions ? [`Only ${maxOmissions} of ${length} commands are listed.`] : []),
  ];
  const leftOut = omissions.slice(0, maxOmissions).map(({ code, chunk, reason, before }) => ({
    text: toLiteral(code),
    heading: getSectionName(chunk),
    reason: normalizeLine(toLiteral(reason), 200),
    sources: [getSourceId(chunk)],
    before: [before, lastStepId].find((id) => id !== undefined && steps.some((step) => step.id === id)),
  }));
  return { ...(lines.length > 0 && { description: toLiteral(lines.join('\n')) }), ...(length > 0 && { leftOut }) };
}

/** Turns a catalog plan into a template for any resource. Its values become parameters with defaults. */
export function buildFromPlan({ plan, incident }: Proposal, title: string): DraftBody {
  const parameters: DraftBody['parameters'] = {};
  const toParameter = (name: string, value: Json): Json => {
    if (typeof value === 'object') return parseTrustedJson(JSON.stringify(value).replaceAll('${{', '$ {{'));
    parameters[name] = { type: typeof value as 'string' | 'number' | 'boolean', default: value };
    return referTo(name);
  };
  const { id, params, risk, target } = redactJson(plan.action);
  const step: RunbookStep = {
    name: title,
    uses: id,
    with: Object.fromEntries(Object.entries(params).map(([name, value]) => [name, toParameter(name, value)])),
    sources: [`incident:${incident}`],
  };
  // The action changed another object than the one that alerted, and its name cannot be derived.
  if (target !== undefined) {
    parameters.targetName = { type: 'string', description: `The name of the ${target.kind} to change` };
    step.target = {
      kind: target.kind,
      name: referTo('targetName'),
      ...(target.namespace && { namespace: `\${{ resource.namespace }}` }),
    };
  }
  const note = plan.steps.some(({ type }) => type.startsWith('kubernetes.'))
    ? 'The changed objects are verified.'
    : 'Add a verification, or each run ends as "Not verified".';
  const description = toLiteral(`Based on the fix "${plan.title}". ${note}`);
  return { description, risk, parameters, prerequisites: [], steps: [step], verification: [] };
}
