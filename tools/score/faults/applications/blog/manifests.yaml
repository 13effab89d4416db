# WordPress on Apache -> MariaDB. `xxxxx` stands for the suffix of one installation.
apiVersion: v1
kind: Secret
metadata: { name: mariadb-auth, namespace: blog-xxxxx }
stringData: { password: birch-compass-19 }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: wordpress-env, namespace: blog-xxxxx }
data:
  WORDPRESS_DB_HOST: mariadb:3306
  WORDPRESS_DB_NAME: wordpress
  WORDPRESS_DB_USER: wordpress
  WORDPRESS_TABLE_PREFIX: wp_
---
apiVersion: v1
kind: ConfigMap
metadata: { name: wordpress-site, namespace: blog-xxxxx }
data:
  httpd.conf: |
    ServerName blog.example.com
    ServerRoot /usr/lib/apache2
    PidFile /tmp/httpd.pid
    Listen 8080
    LoadModule mpm_prefork_module modules/mod_mpm_prefork.so
    LoadModule authz_core_module modules/mod_authz_core.so
    LoadModule dir_module modules/mod_dir.so
    LoadModule php_module modules/libphp8.2.so
    User nobody
    Group nogroup
    StartServers 2
    MinSpareServers 1
    MaxRequestWorkers 20
    ErrorLog /dev/stderr
    CustomLog /dev/stdout "%h %l %u %t \"%r\" %>s %b"
    DocumentRoot /usr/share/wordpress
    DirectoryIndex index.php
    php_admin_value memory_limit 128M
    <FilesMatch \.php$>
      SetHandler application/x-httpd-php
    </FilesMatch>
---
apiVersion: v1
kind: ConfigMap
metadata: { name: mariadb-config, namespace: blog-xxxxx }
data:
  my.cnf: |
    [mariadbd]
    port = 3306
    skip_name_resolve
    max_connections = 12
    lock_wait_timeout = 6
    innodb_log_file_size = 4M
    innodb_buffer_pool_size = 16M
    innodb_use_native_aio = 0
    aria_pagecache_buffer_size = 4M
    key_buffer_size = 1M
---
apiVersion: v1
kind: Service
metadata: { name: wordpress, namespace: blog-xxxxx }
spec:
  selector: { app.kubernetes.io/name: wordpress }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: v1
kind: Service
metadata: { name: mariadb, namespace: blog-xxxxx }
spec:
  selector: { app.kubernetes.io/name: mariadb }
  ports: [{ name: mysql, port: 3306, targetPort: 3306 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: mariadb, namespace: blog-xxxxx }
spec:
  serviceName: mariadb
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/name: mariadb } }
  template:
    metadata: { labels: { app.kubernetes.io/name: mariadb } }
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: mariadb
          image: registry.example.com/blog/mariadb:10.11
          args: [--defaults-file=/etc/mariadb/my.cnf]
          env: [{ name: MARIADB_PASSWORD, valueFrom: { secretKeyRef: { name: mariadb-auth, key: password } } }]
          ports: [{ name: mysql, containerPort: 3306 }]
          readinessProbe: { tcpSocket: { port: mysql }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 10m, memory: 96Mi }, limits: { memory: 320Mi } }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/mariadb }
      volumes: [{ name: config, configMap: { name: mariadb-config } }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: wordpress, namespace: blog-xxxxx }
spec:
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/name: wordpress } }
  template:
    metadata: { labels: { app.kubernetes.io/name: wordpress } }
    spec:
      terminationGracePeriodSeconds: 3
      containers:
        - name: wordpress
          image: registry.example.com/blog/wordpress:6.1
          envFrom: [{ configMapRef: { name: wordpress-env } }]
          env: [{ name: WORDPRESS_DB_PASSWORD, valueFrom: { secretKeyRef: { name: mariadb-auth, key: password } } }]
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { tcpSocket: { port: http }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 40m, memory: 64Mi }, limits: { memory: 320Mi } }
          volumeMounts: [{ name: site, mountPath: /etc/site }]
      volumes: [{ name: site, configMap: { name: wordpress-site } }]
