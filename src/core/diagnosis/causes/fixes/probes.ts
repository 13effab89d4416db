import { listKnown } from '../../../actions/edit.ts';
import { selectsWorkload } from '../../../evidence/cluster/network/services.ts';
import {
  getProbeTarget,
  type ProbeName,
  probeNames,
  resolvePort,
} from '../../../evidence/cluster/probes/container-probes.ts';
import { parseListenPorts } from '../../../evidence/cluster/probes/listeners.ts';
import { readLog } from '../../../evidence/logs/read.ts';
import { parseServices } from '../../../evidence/state/parse.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { type FixValues, findOnly } from '../fix.ts';
import type { WorkloadContext } from './workloads.ts';

/** Returns the container's logs from all pods of the workload. */
export const readLogs = ({ cluster, pods, container }: WorkloadContext): string =>
  pods.map((pod) => readLog(cluster, pod, container.name)).join('\n');

/** Whether the last healthy revision had the same probe. The application then changed, and the probe must not follow it. */
export const hasProbeWorked = ({ container, previous }: WorkloadContext, probe: ProbeName): boolean =>
  previous?.[probe] !== undefined && isJsonEqual(previous[probe], container[probe]);

/** Applies if the Service and the log agree on a port, and a probe uses a port that the log does not mention. */
export function followServedPort(context: WorkloadContext): FixValues | undefined {
  const { cluster, namespace, template, container } = context;
  const listening = parseListenPorts(readLogs(context));
  const served = parseServices(listKnown(cluster, 'Service', namespace))
    .valid.filter((service) => selectsWorkload(service, { namespace, template }))
    .flatMap(({ spec }) => spec.ports ?? [])
    .map((item) => resolvePort(container, item.targetPort ?? item.port));
  const port = findOnly(listening.filter((item) => served.includes(item)));
  const probe = probeNames.find((name) => {
    const target = getProbeTarget(container, name);
    return target !== undefined && !listening.includes(resolvePort(container, target.port) ?? 0);
  });
  if (port === undefined || probe === undefined || hasProbeWorked(context, probe)) return undefined;
  return {
    params: { container: container.name, probe, port },
    source: 'state',
    reason: 'The application logs that it listens on this port, and its Service targets it.',
  };
}

/** The minimum time for a start, and for one response, after a probe is relaxed. */
const relaxed = { startSeconds: 120, timeoutSeconds: 5 };
/** The container is killed before it shows how long it needs, so the allowance grows by a factor. */
const relaxFactor = 3;

/**
 * Gives a probe more time.
 *
 * @param failure - The kubelet's message about the failed probe.
 */
export function relaxTiming(
  context: WorkloadContext<{ probe: ProbeName }>,
  failure: string | undefined,
): FixValues | undefined {
  const params = { container: context.container.name, probe: context.facts.probe };
  const {
    periodSeconds = 10,
    failureThreshold = 3,
    timeoutSeconds = 1,
    initialDelaySeconds = 0,
  } = context.container[params.probe] ?? {};
  const isSlow = /timed? ?out|deadline exceeded/i.test(failure ?? '');
  const tolerance = {
    ...(isSlow && { timeoutSeconds: Math.max(relaxed.timeoutSeconds, 2 * Number(timeoutSeconds)) }),
    ...(failureThreshold < 3 && { failureThreshold: 3 }),
  };
  if (params.probe === 'readinessProbe')
    return isSlow
      ? {
          params: { ...params, ...tolerance },
          source: 'estimate',
          reason: `The probe times out after ${timeoutSeconds} s and passes in between.`,
        }
      : undefined;
  const allowed = Number(initialDelaySeconds) + periodSeconds * failureThreshold;
  const seconds = Math.max(relaxed.startSeconds, relaxFactor * allowed);
  const start =
    params.probe === 'startupProbe'
      ? { failureThreshold: Math.ceil(seconds / periodSeconds) }
      : { initialDelaySeconds: seconds };
  return {
    params: { ...params, ...tolerance, ...start },
    source: 'estimate',
    reason: `The probe kills the container after ${allowed} s. This allows ${seconds} s, which is an estimate.`,
  };
}
