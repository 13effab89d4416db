import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import {
  postStartHookFailed as postStartAnalyzer,
  preStopHookFailed as preStopAnalyzer,
} from '../../../../../../src/core/diagnosis/causes/container/lifecycle-hooks.ts';
import {
  clusterRecord,
  container,
  crashLoopStatus,
  event,
  pod,
  replicaSetName,
  running,
  waiting,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision } from '../../../../../support/builders/verdicts.ts';

const withHooks = container({
  lifecycle: { postStart: { exec: { command: ['warm-up'] } }, preStop: { sleep: { seconds: 5 } } },
});
const buildPod = (status: Record<string, unknown>, ready = false): KubeObject =>
  pod('cart-b', { set: replicaSetName('cart', 2), ready, containers: [withHooks], statuses: [status] });
const crashing = buildPod(crashLoopStatus('app', 137, 'Error'));
const failed = (reason: string, overrides = {}) => event(crashing, reason, 'PostStartHook failed', overrides);

const cases: [string, KubeObject[], string][] = [
  [
    'detects: PostStartHookError in the status',
    [buildPod(waiting('app', 'PostStartHookError', 'PostStartHook failed'))],
    'finding',
  ],
  ['detects: a FailedPostStartHook event', [crashing, failed('FailedPostStartHook')], 'finding'],
  ['ignores: it crashes for another reason', [crashing], 'healthy'],
  ['ignores: a preStop failure', [crashing, failed('FailedPreStopHook')], 'healthy'],
  ['ignores: a recovered container', [buildPod(running('app'), true), failed('FailedPostStartHook')], 'healthy'],
  ['edge case: failed long ago', [crashing, failed('FailedPostStartHook', { last: 5000 })], 'healthy'],
];

test.each(cases)('postStart hook %s', (_, objects, expected) => {
  expect(analyzeFixture(postStartAnalyzer, clusterRecord([...cartWithNewRevision([withHooks]), ...objects])).is).toBe(
    expected,
  );
});

test('returns unknown without events unless the status shows the postStart error', () => {
  const restricted = { unreadable: { Event: 'forbidden' } };
  expect(
    analyzeFixture(postStartAnalyzer, clusterRecord([...cartWithNewRevision([withHooks]), crashing], restricted)).is,
  ).toBe('unknown');
  const hookError = buildPod(waiting('app', 'PostStartHookError', 'PostStartHook failed'));
  expect(
    analyzeFixture(postStartAnalyzer, clusterRecord([...cartWithNewRevision([withHooks]), hookError], restricted)).is,
  ).toBe('finding');
});

const preStopEvent = (name: string, overrides = {}): KubeObject =>
  event(pod(name), 'FailedPreStopHook', 'PreStopHook failed', { last: 300, count: 1, ...overrides });
const oldReplicaSet = replicaSetName('cart', 1);

test.each([
  [
    'detects: failures on pods of the previous revision',
    [preStopEvent(`${oldReplicaSet}-a`), preStopEvent(`${oldReplicaSet}-b`)],
    'finding',
  ],
  ['ignores: one pod', [preStopEvent(`${oldReplicaSet}-a`)], 'healthy'],
  ['ignores: pods of another workload', [preStopEvent('web-5c9-a'), preStopEvent('web-5c9-b')], 'healthy'],
  [
    'edge case: yesterday',
    [preStopEvent(`${oldReplicaSet}-a`, { last: 90000 }), preStopEvent(`${oldReplicaSet}-b`, { last: 90000 })],
    'healthy',
  ],
  ['ignores: no events', [], 'healthy'],
])('preStop hook %s', (_, events, expected) => {
  const healthyPod = pod('cart-c', { set: replicaSetName('cart', 2), ready: true });
  expect(
    analyzeFixture(preStopAnalyzer, clusterRecord([...cartWithNewRevision([container()]), healthyPod, ...events])).is,
  ).toBe(expected);
});

test('reports no evidence gap for preStop hooks if events are unreadable', () => {
  expect(
    analyzeFixture(
      preStopAnalyzer,
      clusterRecord(cartWithNewRevision([container()]), { unreadable: { Event: 'forbidden' } }),
    ).is,
  ).toBe('healthy');
});

const eventsWithMessage = (message: string) =>
  [preStopEvent(`${oldReplicaSet}-a`), preStopEvent(`${oldReplicaSet}-b`)].map((item) => ({ ...item, message }));
const withSleepHook = container({ lifecycle: { preStop: { exec: { command: ['sleep', '15'] } } } });
test.each([
  ['the main process exited first', withSleepHook, "command 'sleep 15' exited with 137", 'healthy'],
  ['the kubelet omits the exit code', withSleepHook, 'PreStopHook failed', 'healthy'],
  ['the image has no sleep binary', withSleepHook, 'exec: "sleep": executable file not found in $PATH', 'finding'],
])('sleeping preStop hook: %s', (_, spec, message, expected) => {
  expect(
    analyzeFixture(preStopAnalyzer, clusterRecord([...cartWithNewRevision([spec]), ...eventsWithMessage(message)])).is,
  ).toBe(expected);
});
