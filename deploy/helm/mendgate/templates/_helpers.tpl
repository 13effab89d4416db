{{- define "mendgate.selector" -}}
app.kubernetes.io/name: mendgate
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "mendgate.labels" -}}
{{ include "mendgate.selector" . }}
app.kubernetes.io/part-of: mendgate
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
{{- end }}

{{- define "mendgate.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels: {{- include "mendgate.labels" . | nindent 2 }}
{{- end }}

{{/* A ClusterRole for one identity, bound in each of .namespaces, or in the whole cluster if there are none. */}}
{{- define "mendgate.role" }}
{{- $name := printf "mendgate-%s%s.%s" .identity .suffix .root.Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- include "mendgate.labels" .root | nindent 4 }}
rules: {{- toYaml .rules | nindent 2 }}
{{- range .namespaces | default (list "") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ empty . | ternary "ClusterRoleBinding" "RoleBinding" }}
metadata:
  name: {{ $name }}
  {{- with . }}
  namespace: {{ quote . }}
  {{- end }}
  labels: {{- include "mendgate.labels" $.root | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: mendgate-{{ $.identity }}
    namespace: {{ $.root.Release.Namespace | quote }}
{{- end }}
{{- end }}

{{/* The full name of the kind that .name stands for. It fails if .access ("read" or "write") cannot be granted to it. */}}
{{- define "mendgate.kindName" }}
{{- $name := has .name .kinds.corePlurals | ternary (print .name ".core") .name }}
{{- if not (regexMatch .kinds.namePattern $name) }}
  {{- fail (printf "%s Name a kind as PLURAL.GROUP, without wildcards." .invalid) }}
{{- end }}
{{- range (get .kinds .access).refusals }}
  {{- if regexMatch .pattern $name }}
    {{- fail (printf "%s %s." $name .reason) }}
  {{- end }}
{{- end }}
{{- $name }}
{{- end }}

{{/* The RBAC rule with .verbs for the kind with the full name .name. */}}
{{- define "mendgate.kindRule" }}
{{- $parts := splitn "." 2 .name }}
{{- dict "apiGroups" (list (eq $parts._1 "core" | ternary "" $parts._1)) "resources" (list $parts._0) "verbs" .verbs | toJson }}
{{- end }}
