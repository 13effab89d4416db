import { kubernetesVersion } from '../install.ts';
import { startedEvent } from './pod-events.ts';
import { initialStatus, templatePrelude } from './pod-status.ts';
import {
  absent,
  active,
  after,
  allReady,
  managedByKwok,
  newlyScheduled,
  noneOf,
  oneOf,
  present,
  running,
  type Stage,
  stage,
  status,
} from './stage.ts';

const ready = '.status.conditions[] | select(.type == "Ready") | .status';

/** Marks nodes as ready, with capacity for 250 pods, and sends heartbeats. */
export const nodeLifecycle: readonly Stage[] = [
  stage(
    'Node',
    'node-initialize',
    [managedByKwok, noneOf(ready, 'True')],
    [
      status(`{{ $now := Now }}
conditions:
{{ range NodeConditions }}
- {type: {{ .type }}, status: {{ .status | Quote }}, reason: {{ .reason }}, message: {{ .message | Quote }}, lastHeartbeatTime: {{ $now | Quote }}, lastTransitionTime: {{ $now | Quote }}}
{{ end }}
addresses: [{type: InternalIP, address: {{ NodeIP | Quote }}}, {type: Hostname, address: {{ .metadata.name | Quote }}}]
daemonEndpoints: {kubeletEndpoint: {Port: {{ NodePort }}}}
capacity: {cpu: "32", memory: 128Gi, pods: "250", ephemeral-storage: 200Gi}
allocatable: {cpu: "32", memory: 128Gi, pods: "250", ephemeral-storage: 200Gi}
nodeInfo: {architecture: amd64, bootID: "", containerRuntimeVersion: "kwok://{{ Version }}", kernelVersion: "", kubeProxyVersion: "", kubeletVersion: v${kubernetesVersion}, machineID: "", operatingSystem: linux, osImage: "", systemUUID: ""}`),
    ],
  ),
  stage(
    'Node',
    'node-heartbeat',
    [oneOf(ready, 'True')],
    [
      status(
        '{{ $now := Now }}\nconditions:\n{{ range NodeConditions }}\n- {type: {{ .type }}, lastHeartbeatTime: {{ $now | Quote }}}\n{{ end }}',
      ),
    ],
    { delay: { durationMilliseconds: 280000, jitterDurationMilliseconds: 320000 } },
  ),
];

/** Removes pods that are terminating. */
export const podDeletion: Stage = stage(
  'Pod',
  'pod-delete',
  [present('.metadata.deletionTimestamp'), absent('.metadata.finalizers')],
  [{ delete: true }],
);

/** The normal pod lifecycle: startup, recovery after a node outage, deletion and Job completion. */
export const podLifecycle: readonly Stage[] = [
  stage(
    'Pod',
    'pod-run',
    [active, newlyScheduled],
    [status(templatePrelude + initialStatus('Running', 'state: {}')), startedEvent()],
    {
      weight: 0,
    },
  ),
  // The node controller sets Ready=False on every pod of a node that missed its lease; a kubelet sets it back.
  stage(
    'Pod',
    'pod-ready-again',
    [active, running, allReady, oneOf('.status.conditions[] | select(.type == "Ready") | .status', 'False')],
    [
      status(
        `{{ $now := Now }}\nconditions:\n{{ range list "Ready" "ContainersReady" }}\n- {type: {{ . }}, status: "True", lastTransitionTime: {{ $now | Quote }}}\n{{ end }}`,
      ),
    ],
    after(1000),
  ),
  podDeletion,
  stage(
    'Pod',
    'pod-complete',
    [active, running, oneOf('.metadata.ownerReferences[].kind', 'Job'), allReady],
    [
      status(`${templatePrelude}phase: Succeeded
conditions:
- {type: Ready, status: "False", reason: PodCompleted, lastTransitionTime: {{ $now | Quote }}}
- {type: ContainersReady, status: "False", reason: PodCompleted, lastTransitionTime: {{ $now | Quote }}}
containerStatuses:
{{ range .status.containerStatuses }}
- {name: {{ .name }}, image: {{ .image | Quote }}, imageID: {{ .imageID | Quote }}, containerID: {{ .containerID | Quote }}, ready: false, started: false, restartCount: 0, state: {terminated: {exitCode: 0, reason: Completed, containerID: {{ .containerID | Quote }}, startedAt: {{ .state.running.startedAt | Quote }}, finishedAt: {{ $now | Quote }}}}}
{{ end }}`),
    ],
    after(1000),
  ),
];
