import * as z from 'zod';
import { citeObject, citeQuery } from '../../../../views/diagnosis/provenance.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { ageSeconds, buildLogQueries, type PodContainer } from '../../../evidence/cluster/pods/pod-state.ts';
import {
  findLikelyProbePort,
  formatPorts,
  getProbeTarget,
  isConnectFailure,
  listProbeFailures,
  matchesProbeFailure,
  type ProbeName,
  type ProbeTarget,
  probeNames,
  resolvePort,
} from '../../../evidence/cluster/probes/container-probes.ts';
import { parseListenPorts } from '../../../evidence/cluster/probes/listeners.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { findLastGoodRevision } from '../../../evidence/cluster/workloads/revisions.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Grade } from '../../../evidence/finding.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { toEventEvidence } from '../../../evidence/state/events.ts';
import type { ClusterState, UnknownResult } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { hasProbeWorked } from '../fixes/probes.ts';
import { onWorkload } from '../fixes/workloads.ts';
import { named, nameProbe } from '../wording.ts';

/** An undeclared port may still open late. Unless an earlier revision used another port, wait this long. */
const graceSeconds = 30;

/** The port that a probe should use. */
interface Correction {
  port: number | string;
  reason: Evidence;
  confidence: Grade;
  /** An earlier revision passed the probe on this port. */
  isFromRevision: boolean;
  /** The port was open in the image that runs now, so no probe event is needed. */
  isConclusive?: boolean;
}

interface PortMismatch extends Correction {
  podContainer: PodContainer;
  target: ProbeTarget;
  events: Evidence[];
}

