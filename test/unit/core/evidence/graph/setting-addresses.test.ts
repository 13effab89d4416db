import { describe, expect, test } from 'vitest';
import { parseAddresses } from '../../../../../src/core/evidence/cluster/network/address.ts';
import { findSettingAddresses } from '../../../../../src/core/evidence/graph/setting-addresses.ts';
import { parseConfigFile } from '../../../../../src/core/evidence/settings/syntax.ts';

const formatAddress = ({ host, port }: { host: string; port?: number }) =>
  port === undefined ? host : `${host}:${port}`;

describe('addresses in free text', () => {
  test.each<[string, string[]]>([
    ['http://cart:8080/api?x=1', ['cart:8080']],
    ['https://Cart.Shop.svc.cluster.local/', ['cart.shop.svc.cluster.local:443']],
    ['postgres://app:p%40ss@db:5433/orders?sslmode=disable', ['db:5433']],
    ['jdbc:postgresql://db.data.svc:5432/orders', ['db.data.svc:5432']],
    ['jdbc:sqlserver://sql:1433;databaseName=orders', ['sql:1433']],
    ['jdbc:oracle:thin:@//ora:1521/svc', ['ora:1521']],
    ['mongodb://u:p@mongo-0.mongo:27017,mongo-1.mongo:27017/admin', ['mongo-0.mongo:27017', 'mongo-1.mongo:27017']],
    ['amqp://guest:guest@rabbit', ['rabbit:5672']],
    ['dns:///search:50051', ['search:50051']],
    ['app:secret@tcp(mysql:3306)/orders?parseTime=true', ['mysql:3306']],
    ['kafka-0:9092, kafka-1:9092', ['kafka-0:9092', 'kafka-1:9092']],
    ['--backend=cart:7070', ['cart:7070']],
    ['server cart:8080 max_fails=3;', ['cart:8080']],
    ['use cart.shop.svc.cluster.local for it', ['cart.shop.svc.cluster.local']],
    ['10.96.0.20:80', ['10.96.0.20:80']],
    ['unix:///var/run/x.sock', []],
    ['at 12:30 or 2026-03-03T12:30:00Z', []],
    ['registry.example/postgres:14', []],
    ['postgres:14', []],
    ['redis:7.2.4', []],
    ['http://$(HOST):80 http://${HOST:-cart}:80 {{ .host }}:80', []],
    ['secret:0123abcd', []],
  ])('%s', (text, expected) => {
    expect(parseAddresses(text).map(formatAddress)).toEqual(expected);
  });

  test('omits credentials from the address text', () => {
    expect(parseAddresses('postgres://app:hunter2@db:5433/orders')[0]?.text).toBe('postgres://db:5433');
  });

  test('finds an address in hostile text', { tags: ['slow'] }, () => {
    // Sized so that quadratic matching exceeds the test timeout.
    for (const text of [
      'a'.repeat(2_000_000),
      'a-'.repeat(1_000_000),
      'a.'.repeat(1_000_000),
      'http://'.repeat(300_000),
      '@a:1'.repeat(500_000),
    ])
      expect(parseAddresses(`postgres://db:5433 ${text}`)[0]?.text).toBe('postgres://db:5433');
  });
});

describe('addresses identified by setting name', () => {
  const parse = (settings: Record<string, string>) =>
    findSettingAddresses(Object.entries(settings).map(([name, value]) => ({ name, value }))).map(({ address }) =>
      formatAddress(address),
    );
  test.each<[string, Record<string, string>, string[]]>([
    ['host and port in two variables', { DB_HOST: 'db', DB_USER: 'app', DB_PORT: '5432' }, ['db:5432']],
    [
      'pairs each host with its own port',
      { A_HOST: 'aa', A_PORT: '81', B_HOST: 'bb', B_PORT: '82' },
      ['aa:81', 'bb:82'],
    ],
    ['ignores a port with a different prefix', { DB_HOST: 'db', HTTP_PORT: '8080' }, ['db']],
    [
      'dotted and camel case names',
      { 'spring.redis.host': 'cache', 'spring.redis.port': '6379', mailServer: 'mail' },
      ['cache:6379', 'mail'],
    ],
    ['ignores plain words in other settings', { MODE: 'cart', LOG_LEVEL: 'info', APP: 'cart' }, []],
    [
      "ignores the application's own hostname and listen address",
      { HOSTNAME: 'cart', SERVICE: 'cart', LISTEN_ADDR: 'cart:8080', ALLOWED_HOSTS: 'cart' },
      [],
    ],
    ['ignores image references', { IMAGE: 'cart:8080' }, []],
  ])('%s', (_, settings, expected) => {
    expect(parse(settings)).toEqual(expected);
  });
});

describe('configuration files', () => {
  test.each<[string, string, string[]]>([
    [
      'nginx',
      'upstream x {\n  server cart:8080;\n  # server old:8080;\n}\nlocation / { proxy_pass http://web:3000; }\n',
      ['cart:8080', 'web:3000'],
    ],
    ['envoy', 'socket_address: { address: cart, port_value: 7070 }\n', ['cart:7070']],
    ['envoy, block style', 'socket_address:\n  address: cart\n  port_value: 7070\n', ['cart:7070']],
    ['haproxy', 'backend b\n  server s1 cart.shop.svc:8080 check inter 2s\n', ['cart.shop.svc:8080']],
    ['spring', 'spring:\n  data:\n    mongodb:\n      host: mongo\n      port: 27017\n', ['mongo:27017']],
    ['properties', 'db.host=db\ndb.port=5432\nbootstrap.servers=k0:9092,k1:9092\n', ['db:5432', 'k0:9092', 'k1:9092']],
    ['json', '{"routes":[{"uri":"http://cart:8080"},{"host":"web","port":80}]}', ['cart:8080', 'web:80']],
    [
      'pairs hosts and ports within a block',
      'a:\n  port: 81\n  host: aa\nb:\n  host: bb\n  more:\n    x: 1\n  port: 82\nc:\n  - host: cc\n  - port: 83\n',
      ['aa:81', 'bb:82', 'cc'],
    ],
    [
      'multiline json',
      '{\n  "a": {\n    "port": 81\n  },\n  "b": {\n    "addr": "bb",\n    "n": 1,\n    "port": 82\n  }\n}',
      ['bb:82'],
    ],
    ['yaml list', 'targets:\n  - "cart:8080"\n  - web:9090\n', ['cart:8080', 'web:9090']],
    [
      'ignores listen and public addresses',
      'listen: 0.0.0.0:80\nserver_name: cart\nexternal_url: http://shop.example\n',
      [],
    ],
  ])('%s', (_, text, expected) => {
    expect(findSettingAddresses(parseConfigFile(text)).map(({ address }) => formatAddress(address))).toEqual(expected);
  });
});
