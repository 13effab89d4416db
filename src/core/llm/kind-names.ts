// Matches the names that a model writes for a kind. The target of a step is exact, a tool call can also use the plural,
// and a kubectl command can abbreviate.

import { getKindGroup, getShortKind, isKnownKind } from '../../contracts/kubernetes/any-kind.ts';
import { type AnyKind, formatGroup } from '../../contracts/kubernetes/core.ts';
import type { ResourceType } from '../platform/ports/cluster.ts';
import { parseKubectlType } from '../policy/command-guard/kubectl.ts';

/** Whether a text is exactly the name of a kind, with or without its API group, as the target of a step has it. */
export const isExactNameOf = (text: string, kind: AnyKind): boolean =>
  [kind, getShortKind(kind), `${getShortKind(kind)}.${getKindGroup(kind)}`].includes(text);

/** Finds the type that a tool call names by its kind or its real plural, in any case and optionally with its whole group. */
export function findNamedType(types: readonly ResourceType[], text: string): ResourceType | undefined {
  const [, name, wantedGroup] = /^([^.]*)(?:\.(.*))?$/.exec(text.toLowerCase()) ?? [];
  return types.find(
    ({ kind, plural, group }) =>
      (kind.toLowerCase() === name || plural === name) && [undefined, formatGroup(group)].includes(wantedGroup),
  );
}

/** Whether a type as kubectl writes it can stand for a kind. Only the cluster knows the plural of a custom kind. */
export function isKubectlNameOf(type: string, kind: AnyKind): boolean {
  const { resource, group, kind: builtIn } = parseKubectlType(type);
  const singular = getShortKind(kind).toLowerCase();
  const names = [singular, `${singular}s`, `${singular}es`, singular.replace(/y$/, 'ies')];
  if (builtIn !== undefined && isKnownKind(builtIn)) return builtIn === kind;
  return names.includes(resource) && getKindGroup(kind).startsWith(group);
}
