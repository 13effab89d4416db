import { expect, test } from 'vitest';
import { sidecarBlocksCompletion } from '../../../../../../src/core/diagnosis/causes/batch/sidecar-blocks-completion.ts';
import {
  ago,
  clusterRecord,
  container,
  owner,
  pod,
  running,
  template,
  terminatedState,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const containers = [container(), container({ name: 'proxy' })];
const job = {
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name: 'report', namespace: 'shop', creationTimestamp: ago(7200) },
  spec: { template: template('report', [container(), container({ name: 'publish' })]) },
  status: { active: 1 },
};
const done = (since: number, exit = 0) =>
  running('app', { ready: false, state: terminatedState(exit, exit === 0 ? 'Completed' : 'Error', since) });
const jobPod = (...statuses: Record<string, unknown>[]) =>
  pod('report-x', {
    containers,
    statuses,
    metadata: { ownerReferences: [{ ...owner('Job', 'report'), uid: undefined }] },
  });

test.each([
  ['detects: a proxy that keeps running', jobPod(done(3600), running('proxy')), { containers: ['proxy'] }],
  ['edge case: the main container completed a minute ago', jobPod(done(60), running('proxy')), 'healthy'],
  [
    'ignores: the first of two steps is done',
    pod('report-x', {
      containers: [container(), container({ name: 'publish' })],
      statuses: [done(3600), running('publish')],
      metadata: { ownerReferences: [{ ...owner('Job', 'report'), uid: undefined }] },
    }),
    'healthy',
  ],
  ['ignores: a running main container', jobPod(running('app'), running('proxy')), 'healthy'],
  ['ignores: a failed main container', jobPod(done(3600, 1), running('proxy')), 'healthy'],
])('%s', (_, subject, expected) => {
  expect(verdictFacts(analyzeFixture(sidecarBlocksCompletion, clusterRecord([job, subject]), 'Job'))).toEqual(expected);
});
