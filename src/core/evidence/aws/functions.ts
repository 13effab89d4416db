// What the evidence says about the way in which a Lambda function uses its limits.

import type { AwsStateOf } from '../../../contracts/aws/resources.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { median } from './metrics.ts';
import { isSymptom, listMovedSignals } from './signals.ts';
import type { AwsView } from './view.ts';

/** A function with its metrics. */
export type FunctionView = AwsView<AwsStateOf<'function'>>;

/** The size and the use of memory in the report of an invocation, in the text and in the JSON format of the log. */
const memoryReport =
  /(?:Memory Size: |"memorySizeMB": ?)(\d{1,5})\D{1,30}(?:Max Memory Used: |"maxMemoryUsedMB": ?)(\d{1,5})/;

/** Returns the MB that the recently failed invocations used. Lambda has no metric for that, and only logs it. */
export function findUsedMemory({ logs, since, state }: FunctionView): number | undefined {
  const reports = logs.flatMap(({ at, message }) => {
    const [, size, used] = memoryReport.exec(message) ?? [];
    return at >= since && Number(size) === state.memoryMb ? { at, value: Number(used) } : [];
  });
  return median(reports);
}

/** States the memory that the recently failed invocations used, if it is known. */
export function describeUsedMemory(view: FunctionView): string[] {
  const used = findUsedMemory(view);
  return used === undefined ? [] : [`the invocations that failed used ${used} of ${view.state.memoryMb} MB of memory`];
}

/** Whether a resource that a function calls has got worse. A higher limit would then add to its load. */
export function hasWorsenedCallee(view: AwsView): boolean {
  const called = (view.calls ?? []).map(formatAwsRef);
  return view.evidence.resources
    .filter(({ ref }) => called.includes(formatAwsRef(ref)))
    .some((callee) => listMovedSignals({ ...view, settings: undefined, ...callee }).some(({ isWorse }) => isWorse));
}

/** Whether more concurrency would get more done. It would not if invocations that fail or wait are what uses it up. */
export const canUseConcurrency = (view: AwsView): boolean =>
  !hasWorsenedCallee(view) &&
  !listMovedSignals(view).some((signal) => isSymptom(signal) && ['errors', 'latency'].includes(signal.role ?? ''));
