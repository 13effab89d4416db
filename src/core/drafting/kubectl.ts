// Reads which objects a call of kubectl names. Pages are often written for an example, and for a current namespace.

import type { SyntaxNode } from 'unbash';
import { kinds } from '../../contracts/kubernetes/core.ts';
import { type Arguments, createArgumentParser } from '../policy/command-guard/patterns.ts';
import { kubectl } from '../policy/command-guard/rules/containers.ts';
import { fromLabel, referTo, shortNames, type Template } from './placeholders.ts';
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

const parseArguments = createArgumentParser({
  ...kubectl,
  ignoreCase: false,
  valueOptions: `${kubectl.valueOptions} --tail --since --since-time --template --timeout --for --revision --raw`,
  flags: `${kubectl.flags} -p --previous -f --follow --all-containers --prefix --timestamps --show-labels`,
});
/** The name of a workload, followed by what its controller adds for a pod. */
const podName = /^([a-z][a-z\d-]{0,50}?)(-\d+|(-[a-z\d]{8,10}(?<=\d.{0,9}))?-[a-z\d]{5})?$/;
const knownKinds = new Map(
  Object.entries(kinds)
    .filter(([kind]) => !kind.endsWith('Metrics'))
    .flatMap(([kind, { plural, namespaced }]) =>
      [kind.toLowerCase(), plural].map((name) => [name, { kind: kind.toLowerCase(), namespaced }] as const),
    ),
);

/** Whether a program is kubectl, or takes the same arguments. */
export const isKubectl = (program: string): boolean => ['kubectl', 'k', 'oc'].includes(program);

const hasOption = ({ options }: Arguments, ...names: string[]) => options.some(({ name }) => names.includes(name));

function toKind(type: string): string {
  const name = type.toLowerCase();
  return shortNames.get(name) ?? knownKinds.get(name)?.kind ?? name;
}

function readSubject({ operands, dashes = Infinity }: Arguments): Subject {
  // What follows an unknown option is usually its value.
  const [first, ...rest] = operands.filter(({ index, ambiguous }) => index < dashes && !ambiguous);
  const verb = first?.text ?? '';
  if (verb === 'events') return { verb, kind: 'event', names: [] };
  if (verb === 'adm' && rest[0]?.text === 'node-logs')
    return { verb, kind: 'node', names: rest.slice(1).map(({ text, index }) => ({ name: text, index })) };
  const takesPod = ['logs', 'exec', 'rsh'].includes(verb);
  if (!takesPod && !['get', 'describe', 'top', 'wait', 'rollout', 'delete'].includes(verb))
    return { verb, kind: undefined, names: [] };
  const [head, ...others] = verb === 'rollout' ? rest.slice(1) : rest;
  if (head === undefined) return { verb, kind: takesPod ? 'pod' : undefined, names: [] };
  const [type = '', name] = head.text.split('/');
  if (name !== undefined) return { verb, kind: toKind(type), names: [{ name, index: head.index }] };
  if (takesPod) return { verb, kind: 'pod', names: [{ name: type, index: head.index }] };
  return { verb, kind: toKind(type), names: others.map(({ text, index }) => ({ name: text, index })) };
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

/** Pods and nodes get generated names, so a page cannot know them. */
const isExampleName = (kind: string | undefined, name: string): boolean =>
  !/[$`]/.test(name) && (kind === 'pod' || kind === 'node' || isGenericName(name) || /\d{3}|-\d+$/.test(name));

/** Whether a call names an object that is only the page's example. */
export function namesExample(args: readonly string[], isPlaceholder: (name: string) => boolean): boolean {
  const { kind, names } = readSubject(parseArguments(args));
  return names.some(({ name }) => !isPlaceholder(name) && isExampleName(kind, name));
}

/**
 * Makes parameters of the example names in a command, and of the namespace if the page relies on the current one. Use it
 * only for commands that read, because it changes which objects they are about.
 */
export function bindObjects({ text, parameters }: Template): Template {
  const bound = { ...parameters };
  const edits = listNodes(parseCode(text)).flatMap((node) => listEdits(text, node, bound));
  return { text: applyEdits(text, edits), parameters: bound };
}

function listEdits(code: string, node: SyntaxNode, parameters: Template['parameters']): Edit[] {
  if (node.type !== 'Command' || node.name === undefined || !isKubectl(node.name.value)) return [];
  const call = parseArguments(node.args.map((word) => unquote(getText(code, word))));
  const { kind, names } = readSubject(call);
  const edits: Edit[] = [];
  function replace(index: number, name: string, parameter: string, definition = fromLabel(parameter)): void {
    const word = node.type === 'Command' ? node.args[index] : undefined;
    if (word === undefined) return;
    const pos = word.pos + getText(code, word).lastIndexOf(name);
    parameters[parameter] = definition;
    edits.push({ pos, end: pos + name.length, text: referTo(parameter) });
  }

  for (const { name, index } of names) {
    const pod = kind === 'pod' && !isGenericName(name) ? podName.exec(name) : null;
    if (pod?.[1] !== undefined) replace(index, name, `${pod[1].replaceAll('-', '_')}_pod`, toSimilarPod(pod[1], name));
    else if (isExampleName(kind, name) || [referTo('name'), referTo('job')].includes(name)) {
      const label = toLabel(kind);
      replace(index, name, label, label === 'service' ? { type: 'string' } : fromLabel(label));
    }
  }
  for (const { name, value = '', index } of call.options) {
    const isExample = isExampleName(undefined, value);
    if (['-n', '--namespace'].includes(name) && isExample) replace(index, value, 'namespace');
    if (['-c', '--container'].includes(name) && isExample) replace(index, value, 'container');
  }
  // An object of an unknown kind is more often in a namespace than not, and kubectl ignores a needless one.
  const isNamespaced = knownKinds.get(kind ?? '')?.namespaced ?? kind !== undefined;
  const isAboutNodes = call.options.some(({ value }) => value?.includes('kind=Node'));
  if (isNamespaced && !isAboutNodes && !hasOption(call, '-n', '--namespace', '-A', '--all-namespaces')) {
    parameters.namespace = fromLabel('namespace');
    edits.push({ pos: node.name.end, end: node.name.end, text: ` -n ${referTo('namespace')}` });
  }
  return edits;
}

/** Returns the label in which kube-state-metrics names an object of a kind. */
const toLabel = (kind = ''): string => (kind === 'job' ? 'job_name' : (/^[a-z]\w{0,60}/.exec(kind)?.[0] ?? 'name'));

/**
 * The alert's pod replaces the page's only if it belongs to the same workload, because a page also inspects other pods.
 * The pod of a StatefulSet keeps its name, so that name is a default.
 */
const toSimilarPod = (workload: string, pod: string): Template['parameters'][string] => ({
  type: 'string',
  description: `A pod such as ${pod}`,
  from: `alert.labels.pod.startsWith('${workload}') ? alert.labels.pod : ''`,
  ...(/-\d$/.test(pod) && { default: pod }),
});
