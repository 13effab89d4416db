import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { longRunningKinds, workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Grade } from '../../../evidence/finding.ts';
import {
  createFinding,
  type Evidence,
  formatObjectRef,
  type Recommendation,
  toTarget,
} from '../../../evidence/finding.ts';
import { type ClientError, listClientErrors } from '../../../evidence/graph/client-errors.ts';
import { isDataStoreTemplate } from '../../../evidence/graph/data-stores.ts';
import type { Dependency } from '../../../evidence/graph/dependency.ts';
import { findDependencyErrors } from '../../../evidence/graph/errors.ts';
import type { LogSignalKind } from '../../../evidence/logs/signal.ts';
import { isStaleSignal, listReadyPodSignals, type PodLogSignal } from '../../../evidence/logs/workload-signals.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import {
  type Cause,
  type CauseDefinition,
  defineCause,
  type FactSchemas,
  type RankingHints,
  type ReportedFacts,
  type WithFacts,
} from '../cause.ts';

type Common<S extends FactSchemas> = Pick<
  CauseDefinition<S>,
  'id' | 'title' | 'summary' | 'describe' | 'recommendations' | 'producedBy' | 'fixes'
> &
  RankingHints;

interface ServerCauseDefinition extends Common<Record<never, never>> {
  kinds: readonly LogSignalKind[];
  confidence: Grade;
  applies?(cluster: ClusterState, server: KubeObject, errors: readonly ClientError[]): boolean;
  /** Also accept errors in the data store's own logs as evidence. */
  checkServerLogs?: true;
  /** Returns objects whose findings, if any, would explain the client errors instead. */
  findRootCauses?(cluster: ClusterState, server: KubeObject, errors: readonly ClientError[]): readonly Target[];
  recommend(server: string, errors: readonly ClientError[]): readonly Recommendation[];
}

const capAtPossible = (grade: Grade): Grade => (grade === 'weak' ? grade : 'possible');

/** Defines a cause that is reported on a server, such as a database, based on the errors that its clients log. */
export function defineServerCause({
  kinds,
  confidence,
  applies,
  findRootCauses,
  checkServerLogs,
  recommend,
  ...cause
}: ServerCauseDefinition): Cause {
  return defineCause({
    ...cause,
    facts: {},
    kinds: longRunningKinds,
    requiredKinds: ['Pod', 'ReplicaSet', 'Service'],
    detect(cluster, candidate) {
      const errors = listClientErrors(cluster, candidate).filter(({ signal }) => kinds.includes(signal.kind));
      const hasEnoughClients = errors.length >= (errors.every(({ isWeak }) => isWeak) ? 2 : 1);
      const serverErrors = checkServerLogs ? findServerErrors(cluster, candidate, kinds, hasEnoughClients) : [];
      if (serverErrors.length === 0 && (!hasEnoughClients || applies?.(cluster, candidate, errors) === false))
        return { is: 'healthy' };
      const { name } = candidate.metadata;
      // The address may be in a Secret and lead to a server outside the cluster.
      const isAssumed = serverErrors.length === 0 && errors.every(({ signal }) => signal.inferredFrom === 'protocol');
      const caveat = isAssumed ? `. First confirm that the clients use ${name}: their errors name no address` : '';
      return createFinding({
        view: candidate,
        confidence: isAssumed ? capAtPossible(confidence) : confidence,
        evidence: [
          ...serverErrors,
          ...errors.slice(0, 4).map(({ client, signal }) => ({
            from: signal.from,
            message: `${formatObjectRef(client)}: ${signal.line}`,
          })),
        ],
        facts: {},
        recommendations: recommend(name, errors).map((item) => ({ ...item, message: item.message + caveat })),
        ...(findRootCauses && { causedBy: findRootCauses(cluster, candidate, errors) }),
        affects: errors.map(({ client }) => toTarget(client)),
      });
    },
  });
}

