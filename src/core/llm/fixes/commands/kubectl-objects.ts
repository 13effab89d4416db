// Finds the objects that a kubectl command names. Its namespace does not limit a command on a cluster-scoped kind.

import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { ActionRefusal } from '../../../actions/action.ts';
import { parseKubectlType, subcommands } from '../../../policy/command-guard/kubectl.ts';
import { ownsCluster } from '../../investigation/reads/scope.ts';
import { isKubectlNameOf } from '../../kind-names.ts';
import type { ParsedArguments } from './grammar.ts';
import type { CommandContext } from './judgment.ts';

/** An object, or without a name, all objects of a kind. */
export interface NamedObject {
  /** As it was written, unless it is a built-in kind. */
  kind: string;
  name: string | undefined;
  /** Undefined if the scope of the kind is not known. */
  isNamespaced: boolean | undefined;
  /** The object, if Mendgate has read it. A typed step can then change it. */
  found: KubeObject | undefined;
}

/** The operands that set or remove a key, and are therefore no objects. */
const keyForms = new Map(Object.entries({ label: /=|-$/, annotate: /=|-$/, taint: /[=:]|-$/ }));

/** Lists the objects in the operands, which are `TYPE NAME...` or `TYPE/NAME...`. */
export function readObjects(
  { subcommand, operands }: ParsedArguments,
  context: CommandContext,
): NamedObject[] | ActionRefusal {
  const implied = subcommands[subcommand]?.type;
  if (implied === undefined) return [];
  const words = operands.filter((word) => !keyForms.get(subcommand)?.test(word));
  if (words.length === 0 || !words.every((word) => /^[a-z\d][\w.:-]*(?:\/[a-z\d][\w.:-]*)?$/i.test(word)))
    return { refused: 'kubectl needs one type of object, and names without special characters' };
  // kubectl reads `secrets..` as a type with any version and group.
  if (words.some((word) => /^[^/]*\.\./.test(word)))
    return { refused: 'the version and the group of a type cannot be empty' };
  const [type = '', ...names] = implied === 'operand' ? words : [implied, ...words];
  if (words.some((word) => word.includes('/')))
    return words.map((word) => toObject(word.split('/')[0] ?? '', word.split('/')[1], context));
  if (type.toLowerCase() === 'all') return { refused: '`all` is not a type: give each type a step of its own' };
  return (names.length > 0 ? names : [undefined]).map((name) => toObject(type, name, context));
}

function toObject(type: string, name: string | undefined, { subject, ref }: CommandContext): NamedObject {
  const { resource, group: wanted, kind = resource, namespaced } = parseKubectlType(type);
  const found = [...subject.clusterState.reads, ...(subject.targetReads ?? [])]
    .flatMap(({ query, result }) =>
      query.verb === 'list' && result.is === 'objects' && isKubectlNameOf(type, query.kind) ? result.objects : [],
    )
    .find(({ metadata }) => metadata.name === name && (metadata.namespace ?? ref.namespace) === ref.namespace);
  const isSeenInNamespace = () =>
    subject.clusterState.reads
      .flatMap(({ result }) => (result.is === 'objects' ? result.objects : []))
      .some(
        ({ apiVersion, kind, metadata }) =>
          metadata.namespace !== undefined &&
          wanted !== '' &&
          apiVersion.startsWith(`${wanted}/`) &&
          [kind.toLowerCase(), `${kind.toLowerCase()}s`].includes(resource),
      );
  return { kind, name, isNamespaced: namespaced ?? (isSeenInNamespace() || undefined), found };
}

/** Refuses a command that could reach beyond the incident's project, or into the user's default namespace. */
export function checkWalls(
  objects: readonly NamedObject[],
  { subject, ref }: CommandContext,
): ActionRefusal | undefined {
  const needsNamespace = objects.length === 0 || objects.some(({ isNamespaced }) => isNamespaced !== false);
  if (needsNamespace && ref.namespace === undefined)
    return { refused: 'the target of this command must be in the namespace that the command acts on' };
  const wide = ownsCluster(subject.scope) ? undefined : objects.find(({ isNamespaced }) => !isNamespaced);
  if (wide === undefined) return undefined;
  return {
    refused:
      wide.isNamespaced === false
        ? `a ${wide.kind} belongs to the whole cluster, which is outside the scope of the incident: say in your advice what its owner should change`
        : `${wide.kind} may be a cluster-wide type, which is outside the scope of the incident: if the evidence has this type, name it with its API group`,
  };
}
