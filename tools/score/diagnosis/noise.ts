import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import type { Recording } from './replay.ts';

const namespace = 'abandoned';
const daySeconds = 86_400;
const harmlessLog = [
  'WARN config key "timeout" is deprecated',
  'ERROR failed to send usage statistics, continuing without them',
  'INFO GET /favicon.ico 404',
  '',
].join('\n');

/** Adds what accumulates in a long-lived cluster: unused objects, failures that have ended and harmless log errors. */
export function addNoise(recording: Recording): Recording {
  const { base, evidence } = recording;
  const ago = (seconds: number) => new Date(Date.parse(evidence.at) - seconds * 1000).toISOString();
  const objects = [...base.objects, ...createLeftovers(ago)];
  return { ...recording, base: { ...base, objects, defaultLog: harmlessLog + base.defaultLog } };
}

function createLeftovers(ago: (seconds: number) => string): KubeObject[] {
  const longAgo = ago(200 * daySeconds);
  const create = (apiVersion: string, kind: string, name: string, fields: object): KubeObject => ({
    apiVersion,
    kind,
    metadata: { namespace, name, uid: `${kind}-${name}`, creationTimestamp: longAgo, labels: { app: name } },
    ...fields,
  });
  const spec = { containers: [{ name: 'main', image: 'tools:1', ports: [{ name: 'http', containerPort: 80 }] }] };
  const template = { metadata: { labels: { app: 'preview' } }, spec };
  const restarted = {
    name: 'main',
    ready: true,
    restartCount: 31,
    state: { running: { startedAt: ago(3000) } },
    lastState: { terminated: { exitCode: 137, reason: 'Error', startedAt: ago(daySeconds), finishedAt: ago(3001) } },
  };
  return [
    create('apps/v1', 'Deployment', 'preview', {
      spec: { replicas: 0, selector: { matchLabels: { app: 'preview' } }, template },
    }),
    create('v1', 'Service', 'preview', { spec: { selector: { app: 'preview' }, ports: [{ port: 80 }] } }),
    create('v1', 'Service', 'retired', { spec: { selector: { app: 'retired' }, ports: [{ port: 80 }] } }),
    create('batch/v1', 'Job', 'import', {
      spec: { template: { spec } },
      status: { failed: 1, conditions: [{ type: 'Failed', status: 'True', lastTransitionTime: longAgo }] },
    }),
    create('v1', 'Pod', 'evicted', {
      spec,
      status: {
        phase: 'Failed',
        reason: 'Evicted',
        message: 'The node was low on resource: memory.',
        startTime: longAgo,
        conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: longAgo }],
      },
    }),
    create('v1', 'Pod', 'toolbox', {
      spec,
      status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }], containerStatuses: [restarted] },
    }),
    ...Object.entries({
      Unhealthy: 'Readiness probe failed: dial tcp 10.9.9.9:80: connect: connection refused',
      FailedScheduling: '0/3 nodes are available: 3 Insufficient cpu.',
      FailedMount: 'MountVolume.SetUp failed for volume "config" : failed to sync configmap cache',
    }).map(([reason, message]) =>
      create('v1', 'Event', `toolbox.${reason.toLowerCase()}`, {
        type: 'Warning',
        reason,
        message,
        count: 12,
        lastTimestamp: ago(2990),
        involvedObject: { kind: 'Pod', namespace, name: 'toolbox' },
      }),
    ),
  ];
}
