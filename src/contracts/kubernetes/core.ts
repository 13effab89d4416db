import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';

/**
 * Schemas for the Kubernetes fields that Mendgate reads. Unknown fields are preserved, and every field that an API
 * server or snapshot may omit is optional.
 *
 * @see Kubernetes API reference, v1.36.
 */
const text = z.string();
const stringMap = z.record(text, text);
const number = z.number();
// Shared instances, because building schemas adds to cold start time.
const optionalString = text.optional();
const nullishString = text.nullish();
const optionalNumber = number.optional();
const optionalBoolean = z.boolean().optional();
const nullishStringMap = stringMap.nullish();
const OwnerReference = z.looseObject({
  kind: text,
  name: text,
  uid: optionalString,
  controller: optionalBoolean,
});

/** Standard object metadata (meta/v1 ObjectMeta). */
export const Metadata = z.looseObject({
  name: text,
  namespace: optionalString,
  uid: optionalString,
  resourceVersion: optionalString,
  generation: optionalNumber,
  creationTimestamp: nullishString,
  deletionTimestamp: nullishString,
  labels: nullishStringMap,
  annotations: nullishStringMap,
  ownerReferences: z.array(OwnerReference).nullish(),
});

/** A Kubernetes object of any kind. */
export const KubeObject = z.looseObject({ apiVersion: text, kind: text, metadata: Metadata });
export type KubeObject = z.infer<typeof KubeObject>;

/** The API group of roles and their bindings. Mendgate may only list them. */
export const rbacGroup = 'rbac.authorization.k8s.io';

/** The kinds whose schema Mendgate knows, and their API paths. */
export const kinds = {
  Pod: { group: '', version: 'v1', plural: 'pods', namespaced: true },
  Service: { group: '', version: 'v1', plural: 'services', namespaced: true },
  Event: { group: '', version: 'v1', plural: 'events', namespaced: true },
  Node: { group: '', version: 'v1', plural: 'nodes', namespaced: false },
  Deployment: { group: 'apps', version: 'v1', plural: 'deployments', namespaced: true },
  ReplicaSet: { group: 'apps', version: 'v1', plural: 'replicasets', namespaced: true },
  StatefulSet: { group: 'apps', version: 'v1', plural: 'statefulsets', namespaced: true },
  DaemonSet: { group: 'apps', version: 'v1', plural: 'daemonsets', namespaced: true },
  EndpointSlice: { group: 'discovery.k8s.io', version: 'v1', plural: 'endpointslices', namespaced: true },
  HorizontalPodAutoscaler: {
    group: 'autoscaling',
    version: 'v2',
    plural: 'horizontalpodautoscalers',
    namespaced: true,
  },
  PodMetrics: { group: 'metrics.k8s.io', version: 'v1beta1', plural: 'pods', namespaced: true },
  NodeMetrics: { group: 'metrics.k8s.io', version: 'v1beta1', plural: 'nodes', namespaced: false },
  Namespace: { group: '', version: 'v1', plural: 'namespaces', namespaced: false },
  ServiceAccount: { group: '', version: 'v1', plural: 'serviceaccounts', namespaced: true },
  ConfigMap: { group: '', version: 'v1', plural: 'configmaps', namespaced: true },
  PersistentVolumeClaim: { group: '', version: 'v1', plural: 'persistentvolumeclaims', namespaced: true },
  PersistentVolume: { group: '', version: 'v1', plural: 'persistentvolumes', namespaced: false },
  ResourceQuota: { group: '', version: 'v1', plural: 'resourcequotas', namespaced: true },
  LimitRange: { group: '', version: 'v1', plural: 'limitranges', namespaced: true },
  ControllerRevision: { group: 'apps', version: 'v1', plural: 'controllerrevisions', namespaced: true },
  Job: { group: 'batch', version: 'v1', plural: 'jobs', namespaced: true },
  CronJob: { group: 'batch', version: 'v1', plural: 'cronjobs', namespaced: true },
  PodDisruptionBudget: { group: 'policy', version: 'v1', plural: 'poddisruptionbudgets', namespaced: true },
  Ingress: { group: 'networking.k8s.io', version: 'v1', plural: 'ingresses', namespaced: true },
  IngressClass: { group: 'networking.k8s.io', version: 'v1', plural: 'ingressclasses', namespaced: false },
  NetworkPolicy: { group: 'networking.k8s.io', version: 'v1', plural: 'networkpolicies', namespaced: true },
  StorageClass: { group: 'storage.k8s.io', version: 'v1', plural: 'storageclasses', namespaced: false },
  PriorityClass: { group: 'scheduling.k8s.io', version: 'v1', plural: 'priorityclasses', namespaced: false },
  Lease: { group: 'coordination.k8s.io', version: 'v1', plural: 'leases', namespaced: true },
  APIService: { group: 'apiregistration.k8s.io', version: 'v1', plural: 'apiservices', namespaced: false },
  ValidatingWebhookConfiguration: {
    group: 'admissionregistration.k8s.io',
    version: 'v1',
    plural: 'validatingwebhookconfigurations',
    namespaced: false,
  },
  MutatingWebhookConfiguration: {
    group: 'admissionregistration.k8s.io',
    version: 'v1',
    plural: 'mutatingwebhookconfigurations',
    namespaced: false,
  },
  Gateway: { group: 'gateway.networking.k8s.io', version: 'v1', plural: 'gateways', namespaced: true },
  HTTPRoute: { group: 'gateway.networking.k8s.io', version: 'v1', plural: 'httproutes', namespaced: true },
  Rollout: { group: 'argoproj.io', version: 'v1alpha1', plural: 'rollouts', namespaced: true },
  Role: { group: rbacGroup, version: 'v1', plural: 'roles', namespaced: true },
  RoleBinding: { group: rbacGroup, version: 'v1', plural: 'rolebindings', namespaced: true },
  ClusterRole: { group: rbacGroup, version: 'v1', plural: 'clusterroles', namespaced: false },
  ClusterRoleBinding: { group: rbacGroup, version: 'v1', plural: 'clusterrolebindings', namespaced: false },
} as const;
/** The name of a kind whose schema Mendgate knows. */
export const Kind = z.enum(Object.keys(kinds) as [keyof typeof kinds, ...(keyof typeof kinds)[]]);
export type Kind = z.infer<typeof Kind>;

