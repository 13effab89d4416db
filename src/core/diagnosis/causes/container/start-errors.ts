import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findLoggedFailure } from '../../../evidence/cluster/pods/logged-failure.ts';
import {
  getRecentTermination,
  type PodContainer,
  startTerminationReason,
} from '../../../evidence/cluster/pods/pod-state.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Evidence } from '../../../evidence/finding.ts';
import { getObjectEvents, toEventEvidence } from '../../../evidence/state/events.ts';
import type { ClusterState, UnknownResult } from '../../../evidence/types.ts';

/** An error that prevented a container's process from starting. */
export interface ContainerStartError {
  text: string;
  line: Evidence;
}

const startWaitingReason =
  /^(?:CreateContainer(?:Config)?Error|RunContainerError|StartError|PreCreateHookError|PreStartHookError)$/;

/** Finds the start error in a container's status or events. Returns undefined if none was reported. */
export function findStartError(
  cluster: ClusterState,
  podContainer: PodContainer,
): ContainerStartError | UnknownResult | undefined {
  const { name } = podContainer.spec;
  const { reason = '', message = '' } = podContainer.status.state?.waiting ?? {};
  const termination = getRecentTermination(podContainer.status, cluster.at);
  const toStartError = (errorReason: string, text: string): ContainerStartError => ({
    text: text.slice(0, 8000),
    line: {
      from: citeObject(podContainer.pod),
      message: `container ${name} ${errorReason}: ${shortenAround(text, 400)}`,
    },
  });
  if (startWaitingReason.test(reason) && message !== '') return toStartError(reason, message);
  if (termination !== undefined && startTerminationReason.test(termination.reason) && termination.message !== '')
    return toStartError(termination.reason, termination.message);
  if (!startWaitingReason.test(reason) && !startTerminationReason.test(termination?.reason ?? '')) return undefined;
  const found = getObjectEvents(cluster, podContainer.pod);
  if (found.is === 'unknown') return found;
  const event = found.events.findLast(
    (item) => item.reason === 'Failed' && item.message.startsWith('Error: ') && item.container === name,
  );
  if (event === undefined) return undefined;
  const line = toEventEvidence(event);
  return { text: event.message, line };
}

const shellExitCodes: Readonly<Record<number, string>> = { 126: 'is not executable', 127: 'was not found' };

/** Finds a command that the entrypoint shell could not run. The runtime reports no start error in this case. */
export function findShellError(
  cluster: ClusterState,
  view: WorkloadView,
  podContainer: PodContainer,
): (ContainerStartError & { name?: string }) | undefined {
  const { failure } = findLoggedFailure(cluster, view);
  if (
    failure !== undefined &&
    failure.podContainer.pod === podContainer.pod &&
    failure.podContainer.spec === podContainer.spec
  ) {
    const { kind, line, name, from } = failure.signal;
    if (kind !== 'command-missing' || /exec format error/i.test(line)) return undefined;
    return { text: line, line: { from, message: line }, ...(name === undefined ? {} : { name }) };
  }
  const code = getRecentTermination(podContainer.status, cluster.at)?.exitCode ?? 0;
  if (failure !== undefined || !Object.hasOwn(shellExitCodes, code)) return undefined;
  const text = `container ${podContainer.spec.name}: exit ${code}, which means that a command ${shellExitCodes[code]}`;
  return { text, line: { from: citeObject(podContainer.pod), message: text } };
}
