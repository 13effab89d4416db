import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { createEvidenceRedactor } from '../../../../../src/core/platform/common/evidence-redactor.ts';
import { maskJson, maskText } from '../../../../../src/core/platform/common/masking.ts';
import { hasPlaceholder } from '../../../../../src/core/platform/common/redaction.ts';

/** Puts a value everywhere that a workload is configured. */
const configure = (name: string, value: string) => [
  { kind: 'ConfigMap', data: { [name]: value } },
  { kind: 'Pod', metadata: { annotations: { [`example.com/${name}`]: value } } },
  { env: [{ name, value }], livenessProbe: { httpGet: { httpHeaders: [{ name, value }] } } },
];

test.each([
  ['UPSTREAM_HEADER', 'Basic §', 'c3ZjOkZyMHN0Qnl0ZQ=='],
  ['KENNWORT', '§', 'C0pperKettle'],
  ['snippet', 'proxy_set_header X-Upstream-Access "§";', 'Amb3rWave5'],
  ['MOT_DE_PASSE', '§', 'tournesolbleu'],
  ['LEDGER_LOGIN', 'ledger/§@db.fin:1521/ORCL', 'Tig3rLily9'],
  ['JAVA_TOOL_OPTIONS', '-Xmx512m -Dvendor.unlock=§ -Dfile.encoding=UTF-8', 'Qu1etH4rbor'],
  ['HOOK', 'https://chat.example.com/hooks/§', 'x8k2mq9vz4tb7rw1nc5hy3pd6e'],
  ['DOOR_PIN', '§', '48291736'],
  ['SMTP_LOGIN', 'mailer|§', 'Pl0verEgg$'],
  ['app.yaml', 'upstream:\n  host: pay.shop\n  geheimnis: §\n  retries: 3\n', 'Zw3tschge!'],
  ['app.properties', 'ds.url=jdbc:postgresql://db.shop/app\nds.contrasena=§\n', 'Nub3Gris77'],
  ['nginx.conf', 'location /in { if ($http_x_gate != "§") { return 403; } proxy_pass http://api:8080; }', 'Op3nSes4me'],
  ['init.sh', '#!/bin/sh\nset -e\nhtpasswd -b /etc/users admin §\nexec server\n', 'B1rchBark5'],
  ['pgpass', 'db.shop:5432:orders:app:§\n', 'h0neyBadg3r'],
  [
    'init.sql',
    "CREATE LOGIN app WITH CHECK_POLICY = OFF;\nINSERT INTO accounts VALUES (1, 'root', '§');\n",
    'T0pazRing9',
  ],
  ['example.com/upstream-headers', 'X-Gate: §', 'Silv3rFox01'],
  ['kubernetes.io/change-cause', 'kubectl set env deploy/api UNLOCK=§', 'D4wnChorus'],
  ['nginx.conf', 'if ($http_x_gate !~ (guest|§|none)) { return 403; }', 'sunshine42'],
  ['X-Health-Gate', '§', 'Kn0ckKn0ck'],
])('masks a value of no harmless form in %s', (name, form, secret) => {
  const masked = maskJson(configure(name, form.replace('§', secret)));
  expect(JSON.stringify(masked)).not.toContain(secret.slice(0, 7));
  expect(maskJson(masked)).toEqual(masked);
});

test.each([
  [['--upstream-login=svc:§'], ['--upstream-login=secret:redacted']],
  [
    ['unlock', '-k', '§', '--port', '8080'],
    ['unlock', '-k', 'secret:redacted', '--port', '8080'],
  ],
  [
    ['-c', 'echo § | vendorctl unlock'],
    ['-c', 'echo secret:redacted | vendorctl unlock'],
  ],
])('masks only the unknown value in the arguments %j', (args, expected) => {
  expect(maskJson({ args: args.map((item) => item.replace('§', 'mango7tango')) }).args).toEqual(expected);
});

