// @module-tag slow
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Metafile } from 'esbuild';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { functionIds } from '../../../lib/lambda/function-specs.ts';
import { functionBundleOptions, functionSources, listFunctionEntryPoints } from '../../../tools/bundle-functions.ts';
import { describeThirdParties } from '../../../tools/third-party.ts';

const entryPoints = listFunctionEntryPoints();

describe('Lambda bundles', () => {
  const outdir = mkdtempSync(join(tmpdir(), 'mendgate-functions-'));
  let meta: Metafile;
  beforeAll(async () => {
    const { outputFiles, metafile } = await build({
      ...functionBundleOptions,
      entryPoints,
      outdir,
      write: false,
      metafile: true,
    });
    for (const file of outputFiles) {
      mkdirSync(dirname(file.path), { recursive: true });
      writeFileSync(file.path, file.contents);
    }
    meta = metafile;
  });
  afterAll(() => rmSync(outdir, { recursive: true, force: true }));

  test('there is one entry point per function spec', () => {
    expect(Object.keys(entryPoints).toSorted()).toEqual([...functionIds].toSorted());
  });

  test.each(functionIds)('%s loads without configuration and exports a handler', async (id) => {
    const module = (await import(pathToFileURL(join(outdir, `${id}.mjs`)).href)) as { handler?: unknown };
    expect(module.handler).toBeTypeOf('function');
  });

  test('are made only from files whose changes cause a new build', () => {
    const isTracked = (path: string) => functionSources.some((source) => `${path}/`.startsWith(`${source}/`));
    expect(Object.keys(meta.inputs).filter((path) => !path.includes('node_modules/') && !isTracked(path))).toEqual([]);
  });

  test('exclude tests and local mode, and include license notices', () => {
    const inputs = Object.keys(meta.inputs);
    const excluded = [
      /^(test|tools|bench|lib)\//,
      /^src\/(asl|cli|runtime\/local)\//,
      /^src\/adapters\/(demo\/|email\/smtp\/|secrets\/aes-|snapshot\/|store\/sqlite\/|websocket\/local)/,
      // Functions read the default configuration from a Lambda layer.
      /^src\/adapters\/filesystem\/(?!default-config\.ts)/,
    ];
    expect(inputs.filter((path) => excluded.some((pattern) => pattern.test(path)))).toEqual([]);
    expect(describeThirdParties(inputs)['THIRD-PARTY-LICENSES.txt']).toContain('@aws-sdk/client-dynamodb ');
  });
});
