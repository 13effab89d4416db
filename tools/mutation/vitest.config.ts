import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    include: ['tools/mutation/run.ts'],
    tags: [{ name: 'slow', skip: true }],
    experimental: { viteModuleRunner: false, nodeLoader: false },
    disableConsoleIntercept: true,
    reporters: ['dot'],
    testTimeout: 0,
    hookTimeout: 0,
  },
});
