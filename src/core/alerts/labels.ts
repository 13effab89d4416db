import type { Alert } from '../../contracts/alerts/alert.ts';
import type { Resource } from '../../contracts/common/resource.ts';
import { normalizeLine } from '../../text/text.ts';
import { cloudAccountLabels, findAwsResource, readAwsLocation } from './aws-resources.ts';
import { alertLimits, omitUndefined, parseSeverity } from './normalize.ts';
import { inferCronJobName, inferDeploymentName, inferWorkloadName } from './workload-names.ts';

/** The severity and location fields of an alert. */
export type AlertContext = Pick<
  Alert,
  'severity' | 'environment' | 'cluster' | 'spansClusters' | 'namespace' | 'workload' | 'service' | 'resource' | 'host'
>;

/**
 * Label names for each field, in order of preference. Prometheus adds `exported_` to a scraped label that conflicts
 * with a target label, so those names come first.
 */
const labelNames = {
  cluster: [
    'eks_cluster_arn',
    'aws_eks_cluster_arn',
    'k8s_cluster',
    'k8s_cluster_name',
    'kubernetes_cluster',
    'kubernetes_cluster_name',
    'kube_cluster_name',
    'eks_cluster',
    'eks_cluster_name',
    'aws_eks_cluster_name',
    'cluster',
    'cluster_name',
  ],
  namespace: [
    'exported_namespace',
    'namespace',
    'kubernetes_namespace',
    'kubernetes_namespace_name',
    'k8s_namespace_name',
    'k8s_namespace',
    'kube_namespace',
    'namespace_name',
    'destination_workload_namespace',
  ],
  environment: ['environment', 'env', 'deployment_environment', 'deployment_environment_name', 'stage'],
  severity: ['severity', 'priority', 'alert_severity'],
  workload: [
    'workload',
    'workload_name',
    'k8s_workload',
    'k8s_workload_name',
    'destination_workload',
    'top_level_controller_name',
  ],
  replicaSet: ['replicaset', 'k8s_replicaset_name', 'kube_replica_set'],
  job: ['job_name', 'k8s_job_name', 'kube_job'],
  pod: ['exported_pod', 'pod', 'pod_name', 'kubernetes_pod_name', 'k8s_pod_name', 'k8s_pod'],
  container: ['exported_container', 'container', 'kube_container_name', 'k8s_container_name', 'container_name'],
  node: ['exported_node', 'node', 'node_name', 'k8s_node_name', 'kube_node', 'kubernetes_node'],
  host: ['host', 'hostname', 'computer'],
  service: [
    'exported_service',
    'service',
    'service_name',
    'destination_service_name',
    'kube_service',
    'app',
    'app_name',
    'app_kubernetes_io_name',
  ],
  scrape: ['exported_job', 'job'],
} as const;

// A label names an object if it is the kind, in the spelling of kube-state-metrics, Datadog, OpenTelemetry or New Relic.
const withLabelNames = (kind: string) => ({ kind, names: [kind, `kube_${kind}`, `k8s_${kind}_name`, `${kind}_name`] });
const workloadKinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob', 'Rollout'].map(withLabelNames);
const objectKinds = [
  ...[
    'HorizontalPodAutoscaler',
    'PersistentVolumeClaim',
    'ResourceQuota',
    'PodDisruptionBudget',
    'Ingress',
    'PersistentVolume',
  ].map(withLabelNames),
  { ...withLabelNames('hpa'), kind: 'HorizontalPodAutoscaler' },
];
const kindsWithoutNamespace = new Set(['Node', 'PersistentVolume', 'Host']);

// Exporters that report on other resources.
const exporterPattern =
  /(^|[-/])(kube-state-metrics|node-exporter|kubelet|cadvisor|blackbox(-exporter)?|pushgateway|prometheus-operator)$/;
const matchExporter = (name: string | undefined): string | undefined => exporterPattern.exec(name ?? '')?.[2];

/** Returns the value of the first of the given labels that is present. */
export type LabelLookup = (names: readonly string[]) => string | undefined;

/**
 * Removes case and punctuation, so that `k8s.podName` equals `k8s_pod_name`. It also removes the scope that CloudWatch's
 * PromQL puts before an OpenTelemetry attribute, as in `@resource.k8s.pod.name`.
 */
