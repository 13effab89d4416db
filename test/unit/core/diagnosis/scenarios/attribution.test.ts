import { object } from '../../../../support/builders/network.ts';
import { describeScenarios, type Scenario } from './describe-scenarios.ts';
import { type Fixture, repeatEveryMinute, serviceFixture, type WorkloadOptions, workloadFixtures } from './fixtures.ts';

const server = (name: string, port: number, options: WorkloadOptions = {}): Fixture[] => [
  ...workloadFixtures(`shop/${name}`, { container: { ports: [{ containerPort: port }] }, ...options }),
  serviceFixture(`shop/${name}`, port, port),
];
const client = (error: string, env: Record<string, string> = {}): Fixture[] =>
  workloadFixtures('shop/web', { env, logs: repeatEveryMinute(`ERROR ${error}`) });

const withStores = (error: string, ...expected: string[]): Scenario => ({
  fixtures: [
    ...server('ledger', 3306),
    ...server('sessions', 6379),
    ...server('queue', 5672),
    ...client(error, { QUEUE_HOST: 'queue' }),
  ],
  expected,
});
describeScenarios('errors without an address are attributed by protocol', {
  'Go MySQL driver': withStores('Error 1040: Too many connections', 'Deployment/ledger database.connections-exhausted'),
  'driver named only in the stack trace': withStores(
    'save failed\njava.sql.SQLNonTransientConnectionException: Too many connections\n\tat com.mysql.cj.jdbc.ConnectionImpl.createNewIO(ConnectionImpl.java:828)',
    'Deployment/ledger database.connections-exhausted',
  ),
  ioredis: withStores(
    "ReplyError: READONLY You can't write against a read only replica.",
    'Deployment/sessions database.read-only',
  ),
  'no server of that kind': withStores(
    'pq: cannot execute UPDATE in a read-only transaction',
    'Deployment/web workload.database-rejects-requests',
  ),
  'only one client is refused': withStores(
    'RedisException: Connection refused',
    'Deployment/web address.data-store-not-reached',
  ),
});

const withStoppedCart = (error: string, expected = ['Deployment/cart workload.scaled-to-zero']): Scenario => ({
  fixtures: [...server('cart', 7070, { nodes: [] }), ...client(error)],
  expected,
});
describeScenarios('callers known only from logs', {
  'gRPC method': withStoppedCart('/shop.CartService/GetCart: 14 UNAVAILABLE: No connection established'),
  'gRPC for .NET': withStoppedCart('calling cart: Grpc.Core.RpcException: Status(StatusCode="Unavailable")'),
  'Spring Cloud': withStoppedCart('java.lang.IllegalStateException: No instances available for cart'),
  Netty: withStoppedCart('Connection refused: cart/<unresolved>:7070'),
  'both ends of a Go connection': withStoppedCart(
    'read tcp 10.1.0.10:43122->10.96.70.4:7070: read: connection reset by peer',
  ),
  'after a source location': withStoppedCart('[Db.java:44] cart:7070 connection refused'),
  'after a logger name': withStoppedCart('c.s.RetryingClient:59 - cart:7070 connection refused'),
  OpenResty: withStoppedCart(
    'a.lua:62: Could not connect to cart (connection refused), client: 10.1.1.1, host: "web:80"',
  ),
  Thrift: withStoppedCart('(ClientPool.h:87:Pop) Failed to connect cart-service-client'),
  'a noun is not a peer': withStoppedCart('failed to save cart: connection refused', []),
  'a DNS error without a name': {
    fixtures: client('rpc error: code = Unavailable desc = name resolver error: produced zero addresses', {
      PAY_ADDR: 'billing:50051',
    }),
    expected: ['Deployment/web address.service-not-found'],
  },
});

const withProxy = (config: string, status = 404): Scenario => ({
  fixtures: [
    ...server('shop-cart-service', 80),
    ...server('search', 80),
    object('ConfigMap', 'routes', { data: { config } }, 'shop'),
    ...workloadFixtures('shop/gateway', {
      spec: { volumes: [{ name: 'routes', configMap: { name: 'routes' } }] },
      logs: repeatEveryMinute(`"GET /api/v1/carts/7 HTTP/1.1" ${status} 12`),
    }),
  ],
  expected: status === 200 ? [] : ['ConfigMap/routes proxy.route-wrong-backend'],
});
const toRoutes = (format: (path: string) => string): string => ['/api/v1/carts', '/search'].map(format).join('\n');
const nginx = `upstream pool { server search:80; }\n${toRoutes((path) => `location ^~ ${path} { proxy_pass http://pool; }`)}`;
describeScenarios('proxy routes', {
  'nginx upstream': withProxy(nginx, 502),
  Caddy: withProxy(
    toRoutes((path) => `reverse_proxy ${path}/* search:80`),
    405,
  ),
  'Spring Cloud Gateway': withProxy(
    toRoutes((path) => `- uri: http://search\n  predicates:\n  - Path=${path}/**`),
    405,
  ),
  Envoy: withProxy(
    `${toRoutes((path) => `- match: { prefix: "${path}" }\n  route: { cluster: pool }`)}\n- name: pool\n  socket_address: { address: search, port_value: 80 }`,
    405,
  ),
  'route removed': withProxy('location /search { proxy_pass http://search; }\n'),
  'another Service serves the path successfully': withProxy(nginx, 200),
});
