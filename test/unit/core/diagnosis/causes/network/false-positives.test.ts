import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { app, cluster, configMap, object } from '../../../../../support/builders/network.ts';
import { ago, service } from '../../../../../support/builders/objects.ts';

/** These tests cover configurations that are common in healthy clusters but resemble network problems. */
const withPorts = (ports: (number | [string, number])[], probe: number) => ({
  ports: ports.map((port) =>
    typeof port === 'number' ? { containerPort: port } : { name: port[0], containerPort: port[1] },
  ),
  readinessProbe: { httpGet: { path: '/ready', port: probe } },
});
const serviceWithPorts = (name: string, ports: (number | [number, number])[]) =>
  service(name, name, {
    ports: ports.map((candidate) =>
      typeof candidate === 'number'
        ? { port: candidate, targetPort: candidate }
        : { port: candidate[0], targetPort: candidate[1] },
    ),
  });

const healthy: Record<string, KubeObject[]> = {
  'a control plane that serves more ports than it declares': [
    ...app('mesh', { container: withPorts([8080, 15010, 15017], 8080) }),
    serviceWithPorts('mesh', [15010, 15012, [443, 15017], 15014]),
    ...app('gateway', { env: { CA_ADDR: 'mesh.shop.svc:15012' } }),
  ],
  'a webhook that declares only its probe port': [
    ...app('webhook', { container: withPorts([['healthcheck', 6080]], 6080) }),
    serviceWithPorts('webhook', [[443, 10250]]),
  ],
  'a broker that lists its own listeners': [
    ...app('queue', {
      container: withPorts([9092, 9093], 9092),
      env: { LISTENERS: 'PLAIN://queue:9092,CONTROLLER://queue:9093', VOTERS: '1@queue:9093' },
    }),
    serviceWithPorts('queue', [9092]),
  ],
  'workloads with optional dependencies that are not installed': ['web', 'api'].flatMap((name) =>
    app(name, { env: { COLLECTOR: 'http://otel-collector:4317', ASSISTANT_ADDR: 'assistant:80' } }),
  ),
  'a Service for the pods of a managed control plane': [
    service('scheduler', 'x', {
      selector: { component: 'kube-scheduler' },
      clusterIP: 'None',
      ports: [{ port: 10259 }],
    }),
  ],
  'scrape targets outside of the cluster': [
    configMap('monitor', {
      'm.yml': 'scrape_configs:\n  - job_name: old\n    static_configs:\n      - targets: ["old-box:9100"]\n',
    }),
    ...app('monitor', { container: { envFrom: [{ configMapRef: { name: 'monitor' } }] } }),
  ],
  'an old deny-all policy in a namespace without traffic': [
    ...app('web'),
    object('NetworkPolicy', 'deny', {
      metadata: { creationTimestamp: ago(86400 * 90) },
      spec: { podSelector: {}, policyTypes: ['Ingress'] },
    }),
  ],
};

test.each(Object.entries(healthy))('healthy: %s', (_, objects) => {
  const diagnosis = diagnose(cluster(objects), {});
  expect(diagnosis.findings.map(({ cause, object: { name } }) => `${cause.id} ${name}`)).toEqual([]);
});

test('reports one finding for a missing Service that both a workload and a route use', () => {
  const route = object('Ingress', 'shop', {
    spec: { defaultBackend: { service: { name: 'cart', port: { number: 80 } } } },
  });
  const diagnosis = diagnose(cluster([...app('cart'), ...app('web', { env: { CART_HOST: 'cart' } }), route]), {});
  expect(
    diagnosis.findings.map(({ cause, affected }) => [cause.id, affected.map((workload) => workload.name)]),
  ).toEqual([['service.missing', ['shop']]]);
});
