import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { correctTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { type Destination, getServicesByName } from '../../../evidence/cluster/network/resolve.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Grade } from '../../../evidence/finding.ts';
import { createFinding, type Evidence, toTarget } from '../../../evidence/finding.ts';
import {
  areCallersUnaffected,
  buildCallerLogQueries,
  findCallerErrors,
} from '../../../evidence/graph/caller-errors.ts';
import {
  type Caller,
  type DependencyEdge,
  getDependencyEdges,
  governingServiceLocation,
  listCallersOfMissingService,
  toCallerTargets,
} from '../../../evidence/graph/edges.ts';
import { logLocation } from '../../../evidence/graph/inferred-edges.ts';
import { isFinalError } from '../../../evidence/logs/signal.ts';
import { listRecentSignals } from '../../../evidence/logs/workload-signals.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { compareGrades } from '../confidence.ts';
import { correctConfiguredAddress } from '../fixes/configuration.ts';
import { correctArgumentAddress, correctVariableAddress, findIntendedHost } from '../fixes/settings.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';
import {
  findPreviousAddress,
  groupByAddress,
  isCallerUnhealthy,
  listCallersDefinedIn,
  recommendAddressChange,
} from './address-helpers.ts';

type MissingDestination = Extract<Destination, { to: 'missing' }>;
interface SuspectAddress {
  edge: DependencyEdge;
  destination: MissingDestination;
  calls: readonly Caller[];
}

const findSuspectAddresses = (cluster: ClusterState, definedIn: KubeObject): SuspectAddress[] =>
  groupByAddress(listCallersDefinedIn(cluster, definedIn)).flatMap(([edge, calls]) =>
    edge.destination.to === 'missing' ? [{ edge, destination: edge.destination, calls }] : [],
  );

/**
 * Detects a configured address whose Service does not exist. Optional dependencies are often not installed, so this
 * requires an affected caller, a recent change or an apparent misspelling.
 */
export const addressServiceNotFound = defineCause({
  id: 'address.service-not-found',
  title: 'Configured address refers to a Service that does not exist',
  summary: 'is configured with the address of a Service that does not exist',
  describe: ({ host }) => ({
    title: named`No Service has the address ${host}`,
    summary: named`is configured to call ${host}, but there is no such Service`,
  }),
  kinds: [...workloadKinds, 'ConfigMap'],
  requiredKinds: ['Service', 'Pod', 'ConfigMap'],
  facts: { suggested: z.string().optional(), location: z.string(), host: z.string() },
  recommendations: ['workload.set-env', 'configuration.set-value', 'workload.set-command', 'reference.create'],
  followUpQueries: (cluster, candidate) =>
    findSuspectAddresses(cluster, candidate).flatMap(({ calls, destination }) => {
      const hasSimilarService = suggestService(cluster, destination, candidate.metadata.namespace) !== undefined;
      return buildCallerLogQueries(cluster, calls, hasSimilarService ? 'likely' : 'unlikely');
    }),
  detect(cluster, candidate) {
    const assessments = findSuspectAddresses(cluster, candidate)
      .flatMap((suspect) => assessAddress(cluster, suspect) ?? [])
      .sort((a, b) => compareGrades(a.confidence, b.confidence));
    const [strongest] = assessments;
    if (strongest === undefined) return { is: 'healthy' };
    const { edge, destination, message: evidence, suggested } = strongest;
    const missing =
      destination.missing === 'namespace'
        ? `namespace ${destination.namespace}`
        : `Service ${destination.name} in namespace ${destination.namespace}`;
    return createFinding({
      view: candidate,
      ...(edge.container === undefined || edge.definedIn !== candidate || candidate.kind === 'ConfigMap'
        ? {}
        : { container: edge.container }),
      confidence: strongest.confidence,
      evidence: [
        {
          from: citeObject(candidate),
          message: `${edge.location} = ${edge.address.text}: ${missing} does not exist`,
        },
        ...evidence,
      ],
      facts: { location: edge.location, host: edge.address.host, suggested },
      affects: toCallerTargets(strongest.calls.filter((caller) => caller.workload !== candidate)),
      recommendations: [
        recommendAddressChange(
          edge,
          suggested === undefined
            ? `use an existing Service instead of ${edge.address.host}`
            : `use ${suggested} instead of ${edge.address.host}`,
        ),
        { id: 'reference.create', message: `Recreate ${missing} if it was deleted` },
      ],
      // If the missing Service has its own finding, that is the root cause.
      causedBy: [
        { kind: 'Service', namespace: destination.namespace, name: destination.name },
        ...findReferencingIngresses(cluster, edge),
      ],
    });
  },
  producedBy: templateFields.settings,
  fixes: [
    correctVariableAddress(findIntendedHost),
    correctArgumentAddress(findIntendedHost),
    { action: 'configuration.set-value', derive: correctConfiguredAddress },
  ],
});

/** Ingress controllers call addresses from annotations, such as an external authentication URL. */
function findReferencingIngresses(cluster: ClusterState, { address, location }: DependencyEdge): Target[] {
  const listResult = location === logLocation ? cluster.list('Ingress', undefined) : undefined;
  return (listResult?.is === 'found' ? listResult.objects : [])
    .filter(({ metadata }) => Object.values(metadata.annotations ?? {}).some((item) => item.includes(address.host)))
    .map(toTarget);
}

interface Assessment extends SuspectAddress {
  confidence: Grade;
  message: Evidence[];
  suggested: string | undefined;
}

function assessAddress(cluster: ClusterState, suspect: SuspectAddress): Assessment | undefined {
  const { destination, calls, edge } = suspect;
  const errors = findCallerErrors(cluster, calls);
  const previous = calls.flatMap((caller) => findPreviousAddress(cluster, caller) ?? [])[0];
  const similar = suggestService(cluster, destination, calls[0]?.workload.metadata.namespace);
  const revision =
    previous === undefined
      ? []
      : [{ from: previous.revision, message: `the last working revision used ${previous.text}` }];
  const suggested = previous?.text ?? similar;
  const withConfidence = (confidence: Grade): Assessment => ({
    ...suspect,
    confidence,
    message: [...revision, ...errors],
    suggested,
  });
  if (errors.length > 0 || previous !== undefined) return withConfidence('confirmed');
  const lookups = calls.flatMap((caller) => findUnnamedLookup(cluster, caller, similar !== undefined)).slice(0, 1);
  if (lookups.length > 0)
    return { ...withConfidence(similar === undefined ? 'possible' : 'confirmed'), message: lookups };
  const isUnaffected = (caller: Caller): boolean =>
    caller.edge.definedIn !== edge.definedIn &&
    caller.edge.location !== governingServiceLocation &&
    !calls.includes(caller) &&
    !isCallerUnhealthy(cluster, caller);
  // Other workloads are healthy with the same address, so the dependency is optional.
  if (listCallersOfMissingService(cluster, destination.namespace, destination.name).some(isUnaffected))
    return undefined;
  if (similar === undefined) return undefined;
  if (calls.some((caller) => isCallerUnhealthy(cluster, caller))) return withConfidence('confirmed');
  return isMisspelled(destination.name, similar) && !areCallersUnaffected(cluster, calls)
    ? withConfidence('possible')
    : undefined;
}

/** Many clients omit the name from a DNS error. It counts for a near miss, or for the only address that can cause it. */
function findUnnamedLookup(cluster: ClusterState, { workload, edge }: Caller, isNearMiss: boolean): Evidence[] {
  const result = getWorkloadView(cluster, workload);
  const isOnlySuspect = getDependencyEdges(cluster, workload).every(
    ({ destination, address }) => destination.to === 'service' || address.host === edge.address.host,
  );
  if (result.is !== 'found' || !(isNearMiss || isOnlySuspect)) return [];
  return listRecentSignals(cluster, result.view, ['name-not-found'])
    .filter((signal) => signal.host === undefined && (signal.isOngoing || isFinalError(signal)))
    .map(({ from, line }) => ({ from, message: line }));
}

/** `crat` is a misspelling of `cart`, whereas `cart-old` is a different Service. */
const isMisspelled = (requested: string, similar: string): boolean => {
  const [name = ''] = similar.split('.');
  return !requested.startsWith(name) && !name.startsWith(requested);
};

const suggestionCache = new WeakMap<ClusterState['listCacheKey'], Map<string, string | undefined>>();
/** Suggests the intended Service. Cached because many workloads share an address. */
function suggestService(
  cluster: ClusterState,
  destination: MissingDestination,
  from: string | undefined,
): string | undefined {
  const suggestions = suggestionCache.get(cluster.listCacheKey) ?? new Map<string, string | undefined>();
  suggestionCache.set(cluster.listCacheKey, suggestions);
  const key = `${destination.missing} ${destination.namespace}/${destination.name} ${from ?? ''}`;
  if (!suggestions.has(key)) suggestions.set(key, findSimilarService(cluster, destination, from));
  return suggestions.get(key);
}

/** Finds a similar name in the same namespace, or the same name in another namespace. */
function findSimilarService(
  cluster: ClusterState,
  { namespace, name, missing }: MissingDestination,
  from: string | undefined,
): string | undefined {
  const localServices = getServicesByName(cluster, from);
  const candidates = missing === 'service' ? getServicesByName(cluster, namespace) : localServices;
  if (missing === 'namespace' && localServices?.has(name)) return name;
  const similar = candidates === undefined ? undefined : correctTypo(name, [...candidates.keys()]);
  if (similar !== undefined) return namespace === from ? similar : `${similar}.${namespace}`;
  const clusterWide = cluster.list('Service', undefined);
  const sameName =
    clusterWide.is === 'found' ? clusterWide.objects.filter((object) => object.metadata.name === name) : [];
  return sameName.length === 1 ? `${name}.${sameName[0]?.metadata.namespace ?? ''}` : undefined;
}
