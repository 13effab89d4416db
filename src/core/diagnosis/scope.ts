import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { isKnownBuiltInKind } from '../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { citeObject, toEvidenceGap } from '../../views/diagnosis/provenance.ts';
import { selectsWorkload } from '../evidence/cluster/network/services.ts';
import { parsePods, parseServices } from '../evidence/state/parse.ts';
import type { ClusterState } from '../evidence/types.ts';
import type { CandidateReport } from './analyze-candidate.ts';

/** The scope of a diagnosis: the whole cluster, one namespace, or one object and its related objects. */
export interface Scope {
  namespace?: string;
  object?: { kind: string; namespace?: string; name: string };
  /** The ids of causes to turn off, to measure what the other stages find without them. */
  disabledCauses?: readonly string[];
}

/** Returns the namespace that a scope is limited to, or undefined for the whole cluster. */
export const getScopeNamespace = (scope: Scope): string | undefined => scope.object?.namespace ?? scope.namespace;

interface ObjectIdentity {
  kind: string;
  namespace?: string | undefined;
  name: string;
}
/** Decides which objects and evidence gaps are within the scope of a diagnosis. */
export interface ScopeFilter {
  has(object: ObjectIdentity): boolean;
  hasGap(gap: EvidenceGap): boolean;
  /** Contains a gap if the requested object was not found. */
  missing: EvidenceGap[];
}

/** Creates a filter for the scope. A Pod, ReplicaSet or Service resolves to the workload that owns or backs it. */
export function createScopeFilter(
  cluster: ClusterState,
  scope: Scope,
  reports: readonly CandidateReport[],
): ScopeFilter {
  const requested = scope.object;
  const namespace = getScopeNamespace(scope);
  if (requested === undefined) {
    const nodes = namespace === undefined ? undefined : findHostingNodes(cluster, namespace);
    const has = (object: ObjectIdentity) => {
      if (!isKnownBuiltInKind(object.kind)) return namespace === undefined || object.namespace === namespace;
      return nodes === undefined || object.kind !== 'Node' || nodes.has(object.name);
    };
    return { has, hasGap: () => true, missing: [] };
  }
  const matching = reports.filter(
    (report) =>
      (namespace === undefined || report.candidate.metadata.namespace === namespace) &&
      matchesRequestedObject(cluster, requested, report),
  );
  const keys = new Set(matching.map((report) => toKey(toIdentity(report.candidate))));
  const missing = toEvidenceGap(citeObject({ ...requested, namespace }), 'not found');
  return {
    has: (object) => keys.has(toKey(object)),
    // A failed list applies to every workload. An unreadable object applies only to its likely owner.
    hasGap: (gap) => gap.ref?.type === 'list' || matching.some((report) => isOwnedSource(gap, report.candidate)),
    missing: matching.length === 0 ? [missing] : [],
  };
}

/** Returns the nodes that run pods of the namespace, or undefined if pods could not be listed. */
export function findHostingNodes(cluster: ClusterState, namespace: string): ReadonlySet<string> | undefined {
  const listed = cluster.list('Pod', namespace);
  if (listed.is === 'unknown') return undefined;
  return new Set(parsePods(listed.objects).valid.flatMap(({ spec }) => spec.nodeName ?? []));
}

const toIdentity = ({ kind, metadata }: KubeObject): ObjectIdentity => ({
  kind,
  namespace: metadata.namespace,
  name: metadata.name,
});
const toKey = (object: ObjectIdentity): string => `${object.kind}/${object.namespace ?? ''}/${object.name}`;
const isOwnedSource = ({ ref }: EvidenceGap, { metadata }: KubeObject): boolean =>
  (ref?.type === 'object' || ref?.type === 'log') &&
  ref.namespace === metadata.namespace &&
  ref.name.startsWith(`${metadata.name}-`);

function matchesRequestedObject(
  cluster: ClusterState,
  requested: ObjectIdentity,
  { candidate, view }: CandidateReport,
): boolean {
  const { kind, name } = requested;
  if (candidate.kind.toLowerCase() === kind.toLowerCase()) return candidate.metadata.name === name;
  switch (kind.toLowerCase()) {
    case 'pod':
      // A deleted pod is matched by name: <workload>-<hash>-<suffix> or <workload>-<ordinal>.
      return (
        ownsPod(view, name) || new RegExp(/^(-[a-z0-9]{1,10}){1,2}$/).test(stripPrefix(name, candidate.metadata.name))
      );
    case 'replicaset':
      return /^-[a-z0-9]{1,10}$/.test(stripPrefix(name, candidate.metadata.name));
    case 'service': {
      const listed = cluster.list('Service', candidate.metadata.namespace);
      if (listed.is === 'unknown') return false;
      const service = parseServices(listed.objects).valid.find((service) => service.metadata.name === name);
      return service !== undefined && view !== undefined && selectsWorkload(service, view);
    }
    default:
      return false;
  }
}

const stripPrefix = (name: string, prefix: string): string =>
  name.startsWith(prefix) ? name.slice(prefix.length) : '?';
const ownsPod = (view: CandidateReport['view'], podName: string): boolean =>
  [...(view?.pods ?? []), ...(view?.olderPods ?? [])].some((pod) => pod.metadata.name === podName);
