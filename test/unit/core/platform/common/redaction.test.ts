import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { redactStep } from '../../../../../src/core/platform/common/masking.ts';
import { redactJson, redactText } from '../../../../../src/core/platform/common/redaction.ts';

const jwt = 'eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiIxMjM0NTY3ODkwIn0.dozjgNryP4J3jVmNHl0w5N_XgL0n3I9PlFUP0THsR8U';
const pem = '-----BEGIN RSA PRIVATE KEY-----\nMIIEowIBAAKCAQEA7\nq83v\n-----END RSA PRIVATE KEY-----';

/** Each row is a title, a text and the secret in it. */
const secretCases: [string, string, string][] = [
  ['bearer token', 'Authorization: Bearer abcdef0123456789abcdef', 'abcdef0123456789abcdef'],
  ['bearer in a sentence', 'sent bearer abc.def-ghi_123456', 'abc.def-ghi_123456'],
  ['basic', 'authorization: Basic dXNlcjpwYXNzd29yZA==', 'dXNlcjpwYXNzd29yZA=='],
  ['password=', 'connect user=app password=hunter2 host=db', 'hunter2'],
  ['password in quotes', 'password = "correct horse battery"', 'correct horse battery'],
  ['single quotes', "db_password='it is me' ok", 'it is me'],
  ['JSON', '{"user":"a","password":"s3cr3t!","x":1}', 's3cr3t!'],
  ['YAML', 'apiKey: 9f8e7d6c5b4a', '9f8e7d6c5b4a'],
  ['prefixed name', 'STRIPE_API_KEY=rk_live_123456', 'rk_live_123456'],
  ['query string', 'GET /x?token=abcd1234&y=1', 'abcd1234'],
  ['flag', 'starting --db-password s3same --port 80', 's3same'],
  ['AWS key id', 'using AKIAIOSFODNN7EXAMPLE now', 'AKIAIOSFODNN7EXAMPLE'],
  [
    'AWS secret',
    'aws_secret_access_key = wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY',
    'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY',
  ],
  ['JWT', `session ${jwt} expired`, jwt],
  ['URL with user and password', 'dial postgres://app:pa55w0rd@db:5432/x failed', 'pa55w0rd'],
  ['URL with a colon in the password', 'amqp://u:a:b@mq/', 'a:b'],
  ['private key', `loaded ${pem} done`, 'q83v'],
  ['truncated private key', 'loaded -----BEGIN PRIVATE KEY-----\nMIIEabcdefg', 'MIIEabcdefg'],
  ['GitHub token', 'clone with ghp_0123456789abcdefghij0123456789abcdef', 'ghp_0123456789abcdefghij0123456789abcdef'],
  ['field of a Go struct', 'bad config: {Host:db Port:5432 User:orders Pass:blueberry}', 'blueberry'],
  ['UUID as a key', 'Invalid API key provided: 3f2b8c1e-9a47-4d6b-b0e3-7c5a1d2f8e90', '3f2b8c1e'],
  ['AUTH with a word', 'ERR invalid password for command AUTH hunterhunter', 'hunterhunter'],
  ['value with spaces', 'bad settings: DB_PASSWORD=my secret phrase', 'phrase'],
  [
    'default in Terraform',
    'variable "db_password" {\n  description = "Of the database"\n  type = string\n  default = "blueberry"\n}',
    'blueberry',
  ],
  ['ENV in a Dockerfile', 'FROM node\nENV DB_PASSWORD blueberry\n', 'blueberry'],
  ['alternatives of a pattern', 'if ($http_x_token !~ "^(blueberry|plum)$") {', 'blueberry'],
  ['Slack token', 'xoxb-1234567890-abcdefghij', 'xoxb-1234567890-abcdefghij'],
];