/** Detects a probe that targets a closed port, and determines the correct port. */
export const probeWrongPort = defineCause({
  id: 'pod.probe-wrong-port',
  title: 'Unhealthy: probe targets the wrong port',
  summary: 'fails its probe, which checks the wrong port',
  describe: ({ probe, port, expectedPort }) => ({
    title: named`The ${nameProbe(probe)} probe checks the wrong port, ${port}`,
    summary: named`fails its ${nameProbe(probe)} probe, which checks port ${port} instead of ${expectedPort}`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: {
    container: z.string(),
    probe: z.enum(probeNames),
    handler: z.enum(['httpGet', 'tcpSocket', 'grpc']),
    port: z.union([z.string(), z.number()]),
    expectedPort: z.union([z.string(), z.number()]),
  },
  recommendations: ['workload.set-probe'],
  detect: forWorkload((cluster, view) => {
    const results = view.unstableContainers.flatMap((podContainer) =>
      probeNames.flatMap((probe) => findMismatch(cluster, view, podContainer, probe) ?? []),
    );
    const mismatches = results.filter((result) => 'target' in result);
    const [first] = mismatches;
    if (first === undefined) return results.find((result) => 'is' in result) ?? { is: 'healthy' };
    const { pod, spec, status } = first.podContainer;
    const { probe, handler, port } = first.target;
    const from = citeObject(pod);
    const state = `${status.state?.running ? 'running' : 'not running'}, ${status.ready ? 'ready' : 'not ready'}`;
    return createFinding({
      view,
      container: spec.name,
      confidence: first.confidence,
      evidence: [
        { from, role: 'context', message: `container ${spec.name} is ${state}, ${status.restartCount} restarts` },
        ...first.events,
        { from, message: `${probe} ${handler} targets port ${port}; declared: ${formatPorts(spec)}` },
        first.reason,
      ],
      facts: { container: spec.name, probe, handler, port, expectedPort: first.port },
      recommendations: [{ id: 'workload.set-probe', message: `Point ${probe} of ${spec.name} at port ${first.port}` }],
      pods: mismatches
        .filter(({ podContainer, target }) => podContainer.spec.name === spec.name && target.probe === probe)
        .map(({ podContainer }) => podContainer.pod),
    });
  }),
  producedBy: ['ports'],
  faultyFields: ['ports', ...probeNames.map((probe) => `${probe}.port`)],
  fixes: [
    {
      action: 'workload.set-probe',
      derive: onWorkload((context) => {
        const { container, probe, handler, port, expectedPort } = context.facts;
        if (hasProbeWorked(context, probe)) return undefined;
        return {
          params: { container, probe, handler, port: expectedPort },
          source: 'state',
          reason: `Nothing answers on port ${port}.`,
        };
      }),
    },
  ],
});

function findMismatch(
  cluster: ClusterState,
  view: WorkloadView,
  podContainer: PodContainer,
  probe: ProbeName,
): PortMismatch | UnknownResult | undefined {
  const { pod, spec, status } = podContainer;
  const target = getProbeTarget(findContainer(view.template, spec.name), probe);
  // A service mesh may rewrite the pod's probes. The failing probe is then not the one in the template.
  if (target === undefined || getProbeTarget(spec, probe)?.port !== target.port) return undefined;
  const correction = findCorrection(cluster, view, podContainer, target);
  if (correction === undefined) return undefined;
  const mismatch = { ...correction, podContainer, target };
  const failures = listProbeFailures(cluster, podContainer);
  // Events expire after an hour, and many snapshots omit them.
  if ('is' in failures || failures.length === 0) {
    const isFailing = view.problems.some((problem) => problem.pod === pod) && matchesProbeFailure(probe, podContainer);
    if (isFailing && correction.isConclusive) return { ...mismatch, events: [] };
    return 'is' in failures ? failures : undefined;
  }
  const port = resolvePort(spec, target.port);
  const event = failures.find((failure) => failure.probe === probe && isConnectFailure(failure.message, port))?.event;
  if (event === undefined) return undefined;
  const uptime = ageSeconds(status.state?.running?.startedAt ?? pod.status?.startTime, cluster.at) ?? 0;
  if (!correction.isFromRevision && event.count < 3 && status.restartCount === 0 && uptime < graceSeconds)
    return undefined;
  const isConfirmed = correction.confidence === 'likely' && event.count >= target.failureThreshold;
  return { ...mismatch, events: [toEventEvidence(event)], ...(isConfirmed && { confidence: 'confirmed' }) };
}

/** Returns undefined if the current port may be correct. */
function findCorrection(
  cluster: ClusterState,
  view: WorkloadView,
  podContainer: PodContainer,
  target: ProbeTarget,
): Correction | undefined {
  const { pod, spec } = podContainer;
  const port = resolvePort(spec, target.port);
  const owner = [...pod.spec.containers, ...(pod.spec.initContainers ?? [])].find(({ ports }) =>
    ports?.some(({ containerPort }) => containerPort === port),
  );
  if (owner !== undefined && owner.name !== spec.name) return undefined;
  const lastGood = findLastGoodRevision(view.earlier);
  const previous = lastGood && findContainer(lastGood.template, spec.name);
  const previousTarget = getProbeTarget(previous, target.probe);
  const previousPort = previous && previousTarget && resolvePort(previous, previousTarget.port);
  if (lastGood && previousTarget && previousPort !== undefined) {
    // The last working revision used the same port, so the cause is something else.
    if (previousPort === port) return undefined;
    if (previousTarget.handler === target.handler && resolvePort(spec, previousTarget.port) === previousPort)
      return {
        // Replace a number with a number, even if the old template used a name, to keep the diff easy to read.
        port: typeof target.port === 'number' ? previousPort : previousTarget.port,
        reason: {
          from: lastGood.from,
          message: `revision ${lastGood.number} ran with ${target.probe} on port ${previousTarget.port}`,
        },
        confidence: 'confirmed',
        isFromRevision: true,
        isConclusive: previous?.image === spec.image,
      };
  }
  return owner === undefined ? findDeclaredPort(cluster, podContainer, target) : undefined;
}

/** Finds the port that the container declares or that its other probes use, and checks it against the log. */
function findDeclaredPort(
  cluster: ClusterState,
  { pod, spec }: PodContainer,
  target: ProbeTarget,
): Correction | undefined {
  const current = resolvePort(spec, target.port);
  const declared = findLikelyProbePort(spec, target.handler);
  const sibling = probeNames
    .flatMap((probe) => getProbeTarget(spec, probe) ?? [])
    .find(({ handler, port }) => handler === target.handler && resolvePort(spec, port) !== current);
  const number = declared?.containerPort ?? (sibling && resolvePort(spec, sibling.port));
  if (number === undefined) return undefined;
  const port = (typeof target.port === 'string' ? declared?.name : undefined) ?? number;
  for (const query of buildLogQueries(pod, true).filter(({ container }) => container === spec.name)) {
    const log = cluster.logs(query);
    const open = log.is === 'found' ? parseListenPorts(log.text) : [];
    if (current !== undefined && open.includes(current)) return undefined;
    if (!open.includes(number)) continue;
    const reason = { from: citeQuery({ verb: 'logs', ...query }), message: `listening on port ${number}` };
    return { port, reason, confidence: 'likely', isFromRevision: false, isConclusive: sibling !== undefined };
  }
  const message = declared
    ? `port ${formatPorts({ ...spec, ports: [declared] })} is the only suitable declared port`
    : `${sibling?.probe} uses port ${number}`;
  return {
    port,
    reason: { from: citeObject(pod), message },
    confidence: declared ? 'likely' : 'possible',
    isFromRevision: false,
  };
}
