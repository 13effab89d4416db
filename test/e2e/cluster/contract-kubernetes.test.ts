import { createKubernetesClusters } from '../../../src/adapters/kubernetes/clusters.ts';
import { createKubeClient, startControlPlane, stopControlPlane } from '../../../tools/k8s/kube.ts';
import { clustersContract } from '../../support/port-contracts/clusters-contract.ts';
import { createContractFixtures } from './contract-workloads.ts';

/** Runs the same contract as the demo cluster, against a real control plane with the shipped RBAC rules. */
clustersContract('clusters through a kubeconfig', async () => {
  const controlPlane = await startControlPlane({ nodes: 2 });
  const clusters = createKubernetesClusters([
    {
      kind: 'kubeconfig',
      id: 'real',
      path: controlPlane.kubeconfigs.mendgate,
      reader: 'reader',
      dryRun: 'dry-run',
      executor: 'executor',
    },
  ]);
  return {
    ...createContractFixtures(createKubeClient(controlPlane.kubeconfigs.admin)),
    cluster: (identity) => clusters.open('real', identity),
    async close() {
      await stopControlPlane({ dir: controlPlane.dir });
    },
  };
});
