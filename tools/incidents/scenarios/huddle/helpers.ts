import type { MetricSeries } from '../../../../src/contracts/diagnosis/signals.ts';
import { huddle } from '../../applications/huddle.ts';
import { runningPod } from '../../kubelet/behaviors.ts';
import type { ObjectRefString, PodRule } from '../../scenario.ts';

/** Sets the logs of a workload's existing, ready pods. */
export const podLogs = (target: ObjectRefString, ...log: string[]): PodRule => ({
  target,
  behavior: runningPod({ since: 12900, log }),
});
/** Sets the logs of a workload's new, ready pods. */
export const newPodLogs = (target: ObjectRefString, ...log: string[]): PodRule => ({
  target,
  select: 'new',
  behavior: runningPod({ log }),
});

const end = Date.parse(huddle.at) / 1000;
const stepMinutes = 5;
const steps = 24;

/**
 * Builds a two-hour series that steps from `before` to `after` for the last `minutes`.
 *
 * @param owner - A workload as `namespace/name`, or a node name.
 */
export function timeSeries(name: string, owner: string, before: number, after = before, minutes = 18): MetricSeries {
  const [namespace = '', workload] = owner.split('/');
  const values = Array.from({ length: steps + 1 }, (_, index): [number, number] => {
    const ago = (steps - index) * stepMinutes;
    // Deterministic jitter keeps recordings reproducible.
    const jitter = 1 + 0.04 * Math.sin(index * 2.3 + name.length + owner.length);
    const value = (ago < minutes ? after : before) * jitter;
    return [end - ago * 60, Number((name.endsWith('percent') ? Math.min(value, 100) : value).toFixed(2))];
  });
  return { name, labels: workload === undefined ? { node: namespace } : { namespace, workload }, values };
}
/** Builds a series for a PersistentVolumeClaim. */
export const pvcSeries = (name: string, owner: string, before: number, after = before): MetricSeries => {
  const series = timeSeries(name, owner, before, after, 45);
  const { workload: claim = '', namespace = '' } = series.labels;
  return { ...series, labels: { namespace, claim } };
};
/** Builds a success rate series that steps from 99.9% to `after`, with minimal jitter. */
export const successRate = (owner: string, after = 99.9): MetricSeries => {
  const { labels, values = [] } = timeSeries('successes', owner, 0, 1);
  const share = (now: number, index: number) => (now > 0.5 ? after : 99.9) - (index % 3) * 0.03;
  return {
    name: 'request_success_percent',
    labels,
    values: values.map(([when, now], index) => [when, share(now, index)]),
  };
};