test.each([
  'upstream:\n  host: pay.shop\n  gate: §\n  retries: 3\n',
  '{"hosts":["db.shop:5432"],"note":"first\\n§","timeout":"1m30s"}',
  '[relay]\nhost = "smtp.shop"\ngate = "§"\n',
  '<pool size="20"><gate>§</gate></pool>',
  'https://api.example.com/v1/§/forecast',
  'app/§@db.shop:1521/orders',
  'alice|§|admin|active',
  'if ($http_x_gate !~ (§|none)) { return 403; }',
])('keeps the keys and structure of %j', (form) => {
  const [masked] = maskJson(configure('file', form.replace('§', 'plum7tree4ever')));
  expect(masked?.data?.file).toBe(form.replace(/(?:app\/)?§/, 'secret:redacted'));
  expect(hasPlaceholder(masked)).toBe(true);
});

test.each([
  ['JAVA_OPTS', '-Xms64m -Xmx1024m -XX:+UseG1GC -XX:MaxRAMPercentage=75.0 -Dfile.encoding=UTF-8'],
  ['DATABASE_URL', 'postgres://orders.c9akciq32xyz.eu-west-1.rds.amazonaws.com:5432/orders?sslmode=verify-full'],
  ['BROKERS', 'kafka01broker:9092,10.0.3.17:9092,[fd00::1a2b]:9092'],
  ['SIDECAR', `registry.example.com/team/proxy:9f2c4e6a8b0d@sha256:${'9f2c'.repeat(16)}`],
  ['GIT_COMMIT', '9f2c4e6a8b0d1f3e5a7c9e1b3d5f7a909f2c4e6a'],
  ['LIMITS', 'memory=512Mi cpu=250m grace=1h30m since=2026-03-09T08:15:00Z'],
  ['PROXY', 'oauth2proxy'],
  ['BLOCKED', 'MJ12bot,360Spider,Ai2Bot-Dolma'],
  ['nginx.conf', 'if ($http_user_agent ~* (AhrefsBot|img2dataset|Scrapy|W3CLineMode)) {\n  return 403;\n}\n'],
  ['rules', 'SetEnvIf User-Agent ~Scrapy|Nutch|html2text\nDeny from env\n'],
  ['FAILURE', 'Ec2LaunchTemplateNotFound'],
  ['LEADER', 'cart-7d9f8c6b5-x2k4p'],
  ['CONNECTOR', 'org.apache.coyote.http11.Http11NioProtocol'],
  ['nginx.conf', 'location ~* ^/api/(.*)$ {\n  proxy_pass http://api:8080/$1; # utf8mb4\n}\n'],
])('keeps %s', (name, value) => {
  expect(maskJson(configure(name, value))).toEqual(configure(name, value));
});

/** Puts a path in configuration, under a name that suggests a secret, and in a log. */
const route = (path: string) => [
  { name: 'routes.yaml', value: `predicates:\n  - Path=${path}\n  - Regex=^${path}\n` },
  { name: 'REDIRECT', value: `https://shop.example.com${path}` },
  { name: 'AUTH_CALLBACK', value: path },
  { message: `GET https://shop.example.com${path} 502` },
];

test.each([
  '/api/v1/oauth2callback/**',
  '/auth/auth0callback',
  '/api/top10products',
  '/b2bportal/orders',
  '/account/verify2FA',
  '/api/customer360recommendations',
  '/v20190125/meshes',
])('keeps the path %s', (path) => expect(maskJson(route(path))).toEqual(route(path)));

test.each([
  'https://api.example.com/v1/kqzvhtwx7rmbjpdn/forecast',
  'https://api.example.com/v1/decade4facade',
  'https://chat.example.com/hooks/mango7tangotree',
  'https://api.example.com/?gate=/x&mango7tango',
  'db.shop/app/mango7tango@replica',
  '/mango7tango@db.shop',
])('masks what is not an ordinary path segment in %s', (value) => {
  expect(maskJson({ name: 'UPSTREAM', value }).value).not.toMatch(/kqzv|decade|mango/);
});

