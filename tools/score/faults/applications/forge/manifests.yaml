# Gitea -> PgBouncer -> PostgreSQL. `xxxxx` stands for the suffix of one installation.
apiVersion: v1
kind: Secret
metadata: { name: postgres-auth, namespace: forge-xxxxx }
stringData: { password: slate-willow-64, userlist.txt: '"shop" "slate-willow-64"' }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: gitea-env, namespace: forge-xxxxx }
data: { DB_HOST: "pgbouncer:6432", DB_NAME: gitea, DB_USER: shop }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: gitea-config, namespace: forge-xxxxx }
data:
  app.ini: |
    RUN_USER = app
    [server]
    HTTP_PORT = 3000
    DISABLE_SSH = true
    [security]
    INSTALL_LOCK = true
    [oauth2]
    ENABLED = false
    [indexer]
    ISSUE_INDEXER_TYPE = db
    [queue]
    TYPE = channel
    [cache]
    ADAPTER = memory
    [log]
    COLORIZE = false
---
apiVersion: v1
kind: ConfigMap
metadata: { name: pgbouncer-config, namespace: forge-xxxxx }
data:
  pgbouncer.ini: |
    [databases]
    gitea = host=postgres port=5432 dbname=postgres
    [pgbouncer]
    listen_addr = 0.0.0.0
    listen_port = 6432
    auth_type = md5
    auth_file = /etc/users/userlist.txt
    default_pool_size = 10
    query_wait_timeout = 3
    server_login_retry = 1
    server_connect_timeout = 3
    dns_nxdomain_ttl = 1
    ignore_startup_parameters = extra_float_digits
    log_connections = 0
---
apiVersion: v1
kind: ConfigMap
metadata: { name: postgres-config, namespace: forge-xxxxx }
data:
  postgresql.conf: |
    listen_addresses = '*'
    port = 5432
    hba_file = '/etc/postgresql/pg_hba.conf'
    unix_socket_directories = '/tmp'
    max_connections = 30
    shared_buffers = 8MB
    fsync = off
    autovacuum = off
    jit = off
  pg_hba.conf: |
    local all all trust
    host postgres shop 10.0.0.0/8 scram-sha-256
---
apiVersion: v1
kind: Service
metadata: { name: gitea, namespace: forge-xxxxx }
spec:
  selector: { app: gitea }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: v1
kind: Service
metadata: { name: pgbouncer, namespace: forge-xxxxx }
spec:
  selector: { app: pgbouncer }
  ports: [{ name: pool, port: 6432, targetPort: 6432 }]
---
apiVersion: v1
kind: Service
metadata: { name: postgres, namespace: forge-xxxxx }
spec:
  selector: { app: postgres }
  ports: [{ name: postgres, port: 5432 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: postgres, namespace: forge-xxxxx }
spec:
  serviceName: postgres
  replicas: 1
  selector: { matchLabels: { app: postgres } }
  template:
    metadata: { labels: { app: postgres } }
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: postgres
          image: registry.example.com/shop/postgres:15
          args: [-c, config_file=/etc/postgresql/postgresql.conf]
          env:
            - { name: PGDATA, value: /data/pgdata }
            - { name: POSTGRES_PASSWORD, valueFrom: { secretKeyRef: { name: postgres-auth, key: password } } }
          ports: [{ name: postgres, containerPort: 5432 }]
          readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 48Mi }, limits: { memory: 256Mi } }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/postgresql }
      volumes: [{ name: config, configMap: { name: postgres-config } }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: pgbouncer, namespace: forge-xxxxx }
spec:
  replicas: 1
  selector: { matchLabels: { app: pgbouncer } }
  template:
    metadata: { labels: { app: pgbouncer } }
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: { runAsUser: 1000 }
      containers:
        - name: pgbouncer
          image: registry.example.com/forge/pgbouncer:1.18
          args: [/etc/pgbouncer/pgbouncer.ini]
          ports: [{ name: pool, containerPort: 6432 }]
          readinessProbe: { tcpSocket: { port: pool }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 48Mi } }
          volumeMounts:
            - { name: config, mountPath: /etc/pgbouncer }
            - { name: users, mountPath: /etc/users }
      volumes:
        - { name: config, configMap: { name: pgbouncer-config } }
        - { name: users, secret: { secretName: postgres-auth } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: gitea, namespace: forge-xxxxx }
spec:
  replicas: 1
  selector: { matchLabels: { app: gitea } }
  template:
    metadata: { labels: { app: gitea } }
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: { runAsUser: 1000 }
      containers:
        - name: gitea
          image: registry.example.com/forge/gitea:1.25.5
          envFrom: [{ configMapRef: { name: gitea-env } }]
          env: [{ name: DB_PASSWORD, valueFrom: { secretKeyRef: { name: postgres-auth, key: password } } }]
          ports: [{ name: http, containerPort: 3000 }]
          readinessProbe: { tcpSocket: { port: http }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 30m, memory: 128Mi }, limits: { memory: 512Mi } }
          volumeMounts: [{ name: config, mountPath: /etc/gitea }]
      volumes: [{ name: config, configMap: { name: gitea-config } }]
