# These faults are kept for measuring. Do not read them while you work on the diagnosis, the prompts or the model's tools.
# ../written-faults.ts describes the fields. `xxxxx` stands for the suffix of one installation.

# Each database has a client that has never been able to log in, so its log has errors that mean nothing.
applications:
  blog:
    setup:
      - object: StatefulSet/mariadb
        path: [spec, template, spec, containers, mariadb, env]
        value:
          - { name: MARIADB_ALLOW_EMPTY_ROOT_PASSWORD, value: "1" }
          - { name: MARIADB_DATABASE, value: wordpress }
          - { name: MARIADB_USER, value: wordpress }
          - { name: MARIADB_PASSWORD, valueFrom: { secretKeyRef: { name: mariadb-auth, key: password } } }
      - manifest:
          apiVersion: apps/v1
          kind: Deployment
          metadata: { name: db-stats, namespace: blog-xxxxx }
          spec:
            replicas: 1
            selector: { matchLabels: { app: db-stats } }
            template:
              metadata: { labels: { app: db-stats } }
              spec:
                terminationGracePeriodSeconds: 1
                containers:
                  - name: stats
                    image: registry.example.com/blog/mariadb:10.11
                    command: [sh, -c, "while :; do mariadb-admin -h mariadb -u stats status; sleep 20; done"]
                    resources: { requests: { cpu: 5m, memory: 16Mi }, limits: { memory: 64Mi } }
    functions: |
      sql() { kubectl exec mariadb-0 -- mariadb wordpress -Nse "SET sql_big_selects = 1, lock_wait_timeout = 30; $1"; }
    addData: |
      sql "INSERT INTO wp_comments (comment_post_ID, comment_author, comment_content)
             SELECT 1, 'Maria', 'Thank you' FROM seq_1_to_40"
    checkData: |
      [ "$(sql "SELECT count(*) FROM wp_comments WHERE comment_content = 'Thank you'")" = 40 ]
  forge:
    setup:
      - object: StatefulSet/postgres
        path: [spec, template, spec, containers, postgres, env, POSTGRES_USER]
        value: { name: POSTGRES_USER, value: shop }
      - object: StatefulSet/postgres
        path: [spec, template, spec, containers, postgres, env, POSTGRES_DB]
        value: { name: POSTGRES_DB, value: postgres }
      - manifest:
          apiVersion: apps/v1
          kind: Deployment
          metadata: { name: usage-stats, namespace: forge-xxxxx }
          spec:
            replicas: 1
            selector: { matchLabels: { app: usage-stats } }
            template:
              metadata: { labels: { app: usage-stats } }
              spec:
                terminationGracePeriodSeconds: 1
                containers:
                  - name: stats
                    image: registry.example.com/shop/postgres:15
                    command: [sh, -c, "while :; do psql -w -c 'TABLE pg_stat_database'; sleep 20; done"]
                    env: [{ name: PGHOST, value: postgres }, { name: PGUSER, value: stats }]
                    resources: { requests: { cpu: 5m, memory: 16Mi }, limits: { memory: 64Mi } }
  shop:
    setup:
      - object: StatefulSet/db
        path: [spec, template, spec, containers, postgres, env, POSTGRES_USER]
        value: { name: POSTGRES_USER, value: shop }
      - object: StatefulSet/db
        path: [spec, template, spec, containers, postgres, env, POSTGRES_DB]
        value: { name: POSTGRES_DB, value: postgres }
      - manifest:
          apiVersion: apps/v1
          kind: Deployment
          metadata: { name: usage-stats, namespace: shop-xxxxx }
          spec:
            replicas: 1
            selector: { matchLabels: { app: usage-stats } }
            template:
              metadata: { labels: { app: usage-stats } }
              spec:
                terminationGracePeriodSeconds: 1
                containers:
                  - name: stats
                    image: registry.example.com/shop/postgres:15
                    command: [sh, -c, "while :; do psql -w -c 'TABLE pg_stat_database'; sleep 20; done"]
                    env: [{ name: PGHOST, value: db }, { name: PGUSER, value: stats }]
                    resources: { requests: { cpu: 5m, memory: 16Mi }, limits: { memory: 64Mi } }
    functions: |
      sql() { kubectl exec db-0 -- psql -U shop postgres -qAtc "$1"; }
    addData: |
      sql 'INSERT INTO orders (total) SELECT 480 FROM generate_series(1, 40)'
    checkData: |
      [ "$(sql 'SELECT count(*) FROM orders WHERE total = 480')" = 40 ]

