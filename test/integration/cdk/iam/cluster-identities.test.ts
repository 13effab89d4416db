// @module-tag slow
// The emulator does not enforce IAM, so this checks that no function asks for an identity that AWS would deny it.
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import {
  type FunctionId,
  functionIds,
  functionSpecs,
  getFunctionPorts,
} from '../../../../lib/lambda/function-specs.ts';
import { listFiles, readText, root } from '../../../support/source-files.ts';

const capture = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, value = '']) => value);
const clusterFunctions = functionIds.filter((id) => getFunctionPorts(id).includes('clusters'));

/** Searches the code of `src/core` that a function can reach. */
async function listRequestedIdentities(id: FunctionId): Promise<string[]> {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: [`functions/${id}.ts`],
    bundle: true,
    write: false,
    format: 'esm',
    packages: 'external',
    // The executors' client serves two identities. The executor method that is called selects one.
    external: [
      './src/text/*',
      './src/contracts/*',
      './src/shared/*',
      './src/views/*',
      './src/runtime/*',
      './src/core/execution/executors/kubernetes/client.ts',
    ],
  });
  const code = outputFiles[0]?.text ?? '';
  const methods = capture(code, /\b(?:executor\d*|getExecutor\(\w+\))\.(dryRun|execute|rollBack)\b/g);
  return [
    ...capture(code, /clusters\d*\.open\((?:[^()]|\([^()]*\))*"(\w+)"/g),
    ...methods.map((method) => (method === 'dryRun' ? 'dryRun' : 'executor')),
  ];
}

test('exactly the functions that open clusters have an identity', () => {
  expect(functionIds.filter((id) => functionSpecs[id].clusterIdentity)).toEqual(clusterFunctions);
});

test.each(clusterFunctions)('%s requests only the cluster identity that it has', async (id) => {
  expect([...new Set(await listRequestedIdentities(id))]).toEqual([functionSpecs[id].clusterIdentity]);
});

test('every call that opens a cluster passes a session name', () => {
  const calls = listFiles('src/core/**/*.ts').flatMap((path) =>
    capture(readText(path), /clusters\.open\((?!\.\.\.)((?:[^()]|\([^()]*\))*)/g),
  );
  expect(calls.length).toBeGreaterThan(0);
  expect(calls.filter((call) => !/('\w+'|identity),\s*(\{\s*session|attribution)/.test(call))).toEqual([]);
});
