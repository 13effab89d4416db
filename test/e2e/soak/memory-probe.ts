// Preloaded into the server. Collecting garbage first makes samples comparable.
setInterval(() => {
  globalThis.gc?.();
  const { heapUsed, external, rss } = process.memoryUsage();
  process.stderr.write(`soak-memory ${heapUsed + external} ${rss}\n`);
}, 10_000).unref();
