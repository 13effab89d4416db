import { isRecord, type Json, parseJson } from '../../../../contracts/common/json.ts';
import { deleteActionId, patchActionId } from '../../../../contracts/remediation/sequence.ts';
import type { ActionRefusal } from '../../../actions/action.ts';
import { isActiveRun } from '../../../actions/objects/jobs.ts';
import { listNames } from '../../../actions/safety/effects/names.ts';
import { parseKubectlType, subcommands } from '../../../policy/command-guard/kubectl.ts';
import { isBinding, type KnownNames, readKnownNames } from '../known-names.ts';
import { getSurroundings } from '../targets.ts';
import { formatArguments, type Grammar, listValues, type ParsedArguments, parseArguments } from './grammar.ts';
import { accessCaution, type CommandContext, harms, type Judgment, removalCaution, withhold } from './judgment.ts';
import { checkWalls, type NamedObject, readObjects } from './kubectl-objects.ts';
import { checkNames, groupField, readAlertingNames, toNames, withholdName } from './names.ts';
import { judgePodCommand } from './pod.ts';

/** No subcommand has `--dry-run` here, so whatever is not a read is a write. */
const grammar: Grammar = Object.fromEntries(
  Object.entries(subcommands).flatMap(([words, { options }]) => (options === undefined ? [] : [[words, options]])),
);

/** The other formats read a template from a file, or evaluate one. */
const outputFormat = /^(?:wide|name|json|yaml|(?:jsonpath|custom-columns)=.*)$/s;

/** Judges the arguments of kubectl. */
export function judgeKubectl(args: readonly string[], context: CommandContext): Judgment | ActionRefusal {
  if (args[0] === 'set' || args[0] === 'edit')
    return { refused: `a typed step can make this change, and shows its diff: use ${patchActionId}` };
  if (
    args.includes('delete') &&
    !args.includes('--') &&
    args.some((word) => /^(?:--all|-A|-l|--selector)\b/.test(word))
  )
    return harms.data;
  const given = parseArguments('kubectl', args, grammar, context.ref.namespace);
  if ('refused' in given) return given;
  const parsed = { ...given, options: completeOptions(given) };
  const runsCommand = parsed.subcommand === 'exec' || parsed.subcommand === 'run';
  if (runsCommand !== parsed.trailing.length > 0)
    return { refused: 'kubectl exec and kubectl run need a command after --, and no other subcommand takes one' };
  const objects = readObjects(parsed, context);
  if ('refused' in objects) return objects;
  const known = readNames(parsed, objects, context);
  const refusal = checkWalls(objects, context) ?? checkValues(parsed, context, known);
  if (refusal !== undefined) return refusal;
  const judged = runsCommand ? judgeRun(parsed, context, known) : judgeRequest(parsed, objects, context);
  if ('refused' in judged) return judged;
  const userReason = `only a user runs ${runsCommand ? 'a command in a pod' : 'a command of the LLM'}`;
  return { command: { program: 'kubectl', args: formatArguments(parsed) }, userReason, ...judged };
}

/** Makes the options fit a command that is pasted, and so has no input. */
function completeOptions({ subcommand, options }: ParsedArguments): ParsedArguments['options'] {
  // With `exec`, a terminal would only merge the output with the errors.
  if (subcommand === 'exec') return options.filter(({ name }) => name !== 'stdin' && name !== 'tty');
  if (subcommand !== 'run') return options;
  const has = (wanted: string) => options.some(({ name }) => name === wanted);
  return [
    ...options.filter(({ name }) => name !== 'command'),
    // Otherwise, the words would be arguments of the image's entrypoint, which the guard does not know.
    { name: 'command' },
    // By default, a command that has ended is run again and again.
    ...(has('restart') ? [] : [{ name: 'restart', value: 'Never' }]),
    // kubectl refuses a terminal without input, and removes only a pod that it is attached to.
    ...(has('tty') && !has('stdin') ? [{ name: 'stdin' }] : []),
    ...(has('rm') && !has('attach') && !has('stdin') ? [{ name: 'attach' }] : []),
  ];
}

