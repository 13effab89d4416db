import { mkdtempSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { createFileSecrets, type LocalSecrets } from '../../../src/adapters/filesystem/secrets.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import { secretsContract } from '../../support/port-contracts/secrets-contract.ts';

const inDirectory = async (body: (dir: string, secrets: LocalSecrets) => Promise<void>): Promise<void> => {
  const dir = mkdtempSync(join(tmpdir(), 'mendgate-secrets-'));
  await body(dir, createFileSecrets(dir)).finally(() => rmSync(dir, { recursive: true }));
};

secretsContract('Secrets in files', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'mendgate-secrets-'));
  const secrets = createFileSecrets(dir);
  const close = async () => rmSync(dir, { recursive: true });
  return { secrets, put: secrets.put, remove: secrets.remove, close };
});

describe('secret files', () => {
  test('are readable only by their owner', () =>
    inDirectory(async (dir, secrets) => {
      await secrets.put('a', 'one');
      await secrets.put('a', 'two');
      const modes = readdirSync(dir).map((name) => [name, statSync(join(dir, name)).mode & 0o777]);
      expect(modes).toEqual([
        ['a', 0o600],
        ['a.previous', 0o600],
      ]);
    }));

  test.each([
    '',
    '.',
    '..',
    '../owner.token',
    'a/b',
    'a\\b',
    '/etc/passwd',
    '.hidden',
    'a..b',
    'a.',
    'a\u0000',
    'a\n',
    'a.previous',
    'a.1.unfinished',
    'é',
    'x'.repeat(129),
  ])('rejects the name %j', (name) =>
    inDirectory(async (dir, secrets) => {
      const error = await secrets.read(name).catch((error) => error);
      expect(error).toBeInstanceOf(MendgateError);
      expect(error.code).toBe('InvalidInput');
      await expect(secrets.put(name, 'value')).rejects.toBeInstanceOf(MendgateError);
      expect(readdirSync(dir)).toEqual([]);
    }),
  );

  test('prevents path traversal', () =>
    inDirectory(async (dir) => {
      const inner = createFileSecrets(join(dir, 'secrets'));
      writeFileSync(join(dir, 'outside'), 'outside');
      const part = fc.constantFrom('..', '.', '/', '\\', 'outside', 'secrets', '%2e', '\u0000', ' ');
      await fc.assert(
        fc.property(fc.array(part, { maxLength: 6 }), async (parts) => {
          const read = await inner.read(parts.join('')).catch((error) => {
            if (error instanceof MendgateError && error.code === 'InvalidInput') return [];
            throw error;
          });
          expect(read).toEqual([]);
        }),
      );
    }));

  test('recovers from a crash between the two renames', () =>
    inDirectory(async (dir, secrets) => {
      await secrets.put('a', 'one');
      writeFileSync(join(dir, 'a.previous'), 'one');
      rmSync(join(dir, 'a'));
      expect(await secrets.read('a')).toEqual(['one']);
      await secrets.put('a', 'two');
      expect(await secrets.read('a')).toEqual(['two', 'one']);
    }));

  test('picks up external changes on the next read', () =>
    inDirectory(async (dir, secrets) => {
      const file = join(dir, 'a');
      expect(await secrets.read('a')).toEqual([]);
      writeFileSync(file, 'first');
      expect(await secrets.read('a')).toEqual(['first']);
      // First edit in place, then replace the file with one of the same size.
      writeFileSync(file, 'second');
      expect(await secrets.read('a')).toEqual(['second']);
      writeFileSync(join(dir, 'b'), 'others');
      renameSync(join(dir, 'b'), file);
      expect(await secrets.read('a')).toEqual(['others']);
      createFileSecrets(dir).put('a', 'newest');
      expect(await secrets.read('a')).toEqual(['newest', 'others']);
      rmSync(`${file}.previous`);
      expect(await secrets.read('a')).toEqual(['newest']);
      rmSync(file);
      expect(await secrets.read('a')).toEqual([]);
    }));

  test('returns correct values after reading many different names', () =>
    inDirectory(async (_, secrets) => {
      secrets.put('a', 'one');
      for (let name = 0; name < 1_500; name++) expect(await secrets.read(`n${name}`)).toEqual([]);
      expect(await secrets.read('a')).toEqual(['one']);
    }));

  test('rejects an empty value', () =>
    inDirectory(async (_, secrets) => expect(secrets.put('a', '')).rejects.toBeInstanceOf(MendgateError)));
});
