import type { ExternalCheck } from '../../../../contracts/diagnosis/signals.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeSignals } from '../../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../../finding.ts';
import { parseTraceHost } from '../../metrics/traces.ts';
import type { ClusterState } from '../../types.ts';
import { collectedNamespaces } from '../../types.ts';

interface CheckIndex {
  byObject: Map<string, ExternalCheck[]>;
  byHost: Map<string, ExternalCheck[]>;
}
const indexes = new WeakMap<readonly ExternalCheck[], CheckIndex>();
const noChecks: readonly ExternalCheck[] = [];
const toObjectKey = (kind: string, namespace: string | undefined, name: string | undefined): string =>
  `${kind.toLowerCase()}/${namespace ?? ''}/${name ?? ''}`;

/** Lists the recorded checks of an object, passed or failed. Empty if no checks were collected. */
export const listObjectChecks = (
  cluster: ClusterState,
  { kind, metadata }: Pick<KubeObject, 'kind' | 'metadata'>,
): readonly ExternalCheck[] =>
  getCheckIndex(cluster, metadata.namespace)?.byObject.get(toObjectKey(kind, metadata.namespace, metadata.name)) ??
  noChecks;

/** Lists the recorded checks of the given external hostnames. */
export function listHostChecks(
  cluster: ClusterState,
  namespace: string | undefined,
  hosts: readonly string[],
): readonly ExternalCheck[] {
  const index = getCheckIndex(cluster, namespace);
  return index === undefined ? noChecks : hosts.flatMap((host) => index.byHost.get(host) ?? noChecks);
}

/** Lists the checks of a namespace, or all that were read. Nodes are in no namespace, so every read has their checks. */
export function listChecks(cluster: ClusterState, namespace: string | undefined): readonly ExternalCheck[] {
  const checks = cluster.signals('checks', namespace ?? collectedNamespaces);
  return checks.is === 'found' ? checks.items : noChecks;
}

function getCheckIndex(cluster: ClusterState, namespace: string | undefined): CheckIndex | undefined {
  const checks = listChecks(cluster, namespace);
  if (checks.length === 0) return undefined;
  let index = indexes.get(checks);
  if (index === undefined) {
    index = { byObject: Map.groupBy(checks, getTargetKey), byHost: Map.groupBy(checks, getTargetHost) };
    indexes.set(checks, index);
  }
  return index;
}

const getTargetHost = ({ target }: ExternalCheck): string => parseTraceHost(target.name ?? '');
function getTargetKey({ target }: ExternalCheck): string {
  // `cart.shop.svc` is the Service `cart` in the namespace `shop`.
  const [name, namespace] = target.name?.split('.') ?? [];
  return target.kind.toLowerCase() === 'service'
    ? toObjectKey('service', target.namespace ?? namespace, name)
    : toObjectKey(target.kind, target.namespace, target.name);
}

/** Formats a check as evidence, such as `tcp check of cart:80 from node-1 fails: connection refused`. */
export function toCheckEvidence({ type, from, target, ok, message }: ExternalCheck): Evidence {
  const origin = from?.pod ?? from?.node;
  const port = target.port === undefined ? '' : `:${target.port}`;
  const subject =
    type === 'node-service' ? `${target.service ?? 'a service'} on ${target.name}` : `${target.name}${port}`;
  return {
    from: citeSignals('checks', { namespace: target.namespace, name: target.name ?? '' }),
    message: `${type} check of ${subject}${origin === undefined ? '' : ` from ${origin}`} ${ok ? 'succeeds' : 'fails'}${message === undefined ? '' : `: ${shortenAround(message, 200)}`}`,
  };
}

/**
 * Returns the checks that fail from every origin. If the same check passes elsewhere, the problem is at the origin.
 * Checks are compared by type, port, service and path, because a page can fail while its port is open.
 */
export function filterFailingChecks(checks: readonly ExternalCheck[]): ExternalCheck[] {
  const passed = new Set(checks.filter(({ ok }) => ok).map(getCheckKey));
  return checks.filter((check) => !check.ok && !passed.has(getCheckKey(check)));
}
const getCheckKey = ({ type, target }: ExternalCheck): string =>
  `${type} ${target.port ?? ''} ${target.service ?? ''} ${getUrlPath(target.name)}`;
/** Returns `cart` for `https://shop.example/cart`. */
const getUrlPath = (name = ''): string => name.split('/').slice(3).join('/');