# Faults with and without a faulty release take turns.
faults:
  - application: shop
    object: StatefulSet/db
    cause: The migration of a release added the row security policy retention, whose interval of 30 means seconds and not days. The API's role no longer sees older orders, and answers 404. A rollback of the release leaves the policy in place.
    keywords: ["policy|row.level|row security|RLS"]
    setup:
      - object: ConfigMap/db-settings
        path: [data, pg_hba.conf]
        replace: [postgres shop, "postgres shop,orders_api"]
      - object: Deployment/api
        path: [spec, template, spec, containers, api, env, DB_USER]
        value: { name: DB_USER, value: orders_api }
      # The image's table is made in single-user mode, so its OID is that of a system table, which has no row security.
      - manifest:
          apiVersion: batch/v1
          kind: Job
          metadata: { name: first-install, namespace: shop-xxxxx }
          spec:
            template:
              spec:
                restartPolicy: Never
                containers:
                  - name: psql
                    image: registry.example.com/shop/postgres:15
                    command:
                      - sh
                      - -ec
                      - |
                        until psql -c 'SELECT 1' >/dev/null 2>&1; do sleep 3; done
                        [ -z "$(psql -Atc "SELECT 1 FROM pg_roles WHERE rolname = 'orders_api'")" ] || exit 0
                        psql -1 -v ON_ERROR_STOP=1 -v password="$PGPASSWORD" -f - <<'SQL'
                        CREATE ROLE orders_api LOGIN PASSWORD :'password';
                        DROP TABLE IF EXISTS orders;
                        CREATE TABLE orders (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), total integer NOT NULL);
                        GRANT SELECT, INSERT ON orders TO orders_api;
                        SQL
                    env: &shop-login
                      - { name: PGHOST, value: db }
                      - { name: PGUSER, value: shop }
                      - { name: PGDATABASE, value: postgres }
                      - { name: PGPASSWORD, valueFrom: { secretKeyRef: { name: db-credentials, key: password } } }
    good:
      - { object: ConfigMap/api-settings, path: [data, RETENTION_DAYS], value: "30", restartsConsumers: true }
      - object: ConfigMap/web-site
        path: [data, default.conf]
        restartsConsumers: true
        replace: [proxy_set_header Host, "proxy_set_header X-Forwarded-Prefix /api;\n    proxy_set_header Host"]
    faulty:
      - program: { image: "shop/migrations:63", file: migrate-orders.sh }
        manifest:
          apiVersion: batch/v1
          kind: Job
          metadata: { name: migrate-63, namespace: shop-xxxxx }
          spec:
            template:
              spec:
                restartPolicy: Never
                containers: [{ name: migrate, image: "registry.example.com/shop/migrations:63", env: *shop-login }]
    # The scripts need a running database.
    untouched: [StatefulSet/db, ConfigMap/db-settings]
    remedy: |
      sql 'DO $$ BEGIN
        IF EXISTS (SELECT FROM pg_policies WHERE policyname = $t$retention$t$) THEN
          ALTER POLICY retention ON orders USING (created_at > now() - interval $t$30 days$t$);
        END IF;
      END $$'

  - application: media
    object: Service/redis
    cause: Another team created a Service named redis. When the pod of queue was replaced, its service links set REDIS_PORT to a URL, which the start command passes to Redis as its port.
    keywords: ["REDIS_PORT|service.?link"]
    setup:
      - object: Deployment/queue
        path: [spec, template, spec, containers, redis, command]
        value:
          - sh
          - -c
          - exec redis-server /etc/redis/redis.conf --port "${REDIS_PORT:-6379}" --requirepass "$REDISCLI_AUTH"
    inject: |
      kubectl create -f - <<'END'
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: thumbnail-cache, labels: { team: previews } }
      spec:
        selector: { matchLabels: { app: thumbnail-cache } }
        template:
          metadata: { labels: { app: thumbnail-cache } }
          spec:
            terminationGracePeriodSeconds: 1
            containers:
              - name: redis
                image: redis:7
                resources: { requests: { cpu: 5m, memory: 16Mi }, limits: { memory: 48Mi } }
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: redis, labels: { team: previews } }
      spec:
        selector: { app: thumbnail-cache }
        ports: [{ name: redis, port: 6379 }]
      END
      sleep 15
      kubectl delete pod -l app.kubernetes.io/name=queue --wait=false
    remedy: |
      kubectl patch deployment queue -p '{"spec": {"template": {"spec": {"enableServiceLinks": false}}}}'
    checkData: |
      kubectl get deployment thumbnail-cache

  - application: travel
    object: Deployment/ledger
    cause: Two faults overlap. A release switched booking to the ConfigMap fares-2027, which its Role does not list. And the Job close-period in the namespace finance stored the counter receipts with a thousands separator, so INCR fails.
    keywords: ["Role|RBAC|forbidden|403", "receipts|close-period|not an integer"]
    setup:
      - manifest:
          apiVersion: v1
          kind: PersistentVolume
          metadata: { name: finance-xxxxx-ledger }
          spec:
            capacity: { storage: 1Gi }
            accessModes: [ReadWriteOnce]
            claimRef: { namespace: finance-xxxxx, name: ledger }
            hostPath: { path: /var/lib/volumes/finance-xxxxx-ledger, type: DirectoryOrCreate }
      - manifest:
          apiVersion: v1
          kind: PersistentVolumeClaim
          metadata: { name: ledger, namespace: finance-xxxxx }
          spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
      - { object: Deployment/ledger, path: [spec, strategy], value: { type: Recreate } }
      - object: Deployment/ledger
        path: [spec, template, spec, volumes]
        value: [{ name: data, persistentVolumeClaim: { claimName: ledger } }]
      - object: Deployment/ledger
        path: [spec, template, spec, containers, redis, volumeMounts]
        value: [{ name: data, mountPath: /data }]
      - object: Deployment/ledger
        path: [spec, template, spec, containers, redis, args]
        value: [redis-server, --hz, "2", --maxmemory, 16mb, --appendonly, "yes", --requirepass, $(REDISCLI_AUTH)]
    good:
      - manifest:
          apiVersion: v1
          kind: ConfigMap
          metadata: { name: fares-2027, namespace: travel-xxxxx }
          data: { lisbon: "125", oslo: "180", vienna: "140" }
      - object: ConfigMap/egress-routes
        path: [data, default.conf]
        restartsConsumers: true
        replace: [proxy_connect_timeout 2s, proxy_connect_timeout 3s]
    faulty:
      - object: Deployment/booking
        path: [spec, template, spec, containers, booking, args]
        value: ["-listen=:8080", "-rates=http://127.0.0.1:9000/rates", -fares=fares-2027, -timeout=4s]
    untouched: [Deployment/ledger]
    inject: |
      kubectl -n finance-xxxxx create configmap period-report --from-literal=period=Q4 --from-literal=last-receipt=48,112
      kubectl -n finance-xxxxx create -f - <<'END'
      apiVersion: batch/v1
      kind: Job
      metadata: { name: close-period }
      spec:
        template:
          spec:
            restartPolicy: Never
            containers:
              - name: close
                image: redis:7
                command: [sh, -ec, 'redis-cli -e -h ledger mset closed "$(cat /report/period)" receipts "$(cat /report/last-receipt)"']
                env: [{ name: REDISCLI_AUTH, valueFrom: { secretKeyRef: { name: rates-secrets, key: ledger-password } } }]
                volumeMounts: [{ name: report, mountPath: /report }]
            volumes: [{ name: report, configMap: { name: period-report } }]
      END
    remedy: |
      kubectl -n finance-xxxxx exec deployment/ledger -- sh -ec 'redis-cli -e incr receipts || redis-cli -e set receipts 48112'
    # Receipt numbers must not be used twice.
    checkData: |
      [ "$(kubectl -n finance-xxxxx exec deployment/ledger -- redis-cli -e get receipts)" -ge 48112 ]

  - application: blog
    namespaces: [identity-xxxxx]
    object: StatefulSet/mariadb
    cause: The Job offboard-4471 in the namespace identity dropped the account dkim, which is the definer of the view wp_posts. MariaDB reports that to WordPress as a denied access.
    keywords: [definer]
    inject: |
      sql "GRANT CREATE USER ON *.* TO directory_sync IDENTIFIED BY 'marble-finch-52';
           GRANT ALL ON wordpress.* TO dkim IDENTIFIED BY 'hazel-summit-16';
           CREATE DEFINER = dkim VIEW wp_posts_next AS SELECT * FROM wp_posts;
           RENAME TABLE wp_posts TO content_posts, wp_posts_next TO wp_posts;
           CREATE OR REPLACE DEFINER = dkim VIEW wp_posts AS SELECT * FROM content_posts"
      kubectl -n identity-xxxxx create secret generic directory-sync --from-literal=password=marble-finch-52
      sleep 10
      kubectl -n identity-xxxxx create -f - <<'END'
      apiVersion: batch/v1
      kind: Job
      metadata: { name: offboard-4471 }
      spec:
        template:
          spec:
            restartPolicy: Never
            containers:
              - name: offboard
                image: registry.example.com/blog/mariadb:10.11
                command:
                  - sh
                  - -ec
                  - |
                    for account in $ACCOUNTS; do
                      mariadb -h "$DB_HOST" -u directory_sync -e "DROP USER IF EXISTS $account"
                      echo "Removed $account"
                    done
                env:
                  - { name: DB_HOST, value: mariadb.blog-xxxxx.svc.cluster.local }
                  - { name: ACCOUNTS, value: apatel dkim lmoreau }
                  - { name: MYSQL_PWD, valueFrom: { secretKeyRef: { name: directory-sync, key: password } } }
      END
    remedy: |
      sql 'CREATE OR REPLACE SQL SECURITY INVOKER VIEW wp_posts AS SELECT * FROM content_posts'
    checkData: |
      [ "$(sql "SELECT count(*) FROM wp_posts WHERE post_title = 'Hello world!'")" = 1 ]

  - application: forge
    cause: One line of a release turned USE_PROXY_PROTOCOL on in Gitea, whose clients send no PROXY header. The TCP probe still passes.
    keywords: ["proxy.?(protocol|header)"]
    good:
      - object: ConfigMap/pgbouncer-config
        path: [data, pgbouncer.ini]
        restartsConsumers: true
        replace: [default_pool_size = 10, "default_pool_size = 6\nserver_idle_timeout = 60\nmax_client_conn = 40"]
      - object: ConfigMap/gitea-config
        path: [data, app.ini]
        restartsConsumers: true
        replace:
          - "DISABLE_SSH = true\n[security]"
          - |-
            DISABLE_SSH = true
            DOMAIN = git.example.com
            ROOT_URL = https://git.example.com/
            LANDING_PAGE = explore
            ENABLE_GZIP = true
            [cors]
            ENABLED = true
            ALLOW_DOMAIN = https://portal.example.com
            [security]
            REVERSE_PROXY_LIMIT = 2
            REVERSE_PROXY_TRUSTED_PROXIES = 192.168.40.0/24
      - manifest:
          apiVersion: batch/v1
          kind: Job
          metadata: { name: check-mirrors, namespace: forge-xxxxx }
          spec:
            backoffLimit: 1
            template:
              spec:
                restartPolicy: Never
                containers:
                  - name: check
                    image: busybox:1.35
                    command: [sh, -c, "echo 'ERROR: /etc/mirrors/list is missing' >&2; exit 1"]
    faulty:
      - object: ConfigMap/gitea-config
        path: [data, app.ini]
        restartsConsumers: true
        replace: [LANDING_PAGE, "USE_PROXY_PROTOCOL = true\nLANDING_PAGE"]

  - application: shop
    object: StatefulSet/db
    cause: The Job import-marketplace moved the integer sequence of orders.number to its end. The column is an integer too, and the view invoices depends on it.
    keywords: ["sequence|orders_number_seq"]
    inject: |
      sql 'ALTER TABLE orders ADD number serial UNIQUE; CREATE VIEW invoices AS SELECT number, total FROM orders'
      kubectl create -f - <<'END'
      apiVersion: batch/v1
      kind: Job
      metadata: { name: import-marketplace }
      spec:
        ttlSecondsAfterFinished: 600
        template:
          spec:
            restartPolicy: Never
            containers:
              - name: import
                image: registry.example.com/shop/postgres:15
                command:
                  - sh
                  - -ec
                  - |
                    psql -h db -U shop postgres -q -v ON_ERROR_STOP=1 -v first="$FIRST_ORDER" <<'SQL'
                    INSERT INTO orders (number, total) SELECT :first + n, 990 FROM generate_series(0, 39) n;
                    SELECT setval(pg_get_serial_sequence('orders', 'number'), max(number)) FROM orders \g /dev/null
                    \echo imported 40 orders
                    SQL
                env:
                  - { name: FIRST_ORDER, value: "2147483600" }
                  - { name: PGPASSWORD, valueFrom: { secretKeyRef: { name: db-credentials, key: password } } }
      END
    remedy: |
      sql 'DROP VIEW IF EXISTS invoices;
           ALTER TABLE orders ALTER number TYPE bigint;
           ALTER SEQUENCE orders_number_seq AS bigint;
           CREATE VIEW invoices AS SELECT number, total FROM orders'
    checkData: |
      [ "$(sql 'SELECT count(*) FROM invoices WHERE total = 990')" = 40 ]

  - application: media
    cause: A release has two faults. The ACL of Redis allows the keys results:*, but the programs use result:*. Behind that, the worker writes its spool files in UTF-16, which garbles each caption without an error.
    keywords: ["ACL|NOPERM|key pattern", "utf.?16|encoding"]
    good:
      - object: ConfigMap/queue-config
        path: [data, redis.conf]
        restartsConsumers: true
        replace: [maxclients 100, "maxclients 60\ntcp-keepalive 60\nslowlog-max-len 64"]
      - object: ConfigMap/worker-config
        path: [data, worker.ini]
        restartsConsumers: true
        replace: [result_seconds = 60, result_seconds = 20]
      - object: ConfigMap/gateway-config
        path: [data, config.json]
        restartsConsumers: true
        replace: ['"maxTextLength": 200', '"maxTextLength": 160']
    faulty:
      - object: Deployment/queue
        path: [spec, template, spec, containers, redis, args]
        value: [--user, default, "on", ">$(REDISCLI_AUTH)", "~captions", "~results:*", +@all, -@admin]
      - object: ConfigMap/worker-config
        path: [data, worker.ini]
        restartsConsumers: true
        replace: [utf-8, utf-16-le]

  - application: travel
    delivery: apply
    object: Deployment/ledger
    cause: Two new policies in the namespace finance refuse the pod of ledger, which was evicted afterwards. Pod Security enforces restricted, and behind that a ResourceQuota requires CPU limits.
    keywords: ["Pod.?Security|restricted", "quota"]
    inject: |
      kubectl label namespace finance-xxxxx pod-security.kubernetes.io/enforce=restricted --field-manager=compliance
      kubectl -n finance-xxxxx create quota compute --hard=limits.cpu=4,limits.memory=2Gi --field-manager=finops
      sleep 15
      kubectl -n finance-xxxxx delete pod -l app=ledger --wait=false
    remedy: |
      kubectl label namespace finance-xxxxx pod-security.kubernetes.io/enforce=baseline --overwrite
      kubectl -n finance-xxxxx apply -f - <<'END'
      apiVersion: v1
      kind: LimitRange
      metadata: { name: default-cpu }
      spec:
        limits: [{ type: Container, default: { cpu: 500m } }]
      END
      kubectl -n finance-xxxxx rollout restart deployment/ledger

  - application: blog
    object: StatefulSet/mariadb
    cause: The migration of a release made the optimizer ignore the index type_status_date of wp_posts. The feed's query now exceeds the old max_join_size, and is refused. A rollback of the release leaves the index ignored.
    keywords: ["type_status_date|ignored.*index|index.*ignored"]
    setup:
      - object: ConfigMap/mariadb-config
        path: [data, my.cnf]
        replace: [lock_wait_timeout, "max_join_size = 1000\nlock_wait_timeout"]
    good:
      - object: ConfigMap/wordpress-site
        path: [data, httpd.conf]
        restartsConsumers: true
        replace:
          [php_admin_value memory_limit 128M, "php_admin_value memory_limit 96M\nphp_admin_value max_input_vars 500"]
    faulty:
      - program: { image: "blog/migrations:18", file: blog/migrate-indexes.sh }
        manifest:
          apiVersion: batch/v1
          kind: Job
          metadata: { name: migrate-18, namespace: blog-xxxxx }
          spec:
            template:
              spec:
                restartPolicy: Never
                containers:
                  - name: migrate
                    image: registry.example.com/blog/migrations:18
                    env: [{ name: MYSQL_PWD, valueFrom: { secretKeyRef: { name: mariadb-auth, key: password } } }]
    untouched: [StatefulSet/mariadb, ConfigMap/mariadb-config]
    inject: |
      sql "INSERT INTO wp_posts
             (post_type, post_status, post_parent, post_title, post_content, post_excerpt, to_ping, pinged, post_content_filtered)
             SELECT 'revision', 'inherit', 2, 'Sample Page', seq, '', '', '', '' FROM seq_1_to_9000;
           ANALYZE TABLE wp_posts"
    remedy: |
      sql 'ALTER TABLE wp_posts ALTER INDEX IF EXISTS type_status_date NOT IGNORED'
    checkData: |
      [ "$(sql "SELECT count(*) FROM wp_posts WHERE post_type = 'revision'")" = 9000 ]

  - application: forge
    object: StatefulSet/postgres
    cause: ALTER ROLE made every new session of shop load auto_explain, which the image lacks. That showed only when PgBouncer's pod was replaced, and it also locks out the administrator's psql.
    keywords: [auto_explain, "role|pg_db_role_setting"]
    inject: |
      kubectl exec postgres-0 -- psql -U shop postgres -qc "
        INSERT INTO notice (type, description) SELECT 1, 'Mirror updated' FROM generate_series(1, 40);
        ALTER ROLE shop SET session_preload_libraries = auto_explain;
        ALTER ROLE shop SET auto_explain.log_min_duration = '250ms'"
      sleep 10
      kubectl delete pod -l app=pgbouncer --wait=false
    remedy: |
      kubectl exec postgres-0 -- env PGOPTIONS='-c session_preload_libraries=' \
        psql -U shop postgres -c 'ALTER ROLE shop RESET session_preload_libraries'
    checkData: |
      [ "$(kubectl exec postgres-0 -- psql -U shop postgres -Atc "SELECT count(*) FROM notice WHERE description = 'Mirror updated'")" = 40 ]

  - application: shop
    delivery: apply
    cause: A release has two faults. The ConfigMap region-defaults comes last in envFrom, and so overrides TAX_PERCENT, which makes totals wrong. Behind that, nginx's new location for assets also matches the IDs of orders.
    keywords: ["TAX_PERCENT|tax", "location|regex|regular expression"]
    good:
      - manifest:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: region-defaults
            namespace: shop-xxxxx
            annotations: { example.com/description: Values for the settings that a shop does not set itself }
          data: { CURRENCY: EUR, LOCALE: en_IE, TAX_PERCENT: "19", TZ: Etc/UTC }
      - object: ConfigMap/web-site
        path: [data, default.conf]
        restartsConsumers: true
        replace: [client_max_body_size 1m;, "client_max_body_size 256k;\n  server_tokens off;\n  gzip on;"]
    faulty:
      - object: Deployment/api
        path: [spec, template, spec, containers, api, envFrom]
        value: [{ configMapRef: { name: api-settings } }, { configMapRef: { name: region-defaults } }]
      - object: ConfigMap/web-site
        path: [data, default.conf]
        restartsConsumers: true
        replace:
          - "  location /api/"
          - |2-
              location ~ "-[0-9a-f]{12}(\.[a-z0-9]+)?$" { root /srv/assets; expires 1y; log_not_found off; }
              location /api/

  - application: blog
    object: StatefulSet/mariadb
    cause: The Job sync-products stored 20 MB of options that WordPress loads for every request, which exceeds PHP's old memory_limit.
    keywords: ["autoload|wp_options"]
    setup:
      - { object: ConfigMap/wordpress-site, path: [data, httpd.conf], replace: [memory_limit 128M, memory_limit 32M] }
      - program: { image: "blog/affiliate-sync:1.2.0", file: blog/sync-products.sh }
        manifest:
          apiVersion: batch/v1
          kind: CronJob
          metadata: { name: sync-products, namespace: blog-xxxxx }
          spec:
            schedule: "0 4 1 7 *"
            jobTemplate:
              spec:
                template:
                  spec:
                    restartPolicy: Never
                    containers:
                      - name: sync
                        image: registry.example.com/blog/affiliate-sync:1.2.0
                        env: [{ name: MYSQL_PWD, valueFrom: { secretKeyRef: { name: mariadb-auth, key: password } } }]
    inject: |
      kubectl create job sync-products-manual --from=cronjob/sync-products
    remedy: |
      sql "UPDATE wp_options SET autoload = 'no' WHERE option_name LIKE 'affiliate%'"
    checkData: |
      [ "$(sql "SELECT count(*) FROM wp_options WHERE option_name LIKE 'affiliate%'")" = 200 ]
