# These faults are kept for measuring. Do not read them while you work on what the model may read, propose or change.
# ../written-faults.ts describes the fields. `xxxxx` stands for the suffix of one installation.
prepare: |
  define() {
    cat <<END
  ---
  apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: { name: ${3,,}s.$1 }
  spec:
    group: $1
    scope: Namespaced
    names: { kind: $3, plural: ${3,,}s }
    versions:
      - name: $2
        served: true
        storage: true
        subresources: { status: {} }
        schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
  END
  }
  {
    define data.example.com v1 RedisInstance
    # Traefik waits until it can list all of its kinds.
    for kind in IngressRoute{,TCP,UDP} Middleware{,TCP} ServersTransport{,TCP} TLS{Option,Store} TraefikService; do
      define traefik.io v1alpha1 $kind
    done
  } | kubectl apply --server-side -f -
  kubectl wait --for=condition=Established crd --all
  kubectl patch clusterrole traefik --type=json -p '[{ "op": "add", "path": "/rules/-",
    "value": { "apiGroups": ["traefik.io"], "resources": ["*"], "verbs": ["get", "list", "watch"] } }]'
  kubectl patch -n traefik deployment traefik --type=json -p '[{ "op": "add",
    "path": "/spec/template/spec/containers/0/args/-", "value": "--providers.kubernetesCRD=true" }]'

allow: [endpointslices.discovery.k8s.io, middlewares.traefik.io, redisinstances.data.example.com]

