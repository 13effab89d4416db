import { buildAppTemplate, openDemoCluster } from '../../../src/adapters/demo/index.ts';
import { createVirtualClock } from '../../support/demo-cluster.ts';
import { clustersContract } from '../../support/port-contracts/clusters-contract.ts';

clustersContract('demo cluster', async () => {
  const clock = createVirtualClock();
  const demo = openDemoCluster({ path: ':memory:', clock, scenarios: [] });
  let workloadCount = 0;
  return {
    cluster: async (identity) => demo.cluster(identity),
    async workload() {
      workloadCount += 1;
      const namespace = `contract-${workloadCount}`;
      const image = 'registry.example/app:1';
      demo.seed({
        namespace,
        workloads: [
          {
            name: 'greeter',
            replicas: 2,
            revisions: [
              {
                secondsAgo: 60,
                template: buildAppTemplate(
                  'greeter',
                  { image, resources: { limits: { memory: '256Mi' } } },
                  { GREETING: 'hello' },
                ),
              },
            ],
            requirements: { memory: '128Mi', validImages: [image] },
          },
        ],
      });
      return { namespace, name: 'greeter' };
    },
    insufficientMemory: '64Mi',
    missingImage: 'registry.example/app:9',
    tick: async () => clock.advance(1_000),
    close: async () => demo.close(),
  };
});
