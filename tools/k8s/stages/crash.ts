import { event, fromSpec, fromStatus, serveLog, startedEvent } from './pod-events.ts';
import {
  containerId,
  hasWaitingReason,
  imageId,
  initialStatus,
  selectFaultyContainers,
  templatePrelude,
  updateContainerStatuses,
} from './pod-status.ts';
import {
  active,
  after,
  allReady,
  jqPrelude,
  type Match,
  matchesJq,
  newlyScheduled,
  running,
  type Stage,
  type Step,
  stage,
  status,
  type Timing,
  waiting,
} from './stage.ts';

/** containerd dates a container that never started to 1970. */
const startError = `reason: StartError, exitCode: 128, startedAt: "1970-01-01T00:00:00Z", message: {{ printf "failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: exec: %q: stat %s: no such file or directory: unknown" (first .command) (first .command) | Quote }}`;
const exited = (reason: string, exitCode: number): string =>
  `reason: ${reason}, exitCode: ${exitCode}, startedAt: {{ $now | Quote }}`;

/** Returns a jq condition: the program at `path` in a target container is not in fault.sim/programs. */
const lacksProgram = (path: string): string =>
  `${jqPrelude}$a["fault.sim/programs"] as $k | $k != null and ([$cs[]${path}[0] // empty] - ($k | split(",")) | length > 0)`;

const crashStage = (name: string, termination: string, when: string, ...steps: Step[]): Stage =>
  stage(
    'Pod',
    name,
    [active, newlyScheduled, matchesJq(when)],
    [
      status(
        templatePrelude +
          selectFaultyContainers('true') +
          initialStatus(
            'Running',
            `imageID: ${imageId}\ncontainerID: ${containerId(0)}\nstarted: false\nstate: {terminated: {${termination}, containerID: "${containerId(0)}", finishedAt: {{ $now | Quote }}}}`,
          ),
      ),
      ...steps,
      serveLog(name),
    ],
    { weight: 1e6, ...after(300) },
  );

const backOffEvent = event(
  'Warning',
  'BackOff',
  'crash',
  fromStatus(
    '.state.terminated',
    'printf "Back-off restarting failed container %s in pod %s_%s(%s)" .name $p.metadata.name $p.metadata.namespace $p.metadata.uid',
  ),
  '{{ add 1 $r }}',
);

/** A kubelet often leaves a container `terminated` for a whole back-off. Here that is every second one. */
const hasExited = (restarts: 'even' | 'odd'): Match =>
  matchesJq(
    `[.status.containerStatuses[] | (.state.terminated.exitCode // 0) != 0 and .restartCount % 2 == ${restarts === 'odd' ? 1 : 0}] | any`,
  );

/** Backs off ten times faster than a kubelet: 1 s, 2 s, 4 s, up to 30 s. */
const backOff: Timing = {
  delay: {
    durationMilliseconds: 5000,
    durationFrom: {
      jq: {
        expression:
          '[.status.containerStatuses[].restartCount] | max | if . > 4 then "30s" else (pow(2; .) | tostring) + "s" end',
      },
    },
  },
};

const restart = updateContainerStatuses(
  `or .state.terminated (${hasWaitingReason('CrashLoopBackOff')})`,
  `{{ $last := .state.terminated | default (dig "lastState" "terminated" dict .) }}
imageID: {{ .imageID | Quote }}
containerID: ${containerId('(add 1 .restartCount)')}
ready: false
restartCount: {{ add 1 .restartCount }}
lastState: {terminated: {{ toJson $last }}}
{{ if eq $last.reason "StartError" }}
started: false
state: {terminated: {{ toJson (merge (dict "finishedAt" $now) $last) }}}
{{ else }}
started: true
state: {running: {startedAt: {{ $now | Quote }}}}
{{ end }}`,
);

/** Simulates containers that keep failing: see the annotations in ../README.md. */
export const crashStages: readonly Stage[] = [
  crashStage('pod-start-error', startError, lacksProgram('.command')),
  crashStage(
    'pod-post-start-error',
    exited('Error', 137),
    lacksProgram('.lifecycle.postStart.exec.command'),
    startedEvent(),
    event('Warning', 'FailedPostStartHook', 'hook', fromSpec('.lifecycle', '"PostStartHook failed"')),
  ),
  crashStage(
    'pod-oom-killed',
    exited('OOMKilled', 137),
    `def bytes: capture("^(?<n>[0-9.]+)(?<u>[A-Za-z]*)$") | (.n | tonumber) * {"":1,"k":1e3,"M":1e6,"G":1e9,"T":1e12,"Ki":1024,"Mi":1048576,"Gi":1073741824,"Ti":1099511627776}[.u];
    ${jqPrelude}($a["fault.sim/needs-memory"] | bytes) as $need | [$cs[].resources.limits.memory // empty | bytes < $need] | any`,
    startedEvent(),
  ),
  crashStage(
    'pod-exit-1',
    exited('Error', 1),
    `${jqPrelude}$a["fault.sim/needs-env"] as $e | $e != null and ([$cs[] | [(.env // [])[] | select(.name == $e and ((.value // "") != "" or .valueFrom != null))] | length == 0] | any)`,
    startedEvent(),
  ),
  stage(
    'Pod',
    'pod-crash-backoff',
    [active, running, hasExited('even')],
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
      backOffEvent,
    ],
    after(700),
  ),
  stage('Pod', 'pod-crash-restart', [active, running, waiting('CrashLoopBackOff')], [restart], backOff),
  stage('Pod', 'pod-crash-restart-terminated', [active, running, hasExited('odd')], [backOffEvent, restart], backOff),
  // An evicted pod stays, and its controller creates another.
  stage(
    'Pod',
    'pod-evict',
    [
      active,
      running,
      allReady,
      matchesJq(
        `${jqPrelude}$a["fault.sim/fills-disk"] != null and ([$cs[].resources.limits["ephemeral-storage"] // empty] | length > 0)`,
      ),
    ],
    [
      status(`${templatePrelude}phase: Failed
reason: Evicted
{{ $limit := "" }}{{ range .spec.containers }}{{ $limit = dig "resources" "limits" "ephemeral-storage" $limit . }}{{ end }}
message: "Pod ephemeral local storage usage exceeds the total limit of containers {{ $limit }}. "
conditions:
- {type: Ready, status: "False", reason: PodFailed, lastTransitionTime: {{ $now | Quote }}}
- {type: ContainersReady, status: "False", reason: PodFailed, lastTransitionTime: {{ $now | Quote }}}
containerStatuses:
{{ range .status.containerStatuses }}
- {name: {{ .name }}, image: {{ .image | Quote }}, imageID: {{ .imageID | Quote }}, ready: false, started: false, restartCount: 0, state: {terminated: {reason: Error, exitCode: 137, startedAt: {{ .state.running.startedAt | Quote }}, finishedAt: {{ $now | Quote }}}}}
{{ end }}`),
    ],
    after(3000),
  ),
  stage(
    'Pod',
    'pod-crash-again',
    [
      active,
      matchesJq('[.status.containerStatuses[] | .state.running != null and .lastState.terminated != null] | any'),
    ],
    [
      startedEvent('{{ add 1 $r }}'),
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
