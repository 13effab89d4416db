import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { ago, clusterRecord, template } from '../../../../../support/builders/objects.ts';

type Fields = Record<string, unknown>;
const listFindings = (objects: KubeObject[]) =>
  diagnose(clusterRecord(objects, { allNamespaces: true }), {}).findings.map((finding) => finding.cause.id);

const daemonSet = (spec: Fields, status: Fields, generation = 2): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name: 'agent', namespace: 'shop', generation, creationTimestamp: ago(900_000) },
  spec: { selector: { matchLabels: { app: 'agent' } }, template: template('agent', undefined, spec) },
  status: { observedGeneration: generation, desiredNumberScheduled: 1, ...status },
});
const node = (labels: Record<string, string>): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'node-1', labels },
  spec: {},
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
});
const revision = (number: number, nodeSelector: Fields, age: number): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'ControllerRevision',
  metadata: {
    name: `agent-${number}`,
    namespace: 'shop',
    creationTimestamp: ago(age),
    ownerReferences: [{ kind: 'DaemonSet', name: 'agent' }],
  },
  revision: number,
  data: { spec: { template: template('agent', undefined, { nodeSelector }) } },
});

describe('a DaemonSet without nodes', () => {
  const none = { desiredNumberScheduled: 0 };
  const selectDisk = (disk: string) => ({ nodeSelector: { disk } });
  const cases: [string, KubeObject[], string[]][] = [
    [
      'detects: a selector change that excludes all nodes',
      [
        daemonSet(selectDisk('sdd'), none),
        node({ disk: 'ssd' }),
        revision(1, { disk: 'ssd' }, 800_000),
        revision(2, { disk: 'sdd' }, 900),
      ],
      ['daemonset.matches-no-node'],
    ],
    [
      'ignores: a first revision that matches no node',
      [daemonSet(selectDisk('gpu'), none, 1), node({ disk: 'ssd' }), revision(1, { disk: 'gpu' }, 800_000)],
      [],
    ],
    [
      'ignores: a previous revision that also matched no node',
      [
        daemonSet(selectDisk('gpu'), none),
        node({ disk: 'ssd' }),
        revision(1, { disk: 'tpu' }, 800_000),
        revision(2, { disk: 'gpu' }, 900),
      ],
      [],
    ],
  ];
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listFindings(objects)).toEqual(expected);
  });
});
