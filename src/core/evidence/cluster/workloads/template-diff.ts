import type { Container, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { getRepository } from '../../../../contracts/kubernetes/image.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';

type Fields = Readonly<Record<string, unknown>>;
/** Lists the top-level keys whose values differ, sorted by name. */
const listDifferingFields = (before: Fields, after: Fields): string[] =>
  [...new Set([...Object.keys(before), ...Object.keys(after)])]
    .filter((field) => !isJsonEqual(before[field], after[field]))
    .sort();

/** A field that differs between two pod templates. `container` is unset for pod-level fields. */
export interface ChangedField {
  container?: string;
  field: string;
}

/** Lists the fields that differ between two pod templates. An added or removed container differs in `name`. */
export function diffTemplates(previous: PodTemplate, current: PodTemplate): ChangedField[] {
  const containers = ({ spec }: PodTemplate) => [...(spec.initContainers ?? []), ...spec.containers];
  const [before, after] = [containers(previous), containers(current)];
  const names = [...new Set([...before, ...after].map(({ name }) => name))].sort();
  const podFields = listDifferingFields(previous.spec, current.spec).filter(
    (field) => field !== 'containers' && field !== 'initContainers',
  );
  return [
    ...names.flatMap((name) => {
      const [oldContainer, newContainer] = [before, after].map(
        (list) => list.find((container) => container.name === name) ?? {},
      );
      return listDifferingFields(oldContainer ?? {}, newContainer ?? {}).map((field) => ({ container: name, field }));
    }),
    ...podFields.map((field) => ({ field })),
  ];
}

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
