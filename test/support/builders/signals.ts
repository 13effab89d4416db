import type { RecordedQuery } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { ExternalCheck, TraceEdge } from '../../../src/contracts/diagnosis/signals.ts';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import { type AppOptions, app, appLog, cluster } from './network.ts';
import { crashLoopStatus, service } from './objects.ts';

/** A table row for a cluster whose problem is visible only in logs, traces or checks. */
export type ScenarioRow = [name: string, objects: KubeObject[], reads: RecordedQuery[], expected: string[]];

/** A recent log that repeats the line once a minute. */
export const repeatedLog = (line: string): string =>
  Array.from({ length: 12 }, (_, minute) => `2026-03-03T09:${40 + minute}:01.000Z ${line}\n`).join('');
export const servicePortSpec = (port: number) => ({
  ports: [{ port, targetPort: 8080 }],
  clusterIP: `10.96.1.${port % 200}`,
});
/** A workload and a Service with the same name. */
export const appWithService = (name: string, options: AppOptions & { port?: number } = {}): KubeObject[] => [
  ...app(name, options),
  service(name, name, servicePortSpec(options.port ?? 80)),
];

/** A workload in CrashLoopBackOff whose log ends with this line. */
export function crashingApp(
  name: string,
  lastLine: string,
  options: AppOptions = {},
): { objects: KubeObject[]; reads: RecordedQuery[] } {
  const objects = appWithService(name, { ...options, pod: 'unhealthy' }).map((item) =>
    item.kind === 'Pod'
      ? { ...item, status: { ...(item.status as object), containerStatuses: [crashLoopStatus('app', 1, 'Error')] } }
      : item,
  );
  const currentLog = appLog(name, `2026-03-03T09:59:28.100Z ${lastLine}\n`);
  return {
    objects,
    reads: [currentLog, { ...currentLog, query: { ...currentLog.query, previous: true } } as RecordedQuery],
  };
}

/** Trace edges, keyed as `client>server`. */
export const traces = (calls: Record<string, Partial<TraceEdge>>): RecordedQuery => ({
  query: { verb: 'signals', of: 'calls' },
  result: {
    is: 'calls',
    items: Object.entries(calls).map(([edge, metrics]) => {
      const [from = '', to = ''] = edge.split('>');
      return { from, to, namespace: 'shop', ...metrics };
    }),
  },
});
/** External checks, keyed as `Kind name`. The value is the failure message, or undefined for success. */
export const checks = (results: Record<string, string | undefined>): RecordedQuery => ({
  query: { verb: 'signals', of: 'checks' },
  result: {
    is: 'checks',
    items: Object.entries(results).map(([reference, message]): ExternalCheck => {
      const [kind = '', name = ''] = reference.split(' ');
      const target = { kind, name, namespace: 'shop' };
      return { type: 'http', target, ok: message === undefined, ...(message !== undefined && { message }) };
    }),
  },
});

export function diagnoseToSummaries(objects: readonly KubeObject[], reads: readonly RecordedQuery[]): string[] {
  const diagnosis = diagnose(cluster(objects, { reads }), {});
  return diagnosis.findings.map((item) => `${item.object.kind}/${item.object.name} ${item.cause.id}`);
}
