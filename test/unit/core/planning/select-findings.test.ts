import { expect, test } from 'vitest';
import type { Finding } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import { selectFindingsToPlan } from '../../../../src/core/planning/select-findings.ts';

const drain = (node: string, pod?: string) =>
  ({
    object: { kind: 'Deployment', namespace: 'shop', name: pod ?? 'cart' },
    evidence: [],
    affected: [],
    actions: [
      {
        id: 'node.drain',
        executable: true,
        target: { kind: 'Node', name: node },
        params: pod === undefined ? {} : { only: { namespace: 'shop', pods: [pod] } },
      },
    ],
  }) as unknown as Finding;

test('a node is drained once, however many findings lead to it', () => {
  const findings = [drain('a', 'web'), drain('a'), drain('a'), drain('b', 'web'), drain('b', 'api')];
  expect(selectFindingsToPlan(findings).map((finding) => findings.indexOf(finding))).toEqual([1, 3, 4]);
});