/** Returns the type of the object that a command patches or deletes. A custom one is returned as it was written. */
export function findWrittenType(args: readonly string[], namespace: string | undefined): string | undefined {
  const parsed = parseArguments('kubectl', args, grammar, namespace);
  const isWrite = !('refused' in parsed) && ['patch', 'label', 'annotate', 'delete'].includes(parsed.subcommand);
  const [type] = (isWrite && parsed.operands[0]?.split('/')) || [];
  return type && (parseKubectlType(type).kind ?? type);
}

type Effect = Omit<Judgment, 'command' | 'userReason'>;

/** Returns the names of the object that a command acts on, whichever target the model has given to its step. */
function readNames(
  { subcommand }: ParsedArguments,
  [object]: readonly NamedObject[],
  { subject, ref: { namespace } }: CommandContext,
): KnownNames {
  // A new object has no configuration, whichever object has or had its name.
  const exists = object !== undefined && !/^(?:run|create)\b/.test(subcommand);
  const name = (exists && object.name) || '';
  const target = { kind: object?.kind ?? '', name, ...(object?.isNamespaced !== false && { namespace }) };
  if (isBinding(target.kind)) return readAlertingNames(subject, [target]);
  const { alerting } = getSurroundings(subject);
  const standIns = exists && object.found ? [] : alerting.filter((item) => item.namespace === namespace);
  return readKnownNames(subject, [target, ...standIns]);
}

function judgeRun(parsed: ParsedArguments, { subject }: CommandContext, known: KnownNames): Effect | ActionRefusal {
  const judged = judgePodCommand(parsed.trailing, subject, known);
  if ('refused' in judged || parsed.subcommand === 'exec') return judged;
  return { isRead: false, cautions: ['It starts a new pod.', ...judged.cautions] };
}

function judgeRequest(
  parsed: ParsedArguments,
  objects: readonly NamedObject[],
  { ref }: CommandContext,
): Effect | ActionRefusal {
  const { subcommand } = parsed;
  if (subcommands[subcommand]?.isRead) {
    const formats = listValues(parsed, 'output');
    if (!formats.every((format) => outputFormat.test(format)))
      return { refused: '--output must be wide, name, json, yaml, jsonpath=… or custom-columns=…' };
    const isListing = subcommand === 'get' && formats.every((format) => format === 'wide' || format === 'name');
    // Sorting by a key, or waiting for it, would print or confirm its value.
    const showsContent = !isListing || listValues(parsed, 'sort-by').length > 0;
    const hasSecret = objects.some(({ kind }) => kind === 'Secret');
    return hasSecret && showsContent ? harms.credential : { isRead: true, cautions: [] };
  }
  const [object, other] = objects;
  if (object?.name === undefined || other !== undefined)
    return subcommand === 'delete' && other
      ? harms.data
      : { refused: 'a command that writes must name exactly one object: give each object a step of its own' };
  const effect = { isRead: false, equivalent: findEquivalent(parsed, object) };
  if (subcommand !== 'delete') return { ...effect, cautions: /Role/.test(object.kind) ? [accessCaution] : [] };
  if (object.kind === 'Namespace' || object.kind === 'CustomResourceDefinition') return harms.data;
  const holdsData = object.kind.startsWith('PersistentVolume');
  return {
    ...effect,
    cautions: [holdsData ? 'It deletes a volume, and can delete all the data on it.' : removalCaution],
    deletesRef: object.name === ref.name && object.kind.toLowerCase() === ref.kind.toLowerCase(),
  };
}

/** A typed patch cannot change these. */
const controllerField = /^metadata\.(?:finalizers|ownerReferences)\b/;

