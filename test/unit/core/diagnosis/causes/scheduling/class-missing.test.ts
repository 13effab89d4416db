import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { cluster } from '../../../../../support/builders/nodes.ts';
import { ago, deployment, template } from '../../../../../support/builders/objects.ts';

const listFindings = (objects: KubeObject[]) =>
  diagnose(cluster(objects), {}).findings.map((finding) => [finding.cause.id, finding.analysis.facts]);

const rejectedDeployment = (message: string): KubeObject[] =>
  deployment('cart', [{ number: 1, template: template('cart') }], {
    status: {
      conditions: [
        { type: 'Available', status: 'False', lastTransitionTime: ago(900) },
        { type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message, lastTransitionTime: ago(900) },
      ],
    },
  });
const high: KubeObject = { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: { name: 'high' } };

const cases: [string, KubeObject[], unknown[]][] = [
  [
    'unhealthy: missing PriorityClass',
    [high, ...rejectedDeployment('pods "cart-" is forbidden: no PriorityClass with name hihg was found')],
    [['pod.priority-class-missing', { name: 'hihg' }]],
  ],
  [
    'unhealthy: missing RuntimeClass',
    rejectedDeployment('pods "cart-" is forbidden: pod rejected: RuntimeClass "gvisor" not found'),
    [['pod.runtime-class-missing', { name: 'gvisor' }]],
  ],
  [
    'leaves other rejections to the generic analyzer',
    rejectedDeployment('pods "cart-" is forbidden: x'),
    [['workload.pods-rejected', {}]],
  ],
];

describe('missing classes', () => {
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listFindings(objects)).toEqual(expected);
  });
});
