import { templatePrelude } from './pod-status.ts';
import type { Step } from './stage.ts';

/** Returns a template that counts the intervals of `seconds` since the pod started. */
export const timesSinceStart = (seconds: number): string =>
  `{{ if .status.startTime }}{{ div (sub (now | unixEpoch | int64) (toDate "2006-01-02T15:04:05Z07:00" .status.startTime | unixEpoch | int64)) ${seconds} | add 1 }}{{ else }}1{{ end }}`;

/** Returns a template that sets $n (name) and $m (message) from the container that matches `condition`. */
export const fromSpec = (condition: string, message: string): string =>
  `{{ range .spec.containers }}{{ if ${condition} }}{{ $n = .name }}{{ $m = ${message} }}{{ end }}{{ end }}`;

/** Returns a template that sets $n (name), $r (restarts) and $m (message) from the matching container status. */
export const fromStatus = (condition: string, message: string): string =>
  `{{ range .status.containerStatuses }}{{ if ${condition} }}{{ $n = .name }}{{ $r = .restartCount }}{{ $m = ${message} }}{{ end }}{{ end }}`;

// Uses an apply step because KWOK's event step supports neither templates nor a custom source.
/**
 * Builds a step that creates or updates a kubelet event, with one object per pod and `id`.
 *
 * @param set - A template that sets $n (container name) and $m (message).
 * @param count - A template for the event count.
 */
export const event = (type: 'Normal' | 'Warning', reason: string, id: string, set: string, count = '1'): Step => ({
  apply: {
    template: `${templatePrelude}{{ $n := "" }}{{ $m := "" }}{{ $r := 0 }}
${set}
apiVersion: v1
kind: Event
metadata: {name: {{ printf "%s.%s" .metadata.name (printf "%s${id}" .metadata.uid | sha256sum | trunc 16) }}, namespace: {{ .metadata.namespace }}}
involvedObject: {apiVersion: v1, kind: Pod, name: {{ .metadata.name }}, namespace: {{ .metadata.namespace }}, uid: {{ .metadata.uid }}, fieldPath: {{ printf "spec.containers{%s}" $n | Quote }}}
type: ${type}
reason: ${reason}
message: {{ $m | Quote }}
source: {component: kubelet, host: {{ .spec.nodeName }}}
reportingComponent: kubelet
reportingInstance: {{ .spec.nodeName }}
{{ $sec := now | date "2006-01-02T15:04:05Z07:00" }}
firstTimestamp: {{ .status.startTime | default $sec | Quote }}
lastTimestamp: {{ $sec | Quote }}
count: ${count}`,
  },
});

/** Builds a step that emits the Started event. */
export const startedEvent = (count = '1'): Step =>
  event(
    'Normal',
    'Started',
    'started',
    `{{ $n = (index .spec.containers 0).name }}{{ with $c }}{{ $n = . }}{{ end }}{{ range .status.containerStatuses }}{{ if eq .name $n }}{{ $r = .restartCount }}{{ end }}{{ end }}{{ $m = "Container started" }}`,
    count,
  );

/** Builds a step that serves logs/<file>.log as the faulty container's current and previous log. */
export const serveLog = (file: string): Step => ({
  apply: {
    template: `${templatePrelude}apiVersion: kwok.x-k8s.io/v1alpha1
kind: Logs
metadata: {name: {{ .metadata.name }}, namespace: {{ .metadata.namespace }}, ownerReferences: [{apiVersion: v1, kind: Pod, name: {{ .metadata.name }}, uid: {{ .metadata.uid }}}]}
{{ $f := get $a "fault.sim/log" | default "${file}" }}
spec: {logs: [{containers: [{{ with $c }}{{ . }}{{ else }}{{ range .spec.containers }}{{ .name }},{{ end }}{{ end }}], logsFile: logs/{{ $f }}.log, previousLogsFile: logs/{{ $f }}.log}, {logsFile: logs/ok.log, previousLogsFile: logs/ok.log}]}`,
  },
});
