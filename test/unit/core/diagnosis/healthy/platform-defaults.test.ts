import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { cluster, namespace, object } from '../../../../support/builders/network.ts';
import { condition, lease, node } from '../../../../support/builders/nodes.ts';
import {
  ago,
  event,
  pod,
  replicaSetName,
  running,
  template,
  terminatedState,
} from '../../../../support/builders/objects.ts';
import {
  clusterIpService,
  completedJobStatus,
  daemonSetWithoutNodes,
  externalMetricHpa,
  job,
  runningWorkload,
  statusCondition,
  webhook,
  zeroReplicaDeployment,
} from '../../../../support/builders/platform.ts';

/** Healthy clusters with the objects that each platform creates. None may produce a finding or an evidence gap. */
const platforms: Record<string, KubeObject[]> = {
  GKE: [
    ...['kube-system', 'gmp-system', 'gke-managed-system'].map(namespace),
    ...runningWorkload('kube-system', 'konnectivity-agent'),
    ...runningWorkload('kube-system', 'fluentbit-gke', {
      kind: 'DaemonSet',
      pod: { tolerations: [{ operator: 'Exists' }] },
    }),
    daemonSetWithoutNodes('kube-system', 'nvidia-gpu-device-plugin', { 'cloud.google.com/gke-accelerator': 'x' }),
    daemonSetWithoutNodes('kube-system', 'kube-proxy', {
      'kubernetes.io/os': 'linux',
      'node.kubernetes.io/kube-proxy-ds-ready': 'true',
    }),
    ...zeroReplicaDeployment('gmp-system', 'rule-evaluator'),
    object(
      'StatefulSet',
      'alertmanager',
      {
        spec: { replicas: 0, selector: { matchLabels: { app: 'alertmanager' } }, template: template('alertmanager') },
        status: { replicas: 0 },
      },
      'gmp-system',
    ),
    clusterIpService('gmp-system', 'alertmanager', {
      selector: { app: 'alertmanager' },
      ports: [{ port: 9093, targetPort: 9093 }],
    }),
    webhook('warden-validating.config.common-webhooks.networking.gke.io', {
      url: 'https://localhost:5443/webhook/warden-validating',
    }),
    node('node-1', [condition('FrequentKubeletRestart', 'False', 'NoFrequentKubeletRestart')], {
      spec: {
        taints: [{ key: 'DeletionCandidateOfClusterAutoscaler', value: '1772500000', effect: 'PreferNoSchedule' }],
      },
    }),
  ],
  EKS: [
    namespace('kube-system'),
    ...runningWorkload('kube-system', 'aws-node', { kind: 'DaemonSet' }),
    clusterIpService('kube-system', 'eks-extension-metrics-api', { ports: [{ port: 443, targetPort: 10443 }] }),
    object('APIService', 'v1.metrics.eks.amazonaws.com', {
      spec: {
        group: 'metrics.eks.amazonaws.com',
        version: 'v1',
        service: { name: 'eks-extension-metrics-api', namespace: 'kube-system', port: 443 },
      },
      status: { conditions: [statusCondition('Available', 'True', 'Passed')] },
    }),
    webhook('vpc-resource-validating-webhook', { url: 'https://127.0.0.1:23443/validate' }),
    ...runningWorkload('kube-system', 'coredns', { node: 'fargate-ip-10-0-1-7.ec2.internal' }),
    node('fargate-ip-10-0-1-7.ec2.internal', [], {
      spec: { taints: [{ key: 'eks.amazonaws.com/compute-type', value: 'fargate', effect: 'NoSchedule' }] },
      labels: { 'eks.amazonaws.com/compute-type': 'fargate' },
    }),
    node('node-1'),
  ],
  'AKS with a virtual node and Windows': [
    namespace('kube-system'),
    ...runningWorkload('kube-system', 'aci-connector-linux'),
    daemonSetWithoutNodes('kube-system', 'csi-azuredisk-node-win', {
      'kubernetes.io/os': 'windows',
      agentpool: 'none',
    }),
    ...runningWorkload('shop', 'burst', {
      node: 'virtual-node-aci-linux',
      pod: { tolerations: [{ key: 'virtual-kubelet.io/provider', operator: 'Exists' }] },
    }),
    {
      ...node('virtual-node-aci-linux', [], {
        spec: { taints: [{ key: 'virtual-kubelet.io/provider', value: 'azure', effect: 'NoSchedule' }] },
        labels: { type: 'virtual-kubelet' },
      }),
      status: {
        capacity: { cpu: '10k', memory: '4Ti', pods: '5k' },
        allocatable: { cpu: '10k', memory: '4Ti', pods: '5k' },
        nodeInfo: { kubeletVersion: 'v1.19.10-vk-azure-aci-1.6.2', operatingSystem: 'Linux' },
        conditions: [condition('Ready', 'True', 'KubeletReady')],
      },
    },
    ...runningWorkload('shop', 'iis', {
      node: 'akswin000000',
      pod: { nodeSelector: { 'kubernetes.io/os': 'windows' } },
    }),
    node('akswin000000', [], { labels: { 'kubernetes.io/os': 'windows' } }),
    node('node-1'),
  ],
  'single-node k3s': [
    namespace('kube-system'),
    ...runningWorkload('kube-system', 'svclb-traefik-c219fb2c', {
      kind: 'DaemonSet',
      container: { ports: [{ containerPort: 80, hostPort: 80, protocol: 'TCP' }] },
    }),
    ...runningWorkload('kube-system', 'traefik', {
      container: { ports: [{ name: 'web', containerPort: 8000, protocol: 'TCP' }] },
    }),
    clusterIpService('kube-system', 'traefik', {
      type: 'LoadBalancer',
      selector: { app: 'traefik' },
      ports: [{ name: 'web', port: 80, targetPort: 'web' }],
    }),
    job('kube-system', 'helm-install-traefik', completedJobStatus),
    // A single server disables leader election, so older leases are never renewed.
    lease('kube-scheduler', 'server_old', 5_000_000),
    lease('kube-controller-manager', 'server_old', 5_000_000),
    lease('k3s', 'server', 10),
    node('node-1', [], { labels: { 'node-role.kubernetes.io/control-plane': 'true' } }),
  ],
  OpenShift: [
    ...['openshift-kube-apiserver', 'openshift-marketplace', 'default'].map(namespace),
    pod('installer-9-master-0', {
      namespace: 'openshift-kube-apiserver',
      phase: 'Succeeded',
      metadata: { ownerReferences: [{ kind: 'ConfigMap', name: 'revision-status-9', uid: 'u9' }] },
      statuses: [running('app', { ready: false, state: terminatedState(0, 'Completed', 5000) })],
    }),
    pod('installer-8-master-0', {
      namespace: 'openshift-kube-apiserver',
      phase: 'Failed',
      metadata: {
        creationTimestamp: ago(90_000),
        ownerReferences: [{ kind: 'ConfigMap', name: 'revision-status-8', uid: 'u8' }],
      },
      statuses: [running('app', { ready: false, state: terminatedState(1, 'Error', 80_000) })],
    }),
    pod('kube-apiserver-guard-master-0', {
      namespace: 'openshift-kube-apiserver',
      ready: true,
      metadata: { ownerReferences: [] },
    }),
    clusterIpService('default', 'openshift', {
      type: 'ExternalName',
      clusterIP: undefined,
      externalName: 'kubernetes.default.svc.cluster.local',
    }),
    clusterIpService('default', 'kubernetes', { ports: [{ name: 'https', port: 443, targetPort: 6443 }] }),
    job('openshift-marketplace', '1f0c8a', completedJobStatus),
    node('node-1', [], { spec: { taints: [{ key: 'node-role.kubernetes.io/master', effect: 'NoSchedule' }] } }),
  ],
  'Istio ambient': [
    namespace('istio-system'),
    ...runningWorkload('istio-system', 'ztunnel', { kind: 'DaemonSet' }),
    ...runningWorkload('istio-system', 'istiod', {
      container: { ports: [8080, 15010, 15017].map((containerPort) => ({ containerPort, protocol: 'TCP' })) },
    }),
    clusterIpService('istio-system', 'istiod', {
      selector: { app: 'istiod' },
      ports: [
        { name: 'https-dns', port: 15012 },
        { name: 'https-webhook', port: 443, targetPort: 15017 },
      ],
    }),
    webhook('istio-validator-istio-system', {
      service: { name: 'istiod', namespace: 'istio-system', path: '/validate' },
    }),
    ...runningWorkload('shop', 'waypoint', {
      labels: { 'gateway.networking.k8s.io/gateway-name': 'waypoint' },
      container: {
        ports: [
          { name: 'metrics', containerPort: 15020, protocol: 'TCP' },
          { name: 'status-port', containerPort: 15021, protocol: 'TCP' },
        ],
      },
    }),
    clusterIpService('shop', 'waypoint', {
      selector: { 'gateway.networking.k8s.io/gateway-name': 'waypoint' },
      ports: [
        { name: 'status-port', port: 15021 },
        { name: 'mesh', port: 15008, appProtocol: 'all' },
      ],
    }),
    object('Gateway', 'waypoint', {
      spec: { gatewayClassName: 'istio-waypoint', listeners: [{ name: 'mesh', port: 15008, protocol: 'HBONE' }] },
      status: {
        conditions: [
          statusCondition('Accepted', 'True', 'Accepted'),
          statusCondition('Programmed', 'True', 'Programmed'),
        ],
      },
    }),
    node('node-1'),
  ],
  'Argo Rollouts': [
    namespace('shop'),
    object('ReplicaSet', 'cart-7d9c', {
      metadata: {
        ownerReferences: [
          { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', name: 'cart', uid: 'r1', controller: true },
        ],
      },
      spec: {
        replicas: 1,
        selector: { matchLabels: { app: 'cart', 'rollouts-pod-template-hash': '7d9c' } },
        template: template('cart'),
      },
      status: { replicas: 1, readyReplicas: 1, availableReplicas: 1 },
    }),
    object('ReplicaSet', 'cart-6b8f', {
      metadata: {
        ownerReferences: [
          { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', name: 'cart', uid: 'r1', controller: true },
        ],
      },
      spec: {
        replicas: 0,
        selector: { matchLabels: { app: 'cart', 'rollouts-pod-template-hash': '6b8f' } },
        template: template('cart'),
      },
      status: { replicas: 0 },
    }),
    pod('cart-7d9c-aaaaa', { set: 'cart-7d9c', ready: true, labels: { 'rollouts-pod-template-hash': '7d9c' } }),
    clusterIpService('shop', 'cart-active', {
      selector: { app: 'cart', 'rollouts-pod-template-hash': '7d9c' },
      ports: [{ port: 80, targetPort: 'http' }],
    }),
    clusterIpService('shop', 'cart-preview', {
      selector: { app: 'cart', 'rollouts-pod-template-hash': '7d9c' },
      ports: [{ port: 80, targetPort: 'http' }],
    }),
    externalMetricHpa(
      'cart',
      { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', name: 'cart' },
      {
        currentReplicas: 1,
        desiredReplicas: 1,
        conditions: [
          statusCondition('AbleToScale', 'True', 'ReadyForNewScale'),
          statusCondition('ScalingActive', 'True', 'ValidMetricFound'),
        ],
      },
    ),
    // A Rollout with a workloadRef keeps the referenced Deployment at zero replicas.
    ...zeroReplicaDeployment('shop', 'web'),
    node('node-1'),
  ],
  'KEDA scaled to zero': [
    namespace('shop'),
    ...zeroReplicaDeployment('shop', 'worker'),
    clusterIpService('shop', 'worker', { selector: { app: 'worker' }, ports: [{ port: 80, targetPort: 'http' }] }),
    externalMetricHpa(
      'keda-hpa-worker',
      { apiVersion: 'apps/v1', kind: 'Deployment', name: 'worker' },
      {
        currentReplicas: 0,
        desiredReplicas: 0,
        conditions: [
          statusCondition('AbleToScale', 'True', 'SucceededGetScale'),
          statusCondition(
            'ScalingActive',
            'False',
            'ScalingDisabled',
            'scaling is disabled since the replica count of the target is zero',
          ),
        ],
      },
      {
        ownerReferences: [
          { apiVersion: 'keda.sh/v1alpha1', kind: 'ScaledObject', name: 'worker', uid: 'k1', controller: true },
        ],
      },
    ),
    ...runningWorkload('shop', 'producer', { container: { env: [{ name: 'WORKER_URL', value: 'http://worker' }] } }),
    node('node-1'),
  ],
  'spot node turnover': [
    namespace('shop'),
    ...runningWorkload('shop', 'cart'),
    pod('cart-gone1', {
      set: replicaSetName('cart', 1),
      phase: 'Failed',
      status: { reason: 'Terminated', message: 'Pod was terminated in response to imminent node shutdown.' },
      statuses: [running('app', { ready: false, state: terminatedState(137, 'Error', 4000) })],
    }),
    pod('cart-gone2', {
      set: replicaSetName('cart', 1),
      phase: 'Failed',
      status: { reason: 'NodeShutdown', message: 'Pod was rejected as the node is shutting down.' },
      statuses: [],
    }),
    node('node-1'),
    node('spot-7', [], { age: 30, spec: { taints: [{ key: 'node.cilium.io/agent-not-ready', effect: 'NoExecute' }] } }),
    node('spot-6', [condition('Ready', 'False', 'KubeletNotReady', 'node is shutting down', 40)], {
      metadata: { deletionTimestamp: ago(20) },
      spec: { unschedulable: true, taints: [{ key: 'karpenter.sh/disrupted', effect: 'NoSchedule' }] },
    }),
    event(node('spot-5'), 'RemovingNode', 'Node spot-5 event: Removing Node spot-5 from Controller', {
      type: 'Normal',
    }),
    event(node('spot-5'), 'NodeNotReady', 'Node spot-5 status is now: NodeNotReady'),
  ],
  Knative: [
    namespace('shop'),
    ...runningWorkload('knative-serving', 'activator'),
    ...zeroReplicaDeployment('shop', 'hello-00001-deployment'),
    clusterIpService('shop', 'hello-00001', { ports: [{ name: 'http', port: 80, targetPort: 8012 }] }),
    clusterIpService('shop', 'hello-00001-private', {
      selector: { 'serving.knative.dev/revisionUID': 'u1' },
      ports: [
        { name: 'http', port: 80, targetPort: 8012 },
        { name: 'queue-port', port: 8012, targetPort: 8012 },
      ],
    }),
    clusterIpService('shop', 'hello', {
      type: 'ExternalName',
      clusterIP: undefined,
      externalName: 'kourier-internal.kourier-system.svc.cluster.local',
      ports: [{ name: 'http2', port: 80 }],
    }),
    clusterIpService('kourier-system', 'kourier-internal', {
      selector: { app: 'gateway' },
      ports: [{ name: 'http2', port: 80, targetPort: 8081 }],
    }),
    ...runningWorkload('kourier-system', 'gateway', {
      container: { ports: [{ containerPort: 8081, protocol: 'TCP' }] },
    }),
    node('node-1'),
  ],
  Velero: [
    namespace('velero'),
    ...runningWorkload('velero', 'velero'),
    ...runningWorkload('velero', 'node-agent', { kind: 'DaemonSet' }),
    job('velero', 'shop-default-kopia-maintain-job-1772500000', completedJobStatus),
    job('velero', 'shop-default-kopia-maintain-job-1772400000', completedJobStatus),
    node('node-1'),
  ],
};

test.for(Object.entries(platforms))('%s is healthy', ([, objects]) => {
  const { findings, evidenceGaps } = diagnose(cluster(objects), {});
  expect(findings.map(({ cause, object, evidence }) => [cause.id, object, evidence[0]?.message])).toEqual([]);
  expect(evidenceGaps).toEqual([]);
});
