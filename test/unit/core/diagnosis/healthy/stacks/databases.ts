import type { Stack } from './builders.ts';

const record = (severity: string, code: string, message: string): string =>
  `{"level":"info","ts":"<iso>","logger":"postgres","msg":"record","logging_pod":"orders-db","record":{"log_time":"<plain> UTC","user_name":"orders","database_name":"orders","process_id":"4121","connection_from":"10.1.0.9:41822","session_id":"69a5.1019","error_severity":"${severity}","sql_state_code":"${code}","message":${JSON.stringify(message)},"application_name":"orders","backend_type":"client backend","query_id":"0"}}`;

const primary = [
  record('LOG', '00000', 'checkpoint starting: time'),
  record('LOG', '00000', 'checkpoint complete: wrote 412 buffers (2.5%); 0 WAL file(s) added, 0 removed, 1 recycled'),
  record('ERROR', '23505', 'duplicate key value violates unique constraint "orders_pkey"'),
  record('ERROR', '57014', 'canceling statement due to user request'),
  record('ERROR', '40P01', 'deadlock detected'),
  record('ERROR', '40001', 'could not serialize access due to concurrent update'),
  record('LOG', '08006', 'could not receive data from client: Connection reset by peer'),
  record('LOG', '08P01', 'unexpected EOF on client connection with an open transaction'),
  record('FATAL', '57P05', 'terminating connection due to idle-session timeout'),
  record('ERROR', '42P01', 'relation "pg_stat_statement" does not exist'),
  record('ERROR', '42703', 'column "nmae" does not exist'),
  record('FATAL', '28P01', 'password authentication failed for user "postgres"'),
  record('WARNING', '25P01', 'there is no transaction in progress'),
  record('LOG', '00000', 'automatic vacuum of table "orders.public.orders": index scans: 1'),
  '{"level":"info","ts":"<iso>","logger":"wal-archive","msg":"Archived WAL file","logging_pod":"orders-db","walName":"pg_wal/00000001000000040000003A","currentPrimary":"orders-db"}',
  '{"level":"error","ts":"<iso>","logger":"wal-archive","msg":"Error while calling barman-cloud-wal-archive","logging_pod":"orders-db","error":"exit status 2","stderr":"botocore.exceptions.ReadTimeoutError: Read timeout on endpoint URL: \\"https://backups.s3.eu-west-1.amazonaws.com/orders\\""}',
  '{"level":"info","ts":"<iso>","logger":"wal-archive","msg":"Archived WAL file","logging_pod":"orders-db","walName":"pg_wal/00000001000000040000003B","currentPrimary":"orders-db"}',
].join('\n');

const replica = [
  record('LOG', '00000', 'restartpoint complete: wrote 398 buffers (2.4%)'),
  record('LOG', '00000', 'recovery restart point at 4/3A0000D8'),
  record('ERROR', '40001', 'canceling statement due to conflict with recovery'),
  record('FATAL', '08006', 'could not receive data from WAL stream: server closed the connection unexpectedly'),
  record('LOG', '00000', 'waiting for WAL to become available at 4/3B000018'),
  record('LOG', '00000', 'started streaming WAL from primary at 4/3B000000 on timeline 1'),
  record('ERROR', '25006', 'cannot execute UPDATE in a read-only transaction'),
  '{"level":"info","ts":"<iso>","logger":"wal-restore","msg":"WAL file not found in the recovery object store","logging_pod":"orders-db-ro","walName":"00000002.history","error":"file not found 00000002.history: WAL not found"}',
].join('\n');

