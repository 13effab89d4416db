import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { dependencyErrorKinds, findDependencyErrors } from '../../../evidence/graph/errors.ts';
import { getLogSignals } from '../../../evidence/logs/workload-signals.ts';
import { findPathBlockers } from '../../../evidence/metrics/blocked-paths.ts';
import {
  classifyDegradation,
  findPrecedingRelease,
  findRecentRelease,
  forDegradedWorkload,
  toMetricEvidence,
} from '../../../evidence/metrics/degraded-workload.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Detected, defineCause } from '../cause.ts';
import { findReadyPodFailure } from '../container/ready-pod-errors.ts';
import { rollBack } from '../fixes/rollback.ts';

const facts = { revision: z.number(), before: z.number() };

/** Detects a Deployment whose latency or error rate increased after a recent rollout. */
export const releaseDegraded = defineCause({
  id: 'workload.release-degraded',
  title: 'Latency or errors increased after the latest rollout',
  yieldsToOtherCauses: 'always',
  kinds: ['Deployment'],
  requiredKinds: ['Pod', 'ReplicaSet', 'Service'],
  facts,
  recommendations: ['workload.roll-back'],
  detect(cluster, candidate) {
    const metricsResult = analyzeMetrics(cluster, candidate);
    const logsResult = metricsResult.is === 'finding' ? metricsResult : analyzeLogs(cluster, candidate);
    return logsResult.is === 'finding' ? logsResult : metricsResult;
  },
  fixes: [rollBack('any', { blamesRevision: true })],
});

const analyzeMetrics = forDegradedWorkload((cluster, degraded) => {
  if (classifyDegradation(cluster, degraded) !== 'release') return { is: 'healthy' };
  const { view, degradation } = degraded;
  const release = findPrecedingRelease(cluster, view, degradation.symptoms);
  const [previous] = view.earlier;
  if (release === undefined || previous === undefined) return { is: 'healthy' };
  const changes = [...degradation.symptoms, ...degradation.cpu, ...degradation.memory];
  return createFinding({
    view,
    confidence: 0.72 + Math.min(0.12, 0.04 * changes.length),
    evidence: [
      {
        from: release.from,
        message: `revision ${release.number} was created at ${release.createdAt}, just before the metrics changed`,
      },
      ...toMetricEvidence(view, changes),
    ],
    facts: { revision: release.number, before: previous.number },
    causedBy: findPathBlockers(cluster, view),
    recommendations: [
      {
        id: 'workload.roll-back',
        message: `Roll back to revision ${previous.number}, with which ${view.name} performed normally`,
        params: { revision: previous.number },
      },
    ],
  });
});

/** Attributes logged request errors to a recent revision, unless the logs point to a dependency. */
const analyzeLogs = (cluster: ClusterState, candidate: KubeObject): Detected<typeof facts> =>
  forWorkload((_, view) => {
    const [previous] = view.earlier;
    const release = view.problems.length > 0 ? undefined : findRecentRelease(cluster, view);
    if (release === undefined || previous === undefined) return { is: 'healthy' };
    const failing = getLogSignals(cluster, view, { kinds: ['requests-failed'], healthy: true }).signals.find(
      ({ persistent }) => persistent,
    );
    if (failing === undefined || findDependencyErrors(cluster, candidate, dependencyErrorKinds) !== undefined)
      return { is: 'healthy' };
    const { failure } = findReadyPodFailure(cluster, candidate, view);
    // A specific cause in the logs takes precedence.
    if (failure !== undefined && failure.signal.kind !== 'crashed') return { is: 'healthy' };
    return createFinding({
      view,
      confidence: 0.66,
      evidence: [
        { from: release.from, message: `revision ${release.number} was created at ${release.createdAt}` },
        { from: failing.from, message: failing.line },
      ],
      facts: { revision: release.number, before: previous.number },
      causedBy: findPathBlockers(cluster, view),
      recommendations: [
        {
          id: 'workload.roll-back',
          message: `Roll back to revision ${previous.number}`,
          params: { revision: previous.number },
        },
      ],
    });
  })(cluster, candidate);
