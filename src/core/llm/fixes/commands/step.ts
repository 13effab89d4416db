// Turns a command that a model proposes into a step. A model gives arguments or one statement, and never a line for a shell.

import * as z from 'zod';
import { formatIssues } from '../../../../contracts/common/errors.ts';
import { copyAsJson, Json } from '../../../../contracts/common/json.ts';
import { isAwsResource, type Resource } from '../../../../contracts/common/resource.ts';
import { hasCluster } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { ProposedStep } from '../../../../contracts/llm/investigation.ts';
import { commandActionId, ProgramCommand } from '../../../../contracts/remediation/command.ts';
import type { SourcedCall } from '../../../../contracts/remediation/plan.ts';
import { listCommandQuotes } from '../../../../shared/remediation/command-quotes.ts';
import { addPeriod, hiddenCharacters, normalizeLine } from '../../../../text/text.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import type { ActionRefusal } from '../../../actions/action.ts';
import { type JudgedCommand, runCommand } from '../../../actions/run-command.ts';
import { hasPlaceholder } from '../../../platform/common/redaction.ts';
import type { InvestigationSubject } from '../../investigation/subject.ts';
import { checkMessage, refusedCommand } from '../../prose.ts';
import { readConfiguration } from '../../unknown-names.ts';
import { listOfferedActions } from '../catalog.ts';
import { checkTarget, findObject, getSurroundings } from '../targets.ts';
import { judgeAws } from './aws.ts';
import { judgeHelm } from './helm.ts';
import { type CommandContext, harms, type Judgment, withhold } from './judgment.ts';
import { judgeKubectl } from './kubectl.ts';
import { judgeSql, splitReads } from './sql.ts';

/** A user must be able to read all of a command. */
const maxCommandLength = 2000;

const ProposedCommand = z.discriminatedUnion('program', [
  ProgramCommand,
  z.strictObject({
    program: z.literal('sql'),
    connection: z.string(),
    statement: z.string(),
    maxRows: z.int().min(0).default(0),
  }),
]);
type ProposedCommand = z.infer<typeof ProposedCommand>;

const Params = z.strictObject({
  title: z.string().trim().min(1).max(160),
  command: ProposedCommand,
  undo: ProposedCommand.nullish(),
  loss: z.string().trim().max(300).nullish(),
});

const signature = `${commandActionId} {title,command:COMMAND,undo:COMMAND|null,loss}: Run a command, if no other action can make the change`;

const notes = `COMMAND is {program:kubectl|helm|aws,args:[string]}: the arguments, never a shell line. A user runs it, and Mendgate adds the context and the namespace or Region of the step's target, which is the workload or resource that the command repairs. It cannot use local files or input, so give data inline: a patch as JSON, and a list for aws as JSON. helm can roll back a release.
In a container: ["exec","POD","-c","CONTAINER","--","psql","-U","app","-c","ALTER …"]. To use the container's own variables, such as a password, end with "sh","-c","PGPASSWORD=\\"$DB_PASSWORD\\" psql …". Never write a credential.
\`title\` says in words what the step does, \`loss\` says in one sentence what can be lost, and neither quotes the command. \`undo\` is null if there is none. Each command is one step, so give every step of the remedy, with exact names and no placeholders. A command that only reads needs neither \`undo\` nor \`loss\`.
A command is withheld if it has a host, image or identity that is not in the configuration of what it acts on, runs downloaded code, prints a credential, or destroys data wholesale.`;

/** Tells a model how to propose a command. It is empty if an owner has disabled commands. */
export function describeCommands({ guardrails, databases = [] }: InvestigationSubject): string[] {
  if (guardrails.disabledActions.includes(commandActionId)) return [];
  const connections = databases.map(({ name, type, address }) => `${name} (${type}, ${address})`).join(', ');
  const sql = `For these database connections, COMMAND can be {program:sql,connection,statement,maxRows:int}, which is better than a client in a container: ${connections}. It is one statement, and \`maxRows\` is the most rows that it may insert, update or delete.`;
  return [signature, notes, ...(databases.length > 0 ? [sql] : [])];
}

/** Makes a step of each statement of a read, because a connection runs one at a time. Any other step stays as it is. */
export function splitCommandStep(step: ProposedStep, subject: InvestigationSubject): ProposedStep[] {
  const { command, title } = (step.action === commandActionId && Params.safeParse(step.params).data) || {};
  if (command?.program !== 'sql') return [step];
  const statements = splitReads(command.connection, command.statement, subject);
  if (statements.length === 1) return [step];
  return statements.map((statement, index) => ({
    ...step,
    params: { title: `${title?.slice(0, 150)} (${index + 1})`, command: { ...command, statement } },
  }));
}

/**
 * Judges a proposed command and its undo, and returns the call that makes a step of them.
 *
 * @param ref - The target that the model named.
 */
