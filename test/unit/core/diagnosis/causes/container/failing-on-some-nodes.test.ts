import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { applicationErrorCauses } from '../../../../../../src/core/diagnosis/causes/container/application-errors.ts';
import { failingOnSomeNodes as analyzer } from '../../../../../../src/core/diagnosis/causes/container/failing-on-some-nodes.ts';
import {
  clusterRecord,
  container,
  crashLoopStatus,
  log,
  owner,
  pod,
  running,
  template,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture } from '../../../../../support/builders/verdicts.ts';

const agent: KubeObject = {
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name: 'agent', namespace: 'shop' },
  spec: { selector: { matchLabels: { app: 'agent' } }, template: template('agent', [container()]) },
};
const buildPod = (name: string, revision: string, ready: boolean): KubeObject =>
  pod(`agent-${name}`, {
    owner: owner('DaemonSet', 'agent'),
    ready,
    labels: { 'controller-revision-hash': revision },
    statuses: [ready ? running('app') : crashLoopStatus('app', 1, 'Error')],
  });

test.each([
  [
    'detects: one of three pods failing',
    [buildPod('a', '1', false), buildPod('b', '1', true), buildPod('c', '1', true)],
    'finding',
  ],
  ['ignores: failures on every node', [buildPod('a', '1', false), buildPod('b', '1', false)], 'healthy'],
  [
    'ignores: only the new revision fails',
    [buildPod('a', '2', false), buildPod('b', '1', true), buildPod('c', '1', true)],
    'healthy',
  ],
  ['ignores: healthy pods', [buildPod('a', '1', true), buildPod('b', '1', true)], 'healthy'],
])('%s', (_, pods, expected) => {
  expect(analyzeFixture(analyzer, clusterRecord([agent, ...pods]), 'DaemonSet').is).toBe(expected);
});

test('attributes a log error to the node instead of the template', () => {
  const failingPod = buildPod('a', '1', false);
  const reads = [log(failingPod, 'FATAL open /etc/agent.yaml: permission denied\n')];
  const record = clusterRecord([agent, failingPod, buildPod('b', '1', true)], { reads });
  expect(applicationErrorCauses.map((item) => analyzeFixture(item, record, 'DaemonSet').is)).not.toContain('finding');
  expect(analyzeFixture(analyzer, record, 'DaemonSet')).toMatchObject({ causedBy: [{ kind: 'Node', name: 'node-1' }] });
});

test('returns unknown without pods', () => {
  expect(analyzeFixture(analyzer, clusterRecord([agent], { unreadable: { Pod: 'forbidden' } }), 'DaemonSet').is).toBe(
    'unknown',
  );
});
