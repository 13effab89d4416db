import { expect, test } from 'vitest';
import { Pod } from '../../../../../src/contracts/kubernetes/core.ts';
import { computeFailureStats } from '../../../../../src/core/evidence/cluster/failure-stats.ts';
import { toState } from '../../../../support/builders/actions.ts';
import { ago, container, crashLoopStatus, event, pod, running } from '../../../../support/builders/objects.ts';

/** All times are in seconds before now. `readySince` is the last change of the pod's readiness. */
type Case = Parameters<typeof pod>[1] & { repeats?: [reason: string, message: string] };

const run = (start: number, end: number) => ({
  terminated: { exitCode: 1, startedAt: ago(start), finishedAt: ago(end) },
});
const crashed = [crashLoopStatus('app', 1, 'Error', 4, { lastState: run(279, 30) })];
const readiness: Case['repeats'] = ['Unhealthy', 'Readiness probe failed'];

test.for<[string, number, Case]>([
  ['a run that never became ready', 0, { statuses: crashed, readySince: 600 }],
  ['a run that was ready until it crashed', 249, { statuses: crashed, readySince: 29 }],
  ['a run that hung before it was killed', 79, { statuses: crashed, readySince: 200 }],
  [
    'short runs with a long back-off',
    4,
    {
      statuses: [running('app', { ready: false, lastState: run(300, 296), state: run(14, 10) })],
      readySince: 10,
      repeats: ['Killing', 'Container app failed liveness probe'],
    },
  ],
  ['a repeated back-off', 0, { readySince: 10, repeats: ['BackOff', 'Back-off restarting failed container'] }],
  ['failed probes of a pod that stayed unready', 0, { readySince: 600, repeats: readiness }],
  ['failed probes of a pod that is ready again', 120, { ready: true, readySince: 10, repeats: readiness }],
  ['failed probes of a pod that has just become unready again', 120, { readySince: 20, repeats: readiness }],
  ['a slow start', 0, { ready: true, readySince: 10, repeats: ['Unhealthy', 'Startup probe failed'] }],
  [
    'an init container',
    0,
    {
      ready: true,
      initContainers: [container({ name: 'migrate' })],
      initStatuses: [running('migrate', { lastState: run(590, 510) })],
    },
  ],
])('the longest pause of %s is %i seconds', ([, seconds, { repeats, ...options }]) => {
  const subject = pod('cart-a', options);
  const events = repeats ? [event(subject, ...repeats, { first: 500, last: 20, count: 5 })] : [];
  expect(computeFailureStats(toState(subject, ...events), [Pod.parse(subject)]).longestGapSeconds).toBe(seconds);
});
