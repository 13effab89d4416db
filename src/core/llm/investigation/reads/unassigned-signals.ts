// A tracing system knows a service only by its name, so its calls and metrics can belong to any project.

import type { QueryResult } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { MetricSeries, TraceEdge } from '../../../../contracts/diagnosis/signals.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { getCallerName, parseCallee } from '../../../evidence/metrics/traces.ts';
import type { ReadScope } from './scope.ts';

/** The kinds whose names a tracing system can use for a service. */
export const tracedKinds = ['Service', ...longRunningKinds] as const;

const listCallNames = (call: TraceEdge): string[] =>
  call.namespace === undefined ? [getCallerName(call), parseCallee(call).name] : [];

const listSeriesNames = ({ labels: { namespace, workload, service } }: MetricSeries): string[] =>
  namespace === undefined ? [workload ?? [], service ?? []].flat() : [];

/** Whether a result has signals of services without a namespace, which a limited scope may not include. */
export const hasUnassignedSignals = ({ isPermitted }: ReadScope, result: QueryResult): boolean =>
  isPermitted !== undefined &&
  ((result.is === 'calls' && result.items.flatMap(listCallNames).length > 0) ||
    (result.is === 'metrics' && result.items.flatMap(listSeriesNames).length > 0));

/**
 * Leaves out each signal without a namespace, unless it names a Service or a workload that is in scope.
 *
 * @param lists - Results that are already limited to the scope.
 */
export function limitUnassignedSignals(result: QueryResult, lists: readonly QueryResult[]): QueryResult {
  const own = new Set(
    lists
      .flatMap((list) => (list.is === 'objects' ? list.objects : []))
      .filter((object) => tracedKinds.some((kind) => kind === object.kind))
      .map(({ metadata }) => metadata.name),
  );
  const isShown = (names: readonly string[]) => names.length === 0 || names.some((name) => own.has(name));
  if (result.is === 'calls') return { ...result, items: result.items.filter((call) => isShown(listCallNames(call))) };
  if (result.is !== 'metrics') return result;
  return { ...result, items: result.items.filter((series) => isShown(listSeriesNames(series))) };
}
