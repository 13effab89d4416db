{{- $rules := .Files.Get "rules.yaml" | fromYaml }}
{{- $readable := .Values.cluster.namespaces }}
{{- $writers := empty .Values.cluster.allow | ternary list (list "dry-run" "executor") }}
{{- $kinds := $rules.kinds }}
{{- $read := $rules.read }}
{{- range .Values.cluster.read }}
  {{- $invalid := printf "cluster.read has %q, which is not the name of a kind." . }}
  {{- $kind := include "mendgate.kindName" (dict "name" . "kinds" $kinds "access" "read" "invalid" $invalid) }}
  {{- $read = include "mendgate.kindRule" (dict "name" $kind "verbs" $kinds.read.verbs) | fromJson | append $read }}
{{- end }}
{{- range $identity := prepend $writers "reader" }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: mendgate-{{ $identity }}
  {{- include "mendgate.metadata" $ | nindent 2 }}
  {{- if eq $identity "reader" }}
  annotations: {{ toJson $.Values.serviceAccountAnnotations }}
  {{- end }}
{{- include "mendgate.role" (dict "root" $ "identity" $identity "suffix" "" "rules" $read "namespaces" $readable) }}
{{- if $readable }}
{{- include "mendgate.role" (dict "root" $ "identity" $identity "suffix" "-cluster-wide" "rules" $rules.readClusterWide) }}
{{- end }}
{{- end }}

{{- range $writers }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: mendgate-{{ . }}
  {{- include "mendgate.metadata" $ | nindent 2 }}
  annotations:
    kubernetes.io/service-account.name: mendgate-{{ . }}
{{- end }}

{{- range $name, $scope := .Values.cluster.allow }}
  {{- $group := get $rules.groups $name }}
  {{- $namespaces := has "*" $scope | ternary list $scope }}
  {{- if not $group }}
    {{- $known := keys $rules.groups | sortAlpha | join ", " }}
    {{- $invalid := printf "cluster.allow.%s is neither an action group nor a kind. Use %s." $name $known }}
    {{- $name = include "mendgate.kindName" (dict "name" $name "kinds" $kinds "access" "write" "invalid" $invalid) }}
    {{- if not $namespaces }}
      {{- fail (printf "The grant of %s names no namespaces. List them instead of \"*\"." $name) }}
    {{- end }}
    {{- $reader := include "mendgate.kindRule" (dict "name" $name "verbs" $kinds.read.verbs) | fromJson | list }}
    {{- $executor := include "mendgate.kindRule" (dict "name" $name "verbs" $kinds.write.verbs) | fromJson | list }}
    {{- $executor = concat $executor (get $kinds.dependents $name | default list) }}
    {{- $dryRun := regexMatch $kinds.templatePattern $name | ternary (append $executor $kinds.podDryRun) $executor }}
    {{- $group = dict "namespaced" true "reader" $reader "dry-run" $dryRun "executor" $executor }}
  {{- end }}
  {{- if and $namespaces (not $group.namespaced) }}
    {{- fail (printf "cluster.allow.%s changes cluster-scoped objects. Set it to [\"*\"]." $name) }}
  {{- end }}
  {{- range $scope }}
    {{- if and $readable (not (has . $readable)) }}
      {{- fail (printf "cluster.allow.%s names %s, which is outside cluster.namespaces." $name .) }}
    {{- end }}
  {{- end }}
  {{- range hasKey $group "reader" | ternary (prepend $writers "reader") $writers }}
    {{- include "mendgate.role" (dict "root" $ "identity" . "suffix" (print "-" $name) "rules" (get $group .) "namespaces" $namespaces) }}
  {{- end }}
{{- end }}
