// @module-tag slow
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { selectDeploymentFile } from '../../../lib/deployment-files.ts';
import { createTempDir } from '../../support/process/run-cli.ts';

const account = '123456789012';
const config = (id = account, region = 'eu-west-1') => `export default { account: '${id}', region: '${region}' };`;

function select(files: Record<string, string>) {
  const folder = createTempDir();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const warnings: string[] = [];
  const location = { account, region: 'eu-west-1' };
  const path = selectDeploymentFile(folder, location, (text) => warnings.push(text));
  return { file: basename(path), warnings };
}

test('selects the file for the account and Region', () => {
  expect(
    select({
      'prod.ts': `import { account } from './accounts.ts'; export default { account, region: 'eu-west-1' };`,
      'accounts.ts': `export const account = '${account}';`,
      'defaults.ts': `export default { region: 'eu-west-1' };`,
      'us.ts': config(account, 'us-east-1'),
      'test.ts': config('999999999999'),
      'prod.ts.bak': config(),
      'example.ts': config(),
      'README.md': account,
    }),
  ).toEqual({ file: 'prod.ts', warnings: [] });
});

test("warns about another account's broken file", () => {
  expect(select({ 'prod.ts': config(), 'test.ts': `${config('999999999999')} }` })).toEqual({
    file: 'prod.ts',
    warnings: [expect.stringContaining('test.ts')],
  });
});

test.each<[string, Record<string, string>, RegExp]>([
  ['no file', {}, /Create .*123456789012-eu-west-1\.ts.*account: '123456789012', region: 'eu-west-1'/s],
  ['only the example', { 'example.ts': config() }, /^No file.*never selected/s],
  ['another Region', { 'us.ts': config(account, 'us-east-1') }, /AWS_REGION:\n.*us\.ts: .* Region us-east-1/],
  ['a file without a Region', { 'prod.ts': `export default { account: '${account}' };` }, /Region missing/],
  ['two files', { 'a.ts': config(), 'b.ts': config() }, /config=.*a\.ts\n.*config=.*b\.ts/],
  ['a broken file next to an old copy', { 'old.ts': config(), 'prod.ts': `${config()} }` }, /Cannot load .*prod\.ts/],
])('stops for %s', (_, files, message) => {
  expect(() => select(files)).toThrow(message);
});
