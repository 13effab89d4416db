import { type Step, status } from './stage.ts';

// Go template variables: $p is the pod, $a its annotations, $c the target container and $bad the names of the faulty
// containers.
export const templatePrelude = `{{ $p := . }}{{ $now := now | date "2006-01-02T15:04:05.999999999Z07:00" }}{{ $a := .metadata.annotations | default dict }}{{ $c := get $a "fault.sim/container" }}{{ $bad := list }}\n`;

/** Returns a template that adds the containers matching `condition` to $bad. */
export const selectFaultyContainers = (condition: string): string =>
  `{{ range .spec.containers }}{{ if and (or (not $c) (eq .name $c)) ${condition} }}{{ $bad = append $bad .name }}{{ end }}{{ end }}\n`;

/** Returns a template for a container ID that changes on every restart. */
export const containerId = (restarts: number | string): string =>
  `containerd://{{ printf "%s%s%d" $p.metadata.uid .name (int ${restarts}) | sha256sum }}`;

export const imageId = '{{ printf "%s@sha256:%s" .image (.image | sha256sum) | Quote }}';

/** Returns a template condition that matches a container's waiting reason. */
export const hasWaitingReason = (reason: string): string => `eq (dig "state" "waiting" "reason" "" .) "${reason}"`;

// Patch podIP and let the server derive podIPs. That list merges by IP, so running a stage twice would add a second
// address and fail with 422.
/** Returns the status template for a new pod. `faulty` is the YAML status of the containers in $bad. */
export const initialStatus = (phase: string, faulty: string): string => `
phase: ${phase}
startTime: {{ $now | Quote }}
conditions:
- {type: PodReadyToStartContainers, status: "True", lastTransitionTime: {{ $now | Quote }}}
- {type: Initialized, status: "True", lastTransitionTime: {{ $now | Quote }}}
{{ range list "Ready" "ContainersReady" }}
{{ if $bad }}
- {type: {{ . }}, status: "False", reason: ContainersNotReady, message: "containers with unready status: [{{ join " " $bad }}]", lastTransitionTime: {{ $now | Quote }}}
{{ else }}
- {type: {{ . }}, status: "True", lastTransitionTime: {{ $now | Quote }}}
{{ end }}
{{ end }}
{{ range .spec.readinessGates }}
- {type: {{ .conditionType | Quote }}, status: "True", lastTransitionTime: {{ $now | Quote }}}
{{ end }}
{{ if .spec.initContainers }}
initContainerStatuses:
{{ range .spec.initContainers }}
- name: {{ .name | Quote }}
  image: {{ .image | Quote }}
  imageID: ${imageId}
  containerID: ${containerId(0)}
  ready: true
  restartCount: 0
  {{ if eq (.restartPolicy | default "") "Always" }}
  started: true
  state: {running: {startedAt: {{ $now | Quote }}}}
  {{ else }}
  state: {terminated: {exitCode: 0, reason: Completed, containerID: "${containerId(0)}", startedAt: {{ $now | Quote }}, finishedAt: {{ $now | Quote }}}}
  {{ end }}
{{ end }}
{{ end }}
containerStatuses:
{{ range .spec.containers }}
- name: {{ .name | Quote }}
  image: {{ .image | Quote }}
  restartCount: 0
  {{ if has .name $bad }}
  ready: false
${indent(faulty)}
  {{ else }}
  imageID: ${imageId}
  containerID: ${containerId(0)}
  ready: true
  started: true
  state: {running: {startedAt: {{ $now | Quote }}}}
  {{ end }}
{{ end }}
hostIP: {{ NodeIPWith .spec.nodeName | Quote }}
hostIPs: [{ip: {{ NodeIPWith .spec.nodeName | Quote }}}]
{{ $ip := PodIPWith .spec.nodeName (or .spec.hostNetwork false) .metadata.uid .metadata.name .metadata.namespace }}
podIP: {{ $ip | Quote }}
`;

/** Builds a step that replaces the container statuses matching `condition`. */
export const updateContainerStatuses = (condition: string, lines: string): Step =>
  status(`${templatePrelude}containerStatuses:
{{ range .status.containerStatuses }}
{{ if ${condition} }}
- name: {{ .name | Quote }}
  image: {{ .image | Quote }}
${indent(lines)}
{{ else }}
- {{ toJson . }}
{{ end }}
{{ end }}`);

function indent(lines: string): string {
  return lines.replace(/^/gm, '  ');
}