export function resolveCommandStep(
  given: unknown,
  ref: Resource,
  { subject, proposed }: { subject: InvestigationSubject; proposed: readonly ProposedStep[] },
): (SourcedCall & { target: Resource }) | ActionRefusal {
  const outside = checkTarget(ref, subject);
  if (outside !== undefined) return { refused: outside };
  const parsed = Params.safeParse(given);
  if (!parsed.success)
    return { refused: `the parameters are invalid: ${formatIssues(parsed.error)}. The form is ${signature}` };
  const context = { subject, ref };
  const forward = judgeCommand(parsed.data.command, context);
  if ('refused' in forward) return forward;
  const typed = checkEquivalent(forward, subject, proposed);
  if (typed !== undefined) return typed;
  const undo = parsed.data.undo && !forward.isRead ? judgeCommand(parsed.data.undo, context) : undefined;
  if (undo && 'refused' in undo)
    return { refused: `for the undo, ${undo.refused}, or give null if there is no other undo` };
  // These words are sent by email and chat, which must not carry a command.
  const [title, loss] = [parsed.data.title, parsed.data.loss ?? '']
    .map((text) => checkWords(text, subject))
    .map((text) =>
      text.includes(refusedCommand) || repeatsCommand(text, forward) || isCommand(text, subject) ? '' : text,
    );
  const cautions = [...new Set(forward.cautions)];
  const judged: JudgedCommand = {
    title: title?.replace(/\.$/, '') || `Run a command for ${formatResource(ref)}`,
    ref,
    // Nothing checks that an undo restores everything.
    effect: forward.isRead ? 'read_only' : undo && !undo.isRead ? 'lossy' : 'irreversible',
    ...(forward.userReason && { byUser: { reason: forward.userReason } }),
    command: forward.command,
    ...(undo && !undo.isRead && { undo: undo.command }),
    ...(!forward.isRead && loss && { loss: addPeriod(loss) }),
    ...(cautions.length > 0 && { cautions }),
  };
  const params = z.record(z.string(), Json).parse(copyAsJson(judged));
  return { id: commandActionId, params, risk: runCommand.risk, target: chooseTarget(forward, context), source: 'llm' };
}

function judgeCommand(command: ProposedCommand, context: CommandContext): Judgment | ActionRefusal {
  const { subject, ref } = context;
  const words = command.program === 'sql' ? [command.statement] : [command.program, ...command.args];
  const text = words.join(' ');
  if (text.length > maxCommandLength)
    return { refused: `a command can have at most ${maxCommandLength} characters: split it into steps` };
  if (text.replaceAll('\n', '').search(hiddenCharacters) >= 0)
    return withhold('it has tabs or invisible characters: write it with plain spaces');
  if (hasPlaceholder(words))
    return withhold('it has a value that looks like a credential: take it from a variable of the container');
  if (subject.inspector.isDenied(words)) return harms.denylist;
  if (command.program === 'sql') return judgeSql(command, context);
  if (command.program === 'aws')
    return isAwsResource(ref)
      ? judgeAws(command.args, context)
      : {
          refused: 'the target of an aws command must be an AWS resource, which gives it its account and Region',
        };
  if (isAwsResource(ref) || !hasCluster(subject.clusterState))
    return { refused: `the target of a ${command.program} command must be in the incident's cluster` };
  return command.program === 'helm' ? judgeHelm(command.args, context) : judgeKubectl(command.args, context);
}

/** A typed step has a diff, a safety check and an exact undo, and an owner may have disabled it. */
function checkEquivalent(
  { equivalent }: Judgment,
  subject: InvestigationSubject,
  proposed: readonly ProposedStep[],
): ActionRefusal | undefined {
  if (equivalent === undefined) return undefined;
  if (subject.guardrails.disabledActions.includes(equivalent))
    return {
      refused: `the command has the effect of the action ${equivalent}, which an owner has disabled: choose another remedy`,
    };
  // Typed steps change a field only once, so they cannot stop a workload for a repair and start it again.
  const scalings = proposed.filter(isScaling);
  const isPause = equivalent === 'workload.scale' && scalings.length > 1 && proposed.length > scalings.length;
  if (isPause || !listOfferedActions(subject).some(({ id }) => id === equivalent)) return undefined;
  return { refused: `a typed step can make this change, and shows its diff: use ${equivalent}` };
}

function isScaling({ action, params }: ProposedStep): boolean {
  const command = Params.safeParse(params).data?.command;
  return action === 'workload.scale' || (command?.program === 'kubectl' && command.args.includes('scale'));
}

const checkWords = (text: string, { clusterState }: InvestigationSubject): string =>
  normalizeLine(checkMessage(text, readConfiguration(clusterState)), 400);

const repeatsCommand = (text: string, { command }: Judgment): boolean =>
  listCommandQuotes(command).some((quote) => text.includes(quote));

/** Whether a text is itself a command. A sentence does not start with a program, or with a verb in capitals. */
const isCommand = (text: string, { inspector }: InvestigationSubject): boolean =>
  /^(?:kubectl|helm|aws) \S+ \S/.test(text) ||
  (/^[A-Z]{4,} \S+ \S/.test(text) && inspector.inspectStatement('postgres', text.replace(/\.$/, '')).types.length > 0);

/** Verification requires the target of a plan to be healthy, which an object that is gone or cannot be read never is. */
function chooseTarget({ deletesRef }: Judgment, { subject, ref }: CommandContext): Resource {
  const { cluster, alerting } = getSurroundings(subject);
  const isVerifiable = isAwsResource(ref) || (!deletesRef && findObject(cluster, ref) !== undefined);
  return isVerifiable ? ref : (alerting[0] ?? ref);
}
