import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { object } from '../../../../support/builders/network.ts';
import { ago, crashLoopStatus, terminatedState } from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import {
  coreDnsFixtures,
  type Fixture,
  serviceFixture,
  timestampedLog,
  type UnknownRecord,
  workloadFixtures,
} from './fixtures.ts';

const oomKilled: UnknownRecord = crashLoopStatus('app', 137, 'OOMKilled', 9, {
  lastState: terminatedState(137, 'OOMKilled', 40),
});

/** An autoscaler that has had no metrics for twenty minutes. */
function hpaWithoutMetrics(name: string, reason: string, message: string): KubeObject {
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name };
  const conditions = [
    { type: 'AbleToScale', status: 'True', reason: 'SucceededGetScale', lastTransitionTime: ago(9000) },
    { type: 'ScalingActive', status: 'False', reason, message, lastTransitionTime: ago(1200) },
  ];
  return object('HorizontalPodAutoscaler', `keda-hpa-${name}`, {
    metadata: { creationTimestamp: ago(900_000) },
    spec: { scaleTargetRef, minReplicas: 1, maxReplicas: 10 },
    status: { currentReplicas: 1, desiredReplicas: 1, conditions },
  });
}
const apiService = (api: string, qualifiedName: string): KubeObject => {
  const [namespace, name] = qualifiedName.split('/');
  return object('APIService', api, {
    metadata: { creationTimestamp: ago(900_000) },
    spec: { service: { namespace, name, port: 443 } },
    status: { conditions: [{ type: 'Available', status: 'True', reason: 'Passed', lastTransitionTime: ago(9000) }] },
  });
};
const external = 'v1beta1.external.metrics.k8s.io';
const keda = (logs = '', operator: UnknownRecord = {}): Fixture[] => [
  apiService(external, 'keda/keda-metrics'),
  serviceFixture('keda/keda-metrics', 443),
  ...workloadFixtures('keda/keda-metrics', {
    container: { args: ['--metrics-service-address=keda-operator.keda.svc.cluster.local:9666'] },
  }),
  serviceFixture('keda/keda-operator', 9666),
  ...workloadFixtures('keda/keda-operator', { logs, ...operator }),
];
const queueHpa = hpaWithoutMetrics(
  'worker',
  'FailedGetExternalMetric',
  'unable to get external metric shop/s0-rabbitmq-orders/&LabelSelector{}: unable to fetch metrics from external metrics API: rpc error: code = Unknown desc = error when getting metric values metric:s0-rabbitmq-orders encountered error',
);
const broker = (options: UnknownRecord = {}): Fixture[] => [
  ...workloadFixtures('shop/rabbitmq', { kind: 'StatefulSet', ...options }),
  serviceFixture('shop/rabbitmq', 5672),
];

describeScenarios('autoscaler has no metrics', {
  'the broker used by its target is down': {
    expected: ['StatefulSet/rabbitmq pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...broker({ unhealthy: { 0: oomKilled } }),
      ...workloadFixtures('shop/worker', { env: { BROKER: 'amqp://rabbitmq:5672' } }),
      queueHpa,
    ],
  },
  'a broker that appears only in the KEDA logs is down': {
    expected: ['StatefulSet/rabbitmq pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...broker({ unhealthy: { 0: oomKilled } }),
      ...workloadFixtures('shop/worker'),
      ...keda(
        timestampedLog(
          (time) =>
            `${time}\tERROR\tscale_handler\terror getting metric for trigger\t{"scaledObject.Name": "worker", "trigger": "rabbitMQScaler", "error": "error inspecting rabbitMQ: dial tcp rabbitmq.shop.svc:5672: connect: connection refused"}`,
        ),
      ),
      queueHpa,
    ],
  },
  'the KEDA operator is down': {
    expected: ['Deployment/keda-operator pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...broker(),
      ...workloadFixtures('shop/worker'),
      ...keda('', { unhealthy: { 0: oomKilled } }),
      queueHpa,
    ],
  },
  'Prometheus is down behind its adapter': {
    expected: ['StatefulSet/prometheus pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('watch/prometheus', { kind: 'StatefulSet', unhealthy: { 0: oomKilled } }),
      serviceFixture('watch/prometheus', 9090),
      ...workloadFixtures('watch/adapter', {
        container: { args: ['--prometheus-url=http://prometheus.watch.svc:9090'] },
      }),
      serviceFixture('watch/adapter', 443),
      apiService('v1beta1.custom.metrics.k8s.io', 'watch/adapter'),
      ...workloadFixtures('shop/worker'),
      hpaWithoutMetrics(
        'worker',
        'FailedGetPodsMetric',
        'unable to get metric http_requests: unable to fetch metrics from custom metrics API: the server could not find the metric http_requests for pods',
      ),
    ],
  },
  'all components are healthy but the queue does not exist': {
    expected: ['HorizontalPodAutoscaler/keda-hpa-worker autoscaler.no-metrics'],
    fixtures: [...coreDnsFixtures(), ...broker(), ...workloadFixtures('shop/worker'), ...keda(), queueHpa],
  },
});
