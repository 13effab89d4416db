import { causeFactSchemas } from '../../../../contracts/diagnosis/facts.ts';
import { listKnown } from '../../../actions/edit.ts';
import { getEndpoint } from '../../../actions/workloads/containers.ts';
import { readLog } from '../../../actions/workloads/rollback-checks.ts';
import { listAllContainers } from '../../../actions/workloads/workload.ts';
import { isJsonEqual } from '../../../common/json.ts';
import { parseServices } from '../../../model/cluster-state/parse.ts';
import { selectsWorkload } from '../../../model/network/services.ts';
import { listContainers } from '../../../model/pods/pod-state.ts';
import {
  getProbeTarget,
  listProbeFailures,
  type ProbeName,
  probeNames,
  resolvePort,
} from '../../../model/probes/container-probes.ts';
import { parseListenPorts } from '../../../model/probes/listeners.ts';
import { askFor, defineFixes, findOnly, getEvidenceText, listReadyNeighbors, type WorkloadContext } from './define.ts';

/** Points a probe at the port that the diagnosis found. */
export const correctProbePort = defineFixes('workload.set-probe', ['pod.probe-wrong-port'], (context) => {
  const parsed = causeFactSchemas['pod.probe-wrong-port'].safeParse(context.facts);
  if (!parsed.success) return [];
  const { container, probe, handler, expectedPort } = parsed.data;
  return [
    {
      params: { container, probe, handler, port: expectedPort },
      reason: `Nothing answers on port ${parsed.data.port}.`,
    },
  ];
});

const getProbeName = ({ facts }: WorkloadContext): ProbeName =>
  probeNames.find((name) => name === facts.probe) ?? 'readinessProbe';

/** Lists the endpoints that work for this container: those of ready pods with its image, then its probes that do not fail. */
function listWorkingEndpoints(context: WorkloadContext) {
  const { container, previous, pods, cluster } = context;
  const name = getProbeName(context);
  const peers = listReadyNeighbors(context)
    .filter((pod) => !pods.includes(pod))
    .flatMap(listAllContainers);
  const failing = pods
    .flatMap(listContainers)
    .filter(({ spec }) => spec.name === container.name)
    .flatMap((podContainer) => {
      const failures = listProbeFailures(cluster, podContainer);
      // Every probe is refused for a moment after a restart.
      return 'is' in failures
        ? []
        : failures.filter(({ message }) => /statuscode: 4|malformed|not implement/.test(message));
    });
  return [
    ...[previous, ...peers]
      .filter((other) => other?.image === container.image && isJsonEqual(other?.ports, container.ports))
      .map((other) => other?.[name]),
    ...probeNames
      .filter((other) => other !== name && !failing.some(({ probe }) => probe === other))
      .map((other) => container[other]),
  ].flatMap((probe) => (probe === undefined ? [] : [getEndpoint(probe)]));
}

const readLogs = ({ cluster, pods, container }: WorkloadContext): string =>
  pods.map((pod) => readLog(cluster, pod, container.name)).join('\n');

