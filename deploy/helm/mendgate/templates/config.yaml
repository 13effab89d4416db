apiVersion: v1
kind: ConfigMap
metadata:
  name: mendgate
  {{- include "mendgate.metadata" . | nindent 2 }}
data: {{- include "mendgate.configFiles" . | trim | nindent 2 }}
