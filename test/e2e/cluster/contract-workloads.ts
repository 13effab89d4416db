import { applyPatch, type Operation } from 'rfc6902';
import { createWorkloadClient, type KubeClient, pollUntil } from '../../../tools/k8s/kube.ts';
import { appConfig, healthyDeployment } from '../../support/cluster/faults.ts';
import type { ClustersSetup } from '../../support/port-contracts/clusters-contract.ts';

/** Creates the workloads for the `Clusters` contract tests on a real control plane. */
export function createContractFixtures(admin: KubeClient): Omit<ClustersSetup, 'cluster' | 'close'> {
  let count = 0;
  return {
    insufficientMemory: '64Mi',
    missingImage: 'shop/app:9',
    async workload() {
      count += 1;
      const namespace = `contract-${count}`;
      const name = `cart-${count}`;
      const kube = createWorkloadClient(admin, namespace, 60_000);
      await kube.create('/api/v1/namespaces', { metadata: { name: namespace } });
      await pollUntil(
        'default service account',
        () => kube.exists(`/api/v1/namespaces/${namespace}/serviceaccounts/default`),
        { timeoutMs: 120_000 },
      );
      await kube.create(`/api/v1/namespaces/${namespace}/configmaps`, appConfig);
      await kube.create(`/api/v1/namespaces/${namespace}/services`, {
        metadata: { name },
        spec: { selector: { app: name }, ports: [{ port: 80, targetPort: 8080 }] },
      });
      const deployment = healthyDeployment(name, 2);
      const addGreeting: Operation[] = [
        { op: 'add', path: '/spec/template/spec/containers/0/env/-', value: { name: 'GREETING', value: 'hello' } },
      ];
      applyPatch(deployment, addGreeting);
      await kube.createHealthy(deployment);
      return { namespace, name };
    },
    tick: () => new Promise((resolve) => setTimeout(resolve, 1000)),
  };
}
