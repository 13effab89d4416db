import { globSync, readFileSync, realpathSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { defineConfig, type TestUserConfig } from 'vitest/config';
import { getRunDirectory } from './test/support/run-directory.ts';

// On macOS the temporary directory is behind a symbolic link, and Node reports resolved paths.
process.env.TMPDIR = realpathSync(tmpdir());

// Halves the time in which a test file, or a process that it starts, loads the code.
process.env.NODE_COMPILE_CACHE ??= fileURLToPath(new URL('node_modules/.cache/node', import.meta.url));

// Servers that tests start must not download a model.
process.env.MENDGATE_EMBEDDINGS = 'off';

// The first two arguments are paths, which can have the word too.
const isEndToEnd = process.argv.slice(2).some((arg) => /\be2e\b/.test(arg));

// Workers inherit this directory, so it is created here. End-to-end suites keep the system's temporary directory, in which
// they leave the logs of a failure and find the servers that an interrupted run has left.
const runDirectory = getRunDirectory();
if (!isEndToEnd) process.env.TMPDIR = runDirectory;

// In-process tests must not connect to the hosts that their fixtures name.
if (!isEndToEnd) process.env.MENDGATE_ADDRESS_CHECKS = 'off';

// Text output has its times in the terminal's time zone.
process.env.TZ = 'UTC';

// Lambda handlers would print every audit event.
process.env.POWERTOOLS_LOG_LEVEL = 'WARN';

// Tests must not send data to the developer's own LLM provider.
for (const name of Object.keys(process.env)) if (name.startsWith('LLM_')) delete process.env[name];

const minutes = 60_000;

/** Defines the project of a folder of `test/`. */
const project = (folder: string, options: TestUserConfig) => ({
  extends: true as const,
  test: { name: folder, include: [`test/${folder}/**/*.test.ts`], ...options },
});

const sharedWorkers = {
  // Loading the code takes longer than most tests. The setup file fails a test file that leaks global state.
  isolate: false,
  setupFiles: ['test/support/vitest/setup.ts'],
  restoreMocks: true,
  unstubEnvs: true,
  // Tests allocate many short-lived objects; a larger young generation reduces garbage collection.
  execArgv: ['--max-semi-space-size=64'],
  // These tests keep a core busy, and each further worker has to load and optimize the same code again.
  maxWorkers: availableParallelism(),
  hookTimeout: 2 * minutes,
};

// Only for suites whose tests can run twice against the same servers. The summary of `.ci/run` lists every retry.
const retry = process.env.CI === undefined ? 0 : 1;

const inProcessFiles = 'test/{unit,integration,repository}/**/*.test.ts';

/** Lists the files in which `--tagsFilter` would skip every test. Vitest would load each of them to find that out. */
function listFilteredFiles(): string[] {
  const listFiles = (matches: (source: string) => boolean) =>
    globSync(inProcessFiles, { cwd: import.meta.dirname }).filter((path) =>
      matches(readFileSync(new URL(path, import.meta.url), 'utf8')),
    );
  if (process.argv.includes('--tagsFilter=!slow')) return listFiles((text) => text.startsWith('// @module-tag slow'));
  if (process.argv.includes('--tagsFilter=slow')) return listFiles((text) => !/@module-tag slow|'slow'/.test(text));
  return [];
}

// Each project starts its own workers, which load and optimize the code again. So these folders share one.
const inProcess = project('in-process', { ...sharedWorkers, include: [inProcessFiles], exclude: listFilteredFiles() });

const endToEnd = [
  // A browser and its server keep a core busy. The time limit only detects hangs, also while an emulator runs beside them.
  project('e2e/browser', { retry, maxWorkers: 2, testTimeout: 5 * minutes, hookTimeout: 2 * minutes }),
  // These tests mostly wait for the processes that they start.
  project('e2e/cli', { ...sharedWorkers, maxWorkers: availableParallelism() + 1 }),
  project('e2e/cluster', { retry, maxWorkers: 2, maxConcurrency: 2, testTimeout: 3 * minutes }),
  project('e2e/connectors', { retry, maxWorkers: 2 }),
  // Each file starts Prometheus on the same port.
  project('e2e/faults', { maxWorkers: 1, testTimeout: 20 * minutes }),
  project('e2e/load', { maxWorkers: 1, testTimeout: 60 * minutes }),
  project('e2e/localstack', { maxWorkers: 1, testTimeout: 20 * minutes }),
  project('e2e/ministack', { retry, maxWorkers: 1, exclude: ['**/deployed/**'] }),
  project('e2e/ministack/deployed', {
    retry,
    maxWorkers: 1,
    // Longer than the waits of a test together, so that a failure names the one that did not end.
    testTimeout: 7 * minutes,
    globalSetup: ['test/e2e/ministack/deployed/setup.ts'],
    setupFiles: ['test/e2e/ministack/deployed/check-permissions.ts'],
  }),
  project('e2e/models', { retry, maxWorkers: 1, testTimeout: 10 * minutes }),
  project('e2e/node', { maxWorkers: 3, testTimeout: 10 * minutes }),
  project('e2e/package', {
    retry,
    maxWorkers: 2,
    testTimeout: 7 * minutes,
    unstubEnvs: true,
    globalSetup: ['test/e2e/package/setup.ts'],
  }),
  project('e2e/site', {}),
  project('e2e/soak', {}),
  project('e2e/storm', { testTimeout: 10 * minutes }),
];

export default defineConfig({
  test: {
    // End-to-end suites install and start servers, so they run only when named: `vitest run test/e2e/browser`.
    projects: [inProcess, ...(isEndToEnd ? endToEnd : [])],
    tags: [
      { name: 'slow', description: 'An in-process test that `npm test` skips. CI runs it.' },
      { name: 'smoke', description: 'An end-to-end test that CI runs on every change.' },
    ],
    // Node's native TypeScript loader is faster than Vite's. Vitest's hook for it serves `vi.mock`, which no test uses.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    coverage: { provider: 'v8', include: ['{src,functions,lib}/**/*.ts'], reporter: ['text-summary', 'lcov'] },
    testTimeout: 2 * minutes,
    // The first run of an end-to-end suite downloads its servers.
    hookTimeout: 20 * minutes,
  },
});
