import type { ReadFailure } from '../../contracts/diagnosis/evidence.ts';
import { type Kind, kinds } from '../../contracts/kubernetes/core.ts';
import { decodeText } from '../../text/decode.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { findKindByFileName } from './kinds.ts';
import type { ObjectGroup } from './parser.ts';

/** Tracks what a snapshot covers. An empty List means that no objects exist; a missing file means not collected. */
export interface Coverage {
  /** Records that a kind was listed in all namespaces. */
  addClusterWide(kind: Kind): void;
  addNamespace(kind: Kind, namespace: string): void;
  addGroup(path: string, group: ObjectGroup): void;
  /** Records a collection error. Without a namespace, it applies to all namespaces. */
  addError(kind: Kind, namespace: string | undefined, reason: string): void;
  has(kind: Kind, namespace: string | undefined): boolean;
  namespaces(): string[];
  /** Kinds listed in some of these namespaces but not in others. */
  findGaps(namespaces: readonly string[]): CoverageGap[];
  getError(kind: Kind, namespace: string | undefined): string | undefined;
}
/** A kind that was not collected in a namespace. */
export interface CoverageGap extends ReadFailure {
  kind: Kind;
  namespace: string;
}

function toFailure(error: string | undefined): ReadFailure {
  if (error === undefined) return { cause: 'uncollected', reason: 'not in the snapshot' };
  return error === 'forbidden' ? { cause: error, reason: error } : { reason: error };
}

/** Creates an empty coverage tracker. */
export function createCoverage(): Coverage {
  const clusterWide = new Set<Kind>();
  const namespacesByKind = new Map<Kind, Set<string>>();
  const errors = new Map<string, string>();
  const getError = (kind: Kind, namespace: string | undefined): string | undefined =>
    errors.get(`${kind} ${namespace ?? ''}`) ?? errors.get(`${kind} `);
  const namespaces = (): string[] => [...new Set([...namespacesByKind.values()].flatMap((names) => [...names]))].sort();
  const addNamespace = (kind: Kind, namespace: string): void => {
    namespacesByKind.set(kind, (namespacesByKind.get(kind) ?? new Set()).add(namespace));
  };
  return {
    addClusterWide: (kind) => void clusterWide.add(kind),
    addNamespace,
    addGroup(path, group) {
      if (!kinds[group.kind].namespaced) clusterWide.add(group.kind);
      else if (group.list) {
        const namespace = inferNamespace(path, group);
        if (namespace === undefined) clusterWide.add(group.kind);
        else addNamespace(group.kind, namespace);
      } else for (const { metadata } of group.objects) addNamespace(group.kind, metadata.namespace ?? '');
    },
    addError: (kind, namespace, reason) => void errors.set(`${kind} ${namespace ?? ''}`, reason),
    getError,
    has(kind, namespace) {
      if (clusterWide.has(kind)) return true;
      const names = namespacesByKind.get(kind);
      if (names === undefined) return false;
      return namespace === undefined || names.has(namespace);
    },
    namespaces,
    findGaps: (candidates) =>
      [...namespacesByKind].flatMap(([kind, names]) =>
        clusterWide.has(kind)
          ? []
          : candidates
              .filter((namespace) => !names.has(namespace))
              .map((namespace) => ({ kind, namespace, ...toFailure(getError(kind, namespace)) })),
      ),
  };
}

/**
 * Infers the namespace of a List from its path: `<ns>/pods.json` (kubectl, Mendgate), `pods/<ns>.json` (Troubleshoot)
 * or `namespaces/<ns>/core/pods.yaml` (must-gather). Returns undefined for a top-level file or a List with objects from
 * other namespaces.
 */
function inferNamespace(path: string, { objects }: ObjectGroup): string | undefined {
  const segments = path.split('/');
  const stem = (segments.pop() ?? '').replace(/\.[^.]*$/, '');
  const parent = segments.at(-1);
  if (parent === undefined) return undefined;
  const namespacesIndex = segments.indexOf('namespaces');
  // Some bundles use folder names with dots, which cannot be namespaces.
  const isKindFolder = findKindByFileName(parent) !== undefined || parent.includes('.');
  const candidate =
    (namespacesIndex >= 0 ? segments[namespacesIndex + 1] : undefined) ?? (isKindFolder ? stem : parent);
  // An empty List covers only the candidate namespace, so that other namespaces are not reported as empty.
  return objects.every((object) => object.metadata.namespace === candidate) ? candidate : undefined;
}

/** A list request that failed while a support bundle was being collected. */
export interface CollectionError {
  kind: Kind;
  /** Omitted if the error applies to the whole cluster. */
  namespace?: string;
  reason: string;
}

/**
 * Parses a support bundle error file such as `pods-errors.json`, which contains messages by namespace or in an array.
 *
 * @returns Undefined for any other file.
 * @see Troubleshoot, pkg/collect/cluster_resources.go.
 */
export function parseCollectionErrors(path: string, bytes: Uint8Array): CollectionError[] | undefined {
  const kind = findKindByFileName(/([^/]{1,80})-errors\.json$/.exec(path)?.[1] ?? '');
  if (kind === undefined) return undefined;
  let document: unknown;
  try {
    document = JSON.parse(decodeText(bytes) || 'null');
  } catch {
    return undefined;
  }
  if (typeof document !== 'object' || document === null) return [];
  return Object.entries(document).flatMap(([key, message]) => {
    if (typeof message !== 'string' || message === '') return [];
    const reason = /forbidden/i.test(message) ? 'forbidden' : `collection failed: ${shortenAround(message, 200)}`;
    return [{ kind, ...(!Array.isArray(document) && key !== '' && { namespace: key }), reason }];
  });
}
