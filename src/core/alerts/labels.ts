import type { Alert } from '../../contracts/alerts/alert.ts';
import { normalizeLine } from '../../contracts/common/text.ts';
import { alertLimits, parseSeverity } from './normalize.ts';
import { inferCronJobName, inferDeploymentName, inferWorkloadName } from './workload-names.ts';

/** The severity and location fields of an alert. */
export type AlertContext = Pick<Alert, 'severity' | 'environment' | 'cluster' | 'namespace' | 'workload' | 'service'>;

/**
 * Label names for each field, in order of preference. Prometheus adds `exported_` to a scraped label that conflicts
 * with a target label, so those names come first.
 */
const labelNames = {
  cluster: ['cluster', 'cluster_name', 'k8s_cluster', 'k8s_cluster_name', 'kubernetes_cluster'],
  namespace: [
    'exported_namespace',
    'namespace',
    'kubernetes_namespace',
    'kubernetes_namespace_name',
    'k8s_namespace_name',
    'kube_namespace',
    'namespace_name',
    'destination_workload_namespace',
  ],
  environment: ['environment', 'env', 'deployment_environment', 'stage'],
  severity: ['severity', 'priority', 'alert_severity'],
  workload: [
    'deployment',
    'statefulset',
    'daemonset',
    'cronjob',
    'rollout',
    'k8s_deployment_name',
    'k8s_statefulset_name',
    'k8s_daemonset_name',
    'kube_deployment',
    'workload',
    'workload_name',
    'destination_workload',
  ],
  replicaSet: ['replicaset', 'k8s_replicaset_name'],
  job: ['job_name', 'k8s_job_name'],
  pod: ['exported_pod', 'pod', 'pod_name', 'kubernetes_pod_name', 'k8s_pod_name'],
  node: ['node', 'node_name', 'k8s_node_name'],
  service: ['exported_service', 'service', 'service_name', 'destination_service_name', 'app', 'app_kubernetes_io_name'],
  scrape: ['exported_job', 'job'],
} as const;

// Exporters that report on other resources.
const exporterPattern =
  /(^|[-/])(kube-state-metrics|node-exporter|kubelet|cadvisor|blackbox(-exporter)?|pushgateway|prometheus-operator)$/;
const matchExporter = (name: string | undefined): string | undefined => exporterPattern.exec(name ?? '')?.[2];

/** Extracts the severity and location from alert labels. Fields without a matching label are omitted. */
export function extractAlertContext(labels: Readonly<Record<string, string>>): AlertContext {
  const findLabel = (candidates: readonly string[]): string | undefined => {
    for (const name of candidates) {
      const value = Object.hasOwn(labels, name) ? normalizeLine(labels[name] ?? '', alertLimits.name) : '';
      if (value !== '') return value;
    }
    return undefined;
  };
  const context: AlertContext = {};
  const set = <K extends keyof AlertContext>(name: K, value: AlertContext[K] | undefined) => {
    if (value !== undefined) context[name] = value;
  };
  const workload = findWorkload(findLabel);
  // Ignore the exporter's own pod and namespace when the alert concerns something else, such as a node.
  const exporter = matchExporter(workload);
  const isExporterPod =
    exporter !== undefined && exporter === matchExporter(findLabel(labelNames.scrape) ?? findLabel(labelNames.service));
  set('severity', parseSeverity(findLabel(labelNames.severity) ?? ''));
  set('environment', findLabel(labelNames.environment));
  set('cluster', findLabel(labelNames.cluster));
  set('namespace', findLabel(isExporterPod ? ['exported_namespace'] : labelNames.namespace));
  set('workload', isExporterPod ? undefined : workload);
  set('service', findService(findLabel));
  return context;
}

type LabelLookup = (candidates: readonly string[]) => string | undefined;

function findWorkload(findLabel: LabelLookup): string | undefined {
  const workload = findLabel(labelNames.workload);
  if (workload !== undefined) return workload;
  const replicaSet = findLabel(labelNames.replicaSet);
  if (replicaSet !== undefined) return inferDeploymentName(replicaSet);
  const job = findLabel(labelNames.job);
  if (job !== undefined) return inferCronJobName(job);
  const pod = findLabel(labelNames.pod);
  return pod === undefined ? undefined : inferWorkloadName(pod, findLabel(labelNames.node));
}

function findService(findLabel: LabelLookup): string | undefined {
  const service = findLabel(labelNames.service);
  if (service !== undefined && matchExporter(service) === undefined) return service;
  // A scrape job may be written `namespace/name`.
  const job = findLabel(labelNames.scrape);
  if (job === undefined || matchExporter(job) !== undefined) return undefined;
  return /^[^/]+\/([^/]+)$/.exec(job)?.[1] ?? job;
}
