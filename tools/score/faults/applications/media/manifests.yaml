# Node.js -> Redis queue -> Python worker. `xxxxx` stands for the suffix of one installation.
apiVersion: v1
kind: Secret
metadata: { name: queue-auth, namespace: media-xxxxx }
stringData: { password: amber-harbor-73 }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: gateway-config, namespace: media-xxxxx }
data:
  config.json: |
    {
      "port": 3000,
      "redis": { "host": "queue", "port": 6379 },
      "queue": "captions",
      "waitMs": 3000,
      "maxTextLength": 200
    }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: worker-config, namespace: media-xxxxx }
data:
  worker.ini: |
    [queue]
    url = redis://queue:6379/0
    name = captions
    result_seconds = 60
    [render]
    spool = /spool
    encoding = utf-8
---
apiVersion: v1
kind: ConfigMap
metadata: { name: queue-config, namespace: media-xxxxx }
data:
  redis.conf: |
    bind 0.0.0.0
    port 6379
    maxmemory 16mb
    maxmemory-policy noeviction
    maxclients 100
    save ""
    hz 2
---
apiVersion: v1
kind: Service
metadata: { name: gateway, namespace: media-xxxxx }
spec:
  selector: { app.kubernetes.io/name: gateway }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: v1
kind: Service
metadata: { name: queue, namespace: media-xxxxx }
spec:
  selector: { app.kubernetes.io/name: queue }
  ports: [{ name: redis, port: 6379, targetPort: 6379 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: queue, namespace: media-xxxxx }
spec:
  replicas: 1
  strategy: { type: Recreate }
  selector: { matchLabels: { app.kubernetes.io/name: queue } }
  template:
    metadata: { labels: { app.kubernetes.io/name: queue } }
    spec:
      terminationGracePeriodSeconds: 3
      containers:
        - name: redis
          image: redis:7
          command: [redis-server, /etc/redis/redis.conf, --requirepass, $(REDISCLI_AUTH)]
          env: [{ name: REDISCLI_AUTH, valueFrom: { secretKeyRef: { name: queue-auth, key: password } } }]
          ports: [{ name: redis, containerPort: 6379 }]
          readinessProbe: { tcpSocket: { port: redis }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 48Mi } }
          volumeMounts: [{ name: config, mountPath: /etc/redis }]
      volumes: [{ name: config, configMap: { name: queue-config } }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: worker, namespace: media-xxxxx }
spec:
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/name: worker } }
  template:
    metadata: { labels: { app.kubernetes.io/name: worker } }
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: { runAsUser: 1000 }
      containers:
        - name: worker
          image: registry.example.com/media/worker:2.0.3
          args: [/etc/worker/worker.ini]
          env: [{ name: QUEUE_PASSWORD, valueFrom: { secretKeyRef: { name: queue-auth, key: password } } }]
          securityContext: { readOnlyRootFilesystem: true }
          resources: { requests: { cpu: 10m, memory: 32Mi }, limits: { memory: 96Mi } }
          volumeMounts:
            - { name: config, mountPath: /etc/worker }
            - { name: spool, mountPath: /spool }
      volumes:
        - { name: config, configMap: { name: worker-config } }
        - { name: spool, emptyDir: { medium: Memory, sizeLimit: 4Mi } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: gateway, namespace: media-xxxxx }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: gateway } }
  template:
    metadata: { labels: { app.kubernetes.io/name: gateway } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: gateway
          image: registry.example.com/media/gateway:3.2.1
          env:
            - { name: CONFIG_FILE, value: /etc/gateway/config.json }
            - { name: QUEUE_PASSWORD, valueFrom: { secretKeyRef: { name: queue-auth, key: password } } }
          ports: [{ name: http, containerPort: 3000 }]
          readinessProbe: { httpGet: { path: /ready, port: http }, periodSeconds: 5, timeoutSeconds: 5 }
          livenessProbe: { tcpSocket: { port: http }, periodSeconds: 10, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 48Mi }, limits: { memory: 96Mi } }
          volumeMounts: [{ name: config, mountPath: /etc/gateway }]
      volumes: [{ name: config, configMap: { name: gateway-config } }]