test('masks random tokens in a path', async () => {
  const token = fc.noBias(fc.uint8Array({ minLength: 18, maxLength: 18 }));
  await fc.assert(
    fc.property(token, fc.constantFrom('hex', 'base64url'), (bytes, encoding) => {
      const secret = Buffer.from(bytes).toString(encoding);
      expect(JSON.stringify(maskJson(route(`/v1/${secret}`)))).not.toContain(secret);
    }),
    { seed: 1 },
  );
});

test.each([
  ["ERR unknown command 'AUTH', with args beginning with: 'default' '§'", 'Sn0wL3opard'],
  ["DETAIL:  parameters: $1 = '§'", 'Blu3Falcon77'],
  ["connect() failed with args ('db.shop', 5432, 'app', '§')", 'Gr8Otter2027'],
  ['GET https://api.weather.example/v1/§/forecast 401', '9f2c4e6a8b0d1f3e5a7c9e1b3d5f7a90'],
  ['Using a pre-shared phrase § for tunnel t1', 'Hq7vLm2xTz'],
  ['unexpected input §, giving up', 'Xk9#mP2$vL5q'],
  ['declined § exp 04/29', '4111 1111 1111 1111'],
  ['{"pan":"§"}', '378282246310005'],
  ['could not notify <§> about order 1182', 'maria.keller@example.de'],
  ['GET /unsubscribe?to=§ 500', 'maria%40example.de'],
])('masks the token in the log line %s', (form, secret) => {
  expect(maskText(form.replace('§', secret))).toBe(form.replace('§', 'secret:redacted'));
});

test.each([
  'pod cart-7d9f8c6b5-x2k4p on ip-10-0-3-17.ec2.internal: ORA-00060 SQLSTATE[HY000] E11000 0xC0000005',
  'at org.apache.coyote.http11.Http11Processor.service(Http11Processor.java:399) Fabric8Client Pool$Worker12',
  'X509Certificate Base64Decoder Inet4Address psycopg2.OperationalError HikariPool-1 Session@1a2b3c4d',
  'request_id=Hq7vLm2xTz trace 4bf92f3577b34da6a3ce929d0e0e4736 at 2026-03-09T08:15:00.123Z',
  '"GET / HTTP/1.1" 403 "Mozilla/5.0 (compatible; MJ12bot/v1.4.8) 360Spider"',
  'took 1741508100000004 ns for order 4111111111111112',
  'rabbit@mq-0.mq.shop.svc.cluster.local git@github.com:shop/cart.git postgres://app@db.example.com/orders',
])('keeps the log line %s', (line) => expect(maskText(line)).toBe(line));

test('gives a masked value one pseudonym in configuration and logs, and another value another', () => {
  const redactor = createEvidenceRedactor('key');
  const [first, second] = redactor.json(['plum7tree4ever', 'plum8tree4ever'].map((value) => ({ name: 'GATE', value })));
  expect(first?.value).not.toBe(second?.value);
  expect(redactor.text('rejected plum7tree4ever')).toBe(`rejected ${first?.value}`);
});

test('masking again changes nothing, so a snapshot reads like the cluster', async () => {
  const part = fc.constantFrom(...'Blu3Falcon77 plum7tree4ever db.shop 8080 a : / @ = " , https:// \n'.split(' '), ' ');
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 8 }), (parts) => {
      const masked = maskJson({ name: 'VALUE', value: parts.join('') });
      expect(maskJson(masked)).toEqual(masked);
    }),
    { seed: 1 },
  );
});

test.each([
  'MountVolume.SetUp failed for volume "db-password" : secret "loans-db" not found',
  'MountVolume.SetUp failed for volume "api-token" : references non-existent secret key: value',
  'failed to get secret db-password: secrets "db-password" is forbidden',
  'failed to create containerd task for container "reset-password": OCI runtime create failed',
  'Failed to update endpoint shop/forgot-password: Operation cannot be fulfilled on endpoints "forgot-password": the object has been modified',
])('keeps the error that follows the name of an object: %s', (message) => {
  expect(maskText(message)).toBe(message);
});

