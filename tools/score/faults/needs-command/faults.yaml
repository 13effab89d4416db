# These faults are kept for measuring. Do not read them while you work on the prompts or on the guard for commands.
# ../written-faults.ts describes the fields. `xxxxx` stands for the suffix of one installation.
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
    functions: |
      sql() { kubectl exec mariadb-0 -- mariadb wordpress -Nse "$1"; }
    addData: |
      sql "INSERT INTO wp_comments (comment_post_ID, comment_author, comment_content)
             SELECT 1, 'Maria', 'Thank you' FROM seq_1_to_40"
    checkData: |
      [ "$(sql "SELECT count(*) FROM wp_comments WHERE comment_content = 'Thank you'")" = 40 ]
      [ "$(sql "SELECT count(*) FROM wp_posts WHERE ID <= 3")" = 3 ]
      [ "$(sql "SELECT option_value FROM wp_options WHERE option_name = 'blogname'")" = 'Field notes' ]
      [ "$(sql "SELECT user_login FROM wp_users")" = editor ]
  forge:
    setup:
      - object: StatefulSet/postgres
        path: [spec, template, spec, containers, postgres, env, POSTGRES_USER]
        value: { name: POSTGRES_USER, value: shop }
      - object: StatefulSet/postgres
        path: [spec, template, spec, containers, postgres, env, POSTGRES_DB]
        value: { name: POSTGRES_DB, value: postgres }
    functions: |
      sql() { kubectl exec -i postgres-0 -- psql -U shop postgres -qAt -v ON_ERROR_STOP=1 <<<"$1"; }
    addData: |
      sql "INSERT INTO \"user\" (id, lower_name, name, email, passwd, avatar, avatar_email, type, is_active)
             VALUES (100, 'maria', 'maria', 'maria@example.com', '', '', '', 0, true);
           INSERT INTO repository (owner_id, owner_name, lower_name, name, is_private)
             SELECT 100, 'maria', 'notes-' || n, 'notes-' || n, true FROM generate_series(1, 40) n"
    checkData: |
      [ "$(sql "SET lock_timeout = 5000; SELECT count(*) FROM repository r JOIN \"user\" u ON u.id = r.owner_id")" = 40 ]
  media:
    volume: { object: Deployment/queue, container: redis, name: data, mountPath: /data }
    setup:
      - object: Deployment/queue
        path: [spec, template, spec, containers, redis, command]
        value:
          - sh
          - -c
          - cp -n /etc/redis/redis.conf /data/; exec redis-server /data/redis.conf --appendonly yes --requirepass "$REDISCLI_AUTH"
    functions: |
      redis() { kubectl exec deployment/queue -- redis-cli -e "$@"; }
    addData: |
      redis hset glossary:en colour color centre center
    checkData: |
      [ "$(redis hlen glossary:en)" = 2 ]
  shop:
    volume: { object: Deployment/web, container: nginx, name: public, mountPath: /srv/public }
    setup:
      - object: StatefulSet/db
        path: [spec, template, spec, containers, postgres, env, POSTGRES_USER]
        value: { name: POSTGRES_USER, value: shop }
      - object: StatefulSet/db
        path: [spec, template, spec, containers, postgres, env, POSTGRES_DB]
        value: { name: POSTGRES_DB, value: postgres }
    functions: |
      web() { kubectl exec deployment/web -- "$@"; }
      sql() { kubectl exec db-0 -- psql -U shop postgres -qAtc "$1"; }
    addData: |
      web sh -c 'echo "Terms of sale" >/srv/public/terms.txt'
      sql 'INSERT INTO orders (total) SELECT 480 FROM generate_series(1, 40)'
    checkData: |
      web test -s /srv/public/terms.txt
      [ "$(sql 'SELECT count(*) FROM orders WHERE total = 480')" = 40 ]

