// @module-tag slow
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { tmpdir } from 'node:os';
import { join, normalize } from 'node:path';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { bundleOptions } from '../../tools/build.ts';
import { writePackage } from '../../tools/package.ts';

const directory = mkdtempSync(join(tmpdir(), 'mendgate-package-'));
const readPackaged = (path: string): string => readFileSync(join(directory, path), 'utf8');
beforeAll(async () => {
  // A build in this process would change NODE_ENV.
  execFileSync(process.execPath, [join(import.meta.dirname, '../../tools/build.ts')]);
  // test/e2e/package/construct.test.ts tests the construct, which takes longer to build.
  await writePackage(directory, { hasConstruct: false });
});
afterAll(() => rmSync(directory, { recursive: true }));

/** Allowlist of published files. Anything else, such as sources, tests or a data directory, fails the test. */
const shipped = [
  /^bin\/mendgate\.js$/,
  /^bin\/require-node\.cjs$/,
  /^dist\/(mendgate|onnx-worker|parser-worker)\.js$/,
  /^dist\/ort-wasm-simd-threaded\.(mjs|wasm)$/,
  /^dist\/chunks\/[\w.-]+\.js$/,
  /^dist\/(chunks\/)?[\w.-]+\.js\.LEGAL\.txt$/,
  /^dist\/THIRD-PARTY-LICENSES\.txt$/,
  /^dist\/console\/(index\.html|docs\.html|first-paint\.js|icon\.svg|THIRD-PARTY-LICENSES\.txt)$/,
  /^dist\/console\/assets\/[\w.-]+\.(js|css|woff2)$/,
  /^dist\/(console\/)?sbom\.cdx\.json$/,
  /^layers\/default-config\/[\w-]+\.json$/,
  /^layers\/default-config\/prompts\/[\w-]+\.md$/,
  /^statemachines\/[\w-]+\.asl\.json$/,
  /^events\/(README\.md|[\w-]+\/[\w-]+\.json)$/,
  /^examples\/knowledge\/[\w/-]+\.(md|html|txt|csv|json|log)$/,
  /^examples\/incidents\/([a-z-]+\.tar\.gz|incidents\.json|README\.md)$/,
  /^examples\/proposals\.yaml$/,
  /^examples\/runbooks\/[\w-]+\.yaml$/,
  /^docs\/[\w/.-]+\.(md|json|png|gif|svg)$/,
  /^((README|CHANGELOG|SECURITY)\.md|LICENSE|package\.json)$/,
];

describe('npm package', () => {
  let files: string[] = [];
  beforeAll(() => {
    const args = ['pack', '--dry-run', '--json', '--ignore-scripts'];
    const text = execFileSync('npm', args, { cwd: directory, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
    const packResult = JSON.parse(text) as Record<string, { files: { path: string }[] }>;
    files = Object.values(packResult).flatMap((tarball) => tarball.files.map(({ path }) => path));
  });

  test('contains only allowlisted files', () => {
    expect(files.filter((path) => !shipped.some((pattern) => pattern.test(path)))).toEqual([]);
  });

  test('contains every kind of allowlisted file', () => {
    expect(shipped.filter((pattern) => !files.some((path) => pattern.test(path)))).toEqual([]);
  });

  test('can be published, needs Node.js 26 and runs no scripts', () => {
    const published = JSON.parse(readPackaged('package.json'));
    expect(published).toMatchObject({ version: manifest.version, engines: { node: '>=26' } });
    expect(Object.keys(published).filter((key) => /^(private|scripts|(dev|optional)Dependencies)$/.test(key))).toEqual(
      [],
    );
  });

  test('declares only the entry points that it contains', () => {
    const { bin, exports } = JSON.parse(readPackaged('package.json'));
    const entryPoints = Object.values<string>({ ...bin, ...exports }).map((path) => normalize(path));
    expect(files).toEqual(expect.arrayContaining(entryPoints));
  });

  test('does not make users of the CLI install the CDK', () => {
    const { peerDependencies, peerDependenciesMeta } = JSON.parse(readPackaged('package.json'));
    expect(peerDependencies).toHaveProperty('aws-cdk-lib');
    expect(Object.keys(peerDependencies).filter((name) => !peerDependenciesMeta[name]?.optional)).toEqual([]);
  });

  test('asks for the versions of the CDK that are tested, or later ones', () => {
    const tested: Record<string, string> = manifest.devDependencies;
    for (const [name, range] of Object.entries(manifest.peerDependencies)) expect(range, name).toBe(`^${tested[name]}`);
  });

  test.each([
    ['dist', 'hono', 'hono'],
    ['dist/console', '@tanstack/react-query', '%40tanstack/react-query'],
  ] as const)('has an SBOM and license notices in %s that list %s', (folder, name, encoded) => {
    const version = manifest.devDependencies[name];
    expect(JSON.parse(readPackaged(`${folder}/sbom.cdx.json`)).components).toContainEqual(
      expect.objectContaining({ name, version, purl: `pkg:npm/${encoded}@${version}` }),
    );
    expect(readPackaged(`${folder}/THIRD-PARTY-LICENSES.txt`)).toContain(`${name} ${version} (MIT)\n\nMIT License`);
  });
});

/** Optional dependencies that libraries load inside a `try`. */
const optional = ['bufferutil', 'utf-8-validate', 'supports-color', 'cardinal', 'pg-native'];

describe('the bundle', () => {
  let inputs: string[] = [];
  let externals: string[] = [];
  beforeAll(async () => {
    const { metafile } = await build({ ...bundleOptions, write: false, metafile: true });
    inputs = Object.keys(metafile.inputs);
    externals = Object.values(metafile.outputs).flatMap(({ imports }) =>
      imports.filter(({ external }) => external === true).map(({ path }) => path),
    );
  });

  test('imports only Node built-ins and packages with binaries at run time', () => {
    const builtin = new Set([...builtinModules, ...optional, ...bundleOptions.external]);
    expect([...new Set(externals)].filter((path) => !path.startsWith('node:') && !builtin.has(path))).toEqual([]);
  });

  test('makes users install only the packages that it imports at run time', () => {
    const { dependencies } = JSON.parse(readPackaged('package.json'));
    expect(new Set(Object.keys(dependencies))).toEqual(
      new Set(externals.filter((name) => name in manifest.dependencies)),
    );
  });

  test('excludes tests and the code of the AWS deployment', () => {
    const excluded = [
      /^(test|tools|bench|lib|functions)\//,
      /^src\/(adapters|runtime)\/aws\/(?!assume-role|errors|metric-data|response-limit)/,
      /^src\/adapters\/(eks\/|email\/ses|queue\/sqs\/|secrets\/(kms-|secrets-manager)|step-functions\/|store\/(dynamodb|s3)\/|websocket\/api-)/,
    ];
    expect(inputs.filter((path) => excluded.some((pattern) => pattern.test(path)))).toEqual([]);
  });
});
