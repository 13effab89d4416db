import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { expect, test, vi } from 'vitest';
import { buildCommandPrefix, defaultDataDirectory } from '../../../src/cli/command-prefix.ts';

const prefixFor = (data: string, server?: string): string => {
  vi.stubEnv('MENDGATE_COMMAND', 'npx mendgate');
  vi.stubEnv('XDG_DATA_HOME', '/srv/data');
  return buildCommandPrefix({ data, server });
};

test('adds --server or an absolute --data path unless the default directory is used', () => {
  expect(prefixFor('/srv/data/mendgate')).toBe('npx mendgate');
  expect(prefixFor('/srv/data/../data/mendgate/')).toBe('npx mendgate');
  expect(prefixFor('/srv/mendgate')).toBe('npx mendgate --data /srv/mendgate');
  expect(prefixFor('here')).toBe(`npx mendgate --data ${resolve('here')}`);
  expect(prefixFor('/srv/mendgate', 'https://mendgate.example.com')).toBe(
    'npx mendgate --server https://mendgate.example.com',
  );
});

test('defaults to mendgate when MENDGATE_COMMAND is unset', () => {
  vi.stubEnv('MENDGATE_COMMAND', undefined);
  expect(buildCommandPrefix({ data: defaultDataDirectory(), server: undefined })).toBe('mendgate');
});

test.for(['/srv/two words', "/srv/it's", '/srv/$HOME', '/srv/`id`', '/srv/a"b\\c', '/srv/größe', '/srv/*;&|'])(
  'quotes %s as one shell word',
  (data) => {
    const command = prefixFor(data).replace('npx mendgate', 'printf %s%s');
    expect(execFileSync('sh', ['-c', command], { encoding: 'utf8' })).toBe(`--data${data}`);
  },
);