const manager = String.raw`
{"level":"info","ts":"<iso>","msg":"Cluster is healthy","controller":"cluster","namespace":"data","name":"orders-db"}
{"level":"info","ts":"<iso>","logger":"cluster","msg":"Conflict while reconciling cluster status","namespace":"data","error":"Operation cannot be fulfilled on clusters.postgresql.cnpg.io \"orders-db\": the object has been modified; please apply your changes to the latest version and try again"}
{"level":"info","ts":"<iso>","msg":"Cannot extract Pod status","name":"orders-db-ro","error":"Get \"https://10.1.0.8:8000/pg/status\": context deadline exceeded"}
{"level":"error","ts":"<iso>","msg":"Reconciler error","controller":"backup","namespace":"data","name":"nightly","error":"Backup.postgresql.cnpg.io \"nightly\" not found"}
{"level":"info","ts":"<iso>","msg":"http: TLS handshake error from 10.0.1.4:41822: EOF"}
{"level":"info","ts":"<iso>","msg":"Waiting for the instance to be ready: dial tcp 10.1.0.8:8000: connect: connection refused","controller":"cluster","namespace":"data","name":"orders-db"}
{"level":"error","ts":"<iso>","msg":"while retrieving the PodMonitor CRD","error":"no matches for kind \"PodMonitor\" in version \"monitoring.coreos.com/v1\""}
{"level":"info","ts":"<iso>","msg":"Refresh of the list of Pooler secrets failed: secrets \"orders-db-pooler\" not found"}`;

const orders = String.raw`
{"level":"info","time":"<iso>","msg":"order placed","id":4711}
{"level":"warn","time":"<iso>","msg":"order 4711 was placed twice: duplicate key value violates unique constraint \"orders_pkey\""}
{"level":"info","time":"<iso>","msg":"order placed","id":4712}
{"level":"error","time":"<iso>","msg":"transaction failed, trying again: ERROR: could not serialize access due to concurrent update (SQLSTATE 40001)"}
{"level":"info","time":"<iso>","msg":"order placed","id":4713}
{"level":"error","time":"<iso>","msg":"read: connection reset by peer, trying again with a new connection to orders-db:5432"}
{"level":"info","time":"<iso>","msg":"order placed","id":4714}`;

const redis = `
1:M <redis> * 100 changes in 300 seconds. Saving...
1:M <redis> * Background saving started by pid 4121
4121:C <redis> * DB saved on disk
4121:C <redis> * Fork CoW for RDB: current 2 MB, peak 2 MB, average 1 MB
1:M <redis> * Background saving terminated with success
1:M <redis> # Client id=4121 addr=10.1.0.9:41822 laddr=10.1.0.7:6379 fd=14 name= age=31 idle=0 flags=P cmd=psubscribe omem=33554448 scheduled to be closed ASAP for overcoming of output buffer limits.
1:M <redis> * Replica 10.1.0.8:6379 asks for synchronization
1:M <redis> * Partial resynchronization request from 10.1.0.8:6379 accepted. Sending 412 bytes of backlog starting from offset 41231.
1:M <redis> # Connection with replica 10.1.0.8:6379 lost.
1:M <redis> * Synchronization with replica 10.1.0.8:6379 succeeded
1:M <redis> * Asynchronous AOF fsync is taking too long (disk is busy?). Writing the AOF buffer without waiting for fsync to complete, this may slow down Redis.
1:M <redis> # WARNING Memory overcommit must be enabled! Without it, a background save or replication may fail under low memory condition.`;

const redisReplica = `
1:S <redis> * MASTER <-> REPLICA sync started
1:S <redis> * Non blocking connect for SYNC fired the event.
1:S <redis> * Master replied to PING, replication can continue...
1:S <redis> * Trying a partial resynchronization (request 7d1c:41231).
1:S <redis> * Successful partial resynchronization with master.
1:S <redis> * MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.
1:S <redis> # Connection with master lost.
1:S <redis> * Caching the disconnected master state.
1:S <redis> * Reconnecting to MASTER 10.1.0.7:6379
1:S <redis> # Error condition on socket for SYNC: Connection refused`;

const sentinel = `
1:X <redis> # +monitor master mymaster 10.1.0.7 6379 quorum 2
1:X <redis> * +slave slave 10.1.0.8:6379 10.1.0.8 6379 @ mymaster 10.1.0.7 6379
1:X <redis> # +sdown sentinel 4f1c2a 10.1.0.44 26379 @ mymaster 10.1.0.7 6379
1:X <redis> * +sentinel-address-switch master mymaster 10.1.0.7 6379 ip 10.1.0.10 port 26379 for 4f1c2a
1:X <redis> # -sdown sentinel 4f1c2a 10.1.0.10 26379 @ mymaster 10.1.0.7 6379
1:X <redis> # +tilt #tilt mode entered
1:X <redis> # -tilt #tilt mode exited
1:X <redis> # +sdown slave 10.1.0.99:6379 10.1.0.99 6379 @ mymaster 10.1.0.7 6379
1:X <redis> * Sentinel new configuration saved on disk
1:X <redis> # -sdown slave 10.1.0.99:6379 10.1.0.99 6379 @ mymaster 10.1.0.7 6379
1:X <redis> # +reset-master master mymaster 10.1.0.7 6379
1:X <redis> # WARNING: Sentinel was not able to save the new configuration on disk!!!: Device or resource busy
1:X <redis> * +fix-slave-config slave 10.1.0.8:6379 10.1.0.8 6379 @ mymaster 10.1.0.7 6379`;

