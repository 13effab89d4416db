import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { ago, log, running } from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import {
  coreDnsFixtures,
  type Fixture,
  isObject,
  serviceFixture,
  timestampedLog,
  type UnknownRecord,
  workloadFixtures,
} from './fixtures.ts';

/** `web` calls `reviews` through a sidecar proxy that writes an access log. */
const meshed = (clientError: string, call: (time: string) => string, earlierLog = ''): Fixture[] => {
  const proxy = { name: 'istio-proxy', image: 'docker.io/istio/proxyv2:1.24.0' };
  const caller = workloadFixtures('shop/web', {
    env: { REVIEWS: 'http://reviews:9080' },
    logs: clientError && timestampedLog((time) => `${time} ERROR GET http://reviews:9080/1: ${clientError}`),
  });
  return [
    ...coreDnsFixtures(),
    ...workloadFixtures('shop/reviews'),
    serviceFixture('shop/reviews', 9080),
    ...caller,
  ].flatMap((fixture): Fixture[] => {
    if (!isObject(fixture) || fixture.kind !== 'Pod' || !fixture.metadata.name.startsWith('web')) return [fixture];
    const spec = fixture.spec as { containers: UnknownRecord[] };
    const status = fixture.status as { containerStatuses: UnknownRecord[] };
    const containerStatuses = [...status.containerStatuses, running('istio-proxy')];
    const updated: KubeObject = {
      ...fixture,
      spec: { ...spec, containers: [...spec.containers, proxy] },
      status: { ...status, containerStatuses },
    };
    return [updated, log(updated, earlierLog + timestampedLog(call), false, 'istio-proxy')];
  });
};
const call = (status: string, cluster: string) => (time: string) =>
  `[${time.replace('Z', '.000Z')}] "GET /1 HTTP/1.1" ${status} - "-" 0 0 0 - "-" "python-requests/2.31" "1b" "reviews:9080" "-" ${cluster} - 10.96.80.7:9080 10.1.0.10:41000 - -`;
const reviews = (subset: string) => `outbound|9080|${subset}|reviews.shop.svc.cluster.local`;

describeScenarios('mesh routing fails while the destination pods are healthy', {
  'undefined subset': {
    expected: ['Service/reviews service.mesh-route-invalid'],
    fixtures: meshed('503 Service Unavailable', call('503 NC cluster_not_found', '-')),
  },
  'no route for the host or port': {
    expected: ['Service/reviews service.mesh-route-invalid'],
    fixtures: meshed('404 Not Found', call('404 NR route_not_found', '-')),
  },
  'subset labels match no pod': {
    expected: ['Service/reviews service.mesh-route-invalid'],
    fixtures: meshed('503 Service Unavailable', call('503 UH no_healthy_upstream', reviews('v3'))),
  },
  'healthy: transient errors during an earlier rollout': {
    expected: [],
    fixtures: meshed(
      '',
      call('200 - via_upstream', reviews('')),
      `${call('503 UH no_healthy_upstream', reviews('v3'))(ago(1500))}\n`.repeat(9),
    ),
  },
});
