import type { FieldDiff, FieldPath } from '../../../../contracts/changes/change.ts';
import type { Container, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { getRepository } from '../../../../shared/kubernetes/image.ts';
import { diffWhole } from '../../../platform/common/diff.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';

type Fields = Readonly<Record<string, unknown>>;
/** Lists the top-level keys whose values differ, sorted by name. */
const listDifferingFields = (before: Fields, after: Fields): string[] =>
  [...new Set([...Object.keys(before), ...Object.keys(after)])]
    .filter((field) => !isJsonEqual(before[field], after[field]))
    .sort();

/**
 * Lists the top-level fields of the pod and of each container that differ between two templates. Paths start at the pod's
 * spec, and init containers count as `containers`. An added or removed container differs in all of its fields.
 */
export function diffTemplates(previous: PodTemplate, current: PodTemplate): FieldDiff[] {
  const containers = ({ spec }: PodTemplate) => [...(spec.initContainers ?? []), ...spec.containers];
  const [before, after] = [containers(previous), containers(current)];
  const names = [...new Set([...before, ...after].map(({ name }) => name))].sort();
  const inContainers = names.flatMap((name) => {
    const [old, updated] = [before, after].map((list) => list.find((container) => container.name === name));
    return diffTopLevel(old ?? {}, updated ?? {}, ['containers', { key: 'name', value: name }]);
  });
  const inPod = diffTopLevel(previous.spec, current.spec, []);
  return [...inContainers, ...inPod.filter((field) => !isOneOf(field, ['containers', 'initContainers']))];
}

const diffTopLevel = (before: Fields, after: Fields, parent: FieldPath): FieldDiff[] =>
  listDifferingFields(before, after).flatMap((key) => diffWhole(before[key], after[key], [...parent, key]));

/** Whether a changed field has one of the given names. */
export const isOneOf = ({ path }: FieldDiff, names: readonly string[]): boolean =>
  names.some((name) => name === path.at(-1));

/** Briefly describes each change between two pod templates. Never includes environment variable values. */
export function describeTemplateChanges(before: PodTemplate, after: PodTemplate): string[] {
  const containers = (template: PodTemplate) => [...(template.spec.initContainers ?? []), ...template.spec.containers];
  const older = new Map(containers(before).map((container) => [container.name, container]));
  const newer = new Set(containers(after).map((container) => container.name));
  return [
    ...containers(after).flatMap((container) => {
      const previous = older.get(container.name);
      return previous === undefined
        ? [`container ${container.name} added`]
        : describeContainerChanges(previous, container);
    }),
    ...[...older.keys()].filter((name) => !newer.has(name)).map((name) => `container ${name} removed`),
    ...listDifferingFields(before.spec, after.spec)
      .filter((field) => field !== 'containers' && field !== 'initContainers')
      .map((field) => `${field} changed`),
  ];
}

function describeContainerChanges(before: Container, after: Container): string[] {
  const qualify = (change: string) => `${change} of container ${after.name}`;
  return listDifferingFields(before, after).flatMap((field) => {
    if (field === 'image') return [`${qualify('image')}: ${before.image ?? 'none'} to ${after.image ?? 'none'}`];
    return field === 'env' ? describeEnvChanges(before, after).map(qualify) : [qualify(field)];
  });
}

function describeEnvChanges(before: Container, after: Container): string[] {
  const [previous, current] = [before, after].map(
    ({ env = [] }) => new Map(env.map((variable) => [variable.name, variable])),
  );
  const names = [...new Set([...(previous?.keys() ?? []), ...(current?.keys() ?? [])])].sort();
  return names.flatMap((name) => {
    const [oldValue, newValue] = [previous?.get(name), current?.get(name)];
    if (isJsonEqual(oldValue, newValue)) return [];
    return [`env ${name}${oldValue === undefined ? ' (added)' : newValue === undefined ? ' (removed)' : ''}`];
  });
}

/** Returns a key that is equal for templates with the same images (ignoring tag and digest), commands and arguments. */
export const getApplicationKey = ({ spec }: Pick<PodTemplate, 'spec'>): string =>
  JSON.stringify(spec.containers.map(({ image, command, args }) => [getRepository(image), command, args]));
