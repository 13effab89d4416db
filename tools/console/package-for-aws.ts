// Usage: node tools/console/package-for-aws.ts
// Packages the console and the Lambda function that uploads it to S3 as one CDK asset.
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { assetPaths } from '../../lib/paths.ts';
import { functionBundleOptions } from '../bundle-functions.ts';
import { consoleStampPath, hashConsoleSources } from '../prepare.js';
import { buildConsole } from './build.ts';
import { consoleDist, root } from './config.ts';

const isFresh =
  existsSync(consoleStampPath(root)) && readFileSync(consoleStampPath(root), 'utf8') === hashConsoleSources(root);
if (!isFresh) await buildConsole();

const tempDir = `${assetPaths.console}.${process.pid}`;
const { splitting: _, chunkNames: __, ...options } = functionBundleOptions;
await build({
  ...options,
  outdir: tempDir,
  stdin: {
    resolveDir: root,
    sourcefile: 'console-uploader.ts',
    loader: 'ts',
    contents: `
      import { S3Client } from '@aws-sdk/client-s3';
      import { clientOptions } from './src/runtime/aws/ports/factory.ts';
      import { createConsoleUploadHandler } from './src/runtime/aws/handlers/console-upload.ts';
      export const handler = createConsoleUploadHandler(new S3Client(clientOptions), import.meta.dirname + '/files');
    `,
  },
  entryNames: 'console-uploader',
}).catch(() => process.exit(1));
mkdirSync(tempDir, { recursive: true });
// Prevents a package.json in a parent directory from affecting module resolution.
writeFileSync(join(tempDir, 'package.json'), '{}\n');
// Skip files left by earlier builds so that the asset is reproducible.
const files = listReferencedFiles(['index.html', 'docs.html']);
for (const name of files) cpSync(join(consoleDist, name), join(tempDir, 'files', name));
rmSync(assetPaths.console, { recursive: true, force: true });
renameSync(tempDir, assetPaths.console);
process.stderr.write(`console for AWS: ${files.length} files\n`);

/** Lists the pages and every file that they can load. */
function listReferencedFiles(pages: readonly string[]): string[] {
  const referenced = new Set([...pages, 'first-paint.js', 'icon.svg']);
  for (const name of referenced)
    for (const [, reference = ''] of readFileSync(join(consoleDist, name), 'utf8').matchAll(
      /((?:assets\/)?[\w.-]+-[\w-]{8}\.(?:js|css|woff2))/g,
    )) {
      const path = reference.startsWith('assets/') ? reference : `assets/${reference}`;
      if (existsSync(join(consoleDist, path))) referenced.add(path);
    }
  return [...referenced];
}
