# nginx -> Flask -> PostgreSQL, with a CronJob. `xxxxx` stands for the suffix of one installation.
apiVersion: v1
kind: ResourceQuota
metadata: { name: team-quota, namespace: shop-xxxxx }
spec:
  hard: { pods: "20", requests.memory: 2Gi }
---
apiVersion: v1
kind: LimitRange
metadata: { name: team-defaults, namespace: shop-xxxxx }
spec:
  limits:
    - { type: Container, defaultRequest: { memory: 16Mi }, default: { memory: 128Mi } }
---
apiVersion: v1
kind: Secret
metadata: { name: db-credentials, namespace: shop-xxxxx }
stringData: { username: shop, password: plum-orchard-41 }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: api-settings, namespace: shop-xxxxx }
data: { DB_HOST: db, DB_PORT: "5432", DB_NAME: postgres, TAX_PERCENT: "20", LOG_LEVEL: INFO }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: web-site, namespace: shop-xxxxx }
data:
  default.conf: |
    upstream api {
      server api:8000;
    }
    server {
      listen 8080;
      client_max_body_size 1m;
      location = /healthz { access_log off; return 200; }
      location = / { return 200 "Welcome to the shop"; }
      location /api/ {
        proxy_pass http://api/;
        proxy_connect_timeout 2s;
        proxy_read_timeout 4s;
        proxy_set_header Host $host;
      }
    }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: db-settings, namespace: shop-xxxxx }
data:
  postgresql.conf: |
    listen_addresses = '*'
    port = 5432
    hba_file = '/etc/postgresql/pg_hba.conf'
    unix_socket_directories = '/tmp'
    max_connections = 20
    shared_buffers = 8MB
    statement_timeout = 3000
    fsync = off
    autovacuum = off
    jit = off
  pg_hba.conf: |
    local all all trust
    host postgres shop 10.0.0.0/8 scram-sha-256
---
apiVersion: v1
kind: Service
metadata: { name: web, namespace: shop-xxxxx }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: api, namespace: shop-xxxxx }
spec:
  selector: { app: api }
  ports: [{ name: http, port: 8000, targetPort: http }]
---
apiVersion: v1
kind: Service
metadata: { name: db, namespace: shop-xxxxx }
spec:
  clusterIP: None
  selector: { app: db }
  ports: [{ name: postgres, port: 5432 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db, namespace: shop-xxxxx, labels: { app: db } }
spec:
  serviceName: db
  replicas: 1
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: postgres
          image: registry.example.com/shop/postgres:15
          args: [-c, config_file=/etc/postgresql/postgresql.conf]
          env:
            - { name: PGDATA, value: /data/pgdata }
            - { name: POSTGRES_PASSWORD, valueFrom: { secretKeyRef: { name: db-credentials, key: password } } }
          ports: [{ name: postgres, containerPort: 5432 }]
          readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 48Mi }, limits: { memory: 160Mi } }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: settings, mountPath: /etc/postgresql }
      volumes: [{ name: settings, configMap: { name: db-settings } }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api, namespace: shop-xxxxx, labels: { app: api } }
spec:
  replicas: 1
  selector: { matchLabels: { app: api } }
  template:
    metadata: { labels: { app: api } }
    spec:
      terminationGracePeriodSeconds: 3
      hostAliases: [{ ip: 10.200.0.1, hostnames: [partner.example.com] }]
      containers:
        - name: api
          image: registry.example.com/shop/api:1.4.0
          command: [python3, -m, gunicorn]
          args: [--bind, "0.0.0.0:8000", --threads, "4", "api:app"]
          envFrom: [{ configMapRef: { name: api-settings } }]
          env:
            - { name: PAYMENTS_URL, value: "https://partner.example.com:xxxxx/charges" }
            - { name: DB_USER, valueFrom: { secretKeyRef: { name: db-credentials, key: username } } }
            - { name: DB_PASSWORD, valueFrom: { secretKeyRef: { name: db-credentials, key: password } } }
          ports: [{ name: http, containerPort: 8000 }]
          readinessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 5, timeoutSeconds: 5 }
          livenessProbe: { httpGet: { path: /healthz, port: 8000 }, periodSeconds: 10, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 64Mi }, limits: { memory: 128Mi } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: shop-xxxxx, labels: { app: web } }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 3
      containers:
        - name: nginx
          image: nginx:1.22
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 32Mi } }
          volumeMounts: [{ name: site, mountPath: /etc/nginx/conf.d }]
      volumes: [{ name: site, configMap: { name: web-site } }]
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: report, namespace: shop-xxxxx, labels: { app: report } }
spec:
  schedule: "* * * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 50
      template:
        metadata: { labels: { app: report } }
        spec:
          restartPolicy: Never
          terminationGracePeriodSeconds: 3
          containers:
            - name: report
              image: registry.example.com/shop/report:1.1.0
              env:
                - { name: PGHOST, value: db }
                - { name: PGDATABASE, value: postgres }
                - { name: PGUSER, value: shop }
                - { name: PGPASSWORD, valueFrom: { secretKeyRef: { name: db-credentials, key: password } } }
              resources: { requests: { cpu: 10m, memory: 24Mi }, limits: { memory: 64Mi } }
