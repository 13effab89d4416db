import { afterAll, beforeAll, vi } from 'vitest';

/** Global state that can leak between test files in the same process. */
export interface ProcessState {
  cwd: string;
  umask: string;
  env: Readonly<Record<string, string | undefined>>;
  globals: readonly string[];
  /** Listener count per process event. */
  listeners: Readonly<Record<string, number>>;
}

/** Globals that the AWS SDK, zod and PDF.js define on import. */
const libraryGlobals: readonly string[] = [
  'awslambda',
  '__zod_globalConfig',
  '__zod_globalRegistry',
  'DOMMatrix',
  'pdfjsLib',
  'pdfjsWorker',
];
/** Powertools sets this environment variable on import. */
const libraryVariable = 'AWS_SDK_UA_APP_ID';

export const captureProcessState = (): ProcessState => ({
  cwd: process.cwd(),
  umask: process.umask().toString(8),
  env: { ...process.env, [libraryVariable]: undefined },
  globals: Object.getOwnPropertyNames(globalThis).filter((name) => !libraryGlobals.includes(name)),
  listeners: Object.fromEntries(
    process
      .eventNames()
      // Exit handlers cannot affect other tests.
      .filter((name) => name !== 'exit')
      .map((name) => [String(name), process.listenerCount(name as NodeJS.Signals)]),
  ),
});

/** Describes each difference between two captures. */
export function findLeaks(before: ProcessState, after: ProcessState): string[] {
  const leaks: string[] = [];
  if (before.cwd !== after.cwd) leaks.push(`the working directory is ${after.cwd}`);
  if (before.umask !== after.umask) leaks.push(`the umask is ${after.umask}`);
  for (const name of new Set([...Object.keys(before.env), ...Object.keys(after.env)]))
    if (before.env[name] !== after.env[name]) leaks.push(`the environment variable ${name} changed`);
  for (const name of after.globals) if (!before.globals.includes(name)) leaks.push(`the global ${name} was added`);
  for (const [event, count] of Object.entries(after.listeners))
    if (count > (before.listeners[event] ?? 0)) leaks.push(`a ${event} listener was not removed`);
  return leaks;
}

/** Registers hooks that fail a test file if it leaks global state. */
export function failOnLeaks(): void {
  let before: ProcessState;
  beforeAll(() => {
    before = captureProcessState();
  });
  afterAll(() => {
    // Vitest restores mocks before each test, so those of the last test are still active.
    vi.unstubAllEnvs();
    vi.restoreAllMocks();
    const leaks = findLeaks(before, captureProcessState());
    if (leaks.length > 0) throw new Error(`this test file leaked global state: ${leaks.join('; ')}`);
  });
}