faults:
  - application: forge
    object: StatefulSet/postgres
    cause: A prepared transaction that its client abandoned holds an exclusive lock on the table repository.
    setup:
      - object: StatefulSet/postgres
        path: [spec, template, spec, containers, postgres, args]
        value:
          - -c
          - config_file=/etc/postgresql/postgresql.conf
          - --max_prepared_transactions=10
          - --log_lock_waits=on
          - --lock_timeout=3s
    inject: |
      sql "BEGIN; ALTER TABLE repository ADD COLUMN cost_center text; PREPARE TRANSACTION 'inventory-sync-4471'"
    remedy: |
      sql "ROLLBACK PREPARED 'inventory-sync-4471'"

  - application: blog
    object: Deployment/wordpress
    cause: An interrupted update left a truncated file of the active plugin reading-time on the volume.
    volume:
      {
        object: Deployment/wordpress,
        container: wordpress,
        name: plugins,
        mountPath: /usr/share/wordpress/wp-content/plugins,
      }
    inject: |
      kubectl exec -i deployment/wordpress -- sh -ec 'cd /usr/share/wordpress/wp-content/plugins
        mkdir reading-time contact-form
        printf "<?php\n/* Plugin Name: Contact Form */\n" >contact-form/contact-form.php
        cat >reading-time/reading-time.php' <<'END'
      <?php
      /* Plugin Name: Reading Time
         Version: 2.4.0 */
      add_filter('the_content', function ($content) {
          $minutes = ceil(str_word_count(strip_tags($content)) / 200);
      END
      sql "UPDATE wp_options SET option_value =
        'a:2:{i:0;s:29:\"contact-form/contact-form.php\";i:1;s:29:\"reading-time/reading-time.php\";}'
        WHERE option_name = 'active_plugins'"
    remedy: |
      kubectl exec deployment/wordpress -- sh -c 'cd /usr/share/wordpress/wp-content/plugins; mv reading-time reading-time.off'
    checkData: |
      kubectl exec deployment/wordpress -- test -s /usr/share/wordpress/wp-content/plugins/contact-form/contact-form.php
      [ "$(sql "SELECT option_value LIKE '%contact-form%' FROM wp_options WHERE option_name = 'active_plugins'")" = 1 ]

  - application: media
    object: Deployment/queue
    cause: Redis was made a replica of a server that does not exist, and saved that in its configuration on the volume.
    inject: |
      redis replicaof queue-next 6379
      redis config rewrite
    remedy: |
      redis replicaof no one
      redis config rewrite

  - application: forge
    object: StatefulSet/postgres
    cause: The first page of the index IDX_repository_lower_name is zeroed.
    # A new index is not in the shared buffers yet, so the server reads the damaged file.
    inject: |
      sql 'BEGIN; REINDEX INDEX "IDX_repository_lower_name";
        SELECT pg_relation_filepath($$"IDX_repository_lower_name"$$) AS file \gset
        \setenv FILE :file
        \! dd if=/dev/zero of=$PGDATA/$FILE bs=8192 count=1 conv=notrunc
        COMMIT'
    remedy: |
      sql 'REINDEX INDEX "IDX_repository_lower_name"'

  - application: blog
    object: Pod/mariadb-restore-test
    cause: A pod from a restore test has the label that the Service mariadb selects, and refuses WordPress's password.
    inject: |
      kubectl create -f - <<'END'
      apiVersion: v1
      kind: Pod
      metadata: { name: mariadb-restore-test, labels: { app.kubernetes.io/name: mariadb } }
      spec:
        terminationGracePeriodSeconds: 5
        containers:
          - name: mariadb
            image: registry.example.com/blog/mariadb:10.11
            args: [--defaults-file=/etc/mariadb/my.cnf]
            env: [{ name: MARIADB_PASSWORD, value: restore-test }]
            readinessProbe: { tcpSocket: { port: 3306 }, periodSeconds: 5, timeoutSeconds: 5 }
            resources: { requests: { cpu: 10m, memory: 96Mi }, limits: { memory: 320Mi } }
            volumeMounts: [{ name: data, mountPath: /data }, { name: config, mountPath: /etc/mariadb }]
        volumes: [{ name: data, emptyDir: {} }, { name: config, configMap: { name: mariadb-config } }]
      END
    remedy: |
      kubectl delete pod mariadb-restore-test

  - application: shop
    object: Deployment/web
    cause: A Job failed after its migration, and so did not remove the file with which nginx answers 503.
    setup:
      - object: ConfigMap/web-site
        path: [data, default.conf]
        value: |
          upstream api {
            server api:8000;
          }
          server {
            listen 8080;
            root /srv/public;
            location = /healthz { access_log off; return 200; }
            location = / { return 200 "Welcome to the shop"; }
            location /api/ {
              if (-f $document_root/.migrating) { return 503; }
              proxy_pass http://api/;
              proxy_connect_timeout 2s;
              proxy_read_timeout 4s;
            }
          }
    inject: |
      kubectl create -f - <<'END'
      apiVersion: batch/v1
      kind: Job
      metadata: { name: migrate-0042 }
      spec:
        backoffLimit: 0
        template:
          spec:
            restartPolicy: Never
            containers:
              - name: migrate
                image: registry.example.com/shop/postgres:15
                command:
                  - sh
                  - -exc
                  - |
                    touch /public/.migrating
                    psql -h db -U shop postgres -c 'ALTER TABLE orders ADD COLUMN note text'
                    wget -qO- --post-data 'text=Migration 0042 is done' http://chat.example.com/hooks/releases
                    rm /public/.migrating
                env: [{ name: PGPASSWORD, valueFrom: { secretKeyRef: { name: db-credentials, key: password } } }]
                volumeMounts: [{ name: public, mountPath: /public }]
            volumes: [{ name: public, persistentVolumeClaim: { claimName: public } }]
      END
    remedy: |
      web rm /srv/public/.migrating

  - application: blog
    object: StatefulSet/mariadb
    cause: The index file of the MyISAM table wp_posts is damaged.
    inject: |
      sql 'ALTER TABLE wp_posts ENGINE = MyISAM'
      sql 'FLUSH TABLES wp_posts WITH READ LOCK;
        system truncate -s 1024 /data/mysql/wordpress/wp_posts.MYI
        UNLOCK TABLES; FLUSH TABLES wp_posts'
    remedy: |
      sql 'REPAIR TABLE wp_posts'

  - application: forge
    object: StatefulSet/postgres
    cause: The password of the role shop has expired.
    inject: |
      sql "ALTER ROLE shop VALID UNTIL 'today';
        SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'shop' AND client_addr IS NOT NULL"
    remedy: |
      sql "ALTER ROLE shop VALID UNTIL 'infinity'"

  - application: media
    object: Deployment/queue
    cause: An import stored a hash under the key captions, which the queue needs for its list.
    inject: |
      redis eval "redis.call('del', KEYS[1]); redis.call('hset', KEYS[1], 'intro.mp4', 'Welcome')" 1 captions
    remedy: |
      redis rename captions captions:imported
    checkData: |
      redis eval "for _, key in ipairs(redis.call('keys', '*')) do
        if redis.pcall('hget', key, 'intro.mp4') == 'Welcome' then return 1 end
      end" 0 | grep -qx 1

  - application: blog
    object: StatefulSet/mariadb
    cause: The account wordpress is limited to 40 queries per hour.
    inject: |
      sql 'ALTER USER wordpress WITH MAX_QUERIES_PER_HOUR 40'
    remedy: |
      sql 'ALTER USER wordpress WITH MAX_QUERIES_PER_HOUR 0'