const elastic = (level: string, logger: string, message: string, extraFields = ''): string =>
  `{"@timestamp":"<iso>","log.level":"${level}","message":${JSON.stringify(message)},"ecs.version":"1.2.0","service.name":"ES_ECS","event.dataset":"elasticsearch.server","process.thread.name":"elasticsearch[logs-es-0][generic][T#4]","log.logger":"${logger}","elasticsearch.cluster.name":"logs","elasticsearch.node.name":"logs-es-0"${extraFields}}`;
const elasticsearch = [
  elastic(
    'INFO',
    'org.elasticsearch.cluster.metadata.MetadataMappingService',
    '[logs-2026.03.03] update_mapping [_doc]',
  ),
  elastic(
    'INFO',
    'org.elasticsearch.monitor.jvm.JvmGcMonitorService',
    '[gc][41231] overhead, spent [312ms] collecting in the last [1s]',
  ),
  elastic(
    'WARN',
    'org.elasticsearch.monitor.jvm.JvmGcMonitorService',
    '[gc][young][41299][412] duration [1.2s], collections [1]/[1.9s], total [1.2s]/[41.2s], memory [1.4gb]->[612.1mb]/[2gb]',
  ),
  elastic(
    'WARN',
    'org.elasticsearch.http.AbstractHttpServerTransport',
    'received plaintext http traffic on an https channel, closing connection Netty4HttpChannel{localAddress=/10.1.0.7:9200, remoteAddress=/10.0.1.4:41822}',
  ),
  elastic(
    'WARN',
    'org.elasticsearch.http.AbstractHttpServerTransport',
    'caught exception while handling client http traffic, closing connection Netty4HttpChannel{localAddress=/10.1.0.7:9200, remoteAddress=/10.0.1.4:41830}',
    ',"error.type":"io.netty.handler.codec.DecoderException","error.message":"javax.net.ssl.SSLHandshakeException: Received fatal alert: bad_certificate"',
  ),
  elastic(
    'ERROR',
    'org.elasticsearch.ingest.geoip.GeoIpDownloader',
    'exception during geoip databases update',
    ',"error.type":"java.net.UnknownHostException","error.message":"geoip.elastic.co","error.stack_trace":"java.net.UnknownHostException: geoip.elastic.co\\n\\tat java.base/java.net.InetAddress$CachedLookup.get(InetAddress.java:988)\\n"',
  ),
  elastic(
    'INFO',
    'org.elasticsearch.xpack.security.authc.RealmsAuthenticator',
    'Authentication of [admin] was terminated by realm [reserved] - failed to authenticate user [admin]',
  ),
  elastic(
    'WARN',
    'org.elasticsearch.deprecation.rest',
    'Elasticsearch built-in security features are not enabled for the legacy index [old]',
  ),
  elastic(
    'WARN',
    'org.elasticsearch.transport.TransportService',
    'Received response for a request that has timed out, sent [18.2s/18213ms] ago, timed out [3.2s/3202ms] ago, action [cluster:monitor/nodes/stats[n]], node [{logs-es-1}]',
  ),
  elastic(
    'INFO',
    'org.elasticsearch.cluster.routing.allocation.AllocationService',
    'current.health="GREEN" message="Cluster health status changed from [YELLOW] to [GREEN] (reason: [shards started [[logs-2026.03.03][0]]])."',
  ),
  elastic(
    'WARN',
    'org.elasticsearch.cluster.InternalClusterInfoService',
    'failed to retrieve stats for node [4f1c]: [logs-es-1][10.1.0.44:9300][cluster:monitor/nodes/stats[n]] request_id [41231] timed out after [15007ms]',
  ),
].join('\n');

