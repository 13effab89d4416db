# docs/guides/first-alert.md has a complete example.
image:
  # Required. Build deploy/Dockerfile and push it to your registry.
  repository: ""
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

cluster:
  # The `cluster` label of this cluster's alerts.
  name: in-cluster
  # The name of this cluster in your team's kubeconfigs, for the commands that Mendgate suggests. Defaults to the name.
  context: ""
  # The namespaces to read. Empty means all. Secrets are never readable.
  namespaces: []
  # Further kinds to read and record, such as [kafkatopics.kafka.strimzi.io].
  read: []
  # The action groups and kinds that approved plans may use, each with its namespaces, such as
  # {workloads: [shop], clusters.postgresql.cnpg.io: [shop]}. The namespaces must exist. For an action group, ["*"] means
  # the whole cluster. Without any, Mendgate is read-only.
  allow: {}
  # Evidence sources, such as [{type: prometheus, url: "http://prometheus.monitoring:9090"}]. See docs/reference/catalog.md.
  evidence: []
  domain: cluster.local
# More clusters, as in docs/guides/connect-clusters.md. Mount their kubeconfigs with extraVolumes.
extraClusters: []

# The configuration document: users, webhooks, channels, settings and all else that an owner configures, such as
# {users: {ada: {role: owner, email: ada@example.com}}}. To keep it in a file, pass --set-file configuration=FILE.
# See docs/reference/provisioning.md.
configuration:

# The server's options, such as those for email and the model. See docs/guides/self-host.md.
config:
  logFormat: json
  shutdownTimeout: 20
  # The server downloads a 23 MB search model from Hugging Face. Without internet access, add `embeddings: "off"`.
# A Secret whose keys become environment variables, such as LLM_API_KEY and those that configuration names.
# It must exist before the chart is installed.
existingSecret: ""

ingress:
  # Creates an Ingress, and sets the public URL to https://HOST.
  host: ""
  className: ""
  # Leave empty if the load balancer has the certificate.
  tlsSecret: ""
  annotations: {}

networkPolicy:
  # If set, only these peers can connect. List Alertmanager, Prometheus and the ingress controller.
  from: []

serviceMonitor:
  # Needs the Prometheus Operator, and MENDGATE_METRICS_TOKEN in existingSecret.
  enabled: false
  labels: {}

persistence:
  size: 10Gi
  # Use block storage. SQLite is not safe on NFS.
  storageClass: ""
  existingClaim: ""

resources:
  requests: { cpu: 100m, memory: 512Mi }
  limits: { memory: 2Gi }

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# For the pod's ServiceAccount, such as an IAM role.
serviceAccountAnnotations: {}
podAnnotations: {}
priorityClassName: ""
nodeSelector: {}
affinity: {}
tolerations: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
