import { ingressClass } from '../health.ts';
import { create, deploy, patchSpec, type Scenario, type Step, type Workload } from '../scenario.ts';

const probe = (httpGet: object = {}, timing: object = {}) => ({
  httpGet: { path: '/healthz', port: 8080, ...httpGet },
  ...timing,
});
const withReadiness = (httpGet: object, workload: Workload = {}): Step =>
  deploy({ ...workload, container: { readinessProbe: probe(httpGet), livenessProbe: probe() } });
const withLiveness = (timing: object): Step => deploy({ container: { livenessProbe: probe({}, timing) } });

const client: Workload = { name: 'web', env: { API_URL: 'http://api:8080' } };
const apiAndClient = [deploy(), deploy(client)];
const stock = deploy({ name: 'inventory' });
const calling = (url: string): Step => deploy({ env: { INVENTORY_URL: url } });
const service = 'Service $ns/api';
const onNode = (name: string) => ({ nodeSelector: { 'kubernetes.io/hostname': name } });
const allowFrom = (app: string) => ({
  podSelector: { matchLabels: { app: 'api' } },
  ingress: [{ from: [{ podSelector: { matchLabels: { app } } }] }],
});
const allowEgress = (...ports: number[]) => ({
  podSelector: { matchLabels: { app: 'api' } },
  policyTypes: ['Egress'],
  egress: [{ ports: ports.map((port) => ({ port })) }],
});

type Route = { name?: string; number?: number; ingressClassName?: string };
function buildIngressSpec({ name = 'api', number = 8080, ingressClassName = ingressClass }: Route): object {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number } } } }];
  return { ingressClassName, rules: [{ host: '$ns.example.com', http: { paths } }] };
}
const brokenIngress = (name: string, fault: Route, wrongFix: Route): Scenario => ({
  name,
  decidedBy: 'simulation',
  install: [deploy()],
  inject: [create('Ingress $ns/shop', { spec: buildIngressSpec(fault) })],
  alert: 'Ingress shop',
  wrongFix: [patchSpec('Ingress $ns/shop', buildIngressSpec(wrongFix))],
});

/** Probes, Services, addresses, Ingresses and NetworkPolicies. */
export const networkScenarios: readonly Scenario[] = [
  {
    name: 'probe-port-daemonset',
    decidedBy: 'simulation',
    inject: [withReadiness({ port: 9090 }, { kind: 'DaemonSet' })],
    wrongFix: [withReadiness({ port: 80 }, { kind: 'DaemonSet' })],
  },
  {
    name: 'probe-kills-slow-start',
    decidedBy: 'simulation',
    inject: [withLiveness({ periodSeconds: 5 })],
    application: { startupSeconds: 50 },
    wrongFix: [withLiveness({ periodSeconds: 10 })],
  },
  {
    name: 'service-local-traffic',
    decidedBy: 'simulation',
    install: [deploy({ pod: onNode('node-0') }), deploy({ ...client, pod: onNode('node-1') })],
    inject: [patchSpec(service, { internalTrafficPolicy: 'Local' })],
    alert: 'Deployment web',
    wrongFix: [patchSpec(service, { sessionAffinity: 'ClientIP' })],
  },
  {
    name: 'service-deleted',
    decidedBy: 'controllers',
    install: apiAndClient,
    inject: [{ remove: service }],
    alert: 'Deployment web',
  },
  {
    name: 'address-in-configmap',
    decidedBy: 'simulation',
    install: [stock],
    inject: [
      create('ConfigMap $ns/endpoints', { data: { INVENTORY_URL: 'http://inventory:9090' } }),
      deploy({ container: { envFrom: [{ configMapRef: { name: 'endpoints' } }] } }),
    ],
    wrongFix: [{ target: 'ConfigMap $ns/endpoints', patch: { data: { INVENTORY_URL: 'http://inventory:80' } } }],
  },
  { ...brokenIngress('ingress-backend', { name: 'apis' }, { name: 'web' }), answer: 'api' },
  brokenIngress('ingress-port', { number: 80 }, { number: 443 }),
  brokenIngress('ingress-class', { ingressClassName: 'ngnix' }, { ingressClassName: 'alb' }),
  {
    name: 'policy-blocks-client',
    decidedBy: 'simulation',
    install: apiAndClient,
    inject: [create('NetworkPolicy $ns/api', { spec: allowFrom('frontend') })],
    alert: 'Deployment web',
    wrongFix: [patchSpec('NetworkPolicy $ns/api', allowFrom('api'))],
  },
  {
    name: 'policy-blocks-dns',
    decidedBy: 'simulation',
    install: [stock, calling('http://inventory:8080')],
    inject: [create('NetworkPolicy $ns/api', { spec: allowEgress(8080) })],
    // Without a protocol, this allows DNS over TCP only.
    wrongFix: [patchSpec('NetworkPolicy $ns/api', allowEgress(8080, 53))],
  },
];
