import { describe, expect, test } from 'vitest';
import { extractLogSignals } from '../../../../../src/core/evidence/logs/extract.ts';
import type { LogSignal, LogSignalKind } from '../../../../../src/core/evidence/logs/signal.ts';

const collectedAt = '2026-12-31T00:00:00.000Z';

type Row = [line: string, names?: Partial<LogSignal>];

/** Real log formats with made-up names. */
const examples: Partial<Record<LogSignalKind, Row[]>> = {
  'connection-refused': [
    ['TSocket::open() connect() <Host: cart Port: 9090>: Connection refused', { host: 'cart', port: 9090 }],
    [
      "requests.exceptions.ConnectionError: HTTPConnectionPool(host='catalog', port=8080): Max retries exceeded with url: /items (Caused by NewConnectionError('<x>: Failed to establish a new connection: [Errno 111] Connection refused'))",
      { host: 'catalog', port: 8080 },
    ],
    [
      'ActiveRecord::ConnectionNotEstablished: connection to server at "10.0.0.1", port 5432 failed: Connection refused',
      { port: 5432 },
    ],
    ['Redis::CannotConnectError: Error connecting to Redis on cache:6379 (Errno::ECONNREFUSED)', { host: 'cache' }],
    ['PHP Fatal error:  Uncaught PDOException: SQLSTATE[HY000] [2002] Connection refused in /var/www/db.php:12'],
    ['System.Net.Http.HttpRequestException: Connection refused (catalog:8080)', { host: 'catalog', port: 8080 }],
    [
      'details = "failed to connect to all addresses; last error: UNKNOWN: ipv4:10.96.3.3:8080: Failed to connect to remote host: Connection refused"',
      { host: '10.96.3.3', port: 8080 },
    ],
    [
      '%3|1772532000.1|FAIL|rdkafka#producer-1| [thrd:kafka:9092/bootstrap]: kafka:9092/bootstrap: Connect to ipv4#10.96.2.2:9092 failed: Connection refused (after 0ms in state CONNECT)',
      { host: 'kafka' },
    ],
    ['Error: Connection refused (os error 111)'],

    ['dial tcp 10.96.0.4:5432: connect: connection refused', { host: '10.96.0.4', port: 5432 }],
    ['Get "http://cart.shop/api": dial tcp 10.96.0.4:80: connect: connection refused', { host: 'cart.shop', port: 80 }],
    ['Error: connect ECONNREFUSED 10.96.0.4:6379', { host: '10.96.0.4', port: 6379 }],
    [
      'org.postgresql.util.PSQLException: Connection to db:5432 refused. Check that the hostname',
      { host: 'db', port: 5432 },
    ],
    ['connection to server at "db" (10.1.1.1), port 5432 failed: Connection refused', { host: 'db', port: 5432 }],
    ['redis.exceptions.ConnectionError: Error 111 connecting to cache:6379. Connection refused.', { host: 'cache' }],
    ['AnnotatedConnectException: Connection refused: cart/10.96.0.4:8080', { host: 'cart', port: 8080 }],
    [
      'Connection to node -1 (kafka/10.0.0.1:9092) could not be established. Broker may not be available.',
      { host: 'kafka' },
    ],
    [
      '[error] 7#7: *1 connect() failed (111: Connection refused) while connecting to upstream, client: 10.1.1.1, server: , request: "GET / HTTP/1.1", upstream: "http://10.0.0.4:8080/", host: "shop.example"',
      { host: '10.0.0.4', port: 8080 },
    ],
    ['{"level":"error","msg":"startup","error":"dial tcp 10.0.0.3:5432: connect: connection refused"}', { port: 5432 }],
  ],
  'name-not-found': [
    ['django.db.utils.OperationalError: (2005, "Unknown MySQL server host \'mysql\' (-2)")'],
    ['io.grpc.StatusRuntimeException: UNAVAILABLE: Unable to resolve host shipping', { host: 'shipping' }],
    ['could not translate host name "db" to address: Name or service not known', { host: 'db' }],

    ['Get "http://cart:8080/v1": dial tcp: lookup cart on 10.96.0.10:53: no such host', { host: 'cart', port: 8080 }],
    ['dial tcp: lookup cart on 10.96.0.10:53: no such host', { host: 'cart' }],
    [
      'addr=broker.records.svc:5672 error=failed to lookup address information: Name or service not known',
      { host: 'broker.records.svc' },
    ],
    ['Error: getaddrinfo ENOTFOUND cart', { host: 'cart' }],
    ['java.net.UnknownHostException: cart: Name or service not known', { host: 'cart' }],
    ['[error] 7#7: *1 cart could not be resolved (3: Host not found), client: 10.1.1.1', { host: 'cart' }],
    ['nginx: [emerg] host not found in upstream "cart" in /etc/nginx/conf.d/default.conf:12', { host: 'cart' }],
  ],
  'lookup-failed': [
    ['[error] 7#7: *1 cart could not be resolved (110: Operation timed out), client: 10.1.1.1', { host: 'cart' }],
    ['dial tcp: lookup cart on 10.96.0.10:53: read udp 10.1.1.1:33->10.96.0.10:53: i/o timeout', { host: 'cart' }],
  ],
  'authentication-failed': [
    ['ERROR Timed out while waiting to connect, caused by error 18: Authentication failed.'],
    ['ERROR authentication failed (timeout=5s)'],
    ['panic: server returned error on SASL authentication step: Authentication failed.'],
    [
      'FATAL 28000 pg_hba.conf rejects connection for host "10.244.1.110", user "books", database "books"',
      { user: 'books' },
    ],
    ['ACCESS_REFUSED - Login was refused using authentication mechanism PLAIN. For details see the broker logfile.'],
    ['botocore.exceptions.NoCredentialsError: Unable to locate credentials'],
    ['requests.exceptions.HTTPError: 401 Client Error: Unauthorized for url: http://auth/token', { host: 'auth' }],
    ['Error: P1000: Authentication failed against database server at `db`', { host: 'db' }],
    ["SMTPAuthenticationError: (535, b'5.7.8 Username and Password not accepted')"],

    ['FATAL:  password authentication failed for user "orders"', { user: 'orders' }],
    ["ERROR 1045 (28000): Access denied for user 'app'@'10.1.1.2' (using password: YES)", { user: 'app' }],
    ['NOAUTH Authentication required.'],
  ],
  'database-missing': [
    ["amqp.exceptions.NotFound: Queue.declare: (404) NOT_FOUND - no queue 'orders' in vhost '/'", { name: 'orders' }],
    [
      'org.apache.kafka.common.errors.TimeoutException: Topic orders not present in metadata after 60000 ms.',
      { name: 'orders' },
    ],
    ['django.db.utils.ProgrammingError: relation "orders" does not exist', { name: 'orders' }],
    ['NoSuchBucketException: The specified bucket does not exist (Service: S3, Status Code: 404)'],

    ['2026-03-03 10:00:00.123 UTC [72] FATAL:  database "orders" does not exist', { name: 'orders' }],
    ['(1049, "Unknown database \'billing\'")', { name: 'billing' }],
  ],
  'too-many-connections': [
    ['FATAL: sorry, too many clients already'],
    ['MySqlException: Too many connections'],
    ['ORA-12519, TNS:no appropriate service handler found'],
    ['pool error Timeout waiting for idle object'],
  ],
  'read-only': [
    [
      '"status":429,"error":{"type":"cluster_block_exception","reason":"index [books] blocked by: [TOO_MANY_REQUESTS/12/disk usage exceeded flood-stage watermark, index has read-only-allow-delete block];"}',
    ],
    ['etcdserver: mvcc: database space exceeded'],
    ["READONLY You can't write against a read only replica."],
    ['MongoError: not primary'],
    ["redis.exceptions.ResponseError: OOM command not allowed when used memory > 'maxmemory'."],
    ['The MySQL server is running with the --read-only option so it cannot execute this statement'],
    ['ERROR:  cannot execute INSERT in a read-only transaction', { name: 'INSERT' }],
  ],
  'access-denied': [
    ['TopicAuthorizationException: Not authorized to access topics: [orders]', { name: 'orders' }],
    [
      '\'not authorized on geo-db to execute command { find: "geo" }\' on server mongodb-geo:27017',
      { host: 'mongodb-geo', name: 'geo-db' },
    ],
    ['An error occurred (AccessDenied) when calling the PutObject operation: Access Denied'],
    ['ERROR: permission denied for table invoices', { name: 'table invoices' }],

    [
      'User "system:serviceaccount:shop:cart" cannot list resource "pods" in API group "" in the namespace "shop"',
      { user: 'system:serviceaccount:shop:cart' },
    ],
  ],
  'certificate-refused': [['x509: certificate signed by unknown authority']],
  'port-in-use': [
    ['Error: listen EADDRINUSE: address already in use :::8080', { port: 8080 }],
    ['nginx: [emerg] bind() to 0.0.0.0:80 failed (98: Address already in use)', { port: 80 }],
  ],
  'permission-denied': [
    ['mkdir() "/var/cache/nginx/client_temp" failed (13: Permission denied)', { path: '/var/cache/nginx/client_temp' }],
    ["PermissionError: [Errno 13] Permission denied: '/data/cache'", { path: '/data/cache' }],
    ['listen tcp :80: bind: permission denied', { port: 80 }],

    ['open /var/lib/data/x: permission denied', { path: '/var/lib/data/x' }],
    ["mkdir: cannot create directory '/data/db': Permission denied", { path: '/data/db' }],
  ],
  'file-missing': [
    ['start.sh: 1: .: cannot open /app/telemetry.sh: No such file', { path: '/app/telemetry.sh' }],
    [
      'java.io.FileNotFoundException: /etc/app/keystore.jks (No such file or directory)',
      { path: '/etc/app/keystore.jks' },
    ],
    ["Error: ENOENT: no such file or directory, open '/app/config/prod.json'", { path: '/app/config/prod.json' }],
    [
      'nginx: [emerg] open() "/etc/nginx/nginx.conf" failed (2: No such file or directory)',
      { path: '/etc/nginx/nginx.conf' },
    ],

    [
      'level=error msg="could not open /etc/app/config.yaml: no such file or directory"',
      { path: '/etc/app/config.yaml' },
    ],
  ],
  'library-missing': [
    ['error while loading shared libraries: libssl.so.3: cannot open shared object file', { name: 'libssl.so.3' }],
    ["ModuleNotFoundError: No module named 'flask'", { name: 'flask' }],
    ['Could not find pg-1.5.4 in locally installed gems (Bundler::GemNotFound)', { name: 'pg-1.5.4' }],
    ['PHP Fatal error:  Uncaught Error: Call to undefined function gd_info() in /app/a.php:3', { name: 'gd_info' }],
  ],
  'flag-unknown': [
    ['flag provided but not defined: -verbos', { name: '-verbos' }],
    ['error: unknown flag: --foo', { name: '--foo' }],
  ],
  'requests-failed': [
    ['10.1.1.1 - - [03/Mar/2026:10:00:00 +0000] "GET /errors?x=timeout HTTP/1.1" 502 157', { name: '502' }],
    ['ERROR in app: Exception on /carts/4711 [POST]'],
    ['ERROR Exception in ASGI application'],
    ['Completed 500 Internal Server Error in 12ms'],
  ],
  crashed: [
    ["KeyError: 'page'", { name: 'KeyError' }],
    ['Exception in thread "main" java.lang.IllegalStateException: no', { name: 'java.lang.IllegalStateException' }],
    ['panic: runtime error: index out of range', { name: 'runtime error: index out of range' }],
  ],
  'timed-out': [
    ['ERROR redis: failed to authenticate: read tcp 10.0.0.4:5122->10.0.0.9:6379: i/o timeout'],
    ['ERROR Redis AUTH failed: Command timed out after 2 second(s)'],
    [
      'ERROR It was not possible to connect to the redis server(s). There was an authentication failure; check that passwords (or client certificates) are configured correctly. ConnectTimeout',
    ],
    ['[ERROR] [worker-401] Timeout connecting to redis'],
    ['ERROR redis error after 401 ms: read timed out'],
    ['Net::OpenTimeout: Failed to open TCP connection to ledger:7001 (execution expired)', { port: 7001 }],
    [
      "curl: (7) Failed to connect to cart port 8080 after 2 ms: Couldn't connect to server",
      { host: 'cart', port: 8080 },
    ],
    ['db:5432 - no response', { host: 'db', port: 5432 }],
    ['AxiosError: connect ETIMEDOUT 10.96.3.3:80', { host: '10.96.3.3', port: 80 }],
    ['MongooseServerSelectionError: connection timed out'],
    ['MongoError: connection 13 to docs-db:27017 timed out', { host: 'docs-db', port: 27017 }],
    ["Error: P1001: Can't reach database server at `db:5432`", { host: 'db', port: 5432 }],
    ['JedisConnectionException: Failed to connect to cart-redis:6379', { host: 'cart-redis' }],
    ['rpc error: code = DeadlineExceeded desc = context deadline exceeded'],
    ['dial tcp 10.96.0.4:5432: connect: no route to host', { host: '10.96.0.4' }],
  ],
  'connection-lost': [
    ['Error: read ECONNRESET'],
    ['upstream prematurely closed connection while reading response header from upstream'],
    ['psycopg2.OperationalError: server closed the connection unexpectedly'],
  ],
  'upstream-error': [
    [
      'requests.exceptions.HTTPError: 503 Server Error: Service Unavailable for url: http://catalog:8080/items',
      { host: 'catalog', name: '503' },
    ],
    ['AxiosError: Request failed with status code 503', { name: '503' }],
  ],
  'leader-missing': [
    ['Error while fetching metadata with correlation id 3 : {orders=LEADER_NOT_AVAILABLE}'],
    ['etcdserver: no leader'],
  ],
  'rate-limited': [['ThrottlingException: Rate exceeded'], ['HTTP 429 Too Many Requests']],
  'license-invalid': [
    ["Error code: 429 - {'error': {'message': 'You exceeded your current quota, please check your plan'}}"],
  ],
  'protocol-mismatch': [
    ['http: server gave HTTP response to HTTPS client'],
    ['ssl.SSLError: [SSL: WRONG_VERSION_NUMBER] wrong version number'],
  ],
  'migration-failed': [
    ['Error: P3009 migrate found failed migrations in the target database, new migrations will not be applied.'],
    ['error: Dirty database version 12. Fix and force version.', { name: '12' }],
  ],
  'command-missing': [
    ['/bin/sh: 1: exec: gunicorn: not found', { name: 'gunicorn' }],
    ['sh: node: not found', { name: 'node' }],
    ['./start: line 3: /opt/run: not found', { name: '/opt/run' }],
    ['/entrypoint.sh: line 12: envsubst: command not found', { name: 'envsubst' }],
    ['exec /usr/local/bin/app: exec format error', { name: '/usr/local/bin/app' }],
  ],
  'configuration-invalid': [
    [
      "Failed to configure a DataSource: 'url' attribute is not specified and no embedded datasource could be configured.",
    ],
    ['panic: time: missing unit in duration "30"'],
    [
      'nginx: [emerg] unknown directive "proxy_passs" in /etc/nginx/conf.d/default.conf:7',
      { path: '/etc/nginx/conf.d/default.conf' },
    ],
    ['*** FATAL CONFIG FILE ERROR (Redis 7.0.5) ***'],
    ['[error] configuration file contains errors, aborting.'],
    ["error initializing configuration '/etc/envoy/envoy.yaml': no such field: 'adress'"],
    ['yaml.scanner.ScannerError: mapping values are not allowed here'],
  ],
  'out-of-memory': [
    ['java.lang.OutOfMemoryError: Java heap space', { name: 'Java heap space' }],
    ['eheap_alloc: Cannot allocate 1318267840 bytes of memory (of type "heap").'],
    ['FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory'],
    ['PHP Fatal error:  Allowed memory size of 134217728 bytes exhausted (tried to allocate 20480 bytes)'],
  ],
  'disk-full': [['Error: ENOSPC: no space left on device, write']],
  'too-many-files': [
    ['accept4: too many open files'],
    ["RuntimeError: can't start new thread"],
    ["can't create Thread: Resource temporarily unavailable (ThreadError)"],
    ['failed to spawn thread: Os { code: 11, kind: WouldBlock, message: "Resource temporarily unavailable" }'],
    ['runc create failed: fork/exec /proc/self/exe: resource temporarily unavailable: unknown'],
  ],
  'file-system-read-only': [
    ["OSError: [Errno 30] Read-only file system: '/var/log/app.log'", { path: '/var/log/app.log' }],
    [
      'nginx: [emerg] mkdir() "/var/cache/nginx/client_temp" failed (30: Read-only file system)',
      { path: '/var/cache/nginx/client_temp' },
    ],
  ],
  'variable-missing': [['panic: environment variable LEDGER_URL not found', { name: 'LEDGER_URL' }]],
};

