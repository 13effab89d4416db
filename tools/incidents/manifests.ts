import type { Manifest } from './scenario.ts';

/** How an application labels its objects. */
export interface LabelConvention {
  /** Returns the labels for all objects of a component. */
  labels: (component: string) => Record<string, string>;
  /** Returns the labels used in selectors. */
  selector: (component: string) => Record<string, string>;
}
type Fields = Record<string, unknown>;
/** Describes a workload and its Service. */
export interface ComponentOptions {
  kind?: 'Deployment' | 'StatefulSet' | 'DaemonSet';
  namespace: string;
  name: string;
  image: string;
  /** Port of the main container, or 0 for none. Defaults to 8080. */
  port?: number;
  portName?: string;
  replicas?: number;
  env?: Record<string, string | Fields>;
  memory?: string;
  cpu?: string;
  /** HTTP path of the readiness probe, or `tcp` for a TCP probe. */
  readiness?: string | 'tcp';
  container?: Fields;
  sidecars?: readonly Fields[];
  /** Pod spec overrides. */
  pod?: Fields;
  annotations?: Record<string, string>;
  /** Workload spec overrides. */
  spec?: Fields;
  /** The Service port, or false to omit the Service. */
  service?: false | number;
  /** The volume claim template of a StatefulSet. */
  disk?: { name: string; path: string; size: string; class: string };
}

/** Returns a function that builds a workload and its Service with the given label convention. */
export const createComponentBuilder =
  (convention: LabelConvention) =>
  (options: ComponentOptions): Manifest[] => {
    const { kind = 'Deployment', namespace, name, port = 8080, portName = 'http', disk } = options;
    const metadata = { name, namespace, labels: convention.labels(name) };
    const container = {
      name,
      image: options.image,
      ...(port > 0 && { ports: [{ name: portName, containerPort: port }] }),
      env: Object.entries(options.env ?? {}).map(([key, value]) =>
        typeof value === 'string' ? { name: key, value } : { name: key, valueFrom: value },
      ),
      resources: {
        requests: { cpu: options.cpu ?? '50m', memory: options.memory ?? '128Mi' },
        limits: { memory: options.memory ?? '128Mi' },
      },
      ...(port > 0 && { readinessProbe: probe(options.readiness ?? '/healthz', portName) }),
      ...(disk && { volumeMounts: [{ name: disk.name, mountPath: disk.path }] }),
      ...options.container,
    };
    const workload: Manifest = {
      apiVersion: 'apps/v1',
      kind,
      metadata,
      spec: {
        ...(kind !== 'DaemonSet' && { replicas: options.replicas ?? 1 }),
        ...(kind === 'StatefulSet' && { serviceName: name }),
        selector: { matchLabels: convention.selector(name) },
        template: {
          metadata: {
            labels: convention.labels(name),
            ...(options.annotations && { annotations: options.annotations }),
          },
          spec: { containers: [container, ...(options.sidecars ?? [])], ...options.pod },
        },
        ...(disk && {
          volumeClaimTemplates: [
            {
              metadata: { name: disk.name },
              spec: {
                accessModes: ['ReadWriteOnce'],
                storageClassName: disk.class,
                resources: { requests: { storage: disk.size } },
              },
            },
          ],
        }),
        ...options.spec,
      },
    };
    if (options.service === false || port === 0) return [workload];
    const ports = [
      { name: portName, port: options.service ?? (portName === 'http' ? 80 : port), targetPort: portName },
    ];
    const spec = { selector: convention.selector(name), ports, ...(kind === 'StatefulSet' && { clusterIP: 'None' }) };
    return [{ apiVersion: 'v1', kind: 'Service', metadata, spec }, workload];
  };

const probe = (ready: string, port: string): Fields =>
  ready === 'tcp'
    ? { tcpSocket: { port }, periodSeconds: 10 }
    : { httpGet: { path: ready, port }, periodSeconds: 10, failureThreshold: 3 };

const apiVersions: Record<string, string> = {
  Namespace: 'v1',
  ConfigMap: 'v1',
  Service: 'v1',
  ServiceAccount: 'v1',
  ResourceQuota: 'v1',
  LimitRange: 'v1',
  PersistentVolume: 'v1',
  PersistentVolumeClaim: 'v1',
  Ingress: 'networking.k8s.io/v1',
  IngressClass: 'networking.k8s.io/v1',
  NetworkPolicy: 'networking.k8s.io/v1',
  StorageClass: 'storage.k8s.io/v1',
  PriorityClass: 'scheduling.k8s.io/v1',
  PodDisruptionBudget: 'policy/v1',
  HorizontalPodAutoscaler: 'autoscaling/v2',
  Deployment: 'apps/v1',
  Job: 'batch/v1',
  CronJob: 'batch/v1',
  ValidatingWebhookConfiguration: 'admissionregistration.k8s.io/v1',
};

/** Builds a manifest from an object reference, for example `buildManifest('ConfigMap books/cart', { data })`. */
export function buildManifest(ref: string, fields: Fields = {}, metadata: Fields = {}): Manifest {
  const [kind = '', qualifiedName = ''] = ref.split(' ');
  const apiVersion = apiVersions[kind];
  if (apiVersion === undefined)
    throw new Error(`Unknown API version for ${kind}. Add it to tools/incidents/manifests.ts.`);
  const [name = '', namespace] = qualifiedName.split('/').reverse();
  return { apiVersion, kind, metadata: { name, ...(namespace && { namespace }), ...metadata }, ...fields };
}
