// @module-tag smoke
import { execFile, fork } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { build, type Metafile } from 'esbuild';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { functionIds } from '../../../lib/lambda/function-specs.ts';
import { createProcessParser } from '../../../src/adapters/parser/parser.ts';
import { readDocumentsTask } from '../../../src/core/knowledge/ingestion/read-documents.ts';
import { bundleOptions } from '../../../tools/build.ts';
import { functionSources, listFunctionEntryPoints, writeFunctionAsset } from '../../../tools/bundle-functions.ts';
import { buildMhtml } from '../../support/builders/documents.ts';
import { createTempDir, repoPath } from '../../support/process/run-cli.ts';
import { installation } from './installation.ts';
import { listLazyImports } from './lazy-imports.ts';

const functions = mkdtempSync(join(tmpdir(), 'mendgate-functions-'));
afterAll(() => rmSync(functions, { recursive: true, force: true }));
const lambda = await writeFunctionAsset(functions);
const cli = await build({ ...bundleOptions, write: false, metafile: true });

/** Runs a module in a plain Node.js process, which resolves packages from `cwd`. Returns the JSON that it prints. */
async function evaluate(cwd: string, code: string): Promise<unknown> {
  const result = promisify(execFile)(process.execPath, ['--input-type=module'], { cwd, env: {} });
  result.child.stdin?.end(code);
  return JSON.parse((await result).stdout);
}

/** Bundled packages that look for files next to their code, which a bundle does not have, and why that is harmless. */
const locatesOwnFiles: Readonly<Record<string, string>> = {
  '@colors/colors': 'only in the text of a warning',
  '@zip.js/zip.js': 'its workers and WebAssembly are turned off; see the ZIP snapshot in commands.test.ts',
  commander: 'only in a comment',
  'onnxruntime-web': 'the build copies its WebAssembly; see the test of the model worker',
  open: "falls back to the system's xdg-open",
  pino: 'only for transports, which Mendgate does not use',
  'thread-stream': "only for pino's transports",
  unpdf: 'only to decode images, which Mendgate skips; see the test of documents',
  undici: 'only to shorten stack traces',
};