function findLoggedHealthPath(context: WorkloadContext, wrong: string | undefined): string | undefined {
  const requests = readLogs(context).matchAll(/\bGET (\/[\w/-]{0,80})(?: HTTP\/[\d.]{1,3})?"? 200\b/g);
  return findOnly(
    [...requests]
      .map(([, path = '']) => path)
      .filter((path) => path !== wrong && /[/_](?:health|read[yi]|live|ping)/.test(path)),
  );
}

/** Applies if the Service and the log agree on a port, and a probe uses a port that the log does not mention. */
const followServedPort = defineFixes(
  'workload.set-probe',
  ['pod.listen-address-mismatch', 'pod.probe-too-aggressive'],
  (context) => {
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
    // A declared port that is not in the log may be an admin port that opens later.
    const mayOpenLater = context.cause === 'pod.probe-too-aggressive' && container.ports !== undefined;
    if (port === undefined || probe === undefined || mayOpenLater) return [];
    return [
      {
        params: { container: container.name, probe, port },
        reason: 'The application logs that it listens on this port, and its Service targets it.',
      },
    ];
  },
);

const correctEndpoint = defineFixes('workload.set-probe', ['pod.probe-mismatch'], (context) => {
  const { container, facts } = context;
  const params = { container: container.name, probe: getProbeName(context) };
  const wrong = getEndpoint(container[params.probe] ?? {});
  const working = listWorkingEndpoints(context);
  const reason = 'Another probe of the same image uses this endpoint and does not fail.';
  if (facts.field === 'host') return [];
  if (facts.field === 'scheme') {
    const scheme = wrong.scheme === 'HTTPS' ? 'HTTP' : 'HTTPS';
    return [{ params: { ...params, scheme }, reason: `The container answers with ${scheme}.` }];
  }
  if (facts.field === 'path') {
    const { path, port } = working.find((other) => other.path !== undefined && other.path !== wrong.path) ?? {};
    if (path !== undefined && port !== undefined) return [{ params: { ...params, path, port }, reason }];
    const logged = findLoggedHealthPath(context, wrong.path);
    if (logged !== undefined)
      return [{ params: { ...params, path: logged }, reason: 'The access log shows status 200 for this path.' }];
    return [askFor(params, { name: 'path', description: `The health check path that ${container.name} serves` })];
  }
  const { handler, port, path, scheme } =
    working.find((other) => other.handler !== undefined && other.handler !== wrong.handler) ?? {};
  if (handler !== undefined && port !== undefined)
    return [{ params: { ...params, handler, port, ...(path && scheme && { path, scheme }) }, reason }];
  if (wrong.port === undefined) return [];
  return [
    {
      params: { ...params, handler: 'tcpSocket' },
      reason:
        'The port accepts connections but not this protocol. A TCP probe checks less, so replace it later with one that fits.',
    },
  ];
});

/** The minimum time for a start, and for one response, after a probe is relaxed. */
const RELAXED = { startSeconds: 120, timeoutSeconds: 5 };
/** The container is killed before it shows how long it needs, so the allowance grows by a factor. */
const RELAX_FACTOR = 3;

const relaxTiming = defineFixes(
  'workload.set-probe',
  ['pod.probe-too-aggressive', 'pod.readiness-flapping'],
  (context) => {
    const params = { container: context.container.name, probe: getProbeName(context) };
    const {
      periodSeconds = 10,
      failureThreshold = 3,
      timeoutSeconds = 1,
      initialDelaySeconds = 0,
    } = context.container[params.probe] ?? {};
    const isSlow = /timed? ?out(?! of)|deadline exceeded/i.test(getEvidenceText(context));
    const tolerance = {
      ...(isSlow && { timeoutSeconds: Math.max(RELAXED.timeoutSeconds, 2 * Number(timeoutSeconds)) }),
      ...(failureThreshold < 3 && { failureThreshold: 3 }),
    };
    if (params.probe === 'readinessProbe')
      return isSlow
        ? [
            {
              params: { ...params, ...tolerance },
              reason: `The probe times out after ${timeoutSeconds} s and passes in between.`,
            },
          ]
        : [];
    const allowed = Number(initialDelaySeconds) + periodSeconds * failureThreshold;
    const seconds = Math.max(RELAXED.startSeconds, RELAX_FACTOR * allowed);
    const start =
      params.probe === 'startupProbe'
        ? { failureThreshold: Math.ceil(seconds / periodSeconds) }
        : { initialDelaySeconds: seconds };
    return [
      {
        params: { ...params, ...tolerance, ...start },
        reason: `The probe kills the container after ${allowed} s. This allows ${seconds} s, which is an estimate.`,
      },
    ];
  },
);

/** Fixes for a probe's path, scheme, protocol and timing. */
export const probeDerivations = [correctEndpoint, followServedPort, relaxTiming];
