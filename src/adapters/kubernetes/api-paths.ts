import { MendgateError } from '../../contracts/common/errors.ts';
import { type Kind, kinds, type ObjectRef } from '../../contracts/kubernetes/core.ts';
import type { ResourceType } from '../../core/platform/ports/cluster.ts';

/** Returns the API path of a collection, object or subresource. */
export const getApiPath = (kind: Kind, namespace: string | undefined, ...rest: string[]): string =>
  [getCollectionPath({ ...kinds[kind], kind }, namespace), ...rest.map(validateSegment)].join('/');

/** Returns the API path of an object of any type. */
export const getObjectPath = (type: ResourceType, { namespace, name }: Omit<ObjectRef, 'kind'>): string =>
  `${getCollectionPath(type, namespace)}/${validateSegment(name)}`;

/** Returns the API path of a collection of any type. */
export function getCollectionPath(type: ResourceType, namespace: string | undefined): string {
  const { group, version, plural, namespaced } = type;
  const base = group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
  const scope = namespaced && namespace !== undefined ? `/namespaces/${validateSegment(namespace)}` : '';
  return `${base}${scope}/${plural}`;
}

/** Returns a name that is safe in an API path, to prevent traversal to a different object. */
export function validateSegment(name: string): string {
  if (/^[a-zA-Z0-9][a-zA-Z0-9._:-]{0,252}$/.test(name)) return name;
  throw new MendgateError(
    'Unprocessable',
    `${JSON.stringify(name.slice(0, 80))} is not a valid Kubernetes name`,
    'Use the name of an existing object.',
  );
}