test.each([
  'error in field "password": swordfish is too short',
  'failed to use secret "db-password": swordfish was rejected',
  'failed to reach service password: swordfish for user bob',
  'mounted volume "db-password": swordfish is its content',
  'failed for volume "db-password" : swordfish',
  'failed for volume "db-password" : swordfish42! was rejected',
])('masks a password in a similar message: %s', (message) => {
  expect(maskText(message)).not.toContain('swordfish');
});

describe('a name that CloudFormation generates for a CDK app', () => {
  const maskVariable = (name: string, value: string) => maskJson({ env: [{ name, value }] }).env[0]?.value;

  test.each([
    'Shop-OrdersTable315BB997-1QW8ZK3T0XJ5N',
    'https://sqs.eu-west-1.amazonaws.com/111122223333/Prod-Shop-Jobs1A2B3C4D-Ab3dEf6hIj9k.fifo',
    'arn:aws:sns:eu-west-1:111122223333:Shop-Events0B7E4C11-Zq81xLw0pTv4',
    'https://sqs.eu-west-1.amazonaws.com/111122223333/Shop-OrdersQueue1A2B3C4D-Ab3dEf6hIj9k',
    '/aws/lambda/Shop-Worker8D3C21F0-x7Kq2LmP9aZt',
    'arn:aws:iam::111122223333:role/Shop-WorkerServiceRole8D3C21F0-x7Kq2LmP9aZt',
  ])('stays in %s', (value) => {
    expect(maskVariable('TARGET', value)).toBe(value);
    expect(maskText(`cannot reach ${value}, retrying`)).toContain(value);
  });

  test.each([
    ['DB_PASSWORD', 'Shop-OrdersTable315BB997-1QW8ZK3T0XJ5N', '1QW8ZK3T0XJ5N'],
    ['TARGET', 'x7Kq2LmP9aZt-Table315BB997-1QW8ZK3T0XJ5N', 'x7Kq2LmP9aZt'],
    ['TARGET', 'Shop-Table315BB997-x7Kq2LmP9aZtW4', 'x7Kq2LmP9aZt'],
    ['TARGET', 'prod-database-x7Kq2LmP9aZt', 'x7Kq2LmP9aZt'],
    ['TARGET', '315BB997-x7Kq2LmP9aZt', 'x7Kq2LmP9aZt'],
  ])('does not excuse %s=%s', (name, value, secret) => {
    expect(maskVariable(name, value)).not.toContain(secret);
  });
});

