// Reads which objects a call of kubectl names. Pages are often written for an example, and for a current namespace.

import type { Command, Word } from 'unbash';
import type { RunbookParameter } from '../../contracts/runbooks/definition.ts';
import { memoize } from '../platform/common/redaction.ts';
import { declareOptions, findSubcommand, parseKubectlType } from '../policy/command-guard/kubectl.ts';
import { type Arguments, createArgumentParser } from '../policy/command-guard/patterns.ts';
import { fromLabel, referTo, type Template } from './placeholders.ts';
import { applyEdits, type Edit, getText, listNodes, parseCode, unquote } from './syntax.ts';

/** What a call is about. `kind` is in lower case, and `index` is the position of the argument that has the name. */
interface Subject {
  verb: string;
  kind: string | undefined;
  names: { name: string; index: number }[];
}

/** The marks of a value that stands for the reader's own. */
export const exampleValue =
  /(?<![\w-])((my|your)([-_]|app|name|pod)|test\.)|\b(example|foo|path\/to)\b|xxx|yyyy|\.\.\./i;

const getParser = memoize((verb) => createArgumentParser({ names: 'kubectl', ...declareOptions(verb) }));

/** An option such as `-f` takes a value with one subcommand and none with another, so that is found first. */
const parseArguments = (args: readonly string[]): Arguments =>
  getParser(getParser('')(args).operands.find(({ ambiguous }) => !ambiguous)?.text ?? '')(args);

/** The name of a workload, followed by what its controller adds for a pod. */
const podName = /^([a-z][a-z\d-]{0,50}?)(-\d+|(-[a-z\d]{8,10}(?<=\d.{0,9}))?-[a-z\d]{5})?$/;

/** Whether a program is kubectl, or takes the same arguments. */
export const isKubectl = (program: string): boolean => ['kubectl', 'k', 'oc'].includes(program);

const findOption = ({ options }: Arguments, ...names: string[]) => options.findLast(({ name }) => names.includes(name));
const hasOption = (call: Arguments, ...names: string[]): boolean => findOption(call, ...names) !== undefined;

const toKind = (type: string): string => parseKubectlType(type).kind?.toLowerCase() ?? type.toLowerCase();

function readSubject({ operands, dashes = Infinity }: Arguments): Subject {
  // What follows an unknown option is usually its value.
  const words = operands.filter(({ index, ambiguous }) => index < dashes && !ambiguous);
  const [verb = '', ...rest] = words.map(({ text }) => text);
  const toNames = (start: number) => words.slice(start).map(({ text, index }) => ({ name: text, index }));
  if (verb === 'events') return { verb, kind: 'event', names: [] };
  // These two are subcommands of oc.
  if (verb === 'adm' && rest[0] === 'node-logs') return { verb, kind: 'node', names: toNames(2) };
  const { type, length = 0 } = findSubcommand([verb === 'rsh' ? 'exec' : verb, ...rest]) ?? {};
  // A new object has the name that the page gives it.
  if (type === undefined || verb === 'create' || verb === 'run') return { verb, kind: undefined, names: [] };
  const [head, ...others] = toNames(length);
  if (head === undefined) return { verb, kind: type === 'operand' ? undefined : type, names: [] };
  const [written = '', name] = head.name.split('/');
  if (name !== undefined) return { verb, kind: toKind(written), names: [{ name, index: head.index }] };
  return type === 'operand' ? { verb, kind: toKind(written), names: others } : { verb, kind: type, names: [head] };
}

/** Whether a call only mentions a subcommand, as `kubectl logs` does, or does not select objects in one valid way. */
export function lacksSubject(args: readonly string[]): boolean {
  const call = parseArguments(args);
  const { verb, kind, names } = readSubject(call);
  if (hasOption(call, '--raw', '-f', '--filename') && verb !== 'logs') return false;
  const hasSelector = hasOption(call, '-l', '--selector');
  if (names.length > 0 && hasSelector) return true;
  if (['logs', 'rollout'].includes(verb)) return names.length === 0 && !hasSelector;
  // The type of a resource has a hyphen only in its group.
  return ['get', 'describe', 'top', 'wait'].includes(verb) && !/^[a-z][a-z\d,]*(\.|$)/.test(kind ?? '');
}

/** Whether a name only says what belongs there, as `my-app`, `pod-name` and `NAMESPACE` do. */
const isGenericName = (name: string): boolean => exampleValue.test(name) || /^([A-Z_-]+|namespace)$|name$/.test(name);

/** The kinds whose objects usually get generated names, which a page cannot know. */
const generatedKinds = ['pod', 'node', 'replicaset', 'job', 'persistentvolume', 'persistentvolumeclaim'];
const hasNumber = (name: string): boolean => /\d{3}|-\d+$/.test(name);

