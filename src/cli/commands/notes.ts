import { Option } from 'commander';
import { MendgateError, toInputError } from '../../contracts/common/errors.ts';
import { maxNoteLength, NoteSubject } from '../../contracts/notes/note.ts';
import { type Freeze, Policy } from '../../contracts/remediation/policy.ts';
import { parseWeekly } from '../../shared/common/typed-time.ts';
import { sanitizeLine } from '../../text/text.ts';
import {
  describeEffect,
  formatSubject,
  listFreezesOf,
  nameFreeze,
  toSubjectCondition,
} from '../../views/notes/notes.ts';
import { describeFreezeTimes } from '../../views/remediation/policy.ts';
import { printWarning, saveSetting } from '../client/save-setting.ts';
import { defineCommand } from '../define-command.ts';
import { colorize, printLine } from '../output/terminal.ts';
import { formatMinute } from '../output/time.ts';
import type { Session } from '../session.ts';

interface SubjectOptions {
  namespace?: string;
  cluster?: string;
  probed?: true;
}
type Invocation = Session & { args: { service: string | undefined } };

const subjectArgument = {
  service: { description: 'A workload, an ARN or a probed service. Without it, the whole namespace' },
};
const subjectOptions = [
  new Option('-n, --namespace <name>', 'The namespace of the workload'),
  new Option('--cluster <id>', 'The cluster of the namespace (default: the only one)'),
  new Option('--probed', 'The service is one of a service manifest').conflicts(['namespace', 'cluster']),
];

/** The `notes` commands. */
export const notesCommand = defineCommand({
  usage: 'notes',
  examples: ['notes', 'notes set search -n shop --text "Never restart it during settlement, 09:00 to 12:00."'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List the notes of your projects, each with the freezes of its service',
      isDefault: true,
      examples: ['notes list'],
      run: ({ client }) => client.call('list-notes'),
      async print({ items }, { client }) {
        if (items.length === 0) return printLine('No notes found.');
        const policy = Policy.safeParse((await client.call('get-setting', { params: { name: 'policy' } })).document);
        for (const note of items) {
          const origin = `${describeEffect(note)}, by ${sanitizeLine(note.by)} at ${formatMinute(note.at)}`;
          const freezes = listFreezesOf(note, policy.data).map((freeze) => `Frozen ${describeFreezeTimes(freeze)}`);
          printLine(`${colorize('bold', formatSubject(note))}  ${origin}`);
          for (const line of [...note.text.split('\n').map((text) => `> ${text}`), ...freezes])
            printLine(`  ${sanitizeLine(line)}`);
        }
      },
    }),
    defineCommand({
      usage: 'set [service]',
      description: 'Write or replace the note on a service. Its plans then need approval',
      arguments: subjectArgument,
      options: [
        new Option('--text <text>', `The note, of up to ${maxNoteLength} characters`).makeOptionMandatory(),
        new Option('--informational', 'Only show it, and leave approval to the policy'),
        ...subjectOptions,
      ],
      examples: [
        'notes set search -n shop --text "Never restart it during settlement, 09:00 to 12:00."',
        'notes set -n shop --informational --text "The Storefront team owns this namespace."',
        'notes set arn:aws:lambda:eu-west-1:123456789012:function:orders --text "Ask Billing before a rollback."',
      ],
      async run(session, options: SubjectOptions & { text: string; informational?: true }) {
        const { text, informational = false } = options;
        const body = { ...(await readSubject(session, options)), text, informational };
        const note = await session.client.call('save-note', { body });
        for (const warning of note.warnings ?? []) printWarning(warning);
        return note;
      },
      print: (note) => printLine(`Saved the note on ${formatSubject(note)}. ${describeEffect(note)}.`),
    }),
    defineCommand({
      usage: 'delete [service]',
      description: 'Delete the note on a service. Its freezes stay',
      arguments: subjectArgument,
      options: subjectOptions,
      examples: ['notes delete search -n shop'],
      async run(session, options: SubjectOptions) {
        const name = formatSubject(await readSubject(session, options));
        const note = (await session.client.call('list-notes')).items.find((item) => formatSubject(item) === name);
        if (note === undefined)
          throw new MendgateError(
            'NotFound',
            `there is no note on ${name}`,
            'Run `mendgate notes list` to see your notes.',
          );
        return session.client.call('delete-note', { params: { note: note.id } });
      },
      print: (note) => printLine(`Deleted the note on ${formatSubject(note)}.`),
    }),
    defineCommand({
      usage: 'freeze [service]',
      description: 'Start no plan for a service at certain times of the week, even if it is approved (owners only)',
      arguments: subjectArgument,
      options: [
        new Option(
          '--weekly <times>',
          'Such as "Mon-Fri 09:00-12:00", in UTC unless a zone follows',
        ).makeOptionMandatory(),
        new Option('--name <name>', 'The name of the freeze, which replaces one of this service with that name'),
        ...subjectOptions,
      ],
      examples: ['notes freeze search -n shop --weekly "Mon-Fri 09:00-12:00 Europe/Berlin"'],
      async run(session, options: SubjectOptions & { weekly: string; name?: string }) {
        const subject = await readSubject(session, options);
        const { timeZone = 'UTC', ...weekly } = parseWeekly(options.weekly);
        const { name = nameFreeze(subject) } = options;
        const freeze = { name, timeZone, weekly, when: toSubjectCondition(subject) };
        await changeFreezes(session, subject, (own) => [...own.filter((other) => other.name !== name), freeze]);
        return freeze;
      },
      print: (freeze) => printLine(`Saved the freeze "${sanitizeLine(freeze.name)}": ${describeFreezeTimes(freeze)}.`),
    }),
    defineCommand({
      usage: 'unfreeze [service]',
      description: 'Remove the freezes of a service (owners only)',
      arguments: subjectArgument,
      options: subjectOptions,
      examples: ['notes unfreeze search -n shop'],
      async run(session, options: SubjectOptions) {
        const subject = await readSubject(session, options);
        const hint = 'Run `mendgate config get policy` to see all freezes.';
        const removed = await changeFreezes(session, subject, (own) => {
          if (own.length > 0) return [];
          throw new MendgateError('NotFound', `${formatSubject(subject)} has no freeze of its own`, hint);
        });
        return { items: removed };
      },
      print({ items }) {
        for (const { name } of items) printLine(`Removed the freeze "${sanitizeLine(name)}".`);
      },
    }),
  ],
});