export const foldName = (name: string): string =>
  name.toLowerCase().replace(/^@(?:resource|datapoint)\.|[^a-z0-9]/g, '');

// Only names from this codebase are looked up, so the cache is small.
const foldedNames = new Map<string, string>();

function createLabelLookup(labels: Readonly<Record<string, string>>): LabelLookup {
  const values = new Map<string, string>();
  for (const name of Object.keys(labels).sort()) {
    const value = normalizeLine(labels[name] ?? '', alertLimits.name);
    // Datadog reports a missing group tag as N/A.
    if (value !== '' && !/^(n\/a|<none>)$/i.test(value)) values.set(foldName(name), value);
  }
  return (names) => {
    for (const name of names) {
      if (!foldedNames.has(name)) foldedNames.set(name, foldName(name));
      const value = values.get(foldedNames.get(name) ?? name);
      if (value !== undefined) return value;
    }
    return undefined;
  };
}

/** Reads the name of a pod from labels. It may be that of the exporter. */
export const findPodName = (labels: Readonly<Record<string, string>>): string | undefined =>
  createLabelLookup(labels)(labelNames.pod);

/** An AWS account and Region. Either can be unknown. */
export type AwsLocation = Pick<Resource, 'account' | 'region'>;

/** Reads the AWS account and Region from labels. A value of another form, such as `region=emea`, is ignored. */
export function findAwsLocation(labels: Readonly<Record<string, string>>): AwsLocation {
  return readAwsLocation(createLabelLookup(labels));
}

/**
 * Reads the AWS account from labels. A plain `account` can be that of a customer, so it counts only beside a
 * Region, and not for a workload.
 */
export function findAwsAccount(labels: Readonly<Record<string, string>>): string | undefined {
  const find = createLabelLookup(labels);
  const { account, region } = readAwsLocation(find);
  return find(cloudAccountLabels) === account || (region && !find(labelNames.namespace)) ? account : undefined;
}

/** Extracts the severity, location and resource from alert labels. Fields without a matching label are omitted. */
export function extractAlertContext(labels: Readonly<Record<string, string>>): AlertContext {
  const find = createLabelLookup(labels);
  const common = {
    severity: labelNames.severity.map((name) => parseSeverity(find([name]) ?? '')).find(Boolean),
    environment: find(labelNames.environment),
    cluster: find(labelNames.cluster),
    service: findService(find),
  };
  const awsResource = findAwsResource(find);
  // The pods of a consumer can be named by an alert on all queues.
  if (awsResource && (awsResource.name !== '*' || !find(labelNames.namespace)))
    return omitUndefined<AlertContext>({ ...common, resource: awsResource });

  // Prometheus adds the pod and namespace of the exporter to series that have none of their own.
  const pod = findPodOwner(find);
  const exporter = matchExporter(find(labelNames.scrape) ?? find(labelNames.service));
  const isExporterPod = exporter !== undefined && exporter === matchExporter(pod?.name);
  const controller = findController(find);
  const object = findObject(find, objectKinds);
  const workload = controller ?? (isExporterPod || object?.kind === 'Ingress' ? undefined : pod);
  const probed = (controller ?? object ?? workload) ? undefined : findProbedResource(find, common.service);
  if (probed) {
    const service = probed.kind === 'Host' ? undefined : probed.name;
    return omitUndefined<AlertContext>({ ...common, service, namespace: probed.namespace, resource: probed });
  }
  const subject =
    controller ?? object ?? workload ?? findMachineOrApplication(find, common.service, exporter) ?? findMembers(find);
  const isExporterNamespace =
    subject && kindsWithoutNamespace.has(subject.kind)
      ? exporter !== undefined
      : isExporterPod && !controller && !object;
  const namespace = find(isExporterNamespace ? ['exported_namespace'] : labelNames.namespace);
  const container = find(labelNames.container);
  const resource =
    subject &&
    omitUndefined<Resource>({
      ...subject,
      namespace: kindsWithoutNamespace.has(subject.kind) ? undefined : namespace,
      container:
        subject === workload && pod && !isExporterPod && !isExporterContainer(container) ? container : undefined,
    });
  const host = resource?.kind === 'Application' ? find(labelNames.host) : undefined;
  return omitUndefined<AlertContext>({ ...common, namespace, workload: workload?.name, resource, host });
}

