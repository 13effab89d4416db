import { event, fromStatus, serveLog, startedEvent } from './pod-events.ts';
import {
  containerId,
  hasWaitingReason,
  IMAGE_ID,
  initialStatus,
  selectFaultyContainers,
  TEMPLATE_PRELUDE,
  updateContainerStatuses,
} from './pod-status.ts';
import {
  active,
  after,
  JQ_PRELUDE,
  matchesJq,
  newlyScheduled,
  running,
  type Stage,
  stage,
  status,
  waiting,
} from './stage.ts';

const crashStage = (name: string, reason: string, exitCode: number, when: string): Stage =>
  stage(
    'Pod',
    name,
    [active, newlyScheduled, matchesJq(when)],
    [
      status(
        TEMPLATE_PRELUDE +
          selectFaultyContainers('true') +
          initialStatus(
            'Running',
            `imageID: ${IMAGE_ID}\ncontainerID: ${containerId(0)}\nstarted: false\nstate: {terminated: {reason: ${reason}, exitCode: ${exitCode}, containerID: "${containerId(0)}", startedAt: {{ $now | Quote }}, finishedAt: {{ $now | Quote }}}}`,
          ),
      ),
      startedEvent(),
      serveLog(name),
    ],
    { weight: 1e6, ...after(300) },
  );

/** Simulates CrashLoopBackOff: OOMKilled below fault.sim/needs-memory, or exit code 1 without fault.sim/needs-env. */
export const crashStages: readonly Stage[] = [
  crashStage(
    'pod-oom-killed',
    'OOMKilled',
    137,
    `def bytes: capture("^(?<n>[0-9.]+)(?<u>[A-Za-z]*)$") | (.n | tonumber) * {"":1,"k":1e3,"M":1e6,"G":1e9,"T":1e12,"Ki":1024,"Mi":1048576,"Gi":1073741824,"Ti":1099511627776}[.u];
    ${JQ_PRELUDE}($a["fault.sim/needs-memory"] | bytes) as $need | [$cs[].resources.limits.memory // empty | bytes < $need] | any`,
  ),
  crashStage(
    'pod-exit-1',
    'Error',
    1,
    `${JQ_PRELUDE}$a["fault.sim/needs-env"] as $e | $e != null and ([$cs[] | [(.env // [])[] | select(.name == $e and ((.value // "") != "" or .valueFrom != null))] | length == 0] | any)`,
  ),
  stage(
    'Pod',
    'pod-crash-backoff',
    [active, running, matchesJq('[.status.containerStatuses[].state.terminated // empty | .exitCode != 0] | any')],
    [
      updateContainerStatuses(
        '.state.terminated',
        `imageID: {{ .imageID | Quote }}
containerID: {{ .containerID | Quote }}
ready: false
started: false
restartCount: {{ .restartCount }}
lastState: {terminated: {{ toJson .state.terminated }}}
{{ $s := index (list "10s" "20s" "40s" "1m20s" "2m40s" "5m0s") (min (int .restartCount) 5) }}
state: {waiting: {reason: CrashLoopBackOff, message: {{ printf "back-off %s restarting failed container=%s pod=%s_%s(%s)" $s .name $p.metadata.name $p.metadata.namespace $p.metadata.uid | Quote }}}}`,
      ),
      event(
        'Warning',
        'BackOff',
        'crash',
        fromStatus(
          '.state.terminated',
          'printf "Back-off restarting failed container %s in pod %s_%s(%s)" .name $p.metadata.name $p.metadata.namespace $p.metadata.uid',
        ),
        '{{ add 1 $r }}',
      ),
    ],
    after(700),
  ),
  // Backs off ten times faster than a kubelet: 1 s, 2 s, 4 s, up to 30 s.
  stage(
    'Pod',
    'pod-crash-restart',
    [active, waiting('CrashLoopBackOff')],
    [
      updateContainerStatuses(
        hasWaitingReason('CrashLoopBackOff'),
        `imageID: {{ .imageID | Quote }}
containerID: ${containerId('(add 1 .restartCount)')}
ready: false
started: true
restartCount: {{ add 1 .restartCount }}
lastState: {{ toJson .lastState }}
state: {running: {startedAt: {{ $now | Quote }}}}`,
      ),
      startedEvent('{{ add 2 $r }}'),
    ],
    {
      delay: {
        durationMilliseconds: 5000,
        durationFrom: {
          jq: {
            expression:
              '[.status.containerStatuses[].restartCount] | max | if . > 4 then "30s" else (pow(2; .) | tostring) + "s" end',
          },
        },
      },
    },
  ),
  stage(
    'Pod',
    'pod-crash-again',
    [
      active,
      matchesJq('[.status.containerStatuses[] | .state.running != null and .lastState.terminated != null] | any'),
    ],
    [
      updateContainerStatuses(
        'and .state.running .lastState.terminated',
        `imageID: {{ .imageID | Quote }}
containerID: {{ .containerID | Quote }}
ready: false
started: false
restartCount: {{ .restartCount }}
lastState: {{ toJson .lastState }}
state: {terminated: {reason: {{ .lastState.terminated.reason }}, exitCode: {{ .lastState.terminated.exitCode }}, containerID: {{ .containerID | Quote }}, startedAt: {{ .state.running.startedAt | Quote }}, finishedAt: {{ $now | Quote }}}}`,
      ),
    ],
    after(400),
  ),
];