/** A bare name is refused, because a note on the wrong kind of subject would never be shown. */
async function readSubject(session: Invocation, options: SubjectOptions): Promise<NoteSubject> {
  const { service } = session.args;
  const { namespace, probed } = options;
  const isArn = service?.startsWith('arn:');
  const isOutsideCluster = service !== undefined && Boolean(isArn || probed);
  if (isOutsideCluster === (namespace !== undefined))
    throw new MendgateError(
      'InvalidInput',
      'name one service',
      'Give a workload with -n NAMESPACE, only -n NAMESPACE, an ARN, or a probed service with --probed.',
    );
  const subject =
    namespace === undefined
      ? { [isArn ? 'arn' : 'service']: service }
      : { cluster: options.cluster ?? (await findOnlyCluster(session)), namespace, workload: service };
  const parsed = NoteSubject.safeParse(subject);
  if (parsed.success) return parsed.data;
  throw toInputError(parsed.error, 'Correct the name and retry.');
}

async function findOnlyCluster({ client }: Session): Promise<string> {
  const ids = (await client.call('list-clusters')).items.map(({ id }) => id);
  if (ids[0] !== undefined && ids.length === 1) return ids[0];
  throw new MendgateError('InvalidInput', '--cluster is needed', `Your clusters: ${ids.join(', ') || '(none)'}.`);
}

/** Replaces the freezes of a subject in the policy, and returns the earlier ones. */
async function changeFreezes(session: Session, subject: NoteSubject, change: (own: Freeze[]) => Freeze[]) {
  const setting = await session.client.call('get-setting', { params: { name: 'policy' } });
  if ('problem' in setting)
    throw new MendgateError('Unprocessable', setting.problem, 'Correct the policy with `mendgate config set` first.');
  const policy = Policy.parse(setting.document);
  const own = listFreezesOf(subject, policy);
  const freezes = [...(policy.freezes ?? []).filter((freeze) => !own.includes(freeze)), ...change(own)];
  await saveSetting(session, setting, JSON.stringify({ ...policy, freezes }));
  return own;
}
