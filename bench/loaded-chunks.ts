// Preloaded with `node --import`. Records each bundle file that the server loads in the file named by
// MENDGATE_BENCH_LOADED. Writes are synchronous because the server is stopped by a signal.
import { appendFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { fileURLToPath } from 'node:url';

const outputFile = process.env.MENDGATE_BENCH_LOADED;
registerHooks({
  load(url, context, next) {
    if (outputFile !== undefined && url.startsWith('file:') && url.includes('/dist/'))
      appendFileSync(outputFile, `${fileURLToPath(url)}\n`);
    return next(url, context);
  },
});
