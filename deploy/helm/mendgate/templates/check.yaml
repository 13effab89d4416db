{{- /* The new image checks the new values before Helm changes anything, so that a mistake cannot stop a running server. */}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: mendgate-check-config
  namespace: {{ .Release.Namespace | quote }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data: {{- include "mendgate.configFiles" . | trim | nindent 2 }}
---
apiVersion: v1
kind: Pod
metadata:
  name: mendgate-check
  namespace: {{ .Release.Namespace | quote }}
  # It lacks the server's labels, so that the Service does not select it.
  labels:
    app.kubernetes.io/part-of: mendgate
    # A sidecar would keep the pod from completing.
    sidecar.istio.io/inject: "false"
  annotations:
    linkerd.io/inject: disabled
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "mendgate.pod" . | nindent 2 }}
  containers:
    - name: check
      args: [start, --check]
      {{- include "mendgate.container" . | nindent 6 }}
      {{- with .Values.existingSecret }}
      # Without the Secret, the check names what it lacks instead of waiting for it.
      envFrom: [{ secretRef: { name: {{ quote . }}, optional: true } }]
      {{- end }}
      volumeMounts:
        - { name: tmp, mountPath: /tmp }
        - { name: config, mountPath: /etc/mendgate/config, readOnly: true }
        {{- range .Values.extraVolumeMounts }}
        - {{ toJson . }}
        {{- end }}
  volumes:
    - { name: tmp, emptyDir: {} }
    - { name: config, configMap: { name: mendgate-check-config } }
    {{- range .Values.extraVolumes }}
    - {{ toJson . }}
    {{- end }}
