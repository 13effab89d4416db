import * as z from 'zod';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { citeObject, citeQuery, type Provenance } from '../../../../views/diagnosis/provenance.ts';
import { listAllContainers } from '../../../actions/workloads/workload.ts';
import {
  findContainer,
  getVariableNames,
  listEnvSources,
} from '../../../evidence/cluster/configuration/environment.ts';
import {
  findMissingVariable,
  findVariableMentions,
  type MissingVariable,
  revisionHasVariable,
} from '../../../evidence/cluster/configuration/missing-variable.ts';
import { findSimilarName } from '../../../evidence/cluster/configuration/nearest-name.ts';
import { getRecentTermination, listContainers, type PodContainer } from '../../../evidence/cluster/pods/pod-state.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import type { Revision } from '../../../evidence/cluster/workloads/revisions.ts';
import { forWorkload, getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import type { ClusterState, UnknownResult } from '../../../evidence/types.ts';
import { hasPlaceholder } from '../../../platform/common/redaction.ts';
import { classifyName } from '../../../platform/common/secrets/names.ts';
import { type Detected, defineCause } from '../cause.ts';
import { askFor } from '../fix.ts';
import { getValue } from '../fixes/settings.ts';
import { listReadyNeighbors, onWorkload } from '../fixes/workloads.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';
import { findReadyPodFailure } from './application-errors.ts';

/** Replicas log the same error, so reading more logs adds nothing. */
const maxPodsPerContainer = 2;

const facts = {
  lastGood: z.object({ number: z.number(), replicaSet: z.string() }).optional(),
  container: z.string(),
  variable: z.string(),
};

/** Detects an environment variable that the logs report as missing and the pod template does not set. */
export const variableMissing = defineCause({
  id: 'pod.variable-missing',
  title: 'Required environment variable is not set',
  summary: 'fails because an environment variable that it needs is not set',
  describe: ({ variable }) => ({
    title: named`${variable} is not set`,
    summary: named`fails because it needs the environment variable ${variable}`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts,
  isInTemplate: (template, { container, variable }) =>
    !findContainer(template, container)?.env?.some(({ name }) => name === variable),
  recommendations: ['workload.roll-back', 'workload.set-env'],
  followUpQueries(cluster, candidate) {
    const lookup = getWorkloadView(cluster, candidate);
    if (lookup.is !== 'found') return [];
    return listCrashedContainers(lookup.view, cluster).flatMap((podContainer) =>
      [true, false].map((previous) => ({ verb: 'logs' as const, ...toLogQuery(podContainer), previous })),
    );
  },
  detect: forWorkload((cluster, view, candidate) => {
    let gap: UnknownResult | undefined;
    for (const podContainer of listCrashedContainers(view, cluster)) {
      const log = readLog(cluster, podContainer);
      const result = 'is' in log ? log : analyzeLog(cluster, view, podContainer, log);
      if (result?.is === 'finding') return result;
      if (result?.is === 'unknown') gap ??= result;
    }
    // The application may start without the variable and then fail on each request.
    const { failure } = view.problems.length === 0 ? findReadyPodFailure(cluster, candidate, view) : {};
    if (failure?.signal.kind === 'variable-missing')
      return (
        analyzeLog(cluster, view, failure.podContainer, { from: failure.signal.from, text: failure.signal.line }) ??
        healthy
      );
    // The log did not identify a variable, but the unreadable revision history might have.
    if (listCrashedContainers(view, cluster).length > 0) gap ??= view.unknownRevisions;
    return gap ?? healthy;
  }),
  producedBy: templateFields.application,
  fixes: [
    {
      action: 'workload.set-env',
      derive: onWorkload((context) => {
        const { container, facts, previous } = context;
        const name = facts.variable;
        // A credential belongs in a Secret, not in a plan or its audit log.
        if (classifyName(name) === 'secret') return undefined;
        const params = { container: container.name, name };
        const misspelled = findSimilarName(name, [...getVariableNames(container)]);
        const used = listReadyNeighbors(context)
          .flatMap(listAllContainers)
          .flatMap((other) => getValue(other, name) ?? []);
        const own = [getValue(previous, name), getValue(container, misspelled ?? '')].flatMap((value) => value || []);
        const suggestions = [...new Set([...own, ...used])].filter((value) => !hasPlaceholder(value));
        return askFor(params, {
          name: 'value',
          description: `The value of ${name}. Do not enter a credential`,
          suggestions: suggestions.slice(0, 5),
        });
      }),
    },
  ],
});
const healthy: Detected<typeof facts> = { is: 'healthy' };

interface Log {
  from: Provenance;
  text: string;
}
function analyzeLog(
  cluster: ClusterState,
  view: WorkloadView,
  podContainer: PodContainer,
  log: Log,
): Detected<typeof facts> | undefined {
  const { name } = podContainer.spec;
  const missing = findMissingVariable(log.text, name, view);
  if (missing === undefined) return undefined;
  const lastGood = view.earlier.find(
    (item) => item.availability !== 'unknown' && revisionHasVariable(item, name, missing.variable),
  );
  const hasEnvFrom = listEnvSources(findContainer(view.template, name)).length > 0;
  const { ready } = podContainer.status;
  const mayBeSupplied = hasEnvFrom && missing.source !== 'log and revisions';
  const crashingPods = view.pods.filter((pod) => findApplicationExit(pod, name, cluster) !== undefined);
  return createFinding({
    view,
    container: name,
    confidence: ready && mayBeSupplied ? 'possible' : ready || mayBeSupplied ? 'likely' : 'confirmed',
    evidence: buildEvidence(view, podContainer, cluster, log.from, missing, lastGood),
    facts: {
      container: name,
      variable: missing.variable,
      ...(lastGood === undefined ? {} : { lastGood: { number: lastGood.number, replicaSet: lastGood.replicaSet } }),
    },
    recommendations: [
      ...(lastGood === undefined
        ? []
        : [
            {
              id: 'workload.roll-back' as const,
              message: `Roll back to revision ${lastGood.number}, which set ${missing.variable}`,
            },
          ]),
      { id: 'workload.set-env', message: `Set ${missing.variable} for ${name}` },
    ],
    pods: crashingPods.length > 0 ? crashingPods : [podContainer.pod],
  });
}

/** Excludes signals (137, 143) and commands that never ran (126, 127). */
const isApplicationExitCode = (code: number): boolean => code >= 1 && code <= 125;
const findApplicationExit = (pod: Pod, container: string, cluster: ClusterState) => {
  const podContainer = listContainers(pod).find((item) => item.spec.name === container);
  const termination = podContainer === undefined ? undefined : getRecentTermination(podContainer.status, cluster.at);
  return termination !== undefined && isApplicationExitCode(termination.exitCode) && termination.reason !== 'OOMKilled'
    ? termination
    : undefined;
};

function listCrashedContainers(view: WorkloadView, cluster: ClusterState): PodContainer[] {
  const perContainer = new Map<string, PodContainer[]>();
  for (const podContainer of view.unstableContainers) {
    // Ready after a single restart, so the failure was transient.
    if (podContainer.status.ready && podContainer.status.restartCount < 2) continue;
    if (findApplicationExit(podContainer.pod, podContainer.spec.name, cluster) === undefined) continue;
    const sampled = perContainer.get(podContainer.spec.name) ?? [];
    if (sampled.length < maxPodsPerContainer) perContainer.set(podContainer.spec.name, [...sampled, podContainer]);
  }
  return [...perContainer.values()].flat();
}

const toLogQuery = ({ pod, spec }: PodContainer) => ({
  namespace: pod.metadata.namespace ?? '',
  pod: pod.metadata.name,
  container: spec.name,
});

/** Reads the previous log, current log and termination message, preferring one that mentions a missing variable. */
function readLog(cluster: ClusterState, podContainer: PodContainer): Log | UnknownResult {
  let gap: UnknownResult | undefined;
  const logs: Log[] = [];
  for (const previous of [true, false]) {
    const query = { ...toLogQuery(podContainer), previous };
    const log = cluster.logs(query);
    if (log.is === 'found') logs.push({ from: citeQuery({ verb: 'logs', ...query }), text: log.text });
    else if (log.is === 'unknown') gap ??= log;
  }
  // Depending on terminationMessagePolicy, the kubelet copies the last log lines to the status.
  const terminationMessage = getRecentTermination(podContainer.status, cluster.at)?.message ?? '';
  if (terminationMessage !== '') logs.push({ from: citeObject(podContainer.pod), text: terminationMessage });
  const relevant = logs.find((item) => findVariableMentions(item.text).length > 0) ?? logs[0];
  return relevant ?? gap ?? { from: citeObject(podContainer.pod), text: '' };
}

function buildEvidence(
  view: WorkloadView,
  podContainer: PodContainer,
  cluster: ClusterState,
  log: Provenance,
  missing: MissingVariable,
  lastGood?: Revision,
): Evidence[] {
  const termination = getRecentTermination(podContainer.status, cluster.at);
  const timeSuffix = termination?.finishedAt === undefined ? '' : ` at ${termination.finishedAt}`;
  const state = termination === undefined ? 'ready' : `exit ${termination.exitCode}${timeSuffix}`;
  const { name } = podContainer.spec;
  const evidence: Evidence[] = [
    {
      from: citeObject(podContainer.pod),
      role: 'context',
      message: `container ${name}: ${state}, ${podContainer.status.restartCount} restarts`,
    },
    { from: log, message: missing.mention.line },
    {
      from: citeObject(view),
      message: `container ${name} has no variable ${missing.variable} in its template`,
    },
  ];
  if (lastGood === undefined) return evidence;
  const from = lastGood.from;
  return [
    ...evidence,
    {
      from,
      message: `revision ${lastGood.number} ran with ${missing.variable} set, ${lastGood.available} of its pods are available`,
    },
  ];
}
