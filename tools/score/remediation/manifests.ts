import { getApiVersion, Kind } from '../../../src/contracts/kubernetes/core.ts';

/** A Kubernetes object to create. */
export interface Manifest {
  apiVersion: string;
  kind: string;
  metadata: { name: string; namespace?: string; [field: string]: unknown };
  [field: string]: unknown;
}

const portName = 'http';

type Fields = Record<string, unknown>;
/** Describes a workload and its Service. */
export interface ComponentOptions {
  kind?: 'Deployment' | 'StatefulSet' | 'DaemonSet';
  namespace: string;
  name: string;
  image: string;
  /** Port of the main container, or 0 for none. Defaults to 8080. */
  port?: number;
  replicas?: number;
  env?: Record<string, string | Fields>;
  memory?: string;
  cpu?: string;
  /** HTTP path of the readiness probe, or `tcp` for a TCP probe. */
  readiness?: string | 'tcp';
  container?: Fields;
  /** Pod spec overrides. */
  pod?: Fields;
  annotations?: Record<string, string>;
  /** Workload spec overrides. */
  spec?: Fields;
  /** The Service port, or false to omit the Service. */
  service?: false | number;
}

/** Builds a workload and its Service. */
export function buildComponent(options: ComponentOptions): Manifest[] {
  const { kind = 'Deployment', namespace, name, port = 8080 } = options;
  const metadata = { name, namespace, labels: { app: name } };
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
    ...options.container,
  };
  const workload: Manifest = {
    apiVersion: 'apps/v1',
    kind,
    metadata,
    spec: {
      ...(kind !== 'DaemonSet' && { replicas: options.replicas ?? 1 }),
      ...(kind === 'StatefulSet' && { serviceName: name }),
      selector: { matchLabels: { app: name } },
      template: {
        metadata: {
          labels: { app: name },
          ...(options.annotations && { annotations: options.annotations }),
        },
        spec: { containers: [container], ...options.pod },
      },
      ...options.spec,
    },
  };
  if (options.service === false || port === 0) return [workload];
  const ports = [{ name: portName, port: options.service ?? 80, targetPort: portName }];
  const spec = { selector: { app: name }, ports, ...(kind === 'StatefulSet' && { clusterIP: 'None' }) };
  return [{ apiVersion: 'v1', kind: 'Service', metadata, spec }, workload];
}

const probe = (ready: string, port: string): Fields =>
  ready === 'tcp'
    ? { tcpSocket: { port }, periodSeconds: 10 }
    : { httpGet: { path: ready, port }, periodSeconds: 10, failureThreshold: 3 };

/** Builds a manifest from an object reference, for example `buildManifest('ConfigMap books/cart', { data })`. */
export function buildManifest(ref: string, fields: Fields = {}, metadata: Fields = {}): Manifest {
  const [kind = '', qualifiedName = ''] = ref.split(' ');
  const apiVersion = getApiVersion(Kind.parse(kind));
  const [name = '', namespace] = qualifiedName.split('/').reverse();
  return { apiVersion, kind, metadata: { name, ...(namespace && { namespace }), ...metadata }, ...fields };
}