/** Names an API group. The one without a name is `core`, as in the Kubernetes documentation. */
export const formatGroup = (group: string): string => group || 'core';

/** The inverse of {@link formatGroup}. */
export const parseGroup = (name: string): string => (name === 'core' ? '' : name);

/** A second name for a known kind would get past the checks for that kind. */
const qualifiedKinds = new Set(Object.entries(kinds).map(([kind, { group }]) => `${kind}.${formatGroup(group)}`));
/** The name of any other kind. It includes the API group, as in `Certificate.cert-manager.io` or `Endpoints.core`. */
export const OtherKind = z
  .templateLiteral([
    z.string().regex(/^[a-zA-Z][a-zA-Z\d-]{0,62}$/),
    '.',
    z.string().regex(/^[a-z\d][a-z\d.-]{0,252}$/),
  ])
  .refine((name) => !qualifiedKinds.has(name), 'must be written without its API group');
export type OtherKind = z.infer<typeof OtherKind>;

/** The name of a kind. An object that a cluster returns has this name as its `kind`. */
export const AnyKind = z.union([Kind, OtherKind]);
export type AnyKind = z.infer<typeof AnyKind>;

/**
 * Kinds that controllers create in bulk. Their `managedFields` are not useful and make up a third of a list response.
 */
export const highVolumeKinds: ReadonlySet<AnyKind> = new Set(['Pod', 'ReplicaSet', 'Event', 'EndpointSlice', 'Lease']);

/** Identifies an object. `namespace` is omitted for cluster-scoped kinds. */
export const ObjectRef = z.strictObject({ kind: AnyKind, namespace: optionalString, name: text });
export type ObjectRef = z.infer<typeof ObjectRef>;
nameSchema({ ObjectRef }, 'A reference to a Kubernetes object.');
/** Formats a reference as `kind/namespace/name`, or `kind/name` for a cluster-scoped object. */
export const formatObjectRef = (ref: Omit<ObjectRef, 'kind'> & { kind: string }): string =>
  `${ref.kind.toLowerCase()}/${ref.namespace === undefined ? '' : `${ref.namespace}/`}${ref.name}`;

const IntOrString = z.union([number, text]);
const EnvVar = z.looseObject({ name: text, value: optionalString, valueFrom: z.looseObject({}).optional() });
const Probe = z.looseObject({
  httpGet: z.looseObject({ path: optionalString, port: IntOrString, scheme: optionalString }).optional(),
  tcpSocket: z.looseObject({ port: IntOrString }).optional(),
  grpc: z.looseObject({ port: number }).optional(),
  exec: z.looseObject({}).optional(),
  periodSeconds: optionalNumber,
  failureThreshold: optionalNumber,
});
/** A container or init container in a pod spec. */
export const Container = z.looseObject({
  name: text,
  image: optionalString,
  command: z.array(text).optional(),
  args: z.array(text).optional(),
  env: z.array(EnvVar).optional(),
  ports: z.array(z.looseObject({ name: optionalString, containerPort: number, protocol: optionalString })).optional(),
  resources: z
    .looseObject({ limits: z.record(text, IntOrString).optional(), requests: z.record(text, IntOrString).optional() })
    .optional(),
  readinessProbe: Probe.optional(),
  livenessProbe: Probe.optional(),
  startupProbe: Probe.optional(),
});
export type Container = z.infer<typeof Container>;
const PodSpec = z.looseObject({
  containers: z.array(Container),
  initContainers: z.array(Container).optional(),
  nodeName: optionalString,
});
/** The pod template of a workload. */
export const PodTemplate = z.looseObject({
  metadata: z.looseObject({ labels: nullishStringMap, annotations: nullishStringMap }).optional(),
  spec: PodSpec,
});
export type PodTemplate = z.infer<typeof PodTemplate>;

