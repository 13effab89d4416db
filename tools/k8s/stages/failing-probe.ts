import { event, startedEvent, timesSinceStart } from './pod-events.ts';
import { containerId, imageId, initialStatus, selectFaultyContainers, templatePrelude } from './pod-status.ts';
import { active, every, jqPrelude, matchesJq, newlyScheduled, type Stage, stage, status } from './stage.ts';

/** Keeps a pod unready while its readiness probe port differs from fault.sim/listens-on. */
export const failingProbe: readonly Stage[] = [
  stage(
    'Pod',
    'pod-probe-failing',
    [
      active,
      newlyScheduled,
      matchesJq(`${jqPrelude}$a["fault.sim/listens-on"] as $l | $l != null and ([$cs[] | .ports as $ports | (.readinessProbe.httpGet // .readinessProbe.tcpSocket // empty) | .port
    | if type == "string" then . as $n | ([($ports // [])[] | select(.name == $n) | .containerPort][0] // $n) else . end | tostring != $l] | any)`),
    ],
    [
      status(
        templatePrelude +
          selectFaultyContainers('.readinessProbe') +
          initialStatus(
            'Running',
            `imageID: ${imageId}\ncontainerID: ${containerId(0)}\nstarted: true\nstate: {running: {startedAt: {{ $now | Quote }}}}`,
          ),
      ),
      startedEvent(),
    ],
    { weight: 1 },
  ),
  stage(
    'Pod',
    'pod-probe-failing-event',
    [
      active,
      matchesJq(
        '[.status.containerStatuses[] | .state.running != null and .started and (.ready | not) and .lastState.terminated == null] | any',
      ),
    ],
    [
      status(`conditions: [{type: Ready, lastProbeTime: {{ Now | Quote }}}]`),
      event(
        'Warning',
        'Unhealthy',
        'probe',
        `{{ range .spec.containers }}{{ if and (or (not $c) (eq .name $c)) .readinessProbe }}{{ $n = .name }}
{{ $h := .readinessProbe.httpGet | default .readinessProbe.tcpSocket }}{{ $port := toString $h.port }}{{ range .ports }}{{ if eq (.name | default "") $port }}{{ $port = toString .containerPort }}{{ end }}{{ end }}
{{ $m = printf "Readiness probe failed: dial tcp %s:%s: connect: connection refused" $p.status.podIP $port }}
{{ if .readinessProbe.httpGet }}{{ $m = printf "Readiness probe failed: Get \\"%s://%s:%s%s\\": dial tcp %s:%s: connect: connection refused" ($h.scheme | default "HTTP" | lower) $p.status.podIP $port ($h.path | default "/") $p.status.podIP $port }}{{ end }}{{ end }}{{ end }}`,
        timesSinceStart(10),
      ),
    ],
    every(1000, 10000),
  ),
];
