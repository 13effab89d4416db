import type { ClusterStateRecord, RecordedQuery } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { cluster, namespace } from '../../../../../support/builders/network.ts';
import { node } from '../../../../../support/builders/nodes.ts';
import { collectedAt, log, running } from '../../../../../support/builders/objects.ts';
import { clusterIpService, runningWorkload } from '../../../../../support/builders/platform.ts';

/** A healthy workload and its typical log output. */
export interface StackWorkload {
  name: string;
  /** Log lines with timestamp placeholders such as `<iso>` or `<klog>`. */
  logs: string;
  kind?: 'StatefulSet' | 'DaemonSet';
  port?: number;
  env?: Record<string, string>;
  /** Sidecar logs, keyed by container name. */
  sidecarLogs?: Record<string, string>;
}
export interface Stack {
  namespace: string;
  /** Pod IPs are assigned in order, starting at 10.1.0.7. */
  workloads: StackWorkload[];
}

const months = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');
const timestampFormats: Record<string, (iso: string, date: Date) => string> = {
  iso: (iso) => iso,
  second: (iso) => `${iso.slice(0, 19)}Z`,
  plain: (iso) => iso.slice(0, 23).replace('T', ' '),
  comma: (iso) => iso.slice(0, 23).replace('T', ' ').replace('.', ','),
  slash: (iso) => iso.slice(0, 19).replace('T', ' ').replaceAll('-', '/'),
  klog: (iso) => `${iso.slice(5, 7)}${iso.slice(8, 10)} ${iso.slice(11, 23)}417`,
  clf: (iso, date) => `${iso.slice(8, 10)}/${months[date.getUTCMonth()]}/${iso.slice(0, 4)}:${iso.slice(11, 19)} +0000`,
  redis: (iso, date) => `${iso.slice(8, 10)} ${months[date.getUTCMonth()]} ${iso.slice(0, 4)} ${iso.slice(11, 23)}`,
  unix: (_, date) => (date.getTime() / 1000).toFixed(3),
  millis: (_, date) => String(date.getTime()),
};

/** Spreads the lines over the past hour, ending a few seconds ago. */
function renderLog(lines: readonly string[]): string {
  const step = 3500 / lines.length;
  return lines
    .map((line, index) => {
      const date = new Date(Date.parse(collectedAt) - Math.round(((lines.length - 1 - index) * step + 4.2) * 1000));
      return line.replace(/<([a-z]{3,6})>/g, (tag, name) => timestampFormats[name]?.(date.toISOString(), date) ?? tag);
    })
    .join('\n');
}

const splitLines = (text: string): string[] => text.trim().split('\n');
const listContainerLogs = ({ name, logs, sidecarLogs }: StackWorkload): [string, string][] => [
  [name, logs],
  ...Object.entries(sidecarLogs ?? {}),
];

function buildObjects(
  namespaceName: string,
  { name, kind, port, env = {}, sidecarLogs = {} }: StackWorkload,
  index: number,
): KubeObject[] {
  const main = {
    name,
    image: `registry.example/${name}:1.0.0`,
    env: Object.entries(env).map(([key, value]) => ({ name: key, value })),
    ports: port === undefined ? [] : [{ name: 'main', containerPort: port, protocol: 'TCP' }],
  };
  const sidecars = Object.keys(sidecarLogs);
  const containers = [
    main,
    ...sidecars.map((sidecar) => ({ name: sidecar, image: `registry.example/${sidecar}:1.0.0` })),
  ];
  const status = {
    podIP: `10.1.0.${7 + index}`,
    containerStatuses: containers.map((item) => running(item.name)),
  };
  const objects = runningWorkload(namespaceName, name, {
    container: main,
    pod: { containers },
    ...(kind && { kind }),
  }).map((item) => (item.kind === 'Pod' ? { ...item, status: { ...(item.status as object), ...status } } : item));
  const service = clusterIpService(namespaceName, name, {
    selector: { app: name },
    ports: [{ name: 'main', port, targetPort: 'main' }],
  });
  return port === undefined ? objects : [...objects, service];
}

/** Returns the line count of the longest log in the stack. */
export const getMaxLogLength = ({ workloads }: Stack): number =>
  Math.max(...workloads.flatMap(listContainerLogs).map(([, text]) => splitLines(text).length));

/**
 * Builds the state of a cluster that runs the stack. Each log is rotated to end on line `last`, because a real log can
 * end on a harmless error, and is repeated within the hour.
 */
export function buildStackState(
  { namespace: namespaceName, workloads }: Stack,
  last: number,
  repetitions = 3,
): ClusterStateRecord {
  const objects = workloads.flatMap((workload, index) => buildObjects(namespaceName, workload, index));
  const reads = workloads.flatMap((workload): RecordedQuery[] => {
    const pod = objects.find(({ kind, metadata }) => kind === 'Pod' && metadata.name === `${workload.name}-x2k8p`);
    if (pod === undefined) return [];
    return listContainerLogs(workload).map(([container, text]) => {
      const lines = splitLines(text);
      const end = (last + lines.length) % lines.length;
      const rotated = [...lines.slice(end + 1), ...lines.slice(0, end + 1)];
      return log(pod, renderLog(Array.from({ length: repetitions }, () => rotated).flat()), false, container);
    });
  });
  return cluster([namespace(namespaceName), node('node-1'), ...objects], { reads });
}

/** Like `buildStackState`, but the log of one workload ends with 20 repetitions of an error. */
export function buildStackStateWithError(stack: Stack, name: string, line: string): ClusterStateRecord {
  const errors = `\n${line}`.repeat(20);
  const workloads = stack.workloads.map((workload) =>
    workload.name === name ? { ...workload, logs: workload.logs + errors } : workload,
  );
  return buildStackState({ ...stack, workloads }, -1);
}
