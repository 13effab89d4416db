{{- range list "host" "port" "clusters" "cluster" "inCluster" "evidence" "prometheus" }}
  {{- if hasKey $.Values.config . }}
    {{- fail (printf "config.%s is set by the chart. Remove it, and see cluster and ingress in values.yaml." .) }}
  {{- end }}
{{- end }}
{{- with .Values.cluster.prometheus }}
  {{- fail (printf "Replace cluster.prometheus with cluster.evidence: [{type: prometheus, url: %q}]" .) }}
{{- end }}
{{- $config := merge (deepCopy .Values.config) (dict "host" "0.0.0.0" "clusters" "clusters.yaml" "defaultConfig" "../settings") }}
{{- $service := print "mendgate." .Release.Namespace }}
{{- $names := list "mendgate" $service (print $service ".svc") (print $service ".svc." .Values.cluster.domain) }}
{{- $_ := set $config "allowedHost" (concat $names ($config.allowedHost | default list)) }}
{{- with .Values.ingress.host }}
  {{- $_ := set $config "url" ($config.url | default (print "https://" .)) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: mendgate
  {{- include "mendgate.metadata" . | nindent 2 }}
data:
  mendgate.yaml: |
    {{- toYaml $config | nindent 4 }}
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
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: mendgate-settings
  {{- include "mendgate.metadata" . | nindent 2 }}
{{- with .Values.settings }}
data:
  {{- range $name, $document := . }}
  {{ $name }}.json: {{ toJson $document | quote }}
  {{- end }}
{{- end }}
