import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import type { LoggedFailureResult } from '../../../evidence/cluster/pods/logged-failure.ts';
import {
  findFinalError,
  findLoggedFailure,
  type LoggedFailure,
} from '../../../evidence/cluster/pods/logged-failure.ts';
import { getRecentTermination, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { findLastGoodRevision, recommendRollback } from '../../../evidence/cluster/workloads/revisions.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { hasClientImpact } from '../../../evidence/graph/client-errors.ts';
import type { LogSignalKind } from '../../../evidence/logs/signal.ts';
import { listOngoingSignals, type PodLogSignal } from '../../../evidence/logs/workload-signals.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Cause, defineCause } from '../cause.ts';
import {
  type ApplicationErrorRule,
  applicationErrorFacts,
  applicationErrorRules,
  buildErrorContext,
} from './application-error-rules.ts';
import { isHealthyOnOtherNodes } from './failing-on-some-nodes.ts';

/** Causes for errors in application logs. Only the most specific error of a workload is reported. */
export const applicationErrorCauses: readonly Cause[] = applicationErrorRules.map(defineRuleCause);

function defineRuleCause(rule: ApplicationErrorRule): Cause {
  return defineCause({
    id: rule.id,
    title: rule.title,
    summary: rule.summary,
    describe: rule.describe,
    kinds: workloadKinds,
    requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
    facts: applicationErrorFacts,
    ...rule.ranking,
    producedBy: rule.producedBy,
    fixes: rule.fixes,
    recommendations: rule.recommendations,
    detect: forWorkload((cluster, view, candidate) => {
      const isHealthy = view.problems.length === 0;
      // The same template works on other nodes, so it is not the cause.
      if (isHealthyOnOtherNodes(view)) return { is: 'healthy' };
      const { failure: recognized, unknown } = isHealthy
        ? findReadyPodFailure(cluster, candidate, view)
        : findLoggedFailure(cluster, view);
      const failure =
        recognized ?? (rule.signal === 'crashed' && !isHealthy ? findFinalError(cluster, view) : undefined);
      if (failure === undefined) return unknown ?? { is: 'healthy' };
      const lastGood = findLastGoodRevision(view.earlier);
      // If an earlier revision worked, its comparison with this one is more useful than a generic crash finding.
      const applies =
        rule.signal === failure.signal.kind || (lastGood === undefined && isUnnamedVariableError(rule, failure));
      if (!applies || (rule.ranking?.category === 'symptom' && lastGood !== undefined)) return { is: 'healthy' };
      const { podContainer, signal, exited } = failure;
      const context = buildErrorContext(
        failure,
        view,
        findContainer(view.template, podContainer.spec.name) ?? podContainer.spec,
      );
      const termination = getRecentTermination(podContainer.status, cluster.at);
      const state: Evidence = {
        from: citeObject(podContainer.pod),
        role: 'context',
        message: `container ${podContainer.spec.name}: ${isHealthy ? 'ready' : termination === undefined ? 'running, not ready' : `exit ${termination.exitCode}`}, ${podContainer.status.restartCount} restarts`,
      };
      const rollback = rule.recommendations.includes('workload.roll-back') ? recommendRollback(view.earlier) : [];
      return createFinding({
        view,
        container: podContainer.spec.name,
        confidence: rule.ranking?.category === 'symptom' ? 'weak' : exited ? 'confirmed' : 'possible',
        evidence: [state, { from: signal.from, message: signal.line }],
        facts: {
          container: podContainer.spec.name,
          ...pickStableFacts(signal),
          ...(rule.signal === 'configuration-invalid' && { setting: context.variable }),
        },
        recommendations: [...rule.recommend(context), ...rollback],
        pods: isHealthy ? [podContainer.pod] : view.problems.map(({ pod }) => pod),
        ...(rule.findRootCauses !== undefined && { causedBy: rule.findRootCauses(context, cluster) }),
      });
    }),
  });
}

/** A missing variable that cannot be identified is reported as invalid configuration. */
const isUnnamedVariableError = (rule: ApplicationErrorRule, { signal }: LoggedFailure): boolean =>
  rule.signal === 'configuration-invalid' && signal.kind === 'variable-missing' && signal.name === undefined;

/** Omits values that change on every start, such as temporary paths, addresses and process IDs. */
function pickStableFacts({ kind, path, name, port }: LoggedFailure['signal']) {
  const isVolatile = (text: string) => /\d{5}|[0-9a-f]{8}|^\/tmp\//i.test(text);
  let stablePath = path ?? '';
  // The directory is enough to tell which file system is read-only.
  while (isVolatile(stablePath))
    stablePath = kind === 'file-system-read-only' ? stablePath.slice(0, Math.max(0, stablePath.lastIndexOf('/'))) : '';
  return {
    ...(stablePath === '' ? {} : { path: stablePath }),
    ...(name === undefined || isVolatile(name) ? {} : { name }),
    ...(port === undefined ? {} : { port }),
  };
}

/** Reported even if no client is affected. */
const severeErrors: readonly LogSignalKind[] = [
  'disk-full',
  'too-many-files',
  'file-system-read-only',
  'variable-missing',
];
/** Reported only if clients are affected. */
const tolerableErrors: readonly LogSignalKind[] = [
  'out-of-memory',
  'library-missing',
  'command-missing',
  'permission-denied',
  'file-missing',
];

/** Finds an ongoing application error in the logs of ready pods. Probes often miss errors that affect real requests. */
export function findReadyPodFailure(
  cluster: ClusterState,
  candidate: KubeObject,
  view: WorkloadView,
): LoggedFailureResult {
  const signals = listOngoingSignals(cluster, view, [...severeErrors, ...tolerableErrors]);
  if (signals.length === 0) return {};
  const failures = signals
    .sort((a, b) => getPriority(a) - getPriority(b))
    .flatMap((fact): LoggedFailure[] => {
      const pod = view.pods.find(({ metadata }) => metadata.name === fact.pod);
      const podContainer =
        pod === undefined ? undefined : listContainers(pod).find(({ spec }) => spec.name === fact.container);
      return podContainer === undefined ? [] : [{ podContainer, signal: fact, exited: false }];
    });
  const failure =
    failures.find((item) => severeErrors.includes(item.signal.kind) || isMountPermissionError(view, item)) ??
    (hasClientImpact(cluster, candidate, view) ? failures[0] : undefined);
  return failure === undefined ? {} : { failure };
}

const getPriority = ({ kind }: PodLogSignal): number => [...severeErrors, ...tolerableErrors].indexOf(kind);
/** Whether access was denied to a path on one of the container's volumes. */
const isMountPermissionError = (view: WorkloadView, failure: LoggedFailure): boolean =>
  failure.signal.kind === 'permission-denied' &&
  buildErrorContext(
    failure,
    view,
    findContainer(view.template, failure.podContainer.spec.name) ?? failure.podContainer.spec,
  ).mount !== undefined;
