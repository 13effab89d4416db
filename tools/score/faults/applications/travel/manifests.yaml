# Go, which reads the Kubernetes API -> nginx sidecar -> Node.js in another namespace -> Redis.
# `xxxxx` stands for the suffix of one installation.
apiVersion: v1
kind: ServiceAccount
metadata: { name: booking-account, namespace: travel-xxxxx }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: fare-reader, namespace: travel-xxxxx }
rules: [{ apiGroups: [""], resources: [configmaps], resourceNames: [fares], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: fare-reader, namespace: travel-xxxxx }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: fare-reader }
subjects: [{ kind: ServiceAccount, name: booking-account }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: fares, namespace: travel-xxxxx }
data: { lisbon: "120", oslo: "180" }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: egress-routes, namespace: travel-xxxxx }
data:
  default.conf: |
    server {
      listen 127.0.0.1:9000;
      location /rates/ {
        proxy_pass http://rates.finance-xxxxx.svc.cluster.local:8080/;
        proxy_connect_timeout 2s;
        proxy_read_timeout 3s;
      }
    }
---
apiVersion: v1
kind: Secret
metadata: { name: rates-client, namespace: travel-xxxxx }
stringData: { token: cedar-lantern-58 }
---
apiVersion: v1
kind: Secret
metadata: { name: rates-secrets, namespace: finance-xxxxx }
stringData: { client-token: cedar-lantern-58, ledger-password: silver-meadow-26 }
---
apiVersion: v1
kind: Service
metadata: { name: booking, namespace: travel-xxxxx }
spec:
  selector: { app: booking, tier: frontend }
  ports: [{ name: http, port: 80, targetPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: rates, namespace: finance-xxxxx }
spec:
  selector: { app: rates }
  ports: [{ name: http, port: 8080, targetPort: 3000 }]
---
apiVersion: v1
kind: Service
metadata: { name: ledger, namespace: finance-xxxxx }
spec:
  selector: { app: ledger }
  ports: [{ name: redis, port: 6379 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ledger, namespace: finance-xxxxx, labels: { app: ledger } }
spec:
  replicas: 1
  selector: { matchLabels: { app: ledger } }
  template:
    metadata: { labels: { app: ledger } }
    spec:
      terminationGracePeriodSeconds: 3
      containers:
        - name: redis
          image: redis:7
          args: [redis-server, --port, "6379", --hz, "2", --maxmemory, 16mb, --requirepass, $(REDISCLI_AUTH)]
          env: [{ name: REDISCLI_AUTH, valueFrom: { secretKeyRef: { name: rates-secrets, key: ledger-password } } }]
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 48Mi } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: rates, namespace: finance-xxxxx, labels: { app: rates } }
spec:
  replicas: 2
  strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } }
  selector: { matchLabels: { app: rates } }
  template:
    metadata: { labels: { app: rates } }
    spec:
      terminationGracePeriodSeconds: 1
      hostAliases: [{ ip: 10.200.0.1, hostnames: [partner.example.com] }]
      containers:
        - name: rates
          image: registry.example.com/finance/rates:0.9.4
          env:
            - { name: PORT, value: "3000" }
            - { name: LEDGER_URL, value: "redis://ledger:6379" }
            - { name: FEED_URL, value: "https://partner.example.com:xxxxx/quotes" }
            - { name: RECEIPT_DIR, value: /receipts }
            - { name: LEDGER_PASSWORD, valueFrom: { secretKeyRef: { name: rates-secrets, key: ledger-password } } }
            - { name: CLIENT_TOKEN, valueFrom: { secretKeyRef: { name: rates-secrets, key: client-token } } }
          readinessProbe: { httpGet: { path: /ready, port: 3000 }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 48Mi }, limits: { memory: 96Mi } }
          volumeMounts: [{ name: receipts, mountPath: /receipts }]
      volumes: [{ name: receipts, emptyDir: { medium: Memory, sizeLimit: 4Mi } }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: booking, namespace: travel-xxxxx, labels: { app: booking } }
spec:
  replicas: 1
  selector: { matchLabels: { app: booking } }
  template:
    metadata: { labels: { app: booking, tier: frontend } }
    spec:
      serviceAccountName: booking-account
      terminationGracePeriodSeconds: 1
      containers:
        - name: booking
          image: registry.example.com/travel/booking:5.0.2
          args: ["-listen=:8080", "-rates=http://127.0.0.1:9000/rates", -fares=fares, -timeout=4s]
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 5, timeoutSeconds: 5 }
          livenessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 10, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 48Mi } }
          volumeMounts: [{ name: token, mountPath: /etc/rates }]
        - name: egress
          image: nginx:1.22
          command: [sh, -c, "nginx && while true; do sleep 3600; nginx -s reload; done"]
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 32Mi } }
          volumeMounts: [{ name: routes, mountPath: /etc/nginx/conf.d }]
      volumes:
        - { name: token, secret: { secretName: rates-client } }
        - { name: routes, configMap: { name: egress-routes } }
