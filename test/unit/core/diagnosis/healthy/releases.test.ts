import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { namespace, object } from '../../../../support/builders/network.ts';
import { node } from '../../../../support/builders/nodes.ts';
import {
  ago,
  container,
  deployment,
  event,
  pod,
  replicaSetName,
  template,
} from '../../../../support/builders/objects.ts';
import { clusterIpService, runningWorkload, zeroReplicaDeployment } from '../../../../support/builders/platform.ts';
import { testHealthyScenarios } from './fixtures.ts';

const shop = [namespace('shop'), node('node-1')];
const ports = [{ port: 80, targetPort: 'http' }];
const hashLabel = 'rollouts-pod-template-hash';
const ingress = (name: string, host: string): KubeObject =>
  object('Ingress', name, {
    metadata: { creationTimestamp: ago(900_000) },
    spec: {
      rules: [
        {
          host,
          http: { paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 80 } } } }] },
        },
      ],
    },
    status: { loadBalancer: { ingress: [{ ip: '10.0.0.9' }] } },
  });
/** Builds a ReplicaSet owned by an Argo Rollout. */
const revision = (hash: string, replicas: number): KubeObject =>
  object('ReplicaSet', `cart-${hash}`, {
    metadata: {
      ownerReferences: [
        { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', name: 'cart', uid: 'r1', controller: true },
      ],
    },
    spec: {
      replicas,
      selector: { matchLabels: { app: 'cart', [hashLabel]: hash } },
      template: { ...template('cart'), metadata: { labels: { app: 'cart', [hashLabel]: hash } } },
    },
    status: { replicas, readyReplicas: replicas, availableReplicas: replicas },
  });
const colorLabels = (color: string) => ({ app: 'cart', color });
const [green] = zeroReplicaDeployment('shop', 'cart-green') as [KubeObject];

testHealthyScenarios({
  'OpenKruise pauses a Deployment at a 20% partition': {
    objects: [
      ...shop,
      ...deployment(
        'cart',
        [
          { number: 1, template: template('cart'), available: 4, replicas: 4, age: 864_000 },
          {
            number: 2,
            template: template('cart', [container({ image: 'registry.example/shop/cart:2.0.0' })]),
            available: 1,
            replicas: 1,
            age: 3000,
          },
        ],
        {
          spec: { replicas: 5, paused: true },
          metadata: {
            annotations: {
              'rollouts.kruise.io/deployment-strategy': '{"rollingStyle":"Partition","partition":"20%"}',
              'rollouts.kruise.io/in-progress': '{"rolloutName":"cart"}',
            },
          },
          status: { updatedReplicas: 1, replicas: 5, availableReplicas: 5, readyReplicas: 5 },
        },
      ),
      ...['a', 'b', 'c', 'd'].map((suffix) =>
        pod(`cart-old-${suffix}`, { set: replicaSetName('cart', 1), ready: true }),
      ),
      pod('cart-new-a', { set: replicaSetName('cart', 2), ready: true }),
    ],
  },
  'an Argo Rollouts preview Service has no pods between releases': {
    objects: [
      ...shop,
      revision('6b8f', 0),
      revision('7d9c', 1),
      pod('cart-7d9c-x2k8p', { set: 'cart-7d9c', ready: true, labels: { [hashLabel]: '7d9c' } }),
      clusterIpService('shop', 'cart-active', { selector: { app: 'cart', [hashLabel]: '7d9c' }, ports }),
      clusterIpService('shop', 'cart-preview', { selector: { app: 'cart', [hashLabel]: '6b8f' }, ports }),
      ingress('cart-active', 'a.example'),
      ingress('cart-preview', 'preview.example'),
    ],
  },
  'the inactive side of a blue-green deployment is scaled down but keeps its Ingress': {
    objects: [
      ...shop,
      ...runningWorkload('shop', 'cart-blue', { labels: colorLabels('blue'), container: container() }),
      ...zeroReplicaDeployment('shop', 'cart-green', {
        spec: { replicas: 0, template: { ...template('cart'), metadata: { labels: colorLabels('green') } } },
      }),
      event(green, 'ScalingReplicaSet', 'Scaled down replica set cart-green-5f9 to 0 from 2', {
        type: 'Normal',
        count: 1,
      }),
      clusterIpService('shop', 'cart', { selector: colorLabels('blue'), ports }),
      clusterIpService('shop', 'cart-green', { selector: colorLabels('green'), ports }),
      ingress('cart', 'a.example'),
      ingress('cart-green', 'green.example'),
    ],
  },
});
