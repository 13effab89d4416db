// The esbuild options that the CLI bundle and the Lambda bundles share.
import { dirname, relative } from 'node:path';
import type { BuildOptions, Plugin } from 'esbuild';

const root = dirname(import.meta.dirname);

/**
 * Makes `await import()` of a package yield the same names as a static import.
 *
 * With code splitting, esbuild gives a lazily imported CommonJS module only a default export. So each lazy import of a
 * package goes to a wrapper, which imports the package statically. The names of a CommonJS module are unknown until it
 * runs, so the wrapper cannot list them. It exports `then` instead, which `import()` calls to get its result.
 */
const lazyImports: Plugin = {
  name: 'lazy-imports',
  setup(build) {
    build.onResolve({ filter: /^[^.]|\.c?js$/ }, async ({ path, kind, importer, resolveDir, pluginData }) => {
      if (kind !== 'dynamic-import' || pluginData === lazyImports) return undefined;
      const target = await build.resolve(path, { kind, importer, resolveDir, pluginData: lazyImports });
      if (target.external || target.errors.length > 0) return undefined;
      // The path is relative because it is part of the chunk's hash. `.mjs` selects Node's meaning of `default`.
      return { namespace: 'lazy', path: `${relative(root, target.path)}.mjs`, pluginData: target.path };
    });
    build.onLoad({ filter: /./, namespace: 'lazy' }, ({ pluginData }) => ({
      contents: `import * as names from ${JSON.stringify(pluginData)}; export const then = (resolve) => resolve(names);`,
      resolveDir: root,
    }));
  },
};

/** Options for code that runs on Node.js 26 and loads its rarely used parts on demand. */
export const sharedBundleOptions = {
  absWorkingDir: root,
  bundle: true,
  platform: 'node',
  target: 'node26',
  format: 'esm',
  // Shared code is emitted once, and each entry point loads only the chunks it imports.
  splitting: true,
  chunkNames: 'chunks/[name]-[hash]',
  // Prefer the ESM build of the AWS SDK. The CommonJS build cannot be tree-shaken and takes twice as long to load.
  mainFields: ['module', 'main'],
  plugins: [lazyImports],
  logLevel: 'warning',
  // Bundled CommonJS packages need `require`.
  banner: {
    js: "import { createRequire as __createRequire } from 'node:module';const require = __createRequire(import.meta.url);",
  },
} as const satisfies BuildOptions;