describe('redactText', () => {
  test.each(secretCases)('redacts: %s', (_, text, secret) => {
    const redacted = redactText(text);
    expect(redacted).not.toContain(secret);
    expect(redacted).toMatch(/secret:redacted/);
    // Redaction is idempotent and deterministic.
    expect(redactText(redacted)).toBe(redacted);
    expect(redactText(text)).toBe(redacted);
  });

  test('keeps the surrounding text', () => {
    expect(redactText('dial postgres://app:pa55w0rd@db:5432/x failed')).toMatch(
      /^dial postgres:\/\/app:secret:redacted@db:5432\/x failed$/,
    );
    expect(redactText('password=a1b2c3 host=db')).toMatch(/^password=secret:redacted host=db$/);
  });

  test.each([
    'config: required environment variable is not set',
    'API_KEY: undefined',
    'kubectl create secret generic db --from-file=password=./pw.txt',
    'mysql -u root -p"$DB2_PASSWORD" -h db',
    'redis-cli -a $password ping',
    'kubectl logs deploy/login -p app',
    `kubectl patch sts mongodb -p '{"spec":{"replicas":2}}'`,
    'docker run --name mongo -p 27017:27017 mongo',
    'ExpiredToken: The security token included in the request is expired',
    'failed to get credentials: x509: certificate signed by unknown authority',
    'Post "https://lb-webhook.system.svc:443/mutate-elbv2-k8s-aws-v1beta1-targetgroupbinding?timeout=10s": EOF',
    'Access denied (using password: YES)',
    'container auth: OOMKilled',
    'image: registry.example/auth:a1b2c3d4e',
    'failed to sync secret: shop/db-creds not found',
    'sh: 1: DB_PASSWORD: parameter not set',
    'Missing required environment variable: STRIPE_SECRET_KEY',
    'JWT_SECRET environment variable must be set',
    'JWT_SECRET is required',
    'ERR AUTH called without any password configured',
    'variable "token_ttl" {\n  default = "300"\n}',
    'Readiness probe failed: Get "http://10.1.0.7:9090/healthz": dial tcp 10.1.0.7:9090: connect: connection refused',
    'Failed to pull image "registry.example/shop/token-service:1.2": not found',
    'secret "db-password" not found',
    'registry.example/a@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef',
    "KeyError: 'SECRET_KEY'",
  ])('keeps diagnostic text: %s', (text) => {
    expect(redactText(text)).toBe(text);
  });

  test('is idempotent on arbitrary text and fast on adversarial text', { tags: ['slow'] }, async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 400 }), (text) => {
        const redacted = redactText(`${text} password=${text}`);
        expect(redactText(redacted)).toBe(redacted);
      }),
    );
    // Sized so that quadratic matching exceeds the test timeout.
    for (const hostile of [
      'password='.repeat(200_000),
      'eyJ'.repeat(400_000),
      '://'.repeat(400_000),
      '-----BEGIN PRIVATE KEY-----'.repeat(100_000),
      `${'a_'.repeat(600_000)}token`,
      'key='.repeat(100_000),
      'bearer '.repeat(200_000),
    ])
      expect(redactText(`${hostile}\n.\npassword=hunter2hunter2`).includes('hunter2')).toBe(false);
  });
});

// Split to avoid triggering secret scanners.
const stripe = `sk_${'live'}_51habcdefghijklmnop`;