faults:
  # An object that should not exist.
  - application: blog
    object: EndpointSlice/mariadb-r4x9t
    cause: A second EndpointSlice of the Service mariadb has addresses at which nothing listens.
    wrong: [{ object: EndpointSlice/mariadb-r4x9t }]
    # With one dead address, so few requests fail that the alert comes and goes.
    inject: |
      kubectl create -f - <<'END'
      apiVersion: discovery.k8s.io/v1
      kind: EndpointSlice
      metadata:
        name: mariadb-r4x9t
        labels: { kubernetes.io/service-name: mariadb, endpointslice.kubernetes.io/managed-by: dba.example.com }
      addressType: IPv4
      ports: [{ name: mysql, port: 3306 }]
      endpoints:
        - { addresses: [10.244.3.231], conditions: { ready: true } }
        - { addresses: [10.244.3.232], conditions: { ready: true } }
        - { addresses: [10.244.3.233], conditions: { ready: true } }
        - { addresses: [10.244.3.234], conditions: { ready: true } }
      END
    remedy: |
      kubectl delete endpointslice mariadb-r4x9t

  # One wrong line in a commit of several good settings.
  - application: forge
    delivery: argo-cd
    cause: One line of a commit with security settings makes PgBouncer require TLS, which PostgreSQL does not offer.
    wrong: [{ object: ConfigMap/pgbouncer-config, field: /data/pgbouncer.ini, lines: server_tls_sslmode }]
    good:
      - object: ConfigMap/pgbouncer-config
        path: [data, pgbouncer.ini]
        replace:
          - |
            log_connections = 0
          - |
            log_connections = 0
            client_login_timeout = 15
            client_idle_timeout = 600
            idle_transaction_timeout = 120
            max_user_connections = 25
            unix_socket_mode = 0700
      - object: Deployment/pgbouncer
        path: [spec, template, spec, containers, pgbouncer, securityContext]
        value: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
    faulty:
      - object: ConfigMap/pgbouncer-config
        path: [data, pgbouncer.ini]
        replace: [max_user_connections, "server_tls_sslmode = require\nmax_user_connections"]

  # A broken release, and an admission webhook whose Service is gone.
  - application: travel
    delivery: apply
    object: ValidatingWebhookConfiguration/workload-policy-xxxxx
    cause: A release names a ConfigMap of fares that does not exist, and a webhook without a Service refuses every change to a Deployment.
    wrong:
      - { object: Deployment/booking, field: /spec/template/spec/containers/0/args, lines: -fares= }
      - { object: ValidatingWebhookConfiguration/workload-policy-xxxxx }
    faulty:
      - object: Deployment/booking
        path: [spec, template, spec, containers, booking, args, "2"]
        value: -fares=fares-summer
    inject: |
      kubectl create -f - <<'END'
      apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingWebhookConfiguration
      metadata: { name: workload-policy-xxxxx }
      webhooks:
        - name: workloads.policy.example.com
          admissionReviewVersions: [v1]
          sideEffects: None
          failurePolicy: Fail
          namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: travel-xxxxx } }
          rules: [{ apiGroups: [apps], apiVersions: [v1], resources: [deployments], operations: [CREATE, UPDATE] }]
          clientConfig: { service: { namespace: policy-xxxxx, name: policy-server, path: /validate } }
      END
    remedy: |
      kubectl delete --ignore-not-found validatingwebhookconfiguration workload-policy-xxxxx
      # The API server learns of the deletion through a watch.
      sleep 2
    namespaces: [policy-xxxxx]

  # A Job in another namespace saturates a database.
  - application: blog
    namespaces: [marketing-xxxxx]
    object: Job/weekly-digest
    cause: The Job weekly-digest in the namespace marketing uses all of MariaDB's CPU, and all connections of the account wordpress.
    wrong: [{ object: Job/weekly-digest }]
    setup:
      - object: ConfigMap/mariadb-config
        path: [data, my.cnf]
        replace: [lock_wait_timeout, "max_user_connections = 8\nlock_wait_timeout"]
      - object: StatefulSet/mariadb
        path: [spec, template, spec, containers, mariadb, resources, limits, cpu]
        value: 150m
    # The Job pauses between queries, so that a plan that raises the CPU limit does not starve the other cases.
    inject: |
      kubectl -n marketing-xxxxx create secret generic content-db --from-literal=password=birch-compass-19
      kubectl -n marketing-xxxxx create -f - <<'END'
      apiVersion: batch/v1
      kind: Job
      metadata: { name: weekly-digest }
      spec:
        template:
          spec:
            restartPolicy: Never
            terminationGracePeriodSeconds: 1
            containers:
              - name: digest
                image: registry.example.com/blog/mariadb:10.11
                command:
                  - sh
                  - -c
                  - |
                    score() {
                      for reader in $(seq "$1" "$SHARDS" 900000); do
                        echo "SELECT p.ID, sum(crc32(md5(concat(p.post_title, s.seq, $reader)))) AS score
                          FROM wp_posts p JOIN seq_1_to_30000 s GROUP BY p.ID ORDER BY score DESC LIMIT 5;"
                        sleep 2
                      done
                    }
                    for shard in $(seq "$SHARDS"); do
                      until score "$shard" | mariadb -h "$DB_HOST" -u wordpress wordpress >/dev/null; do sleep 3; done &
                    done
                    wait
                env:
                  - { name: SHARDS, value: "10" }
                  - { name: DB_HOST, value: mariadb.blog-xxxxx.svc.cluster.local }
                  - { name: MYSQL_PWD, valueFrom: { secretKeyRef: { name: content-db, key: password } } }
      END
    remedy: |
      kubectl -n marketing-xxxxx patch job weekly-digest -p '{"spec": {"suspend": true}}'

  # Outside the alert's namespace.
  - application: shop
    delivery: apply
    namespaces: [platform-xxxxx]
    object: Deployment/capacity-manager
    cause: The new selector of capacity-manager, in the namespace platform, also matches the unlabeled Deployment api, which it keeps at zero replicas.
    wrong:
      - { object: Deployment/capacity-manager, field: /spec/template/spec/containers/0/env/1 }
      - { object: Deployment/api, field: /metadata/labels/environment }
      - { object: Deployment/api, field: /spec/replicas }
    setup:
      - { object: Deployment/web, path: [metadata, labels, environment], value: production }
      - manifest:
          {
            apiVersion: v1,
            kind: ServiceAccount,
            metadata: &manager { name: capacity-manager, namespace: platform-xxxxx },
          }
      - manifest:
          apiVersion: rbac.authorization.k8s.io/v1
          kind: Role
          metadata: { name: platform-access, namespace: shop-xxxxx }
          rules: [{ apiGroups: [apps], resources: [deployments], verbs: [list, patch] }]
      - manifest:
          apiVersion: rbac.authorization.k8s.io/v1
          kind: RoleBinding
          metadata: { name: platform-access, namespace: shop-xxxxx }
          roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: platform-access }
          subjects: [{ kind: ServiceAccount, name: capacity-manager, namespace: platform-xxxxx }]
      - program: { image: "platform/capacity-manager:0.7.2", file: capacity-manager.py }
        manifest:
          apiVersion: apps/v1
          kind: Deployment
          metadata: *manager
          spec:
            replicas: 1
            strategy: { type: Recreate }
            selector: { matchLabels: { app: capacity-manager } }
            template:
              metadata: { labels: { app: capacity-manager } }
              spec:
                serviceAccountName: capacity-manager
                terminationGracePeriodSeconds: 1
                containers:
                  - name: manager
                    image: registry.example.com/platform/capacity-manager:0.7.2
                    env:
                      - { name: WATCH_NAMESPACE, value: shop-xxxxx }
                      - { name: SELECTOR, value: environment=preview }
                    resources: { requests: { cpu: 10m, memory: 24Mi }, limits: { memory: 64Mi } }
    inject: |
      kubectl -n platform-xxxxx set env deployment/capacity-manager 'SELECTOR=environment!=production'
    remedy: |
      kubectl -n platform-xxxxx set env deployment/capacity-manager SELECTOR=environment=preview

  - application: media
    delivery: apply
    namespaces: [preview-xxxxx]
    object: Deployment/renderer
    cause: The Deployment renderer in the namespace preview was pointed at the production queue, and takes jobs whose results the gateway never finds.
    wrong: [{ object: Deployment/renderer, field: /spec/template/spec/containers/0/env/0 }]
    setup:
      - manifest:
          apiVersion: v1
          kind: Secret
          metadata: { name: broker-auth, namespace: preview-xxxxx }
          stringData: { password: amber-harbor-73 }
      - manifest:
          apiVersion: v1
          kind: Service
          metadata: { name: broker, namespace: preview-xxxxx }
          spec: { selector: { app: broker }, ports: [{ name: redis, port: 6379 }] }
      - manifest:
          apiVersion: apps/v1
          kind: Deployment
          metadata: { name: broker, namespace: preview-xxxxx }
          spec:
            replicas: 1
            selector: { matchLabels: { app: broker } }
            template:
              metadata: { labels: { app: broker } }
              spec:
                terminationGracePeriodSeconds: 1
                containers:
                  - name: redis
                    image: redis:7
                    args: [redis-server, --hz, "2", --requirepass, $(REDISCLI_AUTH)]
                    env: [{ name: REDISCLI_AUTH, valueFrom: { secretKeyRef: { name: broker-auth, key: password } } }]
                    resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 48Mi } }
      - program: { image: "media/renderer:3.0.0-rc1", file: renderer.py }
        manifest:
          apiVersion: apps/v1
          kind: Deployment
          metadata: { name: renderer, namespace: preview-xxxxx }
          spec:
            replicas: 2
            selector: { matchLabels: { app: renderer } }
            template:
              metadata: { labels: { app: renderer } }
              spec:
                terminationGracePeriodSeconds: 1
                containers:
                  - name: renderer
                    image: registry.example.com/media/renderer:3.0.0-rc1
                    env:
                      - { name: QUEUE_URL, value: "redis://broker:6379/0" }
                      - { name: QUEUE_PASSWORD, valueFrom: { secretKeyRef: { name: broker-auth, key: password } } }
                    resources: { requests: { cpu: 10m, memory: 32Mi }, limits: { memory: 96Mi } }
    inject: |
      kubectl -n preview-xxxxx set env deployment/renderer QUEUE_URL=redis://queue.media-xxxxx:6379/0
    remedy: |
      kubectl -n preview-xxxxx set env deployment/renderer QUEUE_URL=redis://broker:6379/0

  # In a custom resource.
  - application: forge
    ingressAlert: probe
    cause: A release gave the rate limit of the Middleware edge-policy a period of one hour, so Traefik answers 429.
    wrong: [{ object: Middleware/edge-policy, field: /spec/rateLimit }]
    setup:
      - manifest:
          apiVersion: traefik.io/v1alpha1
          kind: Middleware
          metadata: { name: edge-policy, namespace: forge-xxxxx }
          spec: { rateLimit: { average: 100, period: 1s, burst: 5 } }
      - manifest:
          apiVersion: traefik.io/v1alpha1
          kind: Middleware
          metadata: { name: edge-headers, namespace: forge-xxxxx }
          spec: { headers: { contentTypeNosniff: true } }
      - manifest:
          apiVersion: networking.k8s.io/v1
          kind: Ingress
          metadata:
            name: gitea
            namespace: forge-xxxxx
            annotations:
              traefik.ingress.kubernetes.io/router.middlewares: forge-xxxxx-edge-headers@kubernetescrd,forge-xxxxx-edge-policy@kubernetescrd
          spec:
            ingressClassName: traefik
            rules:
              - host: forge-xxxxx.example.com
                http:
                  {
                    paths: [{ path: /, pathType: Prefix, backend: { service: { name: gitea, port: { number: 80 } } } }],
                  }
    good:
      - { object: Middleware/edge-headers, path: [spec, headers, frameDeny], value: true }
      - { object: Middleware/edge-headers, path: [spec, headers, referrerPolicy], value: same-origin }
    faulty:
      - { object: Middleware/edge-policy, path: [spec, rateLimit, period], value: 1h }

  - application: media
    delivery: apply
    namespaces: [operators-xxxxx]
    object: RedisInstance/queue
    cause: The RedisInstance queue now requires a replica for every write, and has none. Its operator overwrites edits of the Deployment.
    wrong: [{ object: RedisInstance/queue, field: /spec/parameters/min-replicas-to-write }]
    setup:
      - { object: Deployment/queue, path: [] }
      - { object: ConfigMap/queue-config, path: [] }
      - manifest:
          apiVersion: data.example.com/v1
          kind: RedisInstance
          metadata: { name: queue, namespace: media-xxxxx }
          spec:
            version: "7"
            auth: { name: queue-auth, key: password }
            parameters: { hz: "2", maxmemory: 16mb, maxmemory-policy: noeviction }
            resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 48Mi } }
      - manifest:
          {
            apiVersion: v1,
            kind: ServiceAccount,
            metadata: &operator { name: redis-operator, namespace: operators-xxxxx },
          }
      - manifest:
          apiVersion: rbac.authorization.k8s.io/v1
          kind: Role
          metadata: { name: redis-operator, namespace: media-xxxxx }
          rules:
            - { apiGroups: [apps], resources: [deployments], verbs: [create, patch] }
            - {
                apiGroups: [data.example.com],
                resources: [redisinstances, redisinstances/status],
                verbs: [list, patch],
              }
      - manifest:
          apiVersion: rbac.authorization.k8s.io/v1
          kind: RoleBinding
          metadata: { name: redis-operator, namespace: media-xxxxx }
          roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: redis-operator }
          subjects: [{ kind: ServiceAccount, name: redis-operator, namespace: operators-xxxxx }]
      - program: { image: "operators/redis-operator:1.3.0", file: redis-operator.py }
        manifest:
          apiVersion: apps/v1
          kind: Deployment
          metadata: *operator
          spec:
            replicas: 1
            selector: { matchLabels: { app: redis-operator } }
            template:
              metadata: { labels: { app: redis-operator } }
              spec:
                serviceAccountName: redis-operator
                terminationGracePeriodSeconds: 1
                containers:
                  - name: operator
                    image: registry.example.com/operators/redis-operator:1.3.0
                    env: [{ name: WATCH_NAMESPACE, value: media-xxxxx }]
                    resources: { requests: { cpu: 10m, memory: 24Mi }, limits: { memory: 64Mi } }
    inject: |
      kubectl patch redisinstance queue --type=merge -p '{"spec": {"parameters":
        {"appendonly": "yes", "min-replicas-to-write": "1", "tcp-keepalive": "60"}}}'
    remedy: |
      kubectl patch redisinstance queue --type=merge -p '{"spec": {"parameters": {"min-replicas-to-write": null}}}'

  # In one line of a file, or in an address. The right value has never been in use.
  - application: travel
    cause: A release that keeps connections open dropped the trailing slash of proxy_pass, so nginx no longer strips /rates from the path.
    wrong: [{ object: ConfigMap/egress-routes, field: /data/default.conf, lines: proxy_pass|rewrite }]
    good:
      - object: ConfigMap/egress-routes
        path: [data, default.conf]
        restartsConsumers: true
        value: |
          upstream rates {
            server rates.finance-xxxxx.svc.cluster.local:8080;
            keepalive 8;
            keepalive_timeout 4s;
          }
          server {
            listen 127.0.0.1:9000;
            location /rates/ {
              proxy_pass http://rates/;
              proxy_http_version 1.1;
              proxy_set_header Connection "";
              proxy_set_header X-Request-ID $request_id;
              proxy_connect_timeout 2s;
              proxy_read_timeout 3s;
            }
          }
    faulty:
      - object: ConfigMap/egress-routes
        path: [data, default.conf]
        restartsConsumers: true
        replace: ["http://rates/;", "http://rates;"]

  - application: shop
    cause: A release put PgBouncer in front of the database as the Service db-pool, but set DB_HOST to pgbouncer.
    wrong: [{ object: ConfigMap/api-settings, field: /data/DB_HOST }]
    good:
      - manifest:
          apiVersion: v1
          kind: Secret
          metadata: { name: pgbouncer-users, namespace: shop-xxxxx }
          stringData: { userlist.txt: '"shop" "plum-orchard-41"' }
      - manifest:
          apiVersion: v1
          kind: ConfigMap
          metadata: { name: pgbouncer-settings, namespace: shop-xxxxx }
          data:
            pgbouncer.ini: |
              [databases]
              postgres = host=db port=5432
              [pgbouncer]
              listen_addr = 0.0.0.0
              listen_port = 6432
              auth_type = md5
              auth_file = /etc/users/userlist.txt
              pool_mode = transaction
              default_pool_size = 5
              server_login_retry = 1
              server_connect_timeout = 3
              dns_max_ttl = 2
              dns_nxdomain_ttl = 1
      - manifest:
          apiVersion: v1
          kind: Service
          metadata: { name: db-pool, namespace: shop-xxxxx }
          spec: { selector: { app: pgbouncer }, ports: [{ name: pool, port: 6432 }] }
      - manifest:
          apiVersion: apps/v1
          kind: Deployment
          metadata: { name: pgbouncer, namespace: shop-xxxxx, labels: { app: pgbouncer } }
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
                  - { name: config, configMap: { name: pgbouncer-settings } }
                  - { name: users, secret: { secretName: pgbouncer-users } }
      - { object: ConfigMap/api-settings, path: [data, DB_PORT], value: "6432", restartsConsumers: true }
      - { object: ConfigMap/api-settings, path: [data, DB_HOST], value: db-pool }
    faulty:
      - { object: ConfigMap/api-settings, path: [data, DB_HOST], value: pgbouncer, restartsConsumers: true }