describe.each(Object.entries(examples))('%s', (kind, rows) => {
  test.each(rows)('%s', (line, details = {}) => {
    expect(extractLogSignals(line, collectedAt)).toContainEqual(
      expect.objectContaining({ kind, count: 1, ...details }),
    );
    // The only other signal allowed is a crash.
    expect(
      extractLogSignals(line, collectedAt).filter((signal) => signal.kind !== kind && signal.kind !== 'crashed'),
    ).toEqual([]);
  });
});

test.each([
  'Connected to the database in 3 ms, 0 errors',
  'cache hit ratio 0.98, timeout 30s, max connections 100',
  '{"level":"info","msg":"settings","readOnly":false,"timeout":"30s","retryOn":"connect-failure"}',
  '[warn] [client 10.1.1.1:44] upstream response is buffered to a temporary file',
  'INFO  health check http://cart/errors/unavailable answered 200',
  'loaded 503 products in 12 ms',
  'Retrying after connection refused, connected',
  'done with 0 errors',
  'WARN [Producer clientId=a] Got error produce response on topic-partition orders-0, retrying. Error: NOT_LEADER_OR_FOLLOWER',
  'WARN partition orders-0 has a leader again',
  'level=info msg="request" error=nil',
  '10.1.1.1 - - [03/Mar/2026:10:00:00 +0000] "GET /connection-refused?q=timed%20out HTTP/1.1" 200 157',
  '  --retry-on string   retry when connection refused (default "never")',
])('finds no signal in: %s', (line) => {
  expect(extractLogSignals(line, collectedAt)).toEqual([]);
});

test.each([
  'urllib.error.HTTPError: HTTP Error 404: Not Found',
  'ERROR could not load tenant acme: not found',
  'Error: fetching /feeds/7: 404: not found',
])('"%s" is not a missing command', (line) => {
  expect(extractLogSignals(line, '2026-03-03T10:00:00.000Z').map(({ kind }) => kind)).not.toContain('command-missing');
});

test('the invalid value of a flag is not an unknown flag', () => {
  const line = 'Error: invalid argument "marzipan" for "--db-password" flag: must be read from a file';
  expect(extractLogSignals(line, collectedAt).map(({ kind }) => kind)).not.toContain('flag-unknown');
});

test('a URL is not a missing file', () => {
  const line = 'npm error 404 Not Found - GET https://registry.example.com/@acme%2fui-kit - Not found';
  expect(extractLogSignals(line, collectedAt).map(({ kind }) => kind)).not.toContain('file-missing');
});