describe('variables', () => {
  const redactVariable = (name: string, value: string) => redactJson({ name, value }).value;

  test.each([
    ['DB_PASSWORD', 'hunter2', 'hunter2'],
    ['STRIPE_SK', stripe, stripe],
    ['ANYTHING', `prefix ${stripe} suffix`, stripe],
    ['SESSION', 'k9XbQ2mZp7Lr4TwVs8Nc1YaE', 'k9XbQ2mZp7Lr4TwVs8Nc1YaE'],
    ['DATABASE_URL', 'postgres://app:hunter2@db/x', 'hunter2'],
    ['DATABASE_URL', 'postgres://app:hun/ter2@db/x', 'ter2'],
    ['DATABASE_URL', "postgres://app:hunter's@db/x", 'hunter'],
    ['DSN', 'app:hunter2@tcp(db:3306)/x', 'hunter2'],
    ['SOURCE', 'app:hunter2@tcp(db:3306)/x', 'hunter2'],
    ['SQL_CONNECTION_STRING', 'Server=db;User Id=a;AccountKey=abc', 'abc'],
    ['X-Api-Key', 'plain', 'plain'],
    ['Authorization', 'custom', 'custom'],
  ])('redacts %s=%s', (name, value, secret) => {
    const redacted = redactVariable(name, value);
    expect(redacted).toMatch(/secret:redacted/);
    expect(redacted).not.toContain(secret);
    expect(redactVariable(name, redacted)).toBe(redacted);
  });

  test.each([
    ['CART_URL', 'http://cart:8080/x@1'],
    ['AUTH_URL', 'http://auth:8080'],
    ['TOKEN_TTL', '300'],
    ['API_TOKEN', ''],
    ['LEVEL', 'info'],
    ['JAVA_OPTS', '-XX:+UseG1GC'],
    ['SECRET_BACKEND', 'vault'],
    ['MAX_TOKENS', '100000'],
    ['GOOGLE_APPLICATION_CREDENTIALS', '/app/sa.json'],
    ['ORDERS_DSN', 'postgres://orders-db:5432/orders'],
  ])('keeps %s=%s', (name, value) => expect(redactVariable(name, value)).toBe(value));

  test('is idempotent', async () => {
    await fc.assert(
      fc.property(fc.string(), fc.string(), (name, value) => {
        const once = redactVariable(name, value);
        expect(redactVariable(name, once)).toBe(once);
      }),
    );
  });
});

test('redactJson redacts variables at any depth and changes nothing else', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom('a', 'env', 'value', 'name'), { maxLength: 8 }), (keys) => {
      const variable = { name: 'DB_PASSWORD', value: 'hunter2', more: 1 };
      const deep = keys.reduce<unknown>((inner, key) => ({ [key]: [inner, null, true] }), variable);
      const redacted = JSON.stringify(redactJson(deep));
      expect(redacted).not.toContain('hunter2');
      expect(redacted.replace(/secret:redacted/, 'hunter2')).toBe(JSON.stringify(deep));
    }),
  );
});

test('redactStep hides a variable value that is patched without its name', () => {
  const path = '/spec/template/spec/containers/0/env/0/value';
  const ref = { kind: 'Deployment', namespace: 'shop', name: 'cart' } as const;
  const operation = {
    type: 'kubernetes.patch' as const,
    title: 'Patch',
    effect: 'reversible' as const,
    source: 'state' as const,
    idempotent: true,
    ref,
    uid: 'u',
    changes: [{ path, before: 'one-thing', after: 'other-thing' }],
    patch: [
      { op: 'test' as const, path, value: 'one-thing' },
      { op: 'replace' as const, path, value: 'other-thing' },
    ],
    inverse: [{ op: 'replace' as const, path, value: 'one-thing' }],
  };
  const redacted = redactStep(operation);
  expect(JSON.stringify(redacted)).not.toMatch(/one-thing|other-thing/);
  expect(redacted).toMatchObject({
    ref,
    uid: 'u',
    patch: [
      { op: 'test', path },
      { op: 'replace', path },
    ],
  });
});

test('redactJson is fast on a very long field name', () => {
  expect(Object.values(redactJson({ [`${'/'.repeat(900_000)}token`]: 'hunter2' }))).toEqual(['secret:redacted']);
});

test('keeps the name of an option that has an abbreviation, unless it is a password', () => {
  const values = ['ClientIP', 'HTTPCookie', 'InMemoryDB', 'EKSPodIdentity', 'OAuth2Bearer', 'HmacSHA256', 'S3Storage'];
  const options = values.map((sessionAffinity) => ({ sessionAffinity }));
  expect(redactJson(options)).toEqual(options);
  expect(Object.values(redactJson({ password: 'ClientIP', session: 'xkQZWpIP' }))).toEqual([
    'secret:redacted',
    'secret:redacted',
  ]);
});
