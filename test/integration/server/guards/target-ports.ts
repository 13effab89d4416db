// The methods through which Mendgate can change a target, and a way to watch them.
import type { ExecutorPorts } from '../../../../src/core/execution/executors/executor.ts';

/** The interfaces that reach a target, by port. `writes` and `reads` together name every method. */
export const targetPorts = {
  clusters: {
    declaredIn: ['cluster.ts', 'Cluster'],
    writes: ['patch', 'create', 'delete', 'evict'],
    reads: [
      'canRead',
      'toClusterTime',
      'getOwnNamespace',
      'getRedactionKey',
      'list',
      'get',
      'listCustomResources',
      'listByType',
      'listResourceTypes',
      'listReadableResources',
      'findResourceTypes',
      'readCapabilities',
      'readHistory',
      'findGitOpsObjects',
      'logs',
    ],
  },
  aws: {
    declaredIn: ['aws.ts', 'AwsAccount', 'AwsReader'],
    writes: ['apply'],
    reads: [
      'describe',
      'list',
      'readAlarm',
      'readAlarmStatus',
      'listAlarmContributors',
      'sampleAlarms',
      'listMetrics',
      'listMetricFilters',
      'listWorkloads',
      'readMetrics',
      'searchLogs',
      'listWrites',
      'findStack',
      'readTags',
      'listStackUpdates',
      'lookUp',
    ],
  },
  git: {
    declaredIn: ['git.ts', 'GitRepository'],
    writes: ['pushBranch', 'deleteBranch', 'openPullRequest', 'closePullRequest'],
    reads: [
      'describe',
      'canWrite',
      'getHead',
      'listDirectory',
      'readFile',
      'readArchive',
      'listCommits',
      'listHistory',
      'listChangedFiles',
      'findPullRequest',
    ],
  },
  docker: { declaredIn: ['probes.ts', 'Docker'], writes: ['control', 'setMemoryLimit'], reads: ['inspect'] },
  connectors: { declaredIn: ['connectors.ts', 'Connectors'], writes: ['run'], reads: ['describe', 'test'] },
} as const;

/** The executor's ports that reach only Mendgate's own data. */
export const internalPorts = ['store', 'settings', 'secrets', 'parser'];

type TargetPorts = Pick<ExecutorPorts, keyof typeof targetPorts>;
/** Any port, or a client that it has opened. */
export type Methods = Record<string, (...args: unknown[]) => Promise<unknown>>;

/** Gets each write, named like `clusters.patch` or, for a runbook's request, like `POST /pause`. `send` makes it. */
export type WriteHandler = (write: string, send: () => Promise<unknown>) => Promise<unknown>;

/** Passes every write to a target through `handle`. Dry runs and HTTP GET requests are not writes. */
export function interceptWrites<Ports extends TargetPorts>(ports: Ports, handle: WriteHandler): Ports {
  const intercept = ([name, { writes }]: [string, { writes: readonly string[] }]) => {
    const wrap = (client: Methods): Methods => {
      const wrapMethod =
        (method: string) =>
        async (...args: unknown[]) => {
          const send = async () => client[method]?.(...args);
          const write = nameWrite(name, method, args);
          return write === undefined ? send() : handle(write, send);
        };
      return { ...client, ...Object.fromEntries(writes.map((method) => [method, wrapMethod(method)])) };
    };
    const port = ports[name as keyof TargetPorts] as unknown as Methods;
    const open = async (...args: unknown[]) => wrap((await port.open?.(...args)) as Methods);
    return [name, port.open ? { ...port, open } : wrap(port)];
  };
  return { ...ports, ...Object.fromEntries(Object.entries(targetPorts).map(intercept)) };
}

function nameWrite(port: string, method: string, args: unknown[]): string | undefined {
  if (port === 'clusters' && (args.at(-1) as { dryRun: boolean }).dryRun) return undefined;
  if (port !== 'connectors') return `${port}.${method}`;
  const request = args[2] as { type: string; method: string; url: string };
  if (request.type === 'sql') return 'connectors.sql';
  return request.method === 'GET' ? undefined : `${request.method} ${request.url}`;
}