/** Whether the alert's object can take the place of the one that a page names. */
function isExampleName(kind: string | undefined, name: string): boolean {
  if (/[$`]/.test(name)) return false;
  return (
    kind === 'pod' || kind === 'node' || isGenericName(name) || (generatedKinds.includes(kind ?? '') && hasNumber(name))
  );
}

/** Whether a call names an object that may be only the page's example. */
export function namesExample(args: readonly string[], isPlaceholder: (name: string) => boolean): boolean {
  const { kind, names } = readSubject(parseArguments(args));
  return names.some(({ name }) => !isPlaceholder(name) && (isExampleName(kind, name) || hasNumber(name)));
}

/** A call of kubectl in a command. `program` and `words` have the positions of its name and its arguments. */
interface Call extends Subject {
  arguments: Arguments;
  program: Word;
  words: Command['args'];
}

const readArguments = (code: string, { args }: Command): string[] => args.map((word) => unquote(getText(code, word)));

const listCalls = (code: string): Call[] =>
  listNodes(parseCode(code)).flatMap((node) => {
    if (node.type !== 'Command' || node.name === undefined || !isKubectl(node.name.value)) return [];
    const parsed = parseArguments(readArguments(code, node));
    return { ...readSubject(parsed), arguments: parsed, program: node.name, words: node.args };
  });

/** An object of an unknown kind is more often in a namespace than not, and kubectl ignores a needless one. */
const isNamespaced = (kind: string | undefined): boolean =>
  kind !== undefined && (parseKubectlType(kind).namespaced ?? true);

/** Returns the namespace that a command makes the current one, as it is written. */
export function findSelectedNamespace(code: string): string | undefined {
  const command = parseCode(code).commands[0]?.command;
  if (command?.type !== 'Command' || command.name === undefined) return undefined;
  const args = readArguments(code, command);
  if (command.name.value === 'kubens') return args[0];
  if (!isKubectl(command.name.value)) return undefined;
  if (args[0] === 'project') return args[1];
  return args[1] === 'set-context' ? findOption(parseArguments(args), '-n', '--namespace')?.value : undefined;
}

/** Gives a namespace to each call of kubectl that relies on the current one. */
export function addNamespace(code: string, namespace: string): string {
  const reliesOnCurrent = ({ kind, arguments: given }: Call) =>
    isNamespaced(kind) &&
    !hasOption(given, '-n', '--namespace', '-A', '--all-namespaces') &&
    !given.options.some(({ value }) => value?.includes('kind=Node'));
  const edits = listCalls(code)
    .filter(reliesOnCurrent)
    .map(({ program: { end } }) => ({ pos: end, end, text: ` -n ${namespace}` }));
  return applyEdits(code, edits);
}

/** A part of an argument that a parameter replaces. */
interface Binding {
  index: number;
  written: string;
  name: string;
  parameter: RunbookParameter;
}

/**
 * Makes parameters of the example names in a command, and of the namespace if the page relies on the current one. Use it
 * only for commands that read, because it changes which objects they are about.
 */
export function bindObjects({ text, parameters }: Template): Template {
  const bound: Template['parameters'] = { ...parameters, namespace: fromLabel('namespace') };
  const edits: Edit[] = [];
  for (const call of listCalls(text))
    for (const { index, written, name, parameter } of [...bindNames(call), ...bindOptions(call)]) {
      const word = call.words[index];
      if (word === undefined) continue;
      const pos = word.pos + getText(text, word).lastIndexOf(written);
      bound[name] = parameter;
      edits.push({ pos, end: pos + written.length, text: referTo(name) });
    }
  return { text: addNamespace(applyEdits(text, edits), referTo('namespace')), parameters: bound };
}

function bindNames({ kind, names, arguments: given }: Call): Binding[] {
  const label = toLabel(kind);
  const namespace = findOption(given, '-n', '--namespace')?.value ?? '';
  const isFixed = isNamespaced(kind) && /^[a-z][a-z\d-]{0,40}$/.test(namespace) && !isGenericName(namespace);
  return names.flatMap(({ name: written, index }) => {
    const bind = (name: string, parameter: RunbookParameter) => ({
      index,
      written,
      name: name.replaceAll('-', '_'),
      parameter,
    });
    const workload = kind === 'pod' && !isGenericName(written) ? podName.exec(written)?.[1] : undefined;
    if (workload !== undefined) return bind(`${workload}_pod`, toSimilarPod(workload, written));
    if (!isExampleName(kind, written) && !['name', 'job', label].map(referTo).includes(written)) return [];
    if (label === 'service') return bind(label, { type: 'string' });
    // The alert's object is in the alert's namespace, so it is not the one that the page looks for in another.
    if (isFixed)
      return bind(`${namespace}_${label}`.slice(0, 60), fromLabel(label, `alert.namespace == '${namespace}'`));
    return bind(label, fromLabel(label));
  });
}

function bindOptions({ arguments: given }: Call): Binding[] {
  return Object.entries({ namespace: '-n', container: '-c' }).flatMap(([name, short]) => {
    const { value: written = '', index = 0 } = findOption(given, short, `--${name}`) ?? {};
    return isExampleName(undefined, written) ? { index, written, name, parameter: fromLabel(name) } : [];
  });
}

/** Returns the label in which kube-state-metrics names an object of a kind. */
const toLabel = (kind = ''): string => (kind === 'job' ? 'job_name' : (/^[a-z]\w{0,60}/.exec(kind)?.[0] ?? 'name'));

/**
 * The alert's pod replaces the page's only if it belongs to the same workload, because a page also inspects other pods.
 * The pod of a StatefulSet keeps its name, so that name is a default.
 */
const toSimilarPod = (workload: string, pod: string): RunbookParameter => ({
  ...fromLabel('pod', `alert.labels.pod.startsWith('${workload}')`),
  description: `A pod such as ${pod}`,
  ...(/-\d$/.test(pod) && { default: pod }),
});