const Terminated = z.looseObject({
  exitCode: number,
  reason: optionalString,
  message: optionalString,
  startedAt: nullishString,
  finishedAt: nullishString,
});
const ContainerState = z.looseObject({
  waiting: z.looseObject({ reason: optionalString, message: optionalString }).optional(),
  running: z.looseObject({ startedAt: nullishString }).optional(),
  terminated: Terminated.optional(),
});
/** The current and previous state of a container, as reported by the kubelet. */
export const ContainerStatus = z.looseObject({
  name: text,
  ready: z.boolean(),
  restartCount: number,
  image: optionalString,
  imageID: optionalString,
  started: z.boolean().nullish(),
  state: ContainerState.optional(),
  lastState: ContainerState.optional(),
});
export type ContainerStatus = z.infer<typeof ContainerStatus>;
/** An entry of `status.conditions`. */
export const Condition = z.looseObject({
  type: text,
  status: text,
  reason: optionalString,
  message: optionalString,
  lastTransitionTime: nullishString,
  lastUpdateTime: nullishString,
});
/** A core/v1 Pod. */
export const Pod = KubeObject.extend({
  spec: PodSpec,
  status: z
    .looseObject({
      phase: optionalString,
      reason: optionalString,
      message: optionalString,
      podIP: optionalString,
      startTime: nullishString,
      conditions: z.array(Condition).optional(),
      containerStatuses: z.array(ContainerStatus).optional(),
      initContainerStatuses: z.array(ContainerStatus).optional(),
    })
    .optional(),
});
export type Pod = z.infer<typeof Pod>;

const Selector = z.looseObject({ matchLabels: stringMap.optional() });
/** An apps/v1 Deployment. */
export const Deployment = KubeObject.extend({
  spec: z.looseObject({
    replicas: optionalNumber,
    paused: optionalBoolean,
    selector: Selector,
    template: PodTemplate,
  }),
  status: z
    .looseObject({
      observedGeneration: optionalNumber,
      replicas: optionalNumber,
      updatedReplicas: optionalNumber,
      readyReplicas: optionalNumber,
      availableReplicas: optionalNumber,
      conditions: z.array(Condition).optional(),
    })
    .optional(),
});
export type Deployment = z.infer<typeof Deployment>;

/** An apps/v1 ReplicaSet. */
export const ReplicaSet = KubeObject.extend({
  spec: z.looseObject({ replicas: optionalNumber, selector: Selector.optional(), template: PodTemplate }),
  status: z
    .looseObject({
      replicas: optionalNumber,
      readyReplicas: optionalNumber,
      availableReplicas: optionalNumber,
    })
    .optional(),
});
export type ReplicaSet = z.infer<typeof ReplicaSet>;

/** A core/v1 Service. */
export const Service = KubeObject.extend({
  spec: z.looseObject({
    type: optionalString,
    selector: nullishStringMap,
    ports: z
      .array(
        z.looseObject({
          name: optionalString,
          port: number,
          targetPort: IntOrString.optional(),
          protocol: optionalString,
        }),
      )
      .optional(),
  }),
});
export type Service = z.infer<typeof Service>;

/** A discovery.k8s.io/v1 EndpointSlice. */
export const EndpointSlice = KubeObject.extend({
  endpoints: z
    .array(
      z.looseObject({
        conditions: z.looseObject({ ready: z.boolean().nullish() }).optional(),
        targetRef: z.looseObject({ kind: optionalString, name: optionalString }).optional(),
      }),
    )
    .nullish(),
});

/** A core/v1 Event. */
export const KubeEvent = KubeObject.extend({
  involvedObject: z
    .looseObject({
      kind: optionalString,
      name: optionalString,
      namespace: optionalString,
      uid: optionalString,
      fieldPath: optionalString,
    })
    .optional(),
  type: optionalString,
  reason: optionalString,
  message: optionalString,
  count: optionalNumber,
  firstTimestamp: nullishString,
  lastTimestamp: nullishString,
  eventTime: nullishString,
});
export type KubeEvent = z.infer<typeof KubeEvent>;

/** One expression of a selector. The `Gt` and `Lt` operators apply only to nodes. */
export const SelectorRequirement = z.looseObject({
  key: z.string(),
  operator: z.string(),
  values: z.array(z.string()).nullish(),
});
export type SelectorRequirement = z.infer<typeof SelectorRequirement>;

/** Selects objects that match all labels and expressions. */
export const LabelSelector = z.looseObject({
  matchLabels: z.record(z.string(), z.string()).nullish(),
  matchExpressions: z.array(SelectorRequirement).nullish(),
});
export type LabelSelector = z.infer<typeof LabelSelector>;

/** Returns the `apiVersion` of a kind, such as `apps/v1`. */
export const getApiVersion = (kind: Kind): string => formatApiVersion(kinds[kind]);

/** Joins an API group and a version. That of the core group stands alone. */
export const formatApiVersion = ({ group, version }: { group: string; version: string }): string =>
  group === '' ? version : `${group}/${version}`;

/** The label that names the Service of an EndpointSlice. */
export const serviceNameLabel = 'kubernetes.io/service-name';
