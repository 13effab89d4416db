// Usage: node tools/construct/package.ts
// Builds what users of the construct need: `mendgate/cdk` with its types and assets, and the program `mendgate-aws`.
import { execFileSync } from 'node:child_process';
import { copyFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { assetPaths } from '../../lib/paths.ts';
import manifest from '../../package.json' with { type: 'json' };
import { bundleOptions } from '../build.ts';
import { sharedBundleOptions } from '../bundler.ts';
import { describeThirdParties } from '../third-party.ts';
import { buildDeclarations } from './declarations.ts';

const { root } = assetPaths;

/** The entry points check the version before they load a bundle, whose syntax or imports an older Node.js would refuse. */
const entryPoints = {
  cdk: "require('../bin/require-node.cjs');\nmodule.exports = require('./cdk-main.cjs');\n",
  aws: "#!/usr/bin/env node\nimport '../bin/require-node.cjs';\nawait import('./aws-main.js');\n",
};

/** The options' schema names the evidence sources, whose clients are imported lazily and never during synthesis. */
const omitLazyImports: Plugin = {
  name: 'omit-lazy-imports',
  setup(build) {
    build.onResolve({ filter: /./ }, ({ kind }) => (kind === 'dynamic-import' ? { external: true } : undefined));
  },
};

/** Writes the files into a package's directory. The assets have the same paths there as in the checkout. */
export async function writeConstruct(directory: string): Promise<void> {
  const locate = (path: string) => join(directory, relative(root, path));
  const run = (...args: string[]) => execFileSync(process.execPath, args, { cwd: root, stdio: ['ignore', 2, 2] });
  run('tools/bundle-functions.ts', '--out', locate(assetPaths.functions));
  run('tools/console/package-for-aws.ts', locate(assetPaths.console));

  // lib/paths.ts finds the assets from a file that is directly in dist/, so both entry points are written there.
  const outdir = join(directory, 'dist');
  const construct = await build({
    ...sharedBundleOptions,
    entryPoints: { 'cdk-main': 'lib/mendgate.ts' },
    // Every CDK app can load CommonJS, whereas the Jest that `cdk init` sets up cannot load an ES module.
    format: 'cjs',
    outExtension: { '.js': '.cjs' },
    banner: { js: "'use strict';" },
    define: { 'import.meta.dirname': '__dirname', 'import.meta.url': '__filename' },
    splitting: false,
    plugins: [omitLazyImports],
    external: Object.keys(manifest.peerDependencies),
    outdir,
    metafile: true,
  });
  rmSync(join(outdir, 'aws'), { recursive: true, force: true });
  const program = await build({
    ...bundleOptions,
    entryPoints: { 'aws-main': 'bin/mendgate-aws.ts' },
    chunkNames: 'aws/[name]-[hash]',
    define: { __dirname: 'import.meta.dirname' },
    outdir,
    metafile: true,
  });
  // cloudformation-diff reads CloudFormation's resource schemas from the parent of its chunk's directory.
  copyFileSync(join(root, 'node_modules/@aws-cdk/aws-service-spec/db.json.gz'), join(outdir, 'db.json.gz'));
  writeFileSync(join(outdir, 'cdk.cjs'), entryPoints.cdk);
  writeFileSync(join(outdir, 'aws.js'), entryPoints.aws, { mode: 0o755 });
  const inputs = [construct, program].flatMap(({ metafile }) => Object.keys(metafile.inputs));
  for (const [name, text] of Object.entries(describeThirdParties(inputs)))
    writeFileSync(join(outdir, 'aws', name), text);
  writeFileSync(join(outdir, 'cdk.d.cts'), buildDeclarations());
}

if (import.meta.main) await writeConstruct(root);
