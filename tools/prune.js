// Plain JavaScript because it runs on the system's Node.js.
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

/** Paths below node_modules that no command reads. Together they take about 450 MB. */
const unusedPaths = [
  /\.([cm]?[jt]s|css)\.map$/,
  // The C headers of Node.js.
  /^node\/node_modules\/[^/]+\/include$/,
  // The builds for browsers and GPUs.
  /^onnxruntime-web\/dist\/(?!ort\.node\.|ort-wasm-simd-threaded\.(mjs|wasm)$)/,
  // Cloudscape imports only its types.
  /^ace-builds\/src/,
  // Declarations for TypeScript 3 and for languages other than TypeScript.
  /\/dist-types\/ts3\.4$|\/\.jsii[^/]*$/,
];

/**
 * Deletes unused files from a node_modules directory.
 * @param {string} modules
 */
export function pruneModules(modules, folder = '') {
  for (const entry of readdirSync(join(modules, folder), { withFileTypes: true })) {
    const path = folder + entry.name;
    if (unusedPaths.some((pattern) => pattern.test(path))) rmSync(join(modules, path), { recursive: true });
    else if (entry.isDirectory()) pruneModules(modules, `${path}/`);
  }
}
