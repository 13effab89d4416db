import type { KubeObject, Pod } from '../../../../../src/contracts/kubernetes/core.ts';
import { app, appLog, namespace } from '../../../../support/builders/network.ts';
import { condition, lease, node } from '../../../../support/builders/nodes.ts';
import {
  ago,
  container,
  deployment,
  event,
  pod,
  replicaSetName,
  running,
  template,
} from '../../../../support/builders/objects.ts';
import { runningWorkload } from '../../../../support/builders/platform.ts';
import { type Fields, type HealthyScenario, repeatedLog, testHealthyScenarios } from './fixtures.ts';

/** Builds an application that restarted four minutes ago after running for `uptime` seconds. */
function restartedApp(
  name: string,
  uptime: number,
  previousLogText: string,
  termination: Fields = {},
): Required<HealthyScenario> {
  const objects = app(name).map((object) => {
    if (object.kind !== 'Pod') return object;
    const last = { exitCode: 1, reason: 'Error', startedAt: ago(uptime + 240), finishedAt: ago(240), ...termination };
    const status = running('app', {
      restartCount: 6,
      lastState: { terminated: last },
      state: { running: { startedAt: ago(238) } },
    });
    return { ...object, status: { ...(object.status as Pod['status']), containerStatuses: [status] } } as KubeObject;
  });
  const currentLog = appLog(name, repeatedLog('reconciled cart'));
  const previousLog = {
    ...appLog(name, previousLogText),
    query: { ...currentLog.query, previous: true },
  } as typeof currentLog;
  return { objects, reads: [currentLog, previousLog] };
}
const antiAffinity = (name: string): Fields => ({
  podAntiAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: [
      { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: name } } },
    ],
  },
});
/** Builds a Deployment with one running replica and one that has been pending for about a day. */
function deploymentWithPendingReplica(name: string, podTemplate: Fields, reason: string): KubeObject[] {
  const conditions = [
    { type: 'Available', status: 'True', lastTransitionTime: ago(80_000) },
    { type: 'Progressing', status: 'False', reason: 'ProgressDeadlineExceeded', lastTransitionTime: ago(79_000) },
  ];
  const pendingPod = pod(`${name}-b`, {
    set: replicaSetName(name, 1),
    phase: 'Pending',
    statuses: [],
    metadata: { creationTimestamp: ago(80_000) },
    conditions: [
      {
        type: 'PodScheduled',
        status: 'False',
        reason: 'Unschedulable',
        message: `0/1 nodes are available: 1 node(s) ${reason}.`,
        lastTransitionTime: ago(80_000),
      },
    ],
  });
  const { nodeName: _, ...spec } = pendingPod.spec as Fields;
  return [
    ...deployment(name, [{ number: 1, template: podTemplate, available: 1, replicas: 2, age: 864_000 }], {
      spec: { replicas: 2 },
      status: { conditions },
    }),
    pod(`${name}-a`, { set: replicaSetName(name, 1), ready: true }),
    { ...pendingPod, spec: { ...spec, ...(podTemplate.spec as Fields) } },
  ];
}

const operator = restartedApp(
  'operator',
  2_000_000,
  'E0303 09:56:10.000000 1 main.go:99] "problem running manager" err="leader election lost"\n',
);
const scaler = restartedApp(
  'scaler',
  2_000_000,
  'failed to renew lease shop/scaler: timed out waiting for the condition\n',
);
const restarted = ['cart', 'web'].map((name) =>
  restartedApp(name, 1500, 'served a request\n', { exitCode: 255, reason: 'Unknown' }),
);
const scheduler = lease('kube-scheduler', 'master-3_5f0c7a', 3);
const newNode = node('node-9', [condition('Ready', 'True', 'KubeletReady', '', 500)], { age: 600 });

testHealthyScenarios({
  'controllers lost leader election during an API server upgrade': {
    objects: [node('node-1'), ...operator.objects, ...scaler.objects],
    reads: [...operator.reads, ...scaler.reads],
  },
  'an application exits once a day': restartedApp('worker', 86_000, 'served for a day, starting anew\n'),
  'a single-node cluster is rebooted several times a day': {
    objects: [node('node-1'), ...restarted.flatMap(({ objects }) => objects)],
    reads: restarted.flatMap(({ reads }) => reads),
  },
  'the cloud provider schedules node maintenance': {
    objects: [
      namespace('shop'),
      ...['node-1', 'node-2', 'node-3', 'node-4'].map((name) =>
        node(name, [
          condition('KernelDeadlock', 'False', 'KernelHasNoDeadlock'),
          condition('VMEventScheduled', name === 'node-2' ? 'True' : 'False', 'VMEventScheduled', 'Freeze scheduled'),
        ]),
      ),
      ...runningWorkload('shop', 'cart'),
    ],
  },
  'the kubelet restarts several times while a node bootstraps': {
    objects: [
      node('node-1'),
      newNode,
      ...['', ' ', '  '].map((padding, index) =>
        event(newNode, 'Starting', `Starting kubelet.${padding}`, {
          type: 'Normal',
          count: 1,
          first: 580 - 20 * index,
          last: 580 - 20 * index,
        }),
      ),
    ],
  },
  'a second replica cannot be scheduled in a single-node cluster': {
    objects: [
      node('node-1'),
      ...deploymentWithPendingReplica(
        'cilium-operator',
        template('cilium-operator', [container()], { affinity: antiAffinity('cilium-operator') }),
        "didn't match pod anti-affinity rules",
      ),
      ...deploymentWithPendingReplica(
        'typha',
        template('typha', [container({ ports: [{ containerPort: 5473, hostPort: 5473, protocol: 'TCP' }] })]),
        "didn't have free ports for the requested pod ports",
      ),
    ],
  },
  'leadership moves between control plane nodes during an upgrade': {
    objects: [
      node('node-1'),
      scheduler,
      ...['master-2', 'master-1', 'master-3'].map((name, index) =>
        event(scheduler, 'LeaderElection', `${name}_5f0c7a became leader`, {
          type: 'Normal',
          count: 1,
          first: 1800 - 600 * index,
          last: 1800 - 600 * index,
        }),
      ),
    ],
  },
});