/**
 * An alert on a sum over a cluster is about any of its nodes or workloads. A `cluster` label alone does not show that,
 * because it is on every alert, so the metric must be from Datadog's Kubernetes checks or from Container Insights.
 */
function findMembers(find: LabelLookup): Resource | undefined {
  const isKubernetesMetric = /^(kubernetes(_state)?\.|ContainerInsights$)/.test(
    find(['metricNamespace', 'metric']) ?? '',
  );
  if (!isKubernetesMetric || find(labelNames.namespace)) return undefined;
  return { kind: /(^|[._])node[._]/.test(find(['metric']) ?? '') ? 'Node' : 'Workload', name: '*' };
}

const isExporterContainer = (name = ''): boolean =>
  matchExporter(name) !== undefined || name.startsWith('kube-rbac-proxy');
const toResource = (kind: string, name: string | undefined): Resource | undefined =>
  name ? { kind, name } : undefined;

function findObject(find: LabelLookup, kinds: typeof objectKinds): Resource | undefined {
  return kinds.map(({ kind, names }) => toResource(kind, find(names))).find(Boolean);
}

function findController(find: LabelLookup): Resource | undefined {
  return (
    findObject(find, workloadKinds) ??
    toResource('Workload', find(labelNames.workload)) ??
    toResource('Workload', inferDeploymentName(find(labelNames.replicaSet) ?? '')) ??
    toResource('Workload', inferCronJobName(find(labelNames.job) ?? ''))
  );
}

function findPodOwner(find: LabelLookup): Resource | undefined {
  return toResource('Workload', inferWorkloadName(find(labelNames.pod) ?? '', find(labelNames.node)));
}

/** The blackbox exporter has the probed URL in `instance`. Its other labels describe the exporter or its scrape job. */
function findProbedResource(find: LabelLookup, service: string | undefined): Resource | undefined {
  if (service !== undefined && !/blackbox|^probe\b/.test(service)) return undefined;
  const url = URL.parse(find(['instance']) ?? '');
  if (url === null || !/^https?:$/.test(url.protocol)) return undefined;
  const [name = '', namespace, zone] = url.hostname.split('.');
  if (zone === 'svc') return { kind: 'Application', namespace, name };
  // Unless it is that of the exporter or the Probe, the alert's namespace says more than a host that may have no Ingress.
  const given = find(labelNames.namespace);
  const isOwn = given === undefined || find(labelNames.pod) !== undefined || service?.startsWith(`probe/${given}/`);
  return namespace !== undefined && isOwn ? { kind: 'Host', name: url.hostname } : undefined;
}

function findMachineOrApplication(
  find: LabelLookup,
  service: string | undefined,
  exporter: string | undefined,
): Resource | undefined {
  // The owner cannot be inferred from a truncated pod name, but the alert is still not about the pod's node.
  if (!findPodOwner(find) && find(labelNames.pod)) return toResource('Pod', find(labelNames.pod));
  const isMachineJob = exporter === 'node-exporter' || /^node(_exporter)?$/.test(service ?? '');
  const node = toResource('Node', find(labelNames.node));
  const host = toResource('Host', find(labelNames.host));
  const instance = toResource('Host', find(['instance'])?.replace(/:\d+$/, ''));
  if (isMachineJob) return node ?? host ?? instance;
  // In a namespace or for an exporter, the instance is the address of a pod. A plain word can name anything.
  const isAddress = /^[\w.-]{1,253}[.:]\w{1,63}$/.test(find(['instance']) ?? '');
  const isMachine = exporter === undefined && !find(labelNames.namespace) && isAddress;
  return node ?? toResource('Application', service) ?? host ?? (isMachine ? instance : undefined);
}

function findService(find: LabelLookup): string | undefined {
  const service = find(labelNames.service);
  if (service !== undefined && matchExporter(service) === undefined) return service;
  // A scrape job may be written `namespace/name`.
  const job = find(labelNames.scrape);
  if (job === undefined || matchExporter(job) !== undefined) return undefined;
  return /^[^/]+\/([^/]+)$/.exec(job)?.[1] ?? job;
}
