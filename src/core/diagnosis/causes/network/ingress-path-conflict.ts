import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { getServicesByName } from '../../../evidence/cluster/network/resolve.ts';
import { getRouteBackends, type RouteBackend } from '../../../evidence/cluster/network/routes.ts';
import { listServicePods } from '../../../evidence/cluster/network/services.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { collectedNamespaces } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { named } from '../wording.ts';

const getIngressClass = ({ spec, metadata }: KubeObject): string =>
  String(asRecord(spec).ingressClassName ?? metadata.annotations?.['kubernetes.io/ingress.class'] ?? '');
/** Canary, grouped and mergeable Ingresses share a host and path on purpose. */
const isShared = ({ metadata }: KubeObject): boolean =>
  metadata.deletionTimestamp !== undefined ||
  Object.keys(metadata.annotations ?? {}).some((key) => /canary|group|priority|order|weight|mergeable/.test(key));
const getCreationOrder = ({ metadata }: KubeObject): string => `${metadata.creationTimestamp ?? ''} ${metadata.name}`;
const formatBackend = ({ namespace, service, port }: RouteBackend): string => `${namespace}/${service}:${port ?? ''}`;

/** A conflict matters only if both backends are running. */
function hasReadyPods(cluster: ClusterState, { namespace, service }: RouteBackend): boolean {
  const result = getServicesByName(cluster, namespace)?.get(service);
  const selectedPods = result === undefined ? undefined : listServicePods(cluster, result);
  return selectedPods?.is === 'found' && selectedPods.pods.some(isReady);
}

/** Detects two Ingresses with the same host and path but different backends. Controllers serve the older one. */
export const ingressPathConflict = defineCause({
  id: 'ingress.path-conflict',
  title: 'Ingress host and path conflict with an older Ingress',
  summary: 'claims a host and path that an older Ingress already has',
  describe: ({ path }) => ({ summary: named`claims ${path}, which an older Ingress already has` }),
  kinds: ['Ingress'],
  requiredKinds: ['Service'],
  facts: { path: z.string() },
  recommendations: ['ingress.set-backend'],
  detect(cluster, candidate) {
    if (isShared(candidate) || getIngressClass(candidate) === '') return { is: 'healthy' };
    for (const ownBackend of getRouteBackends(candidate)) {
      // Skip catch-all rules and default backends.
      if (!/^[^/\s]{1,253}\//.test(ownBackend.path)) continue;
      const older = listRulesForPath(cluster, ownBackend.path).find(
        ({ route, backend }) =>
          route !== candidate &&
          getIngressClass(route) === getIngressClass(candidate) &&
          getCreationOrder(route) < getCreationOrder(candidate) &&
          backend.exact === ownBackend.exact &&
          formatBackend(backend) !== formatBackend(ownBackend) &&
          [backend, ownBackend].every((item) => hasReadyPods(cluster, item)),
      );
      if (older === undefined) continue;
      return createFinding({
        view: candidate,
        confidence: 'likely',
        evidence: [
          { from: citeObject(candidate), message: `routes ${ownBackend.path} to ${ownBackend.service}` },
          {
            from: citeObject(older.route),
            message: `is older and routes ${ownBackend.path} to ${older.backend.service}`,
          },
        ],
        facts: { path: ownBackend.path },
        recommendations: [
          {
            id: 'ingress.set-backend',
            message: `Remove ${ownBackend.path} from either ${older.route.metadata.name} or ${candidate.metadata.name}`,
          },
        ],
      });
    }
    return { is: 'healthy' };
  },
});

interface PathRule {
  route: KubeObject;
  backend: RouteBackend;
}
const indexCache = new WeakMap<readonly KubeObject[], Map<string, PathRule[]>>();
function listRulesForPath(cluster: ClusterState, path: string): readonly PathRule[] {
  const listResult = cluster.list('Ingress', collectedNamespaces);
  if (listResult.is === 'unknown') return [];
  let index = indexCache.get(listResult.objects);
  if (index === undefined) {
    const ingresses = listResult.objects.filter((ingress) => !isShared(ingress));
    index = Map.groupBy(
      ingresses.flatMap((route) => getRouteBackends(route).map((backend) => ({ route, backend }))),
      ({ backend }) => backend.path,
    );
    indexCache.set(listResult.objects, index);
  }
  return index.get(path) ?? [];
}
