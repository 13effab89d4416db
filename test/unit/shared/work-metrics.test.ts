import { expect, test } from 'vitest';
import { analyzeExpression } from '../../../src/adapters/evidence/prometheus/promql.ts';
import { measuresWork } from '../../../src/shared/alerts/work-metrics.ts';

test.each([
  [true, 'sum(rate(http_requests_total{code=~"5.."}[5m])) / sum(rate(http_requests_total[5m])) > 0.05'],
  [true, 'histogram_quantile(0.9, rate(http_server_requests_seconds_bucket[5m])) > 1'],
  [true, 'rate(grpc_server_handled_total{grpc_code!="OK"}[1m]) * on (pod) group_left kube_pod_info > 1'],
  [true, 'rate(checkout_errors_total[5m]) / rate(checkout_requests_total[5m]) > 0.1'],
  [true, 'rate({__name__=~"istio_requests_total", container="cpu"}[5m]) > 1'],
  [true, 'pod:slo_errors_per_request:ratio_rate5m > 0.01'],
  [true, 'probe_success == 0'],
  [true, 'sum(kafka_consumergroup_lag) > 1000'],
  [true, 'rabbitmq_queue_messages_ready > 1000'],
  [true, 'aws_sqs_approximate_age_of_oldest_message_maximum > 300'],
  [false, 'sum(kube_pod_container_resource_requests) > 100'],
  [false, 'rate(container_cpu_usage_seconds_total[5m]) / rate(http_requests_total[5m]) > 1'],
  [false, 'increase(kube_pod_container_status_restarts_total[10m]) > 3'],
  [false, 'kube_deployment_status_replicas_available < 2'],
  [false, 'rate(prober_probe_total{result="failed"}[5m]) > 0'],
  [false, 'job:heap_used:ratio > 0.9'],
  [false, 'up{job="http-requests"} == 0'],
  [false, 'nodejs_eventloop_lag_seconds > 1'],
  [false, 'shop_widgets < 3'],
])('a rule measures work: %s for %s', (isWork, expression) => {
  expect(analyzeExpression(expression)?.isWork ?? false).toBe(isWork);
});

test.each([
  [true, 'AWS/Lambda', ['Errors', 'Invocations']],
  [true, 'AWS/ApplicationELB', ['TargetResponseTime']],
  [true, 'AWS/SQS', ['ApproximateNumberOfMessagesVisible']],
  [true, 'AWS/CloudFront', ['5xxErrorRate']],
  [true, 'CloudWatchSynthetics', ['SuccessPercent']],
  [true, undefined, ['aws.lambda.errors']],
  [true, undefined, ['trace.express.request.errors', 'trace.express.request.hits']],
  [false, 'AWS/RDS', ['DiskQueueDepth']],
  [false, 'AWS/SQS', ['NumberOfMessagesSent']],
  [false, 'AWS/ApplicationELB', ['HealthyHostCount']],
  [false, 'AWS/ES', ['ClusterStatus.red']],
  [false, 'ContainerInsights', ['pod_number_of_container_restarts']],
  [false, 'Shop', ['Errors']],
  [false, undefined, ['kubernetes.cpu.requests']],
  [false, undefined, []],
])("a vendor's metrics measure work: %s for %s %j", (isWork, namespace, names) => {
  expect(measuresWork(names.map((name) => ({ namespace, name })))).toBe(isWork);
});
