import { expect, test } from 'vitest';
import { inlineParser } from '../../../../../src/adapters/parser/parser.ts';
import { isSecretPath } from '../../../../../src/core/planning/gitops/code/files.ts';
import { maskFileTask } from '../../../../../src/core/planning/gitops/code/mask-file.ts';
import { runTask } from '../../../../../src/core/platform/common/parser-task.ts';

const mask = async (path: string, text: string) =>
  (await runTask(inlineParser, 'default', maskFileTask, { path, text })).text ?? '';

test.each([
  ['a.ts', 'const DB_PASSWORD: string = "correcthorse";'],
  ['a.js', "const value = process.env.API_KEY || 'correcthorse';"],
  ['a.py', 'value = os.getenv("DB_PASSWORD", "correcthorse")'],
  ['a.ts', 'const apiKey =\n  process.env.KEY ??\n  "correcthorse";'],
  ['a.py', 'value = os.getenv(\n    "DB_PASS",\n    "correcthorse",\n)'],
  ['build.gradle', 'storePassword "correcthorse"'],
  ['a.go', 'dsn := "postgres://cart:correcthorse@db/cart"'],
  ['app.properties', 'db.password=correcthorse'],
  ['deploy.yaml', 'env:\n  - name: DB_PASSWORD\n    value: correcthorse'],
])('masks the secret in %s', async (path, text) => {
  expect(await mask(path, text)).toContain('secret:redacted');
  expect(await mask(path, text)).not.toContain('correcthorse');
});

test('code keeps its other values and its line numbers', async () => {
  const key = `-----BEGIN PRIVATE KEY-----\n${'MIIEowIBAAKCAQEAxq1w2e3r4t5y6u7i\n'.repeat(3)}-----END PRIVATE KEY-----`;
  const code = 'pool = connect("orders-db", size=2)';
  const text = await mask('a.py', `KEY = '''${key}'''\n${code}`);
  expect(text.split('\n')[5]).toBe(code);
  expect(text).not.toContain('MIIE');
});

test('a string is not masked for the name of a secret in an earlier statement', async () => {
  const code = 'login(user, token); open("orders-db")\ncheck(token)\nopen("carts-db")';
  expect(await mask('a.js', code)).toBe(code);
});

test('tells files that hold secrets from code that handles them', () => {
  const secret = ['.env', 'a/prod.env', 'tls.KEY', 'prod.tfvars.json', 'secrets/a.txt', 'db-secret.yaml', 'secrets.py'];
  expect(secret.filter(isSecretPath)).toEqual(secret);
  expect(['env.py', 'auth/password.go', 'hotkey.js', 'values.yaml'].filter(isSecretPath)).toEqual([]);
});
