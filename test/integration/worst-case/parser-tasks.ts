import { defineRepositoryTask, defineRequestTask } from '../../../src/core/platform/common/parser-task.ts';
import type { ParserTask } from '../../../src/core/platform/ports/parser.ts';

const define = <Output>(name: string, run: (input: string) => Output) => defineRequestTask(name, run, () => false);

function keepCreating(create: () => unknown): never {
  for (const kept = []; ;) kept.push(create());
}

const copy: ParserTask<string, Uint8Array> = {
  name: 'copy',
  kind: 'file',
  run: (_, bytes) => bytes,
};

export const tasks = {
  pid: define('pid', () => process.pid),
  heap: define('heap', () => keepCreating(() => ({ value: Math.random() }))),
  buffers: define('buffers', () => keepCreating(() => Buffer.alloc(1024 * 1024, 1))),
  backtracking: define('backtracking', () => /(a+)+$/.test(`${'a'.repeat(100)}!`)),
  expansion: define('expansion', () => 'a'.repeat(33 * 1024 * 1024)),
  signal: define('signal', (signal) => {
    process.kill(process.pid, signal);
    return keepCreating(() => undefined);
  }),
  copy,
  /** Calls its host a number of times at once. It ignores the errors of all calls but the first. */
  calls: defineRepositoryTask('calls', (count: number, { read }: { read: (index: number) => Promise<number> }) =>
    Promise.all(Array.from({ length: count }, (_, index) => (index === 0 ? read(index) : read(index).catch(() => -1)))),
  ),
};
