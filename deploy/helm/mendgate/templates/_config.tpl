{{/* The files of the configuration directory, as the data of a ConfigMap. */}}
{{- define "mendgate.configFiles" }}
{{- range list "host" "port" "clusters" "cluster" "inCluster" "evidence" "prometheus" "provision" }}
  {{- if hasKey $.Values.config . }}
    {{- fail (printf "config.%s is set by the chart. Remove it, and see cluster, ingress and configuration in values.yaml." .) }}
  {{- end }}
{{- end }}
{{- with .Values.cluster.prometheus }}
  {{- fail (printf "Replace cluster.prometheus with cluster.evidence: [{type: prometheus, url: %q}]" .) }}
{{- end }}
{{- /* These were the defaults of every tenant, so moving them unasked could loosen the rules of the other tenants. */}}
{{- if .Values.settings }}
  {{- fail "Move settings into configuration.settings. They then replace the primary tenant's saved versions, and no longer apply to other tenants." }}
{{- end }}
{{- $config := merge (deepCopy .Values.config) (dict "host" "0.0.0.0" "clusters" "clusters.yaml") }}
{{- /* An upgrade that forgets --set-file must not remove all that the file has declared. */}}
{{- if or (not (kindIs "invalid" .Values.configuration)) .Values.users .Values.webhooks .Values.channels }}
  {{- $_ := set $config "provision" "configuration.yaml" }}
{{- end }}
{{- $service := print "mendgate." .Release.Namespace }}
{{- $names := list "mendgate" $service (print $service ".svc") (print $service ".svc." .Values.cluster.domain) }}
{{- $_ := set $config "allowedHost" (concat $names ($config.allowedHost | default list)) }}
{{- with .Values.ingress.host }}
  {{- $_ := set $config "url" ($config.url | default (print "https://" .)) }}
{{- end }}
mendgate.yaml: |
  {{- toYaml $config | nindent 2 }}
clusters.yaml: |
  clusters:
    - id: {{ quote .Values.cluster.name }}
      kind: in-cluster
      {{- with .Values.cluster.context }}
      context: {{ quote . }}
      {{- end }}
      ca: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
      reader: /var/run/secrets/kubernetes.io/serviceaccount/token
      {{- if .Values.cluster.allow }}
      dryRun: /var/run/secrets/mendgate/dry-run/token
      executor: /var/run/secrets/mendgate/executor/token
      {{- end }}
      {{- with .Values.cluster.namespaces }}
      namespaces: {{ toJson . }}
      {{- end }}
      {{- with .Values.cluster.evidence }}
      evidence: {{ toJson . }}
      {{- end }}
    {{- range .Values.extraClusters }}
    - {{ toJson . }}
    {{- end }}
configuration.yaml: {{ include "mendgate.configuration" . | toJson }}
{{- end }}

{{/* The text of the configuration document. Earlier versions of the chart had three of its sections at the top level. */}}
{{- define "mendgate.configuration" }}
{{- $sections := dict }}
{{- range $name, $entries := pick .Values "users" "webhooks" "channels" }}
  {{- if and $entries $.Values.configuration }}
    {{- fail (printf "Move %s into configuration." $name) }}
  {{- end }}
  {{- $_ := set $sections $name $entries }}
{{- end }}
{{- /* An empty file is passed on, so that the server refuses it instead of removing what it had declared. */}}
{{- if typeIs "string" .Values.configuration }}
  {{- .Values.configuration }}
{{- else }}
  {{- .Values.configuration | default $sections | toYaml }}
{{- end }}
{{- end }}

{{/* What the server's container has in common with that of the configuration check. */}}
{{- define "mendgate.container" -}}
{{- $repository := required "Set image.repository to an image built from deploy/Dockerfile." .Values.image.repository -}}
image: "{{ $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
env:
  - { name: MENDGATE_CONFIG, value: /etc/mendgate/config/mendgate.yaml }
  # The console shows commands for this release.
  - { name: MENDGATE_HELM_RELEASE, value: {{ printf "%s/%s" .Release.Namespace .Release.Name | quote }} }
  {{- range .Values.extraEnv }}
  - {{ toJson . }}
  {{- end }}
resources: {{- toYaml .Values.resources | nindent 2 }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{/* What the server's pod has in common with that of the configuration check. */}}
{{- define "mendgate.pod" -}}
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- range $key, $value := pick .Values "imagePullSecrets" "priorityClassName" "nodeSelector" "affinity" "tolerations" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}