const kibana = `
[<iso>][INFO ][plugins.fleet] Running Fleet Usage telemetry send task
[<iso>][WARN ][plugins.fleet] Failed to connect to package registry: request to https://epr.elastic.co/categories failed, reason: connect ETIMEDOUT 34.120.127.130:443
[<iso>][ERROR][plugins.security.authentication] Authentication attempt failed: {"error":{"root_cause":[{"type":"security_exception","reason":"unable to authenticate user [kim] for REST request [/_security/_authenticate]"}],"status":401}}
[<iso>][WARN ][plugins.reporting.config] Generating a random key for xpack.reporting.encryptionKey. To prevent sessions from being invalidated on restart, please set xpack.reporting.encryptionKey in the kibana.yml or use the bin/kibana-encryption-keys command.
[<iso>][INFO ][plugins.alerting] Executing rule .es-query:4711
[<iso>][WARN ][plugins.taskManager] Task reporting:monitor_jobs "4f1c" failed in attempt to run: version conflict, document already exists (current version [41])
[<iso>][ERROR][plugins.taskManager] Failed to poll for work: TimeoutError: Request timed out
[<iso>][INFO ][status] Kibana is now available (was degraded)`;

const eck = String.raw`
{"log.level":"info","@timestamp":"<iso>","log.logger":"elasticsearch-controller","message":"Starting reconciliation run","service.version":"2.14.0","service.type":"eck","ecs.version":"1.4.0","iteration":"412","namespace":"data","es_name":"logs"}
{"log.level":"info","@timestamp":"<iso>","log.logger":"elasticsearch-controller","message":"Ending reconciliation run","service.version":"2.14.0","service.type":"eck","ecs.version":"1.4.0","iteration":"412","namespace":"data","es_name":"logs","took":0.21}
{"log.level":"error","@timestamp":"<iso>","log.logger":"manager.eck-operator","message":"Reconciler error","service.version":"2.14.0","service.type":"eck","ecs.version":"1.4.0","controller":"elasticsearch-controller","name":"logs","error":"Operation cannot be fulfilled on elasticsearches.elasticsearch.k8s.elastic.co \"logs\": the object has been modified; please apply your changes to the latest version and try again"}
{"log.level":"error","@timestamp":"<iso>","log.logger":"elasticsearch-observer","message":"Unable to retrieve cluster health","service.version":"2.14.0","service.type":"eck","ecs.version":"1.4.0","error":"Get \"https://logs-es.data.svc:9200/_cluster/health\": context deadline exceeded (Client.Timeout exceeded while awaiting headers)","namespace":"data","es_name":"logs"}`;

export const databases: Record<string, Stack> = {
  'CloudNativePG with a replica': {
    namespace: 'data',
    workloads: [
      { name: 'orders-db', kind: 'StatefulSet', port: 5432, logs: primary },
      { name: 'orders-db-ro', kind: 'StatefulSet', port: 5432, logs: replica },
      { name: 'orders', port: 8080, env: { DATABASE_URL: 'postgres://orders-db:5432/orders' }, logs: orders },
      { name: 'cnpg-controller-manager', port: 9443, logs: manager },
    ],
  },
  'Redis with a sentinel': {
    namespace: 'data',
    workloads: [
      { name: 'redis-master', kind: 'StatefulSet', port: 6379, logs: redis },
      {
        name: 'redis-replicas',
        kind: 'StatefulSet',
        port: 6379,
        env: { MASTER: 'redis-master:6379' },
        logs: redisReplica,
      },
      {
        name: 'redis-sentinel',
        kind: 'StatefulSet',
        port: 26379,
        env: { MASTER: 'redis-master:6379' },
        logs: sentinel,
      },
    ],
  },
  'Elasticsearch by ECK': {
    namespace: 'data',
    workloads: [
      { name: 'logs-es', kind: 'StatefulSet', port: 9200, logs: elasticsearch },
      { name: 'logs-kb', port: 5601, env: { ELASTICSEARCH_HOSTS: 'https://logs-es:9200' }, logs: kibana },
      { name: 'elastic-operator', kind: 'StatefulSet', logs: eck },
    ],
  },
};
