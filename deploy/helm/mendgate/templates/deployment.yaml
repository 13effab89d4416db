{{- $writers := empty .Values.cluster.allow | ternary list (list "dry-run" "executor") }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: mendgate
  {{- include "mendgate.metadata" . | nindent 2 }}
spec:
  # One process locks the data directory.
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels: {{- include "mendgate.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "mendgate.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/config.yaml") . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: mendgate-reader
      terminationGracePeriodSeconds: {{ .Values.config.shutdownTimeout | default 5 | mul 2 | add 10 }}
      {{- include "mendgate.pod" . | nindent 6 }}
      containers:
        - name: mendgate
          args: [start]
          {{- include "mendgate.container" . | nindent 10 }}
          {{- with .Values.existingSecret }}
          envFrom:
            - secretRef:
                name: {{ quote . }}
          {{- end }}
          ports:
            - { name: http, containerPort: 4650 }
          startupProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            timeoutSeconds: 10
          volumeMounts:
            - { name: data, mountPath: /var/lib/mendgate }
            - { name: tmp, mountPath: /tmp }
            - { name: config, mountPath: /etc/mendgate/config, readOnly: true }
            {{- range $writers }}
            - { name: {{ . }}, mountPath: /var/run/secrets/mendgate/{{ . }}, readOnly: true }
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: {{ .Values.persistence.existingClaim | default "mendgate" | quote }}
        - { name: tmp, emptyDir: {} }
        - { name: config, configMap: { name: mendgate } }
        {{- range $writers }}
        - name: {{ . }}
          secret:
            secretName: mendgate-{{ . }}
            # Naming the key makes the pod wait until the token is issued.
            items: [{ key: token, path: token }]
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
