import { execFileSync } from 'node:child_process';
import { builtinModules } from 'node:module';
import { join } from 'node:path';
import { build } from 'esbuild';
import { beforeAll, describe, expect, test } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { bundleOptions } from '../../tools/build.ts';
import { buildLicenseNotices } from '../../tools/license-notices.ts';

const root = join(import.meta.dirname, '..', '..');

/** Allowlist of published files. Anything else, such as sources, tests or a data directory, fails the test. */
const shipped = [
  /^bin\/(mendgate|node24)\.js$/,
  /^dist\/(mendgate|onnx-worker|parser-worker)\.js$/,
  /^dist\/ort-wasm-simd-threaded\.(mjs|wasm)$/,
  /^dist\/chunks\/[\w.-]+\.js$/,
  /^dist\/(chunks\/)?[\w.-]+\.js\.LEGAL\.txt$/,
  /^dist\/THIRD-PARTY-LICENSES\.txt$/,
  /^dist\/console\/(index\.html|docs\.html|first-paint\.js|icon\.svg|THIRD-PARTY-LICENSES\.txt)$/,
  /^dist\/console\/assets\/[\w.-]+\.(js|css|woff2)$/,
  /^dist\/console\/\.(built-from|vite\/manifest\.json)$/,
  /^layers\/default-config\/[\w-]+\.json$/,
  /^layers\/default-config\/prompts\/[\w-]+\.md$/,
  /^statemachines\/[\w-]+\.asl\.json$/,
  /^events\/[\w-]+\/[\w-]+\.json$/,
  /^examples\/knowledge\/[\w/-]+\.(md|html|txt|csv|json|log)$/,
  /^examples\/proposals\.yaml$/,
  /^examples\/runbooks\/[\w-]+\.yaml$/,
  /^(README\.md|LICENSE|package\.json)$/,
];

describe('npm package', () => {
  let files: string[] = [];
  beforeAll(() => {
    const args = ['pack', '--dry-run', '--json', '--ignore-scripts'];
    const text = execFileSync('npm', args, { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
    const packResult = JSON.parse(text) as Record<string, { files: { path: string }[] }>;
    files = Object.values(packResult).flatMap((tarball) => tarball.files.map(({ path }) => path));
  });

  test('contains only allowlisted files', () => {
    expect(files.filter((path) => !shipped.some((pattern) => pattern.test(path)))).toEqual([]);
  });

  test.each(shipped.filter((pattern) => !/LEGAL|THIRD|dist/.test(pattern.source)))(
    'contains a file matching %s',
    (pattern) => {
      expect(files.some((path) => pattern.test(path))).toBe(true);
    },
  );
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
    expect(Object.keys(manifest.dependencies).filter((name) => !externals.includes(name))).toEqual([]);
    expect(Object.keys(manifest).filter((key) => /^(optional|peer)Dependencies$/.test(key))).toEqual([]);
  });

  test('excludes tests and the code of the AWS deployment', () => {
    const excluded = [
      /^(test|tools|bench|lib|functions)\//,
      /^src\/(adapters|runtime)\/aws\/(?!assume-role|errors|response-limit)/,
      /^src\/adapters\/(api-gateway|cloudwatch|dynamodb|eks|kms|s3|secrets-manager|ses|sqs|step-functions)\//,
    ];
    expect(inputs.filter((path) => excluded.some((pattern) => pattern.test(path)))).toEqual([]);
  });

  test('includes third-party license notices', () => {
    const notices = buildLicenseNotices(root, inputs);
    for (const name of ['zod', 'hono', '@noble/hashes', '@kubernetes/client-node', 'onnxruntime-web'])
      expect(notices).toContain(`${name} `);
    expect(notices).toContain('Permission is hereby granted');
  });
});

test('every npm script runs through the Node 24 launcher', () => {
  for (const [name, script] of Object.entries(manifest.scripts))
    for (const part of script.split(' && ')) expect(part, name).toMatch(/^([A-Z_]+=\S+ )*node tools\/ready\.js /);
});
