import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { Scenario } from '../../scenario.ts';

/** Ingress, load balancer and Gateway API failures. */
export const platformIngress: readonly Scenario[] = [
  {
    slug: 'ingress-class-missing',
    description: 'The portal Ingress references a deleted IngressClass.',
    changes: [
      {
        target: 'Ingress portal/portal',
        jsonPatch: [{ op: 'replace', path: '/spec/ingressClassName', value: 'nginx-internal' }],
      },
    ],
    answer: { findings: [{ object: 'Ingress portal/portal', modes: [43] }], healthy: false },
  },
  {
    slug: 'load-balancer-ip-quota',
    description: 'A new LoadBalancer Service stays pending because the public IP quota is exhausted.',
    changes: [
      {
        create: {
          apiVersion: 'v1',
          kind: 'Service',
          metadata: { name: 'partners', namespace: 'ingress' },
          spec: {
            type: 'LoadBalancer',
            selector: { 'app.kubernetes.io/name': 'ingress-nginx' },
            ports: [{ name: 'https', port: 443, targetPort: 'http' }],
          },
        },
      },
    ],
    events: [
      {
        target: 'Service ingress/partners',
        reason: 'SyncLoadBalancerFailed',
        message:
          'Error syncing load balancer: failed to ensure load balancer: PublicIPCountLimitReached: Cannot create more than 20 public IP addresses for this subscription in this region.',
        source: 'service-controller',
        count: 9,
        since: 17,
      },
    ],
    answer: { findings: [{ object: 'Service ingress/partners', modes: [47] }], healthy: false },
  },
  {
    slug: 'route-to-a-missing-backend',
    description: 'An HTTPRoute references a Service that does not exist.',
    objects: [
      {
        apiVersion: 'gateway.networking.k8s.io/v1',
        kind: 'HTTPRoute',
        metadata: { name: 'documents', namespace: 'portal', creationTimestamp: '2026-06-30T11:12:00Z', generation: 1 },
        spec: { parentRefs: [{ name: 'public' }], rules: [{ backendRefs: [{ name: 'docs', port: 80 }] }] },
        status: {
          parents: [
            {
              parentRef: { name: 'public' },
              controllerName: 'istio.io/gateway-controller',
              conditions: [
                {
                  type: 'Accepted',
                  status: 'True',
                  reason: 'Accepted',
                  message: 'Route was valid',
                  lastTransitionTime: '2026-06-30T11:12:01Z',
                  observedGeneration: 1,
                },
                {
                  type: 'ResolvedRefs',
                  status: 'False',
                  reason: 'BackendNotFound',
                  message: 'backend(docs.portal.svc.cluster.local) not found',
                  lastTransitionTime: '2026-06-30T11:12:01Z',
                  observedGeneration: 1,
                },
              ],
            },
          ],
        },
      } as KubeObject,
      {
        apiVersion: 'gateway.networking.k8s.io/v1',
        kind: 'Gateway',
        metadata: { name: 'public', namespace: 'portal', creationTimestamp: '2026-05-01T09:00:00Z', generation: 1 },
        spec: { gatewayClassName: 'istio', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] },
        status: {
          addresses: [{ type: 'IPAddress', value: '203.0.113.81' }],
          conditions: [
            {
              type: 'Accepted',
              status: 'True',
              reason: 'Accepted',
              message: 'Resource accepted',
              lastTransitionTime: '2026-05-01T09:00:05Z',
            },
            {
              type: 'Programmed',
              status: 'True',
              reason: 'Programmed',
              message: 'Resource programmed',
              lastTransitionTime: '2026-05-01T09:00:05Z',
            },
          ],
        },
      } as KubeObject,
    ],
    answer: { findings: [{ object: 'HTTPRoute portal/documents', modes: [48] }], healthy: false },
  },
];
