// @module-tag smoke
// LocalStack runs the functions on an older Node.js than AWS does. See lib/lambda/node-version.ts.
import { execFileSync } from 'node:child_process';
import { globSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { functionIds } from '../../../lib/lambda/function-specs.ts';
import { localStackNodeVersion } from '../../../lib/lambda/node-version.ts';
import { writeFunctionAsset } from '../../../tools/bundle-functions.ts';
import { ensureFunctionNode } from '../../../tools/localstack/function-node.ts';
import { root } from '../../support/source-files.ts';

test("every function and chunk loads on LocalStack's Node.js", async ({ skip }) => {
  skip(!process.env.LOCALSTACK_LOGS, 'that Node.js is installed by `.ci/run localstack`');
  using directory = mkdtempDisposableSync(join(tmpdir(), 'mendgate-functions-'));
  const cwd = directory.path;
  await writeFunctionAsset(cwd);
  const input = `
    for (const file of ${JSON.stringify(globSync('chunks/*.mjs', { cwd }))}) await import('./' + file);
    const loaded = [];
    for (const id of ${JSON.stringify(functionIds)}) if ((await import('./' + id + '.mjs')).handler) loaded.push(id);
    console.log(JSON.stringify({ version: parseInt(process.versions.node), loaded }));`;
  // Lambda turns these two features off.
  const flags = ['--no-experimental-require-module', '--no-experimental-detect-module', '--input-type=module'];
  const output = execFileSync(ensureFunctionNode(), flags, { cwd, input, env: {}, encoding: 'utf8' });
  expect(JSON.parse(output)).toEqual({ version: localStackNodeVersion, loaded: functionIds });
});

// A dependency's declarations can add a library that tsconfig.json leaves out.
test.each(['src/core', 'src'])('the type check of %s knows no built-in object that this Node.js lacks', (project) => {
  const tsc = join(root, 'node_modules/.bin/tsc');
  const files = execFileSync(tsc, ['--project', project, '--listFilesOnly'], { cwd: root, maxBuffer: 1e8 }).toString();
  expect(files.match(/(?<=\/lib\.)es(202[6-9]|next)[\w.]*(?=\.d\.ts$)/gm)?.toSorted()).toEqual([
    'es2026.array',
    'es2026.error',
    'es2026.json',
    'esnext.disposable',
  ]);
});