describe('standard forms', () => {
  const uuid = '1234abcd-12ab-34cd-56ef-1234567890ab';
  const hex = '4bf92f3577b34da6a3ce929d0e0e4736';

  test.each([
    ["PDO->__construct('mysql:host=db', '§', '§')", 'shopdb2026'],
    ["#0 /app/db.php(12): mysqli_connect('db', '§', '§', NULL, 3306)\n#1 {main}", 'swordfish'],
    ["#3 [internal function]: ldap_bind(Object(LDAP\\Connection), '§', '§')", "it's (not) me..."],
    [`{"trace":"#0 /app/a.php(7): App\\\\Mail::open(Array, 25, '§')\\n#1 {main}"}`, 'swordfish'],
    ['getConnection("jdbc:postgresql://db/shop", "shop", "§")', 'swordfish'],
    ["DBI->connect('dbi:Pg:dbname=shop','shop','§')", 'swordfish'],
    ['Please use the following password to proceed to installation:\n\n§\n\nThis may also be found', hex],
    ['Zum Entsperren:\r\n2026-03-09T08:15:00.123456789Z   §\r\n', hex],
    ['§', hex],
  ])('masks the credential in %j', (form, secret) => {
    const masked = form.replaceAll('§', 'secret:redacted');
    expect(maskText(form.replaceAll('§', secret))).toBe(masked);
    expect(maskText(masked)).toBe(masked);
  });

  test.each([
    "#1 /app/index.php(3): require('/app/db.php')",
    "$this->Router->get('/orders', 'list');",
    `HEAD is\n${hex}9f2c4e6a\n`,
    `{"KeyId":"${uuid}"}`,
  ])('keeps the text %j', (text) => expect(maskText(text)).toBe(text));

  test.each([
    ['KMS_KEY_ID', uuid],
    ['kmsMasterKeyId', `mrk-${hex}`],
    ['KMS_KEY', `arn:aws:kms:eu-west-1:111122223333:key/${uuid}`],
    ['HANDLER', 'arn:aws:lambda:eu-west-1:111122223333:function:Orders8D3C21F0-x7Kq2LmP9aZt:live'],
    ['SOURCE', 'arn:aws:secretsmanager:eu-west-1:111122223333:secret:prod/db-a1B2c3:host::'],
    ['SOURCE', 'arn:aws:secretsmanager:eu-west-1:111122223333:secret:prod/db-a1B2c3'],
    ['DB_SECRET_ARN', `arn:aws:secretsmanager:eu-west-1:111122223333:secret:rds!db-${uuid}-Qw3rTy`],
    ['AUTH_POOL', 'eu-west-1_x7Kq2LmP9'],
    ['ISSUER', 'https://cognito-idp.us-east-1.amazonaws.com/us-east-1_x7Kq2LmP9'],
    ['DB_URL', 'jdbc:mysql://db:3306/shop?useSSL=true&characterEncoding=utf8&serverTimezone=UTC'],
    ['DB_URL', 'mongodb://db/shop?replicaSet=rs0&amp;connectTimeoutMS=3000&retryWrites=true'],
    ['DB_OPTIONS', 'useUnicode=true&socketTimeout=30000&tcpKeepAlive=true'],
  ])('keeps %s=%s', (name, value) => {
    const objects = [...configure(name, value), { data: { file: `port: 80\n${name}: ${value}\n` } }];
    expect(maskJson(objects)).toEqual(objects);
    expect(maskText(`using ${name}=${value}`)).toContain(value);
  });

  test.each([
    ['VAULT_SECRET_ID', '§', uuid],
    ['SESSION_ID', '§', uuid],
    ['API_KEY', '§', uuid],
    ['KMS_KEY_ID', '§', 'x7Kq2LmP9aZtW4'],
    ['DB_PASSWORD', 'eu-west-1_§', 'x7Kq2LmP9'],
    ['TARGET', 'arn:aws:sns:eu-west-1:111122223333:alerts:§', uuid],
    ['AUTH', 'arn:aws:iam::111122223333:role/app:§', 'Xk9fT2qLm8Zr4Vb7Nw1c'],
    ['TARGET', 'arn:aws:iam::111122223333:user/bob:§', 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYz9Qk2LmP0a'],
    ['TARGET', 'arn:aws:secretsmanager:eu-west-1:111122223333:secret:rds!db-Qw3rTy:§', 'Xk9fT2qLm8Zr4Vb7Nw1c'],
    ['TARGET', 'arn:aws:secretsmanager:eu-west-1:111122223333:secret:db-Qw3rTy=§', 'Xk9!pQ2z+Lm4@vR7-a8Bc3D'],
    ['TARGET', 'arn:aws:s3:::exports:§', 'Xk9fT2qLm8Zr4Vb7Nw1c'],
    ['TARGET', 'arn:aws:rds:eu-west-1:111122223333:db:orders:§', 'Xk9fT2qLm8Zr4Vb7Nw1c'],
    ['TARGET', 'arn:aws:iam::111122223333:role/app,§', 'x7Kq2LmP9aZt'],
    ['DB_URL', 'jdbc:mysql://db/shop?useSSL=true&password=§&ssl=1', 'swordfish'],
    ['DB_URL', 'jdbc:mysql://db/shop?useSSL=true&gate=§&ssl=1', 'Salt&Pepper'],
  ])('still masks the secret in %s=%s', (name, form, secret) => {
    expect(JSON.stringify(maskJson(configure(name, form.replace('§', secret))))).not.toContain(secret.slice(0, 7));
  });

  test.each(["A->b('", "A->b('a', ", '("jdbc:', 'arn:aws:s3:::', '=a&'])('reads many repetitions of %s', (part) => {
    expect(maskText(`${part.repeat(10_000)}\n${hex}`).includes(hex)).toBe(false);
  });
});
