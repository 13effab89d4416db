import { lease } from '../../../../../support/builders/nodes.ts';
import { type Fixture, workloadFixtures } from '../../scenarios/fixtures.ts';
import type { Example } from './example.ts';

/** A managed cluster, in which only the Leases show the control plane. */
const staleLease = (name: string): Fixture[] => [
  ...workloadFixtures('shop/cart'),
  lease(name, 'ip-10-0-3-4_7d1c', 300),
  ...['node-1', 'node-2', 'node-3'].map((node) => lease(node, node, 4, 'kube-node-lease')),
];

export const controlPlaneExamples: Example[] = [
  { cause: 'scheduler.stopped', evidence: staleLease('kube-scheduler') },
  { cause: 'controller-manager.stopped', evidence: staleLease('kube-controller-manager') },
];