function listPackagesThatLocateFiles({ outputs }: Metafile): string[] {
  const names = Object.values(outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(([path, { bytesInOutput }]) => path.startsWith('node_modules/') && bytesInOutput > 0)
    .filter(([path]) =>
      /\b(__dirname|__filename|import\.meta\.(url|dirname|filename|resolve)|require\.resolve)\b/.test(
        readFileSync(repoPath(path), 'utf8'),
      ),
    )
    .flatMap(([path]) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []);
  return [...new Set(names)];
}

describe.each([
  { name: 'CLI', directory: join(installation, 'dist'), metafile: cli.metafile },
  { name: 'Lambda', directory: functions, metafile: lambda },
])('the $name bundle', ({ directory, metafile }) => {
  test('loads every lazy import, with the names that its caller uses', async () => {
    const imports = listLazyImports(directory);
    expect(imports.flatMap(({ names }) => names)).toEqual(expect.arrayContaining(['convertPdf', 'EC2', 'chromium']));
    const code = `
      const problems = [];
      for (const { specifier, names } of ${JSON.stringify(imports)}) {
        const loaded = await import(specifier).catch((error) => void problems.push(specifier + ': ' + error));
        for (const name of loaded ? names : []) if (loaded[name] === undefined) problems.push(specifier + ' lacks ' + name);
      }
      console.log(JSON.stringify(problems));`;
    expect(await evaluate(directory, code)).toEqual([]);
  });

  test("loads the SQL parser's WebAssembly", async () => {
    const code = "console.log(JSON.stringify(await (await import('libpg-query')).parse('SELECT 1')))";
    expect(await evaluate(directory, code)).toMatchObject({ stmts: [{ stmt: { SelectStmt: {} } }] });
  });

  test('reads documents in its parser process', async () => {
    const parser = createProcessParser(globSync(join(directory, 'parser-worker.{js,mjs}'))[0] ?? '');
    onTestFinished(parser.close);
    const load = (name: string) => readFileSync(repoPath(`test/fixtures/documents/${name}`));
    for (const file of [load('pandoc.docx'), load('chromium.pdf'), Buffer.from(buildMhtml('<p>Drain the node'))]) {
      const chunking = { maxTokens: 256, overlapTokens: 0 };
      const request = { input: { path: 'page', parts: [] }, chunking, createdAt: '2027-01-01T00:00:00.000Z' };
      const results = parser.run(readDocumentsTask, request, { tenant: 'acme', bytes: Readable.from([file]) });
      expect(JSON.stringify(await Array.fromAsync(results))).toContain('Drain the node');
    }
  });

  test('includes no package that needs its own files', () => {
    const unreviewed = listPackagesThatLocateFiles(metafile).filter((name) => !(name in locatesOwnFiles));
    expect(unreviewed, 'Make these packages external, or say why they work in a bundle').toEqual([]);
  });
});

test('every Lambda function loads with only the packages that are deployed', async () => {
  const code = `
    const names = ${JSON.stringify(functionIds)};
    const modules = await Promise.all(names.map((name) => import('./' + name + '.mjs')));
    console.log(JSON.stringify(names.filter((_, index) => typeof modules[index].handler !== 'function')));`;
  expect(await evaluate(functions, code)).toEqual([]);
});

describe('the Lambda bundles', () => {
  test('have one entry point per function spec', () => {
    expect(Object.keys(listFunctionEntryPoints()).toSorted()).toEqual(functionIds.toSorted());
  });

  test('are made only from files whose changes cause a new build', () => {
    const isTracked = (path: string) => functionSources.some((source) => `${path}/`.startsWith(`${source}/`));
    expect(Object.keys(lambda.inputs).filter((path) => !path.includes('node_modules/') && !isTracked(path))).toEqual(
      [],
    );
  });

  test('exclude tests and local mode, and include license notices', () => {
    const inputs = Object.keys(lambda.inputs);
    const excluded = [
      /^(test|tools|bench|lib)\//,
      /^src\/(asl|cli|runtime\/local)\//,
      /^src\/adapters\/(demo\/|email\/smtp\/|secrets\/aes-|snapshot\/|store\/sqlite\/|websocket\/local)/,
      // Functions read the default configuration from a Lambda layer.
      /^src\/adapters\/filesystem\/(?!default-config\.ts)/,
    ];
    expect(inputs.filter((path) => excluded.some((pattern) => pattern.test(path)))).toEqual([]);
    expect(readFileSync(join(functions, 'THIRD-PARTY-LICENSES.txt'), 'utf8')).toContain('@aws-sdk/client-dynamodb ');
  });
});

test('the installation loads the SQLite vector extension', async () => {
  const code = `
    const database = new (await import('node:sqlite')).DatabaseSync(':memory:', { allowExtension: true });
    (await import('sqlite-vec')).load(database);
    console.log(JSON.stringify(database.prepare("SELECT vec_length('[1, 2]') AS length").get()));`;
  expect(await evaluate(installation, code)).toEqual({ length: 2 });
});

test('the model worker starts its WebAssembly runtime, which rejects a file that is not a model', async () => {
  const directory = createTempDir();
  const write = (name: string, content: object): string => {
    writeFileSync(join(directory, name), JSON.stringify(content));
    return join(directory, name);
  };
  const model = { type: 'WordPiece', vocab: { '[UNK]': 0 }, unk_token: '[UNK]' };
  const steps = { normalizer: null, pre_tokenizer: null, post_processor: null, decoder: null };
  const files = {
    tokenizer: write('tokenizer.json', { model, added_tokens: [], ...steps }),
    tokenizerConfig: write('config.json', {}),
    weights: write('model.onnx', { not: 'a model' }),
  };
  const worker = fork(join(installation, 'dist/onnx-worker.js'), [JSON.stringify(files)], {
    execArgv: [],
    stdio: 'ignore',
  });
  onTestFinished(() => void worker.kill());
  expect(String(await Promise.race([once(worker, 'message'), once(worker, 'close')]))).toMatch(
    /protobuf parsing failed/,
  );
});
