import type { Parser, ParserTask } from '../ports/parser.ts';

/**
 * Input of up to this many bytes is parsed on the event loop, where the worst case takes a fraction of a second. Most
 * alerts are this small, so they do not wait for a worker.
 */
export const maxCheapBytes = 32 * 1024;

/** Defines a task that has one result. List it in `src/runtime/parser/worker.ts`. */
export const defineRequestTask = <Input, Output>(
  name: string,
  parse: (input: Input) => Output,
  isCheap: (input: Input) => boolean,
): ParserTask<Input, Output> => ({
  name,
  kind: 'request',
  isCheap,
  async *run(input) {
    yield parse(input);
  },
});

/** Runs a task that has one result. It throws like `Parser.run`. */
export async function runRequestTask<Input, Output>(
  parser: Parser,
  tenant: string,
  task: ParserTask<Input, Output>,
  input: Input,
): Promise<Output> {
  let output: Output | undefined;
  for await (const result of parser.run(task, input, { tenant })) output = result;
  return output as Output;
}