/** Finds an error that a ready data store logs about its own state. It must persist, unless clients report it too. */
function findServerErrors(
  cluster: ClusterState,
  candidate: KubeObject,
  kinds: readonly LogSignalKind[],
  isReported: boolean,
): Evidence[] {
  const viewResult = getWorkloadView(cluster, candidate);
  if (
    viewResult.is !== 'found' ||
    viewResult.view.problems.length > 0 ||
    !isDataStoreTemplate(viewResult.view.template)
  )
    return [];
  const signal = listReadyPodSignals(cluster, viewResult.view, kinds).find(
    (item) => !item.host && (item.isOngoing || (isReported && !isStaleSignal(cluster, item))),
  );
  return signal === undefined ? [] : [{ from: signal.from, message: signal.line }];
}

const clientFacts = { container: z.string(), dependency: z.string() };

/** Describes a cause that is reported on the client that logs the error. */
interface ClientCauseDefinition<S extends FactSchemas> extends Common<S & typeof clientFacts> {
  /** In addition to the container and the dependency. */
  facts?: S;
  kinds: readonly LogSignalKind[];
  /** Returns the details of the finding, or undefined if the cause does not apply. */
  diagnose(context: ClientErrorContext): (ClientDiagnosis & WithFacts<NoInfer<S>>) | undefined;
}
/** A client's primary dependency error and its context. */
export interface ClientErrorContext {
  cluster: ClusterState;
  client: KubeObject;
  view: WorkloadView;
  /** The pods are ready despite the error. */
  isHealthy: boolean;
  signal: PodLogSignal;
  dependency: Dependency;
}
/** The cause-specific parts of a finding. */
interface ClientDiagnosis {
  confidence: Grade;
  evidence?: readonly Evidence[];
  recommendations: readonly Recommendation[];
  causedBy?: readonly Target[];
  groupKey?: string;
}

/** Defines a cause that is reported on a workload whose primary dependency error is one of `kinds`. */
export function defineClientCause<S extends FactSchemas = Record<never, never>>({
  facts = {} as S,
  kinds,
  diagnose,
  ...cause
}: ClientCauseDefinition<S>): Cause {
  return defineCause<S & typeof clientFacts>({
    facts: { ...facts, ...clientFacts },
    ...cause,
    kinds: workloadKinds,
    requiredKinds: ['Pod', 'ReplicaSet', 'Service'],
    detect(cluster, candidate) {
      const result = findDependencyErrors(cluster, candidate, kinds);
      if (result === undefined) return { is: 'healthy' };
      if ('is' in result) return result;
      const { view, isHealthy, primary } = result;
      const { signal, dependency } = primary;
      const diagnosis = kinds.includes(signal.kind)
        ? diagnose({ cluster, client: candidate, view, isHealthy, signal, dependency })
        : undefined;
      if (diagnosis === undefined) return { is: 'healthy' };
      return createFinding({
        view,
        container: signal.container,
        // An error in a healthy workload is more likely to be harmless.
        confidence: isHealthy ? capAtPossible(diagnosis.confidence) : diagnosis.confidence,
        evidence: [
          { from: signal.from, message: signal.line },
          ...describeEdge(dependency),
          ...(diagnosis.evidence ?? []),
        ],
        facts: { container: signal.container, dependency: dependency.name, ...diagnosis.facts } as ReportedFacts<
          S & typeof clientFacts
        >,
        recommendations: diagnosis.recommendations,
        pods: view.pods.filter((pod) => pod.metadata.name === signal.pod),
        causedBy: diagnosis.causedBy,
        groupKey: diagnosis.groupKey,
      });
    },
  });
}

function describeEdge({ edge }: Dependency): Evidence[] {
  if (edge === undefined) return [];
  return [{ from: citeObject(edge.definedIn), message: `${edge.location} points to ${edge.address.text}` }];
}

/** Returns a dependency's workloads as finding targets. */
export const toDependencyTargets = ({ workloads }: Dependency): Target[] => workloads.map(toTarget);
