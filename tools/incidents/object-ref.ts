import { getApiPath } from '../../src/adapters/kubernetes/api-paths.ts';
import { Kind, type KubeObject, kinds } from '../../src/contracts/kubernetes/core.ts';

/** Formats a reference such as `Deployment books/cart` or `Node worker-1`. */
export const formatObjectRef = ({ kind, metadata }: KubeObject): string =>
  `${kind} ${metadata.namespace === undefined ? '' : `${metadata.namespace}/`}${metadata.name}`;

/**
 * Parses `Kind namespace/name` or `Kind name`.
 *
 * @throws Error if the kind is unknown or the form does not match its scope.
 */
export function parseObjectRef(text: string): { kind: Kind; namespace?: string; name: string } {
  const [, kind, namespace, name] = /^(\w+) (?:([^/]+)\/)?([^/]+)$/.exec(text) ?? [];
  const parsedKind = Kind.safeParse(kind);
  if (!parsedKind.success || name === undefined || kinds[parsedKind.data].namespaced !== (namespace !== undefined))
    throw new Error(
      `Invalid object reference "${text}". Use \`Kind namespace/name\`, or \`Kind name\` for cluster-scoped objects.`,
    );
  return { kind: parsedKind.data, name, ...(namespace !== undefined && { namespace }) };
}

/** Returns the Kubernetes API path for an object reference. */
export function getObjectPath(text: string): string {
  const { kind, namespace, name } = parseObjectRef(text);
  return getApiPath(kind, namespace, name);
}