/** Returns the typed action that makes the same change. Each needs Mendgate to be able to read its object. */
function findEquivalent(parsed: ParsedArguments, { kind, found }: NamedObject): string | undefined {
  if (parsed.subcommand === 'create configmap') return patchActionId;
  if (found === undefined || (found.metadata.deletionTimestamp && parsed.subcommand !== 'delete')) return undefined;
  const isWorkload = ['Deployment', 'StatefulSet', 'DaemonSet'].includes(kind);
  switch (parsed.subcommand) {
    case 'patch': {
      const isOutOfReach =
        listValues(parsed, 'subresource').join() === 'status' ||
        listPatchedFields(parsed)?.every(({ path }) => controllerField.test(path));
      return isOutOfReach || kind === 'Pod' ? undefined : patchActionId;
    }
    case 'label':
    case 'annotate':
    case 'rollout pause':
      return kind === 'Pod' ? undefined : patchActionId;
    case 'delete':
      if (kind === 'Pod') return 'pod.delete';
      // No typed step keeps the pods of a deleted workload running.
      if (listValues(parsed, 'cascade').some((value) => /^(?:orphan|false)$/.test(value))) return undefined;
      return isActiveRun(found) ? 'job.delete' : deleteActionId;
    case 'scale':
      return isWorkload ? 'workload.scale' : undefined;
    case 'rollout restart':
      return 'workload.restart';
    case 'rollout undo':
      return 'workload.roll-back';
    case 'rollout resume':
      return 'rollout.resume';
    case 'cordon':
    case 'uncordon':
    case 'drain':
      return `node.${parsed.subcommand}`;
    default:
      return undefined;
  }
}

/** One value in a patch. The keys of its path are joined with dots. */
type Field = { path: string; value: Json | undefined };

/** Lists the values that the patch of a command sets or removes. Returns undefined if the patch is not JSON. */
function listPatchedFields(parsed: ParsedArguments): Field[] | undefined {
  const flatten = (value: Json | undefined, path: string): Field[] =>
    typeof value === 'object' && value !== null && Object.keys(value).length > 0
      ? Object.entries(value).flatMap(([key, inner]) => flatten(inner, path ? `${path}.${key}` : key))
      : [{ path, value }];
  try {
    return listValues(parsed, 'patch').flatMap((text) => {
      const patch = parseJson(text);
      if (!Array.isArray(patch)) return flatten(patch, '');
      return patch
        .filter(isRecord)
        .flatMap(({ path, value }) => flatten(value as Json, String(path).slice(1).replaceAll('/', '.')));
    });
  } catch {
    return undefined;
  }
}

/** The fields that select the code of a pod, or what it may access. */
const identityField =
  /(?:\b(?:image|imageName|repository|serviceAccount(?:Name)?|secretName)|(?:[sS]ecret(?:Key)?Ref|subjects\.[^.]+|roleRef)\.name)$/;

/** Checks the hosts, images and identities that a command writes. */
function checkValues(parsed: ParsedArguments, { ref }: CommandContext, known: KnownNames): ActionRefusal | undefined {
  if (subcommands[parsed.subcommand]?.isRead) return undefined;
  const fields = listPatchedFields(parsed);
  if (fields === undefined) return { refused: 'Mendgate cannot read the patch: write it as JSON' };
  const written = fields.flatMap(({ path, value }) => (typeof value === 'string' ? { path, value } : []));
  if (written.some(({ path }) => /^data\./.test(path)) && /^secrets?\b/i.test(parsed.operands[0] ?? ''))
    return withhold('nobody can review an encoded value: use stringData');
  const accounts = listValues(parsed, 'serviceaccount').flatMap((value) => value.split(','));
  const foreign = accounts.find((account) => !account.startsWith(`${ref.namespace}:`));
  if (foreign !== undefined) return withholdName(foreign);
  const identities = [
    ...listValues(parsed, 'image'),
    ...listValues(parsed, 'clusterrole').filter((role) => role !== 'view'),
    ...accounts.map((account) => account.slice(account.indexOf(':') + 1)),
    ...written.filter(({ path }) => identityField.test(path)).map(({ value }) => value),
  ];
  // The key of a label or an annotation starts with a domain.
  const values = [
    ...parsed.operands.filter((word) => word.includes('=')),
    ...['from-literal', 'env', 'annotation'].flatMap((name) => listValues(parsed, name)),
  ].map((pair) => ({ path: pair.split('=', 1).join(), value: pair.slice(pair.indexOf('=') + 1) }));
  const rules = listValues(parsed, 'rule').map((rule) => ({ path: '', value: rule.replace('=', ' ') }));
  const texts = [...values, ...rules, ...written.filter(({ path }) => !groupField.test(path))];
  const names = texts.flatMap(({ path, value }) => listNames(value, path));
  return checkNames([...toNames('global', identities), ...names], known);
}
