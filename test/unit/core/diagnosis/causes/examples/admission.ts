import { object } from '../../../../../support/builders/network.ts';
import { workloadFixtures } from '../../scenarios/fixtures.ts';
import { cart, crashing, forbidden, rollBack, unscheduled, withPvc } from './cart.ts';
import { type Example, fromNamespace } from './example.ts';

const quota = (resource: string, hard: string, used: string) =>
  object('ResourceQuota', 'team', {
    spec: { hard: { [resource]: hard } },
    status: { hard: { [resource]: hard }, used: { [resource]: used } },
  });

export const admissionExamples: Example[] = [
  {
    cause: 'workload.api-missing',
    evidence: cart(
      crashing(
        'ERROR setup unable to start manager {"error": "no matches for kind \\"PodSecurityPolicy\\" in version \\"policy/v1beta1\\""}',
      ),
    ),
  },
  {
    cause: 'workload.pods-rejected',
    evidence: cart({ rejection: 'Pod "cart-52mc9-x7k2p" is invalid: spec.containers[1].name: Duplicate value: "app"' }),
  },
  {
    cause: 'workload.webhook-call-failed',
    evidence: fromNamespace(
      cart({
        rejection:
          'Internal error occurred: failed calling webhook "mutate.kyverno.svc-fail": failed to call webhook: Post "https://kyverno-svc.kyverno.svc:443/mutate/fail?timeout=10s": no endpoints available for service "kyverno-svc"',
      }),
    ),
  },
  {
    cause: 'workload.pod-security-violation',
    evidence: cart(
      forbidden(
        'violates PodSecurity "restricted:latest": allowPrivilegeEscalation != false (container "app" must set securityContext.allowPrivilegeEscalation=false), unrestricted capabilities (container "app" must set securityContext.capabilities.drop=["ALL"])',
      ),
      { spec: { securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } } } },
    ),
    action: 'workload.set-security-context',
    params: { restricted: true },
  },
  {
    cause: 'workload.rbac-denied',
    evidence: [
      ...cart(
        crashing(
          'F0303 09:59:30.120431       1 main.go:58] configmaps is forbidden: User "system:serviceaccount:shop:default" cannot list resource "configmaps" in API group "" in the namespace "shop"',
        ),
        { spec: { serviceAccountName: 'cart' }, change: { spec: { serviceAccountName: 'default' } } },
      ),
      object('ServiceAccount', 'cart'),
    ],
    ...rollBack,
  },
  {
    cause: 'workload.token-not-mounted',
    evidence: cart(
      crashing('panic: open /var/run/secrets/kubernetes.io/serviceaccount/token: no such file or directory', 2),
      { change: { spec: { automountServiceAccountToken: false } } },
    ),
    ...rollBack,
  },
  {
    cause: 'workload.service-account-missing',
    evidence: [
      ...cart(forbidden('error looking up service account shop/cart-readr: serviceaccount "cart-readr" not found'), {
        spec: { serviceAccountName: 'cart-readr' },
      }),
      object('ServiceAccount', 'cart-reader'),
    ],
    action: 'workload.set-service-account',
    params: { name: 'cart-reader' },
  },
  {
    cause: 'workload.outside-limit-range',
    evidence: [
      ...cart(forbidden('maximum memory usage per Container is 128Mi, but limit is 256Mi')),
      object('LimitRange', 'bounds', { spec: { limits: [{ type: 'Container', max: { memory: '128Mi' } }] } }),
    ],
    action: 'limit-range.set-bounds',
    params: { max: { memory: '256Mi' } },
    target: 'LimitRange bounds',
  },
  {
    cause: 'quota.too-small',
    evidence: [
      ...cart(forbidden('exceeded quota: team, requested: pods=1, used: pods=3, limited: pods=2')),
      ...workloadFixtures('shop/web', { nodes: ['node-1', 'node-2', 'node-3'] }),
      quota('pods', '2', '3'),
    ],
    action: 'quota.set-limits',
    params: { hard: { pods: '5' } },
  },
  {
    cause: 'quota.storage-exhausted',
    evidence: [
      ...cart(
        unscheduled('0/3 nodes are available: persistentvolumeclaim "cart-data" not found.'),
        withPvc('cart-data'),
      ),
      quota('requests.storage', '100Gi', '100Gi'),
    ],
  },
];
