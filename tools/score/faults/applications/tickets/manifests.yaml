# HAProxy -> Sinatra on Puma -> PostgreSQL, memcached and beanstalkd -> a Ruby worker -> the partner.
# `xxxxx` stands for the suffix of one installation.
apiVersion: v1
kind: Secret
metadata: { name: store-login, namespace: tickets-xxxxx }
stringData: { password: maple-signal-52 }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: backends, namespace: tickets-xxxxx }
data:
  DATABASE_URL: postgres://shop@store:5432/postgres
  MEMCACHE_SERVERS: sessions:11211
  BEANSTALKD_URL: tubes:11300
---
apiVersion: v1
kind: ConfigMap
metadata: { name: edge-config, namespace: tickets-xxxxx }
data:
  haproxy.cfg: |
    global
      log stdout format raw local0
      maxconn 200
      nbthread 1
    defaults
      mode http
      log global
      option httplog
      option dontlognull
      option http-server-close
      retries 1
      timeout connect 1s
      timeout client 10s
      timeout server 4500ms
    frontend public
      bind :8080
      http-request set-header X-Request-Start %[date]
      default_backend app
    backend app
      server boxoffice boxoffice:9292
---
apiVersion: v1
kind: ConfigMap
metadata: { name: store-config, namespace: tickets-xxxxx }
data:
  postgresql.conf: |
    listen_addresses = '*'
    hba_file = '/etc/postgresql/pg_hba.conf'
    unix_socket_directories = '/tmp'
    max_connections = 24
    shared_buffers = 8MB
    statement_timeout = 3000
    log_lock_waits = on
    fsync = off
    autovacuum = off
    jit = off
  pg_hba.conf: |
    local all all trust
    host postgres all 10.0.0.0/8 scram-sha-256
---
apiVersion: v1
kind: Service
metadata: { name: edge, namespace: tickets-xxxxx }
spec:
  selector: { app: edge }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: v1
kind: Service
metadata: { name: boxoffice, namespace: tickets-xxxxx }
spec:
  selector: { app: boxoffice }
  ports: [{ name: http, port: 9292, targetPort: http }]
---
apiVersion: v1
kind: Service
metadata: { name: store, namespace: tickets-xxxxx }
spec:
  selector: { app: store }
  ports: [{ name: postgres, port: 5432, targetPort: postgres }]
---
apiVersion: v1
kind: Service
metadata: { name: sessions, namespace: tickets-xxxxx }
spec:
  selector: { app: sessions }
  ports: [{ name: memcache, port: 11211, targetPort: memcache }]
---
apiVersion: v1
kind: Service
metadata: { name: tubes, namespace: tickets-xxxxx }
spec:
  selector: { app: tubes }
  ports: [{ name: beanstalk, port: 11300, targetPort: beanstalk }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: store, namespace: tickets-xxxxx }
spec:
  serviceName: store
  replicas: 1
  selector: { matchLabels: { app: store } }
  template:
    metadata: { labels: { app: store } }
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: postgres
          image: registry.example.com/shop/postgres:15
          args: [-c, config_file=/etc/postgresql/postgresql.conf]
          env:
            - { name: PGDATA, value: /data/pgdata }
            - { name: POSTGRES_PASSWORD, valueFrom: { secretKeyRef: { name: store-login, key: password } } }
          ports: [{ name: postgres, containerPort: 5432 }]
          readinessProbe: { tcpSocket: { port: postgres }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 48Mi }, limits: { memory: 192Mi } }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/postgresql }
      volumes: [{ name: config, configMap: { name: store-config } }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: sessions, namespace: tickets-xxxxx }
spec:
  replicas: 1
  selector: { matchLabels: { app: sessions } }
  template:
    metadata: { labels: { app: sessions } }
    spec:
      terminationGracePeriodSeconds: 2
      securityContext: { runAsUser: 1000 }
      containers:
        - name: memcached
          image: registry.example.com/tickets/memcached:1.6
          args: [--memory-limit=16, --threads=1]
          ports: [{ name: memcache, containerPort: 11211 }]
          readinessProbe: { tcpSocket: { port: memcache }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 48Mi } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: tubes, namespace: tickets-xxxxx }
spec:
  strategy: { type: Recreate }
  replicas: 1
  selector: { matchLabels: { app: tubes } }
  template:
    metadata: { labels: { app: tubes } }
    spec:
      terminationGracePeriodSeconds: 2
      securityContext: { runAsUser: 1000 }
      containers:
        - name: beanstalkd
          image: registry.example.com/tickets/beanstalkd:1.12
          ports: [{ name: beanstalk, containerPort: 11300 }]
          readinessProbe: { tcpSocket: { port: beanstalk }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 48Mi } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: issuer, namespace: tickets-xxxxx }
spec:
  replicas: 1
  selector: { matchLabels: { app: issuer } }
  template:
    metadata: { labels: { app: issuer } }
    spec:
      terminationGracePeriodSeconds: 2
      securityContext: { runAsUser: 1000 }
      hostAliases: [{ ip: 10.200.0.1, hostnames: [partner.example.com] }]
      containers:
        - name: issuer
          image: registry.example.com/tickets/issuer:2.3.1
          envFrom: [{ configMapRef: { name: backends } }]
          env:
            - { name: DATABASE_PASSWORD, valueFrom: { secretKeyRef: { name: store-login, key: password } } }
            - { name: WALLET_URL, value: "https://partner.example.com:xxxxx/passes" }
          resources: { requests: { cpu: 10m, memory: 48Mi }, limits: { memory: 128Mi } }
          volumeMounts: [{ name: outbox, mountPath: /outbox }]
      volumes: [{ name: outbox, emptyDir: { medium: Memory, sizeLimit: 4Mi } }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: boxoffice, namespace: tickets-xxxxx }
spec:
  replicas: 1
  selector: { matchLabels: { app: boxoffice } }
  template:
    metadata: { labels: { app: boxoffice } }
    spec:
      terminationGracePeriodSeconds: 2
      securityContext: { runAsUser: 1000 }
      containers:
        - name: puma
          image: registry.example.com/tickets/boxoffice:4.1.2
          envFrom: [{ configMapRef: { name: backends } }]
          env:
            - { name: DATABASE_PASSWORD, valueFrom: { secretKeyRef: { name: store-login, key: password } } }
          ports: [{ name: http, containerPort: 9292 }]
          readinessProbe: { tcpSocket: { port: http }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 64Mi }, limits: { memory: 192Mi } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: edge, namespace: tickets-xxxxx }
spec:
  replicas: 1
  selector: { matchLabels: { app: edge } }
  template:
    metadata: { labels: { app: edge } }
    spec:
      terminationGracePeriodSeconds: 2
      securityContext: { runAsUser: 1000 }
      containers:
        - name: haproxy
          image: registry.example.com/tickets/haproxy:2.6
          args: [-db, -f, /etc/edge/haproxy.cfg]
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { tcpSocket: { port: http }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 128Mi } }
          volumeMounts: [{ name: config, mountPath: /etc/edge }]
      volumes: [{ name: config, configMap: { name: edge-config } }]
