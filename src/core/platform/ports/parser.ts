/** A pure function of untrusted input. Its input and results are copied between processes, so they are plain data. */
export interface ParserTask<Input, Output> {
  name: string;
  /** Selects the limits. Requests never wait for files. */
  kind: 'request' | 'file';
  /** Whether the input is small enough to be parsed in the calling thread. */
  isCheap?(input: Input): boolean;
  run(input: Input, bytes: AsyncIterable<Uint8Array>): AsyncIterable<Output>;
}

/** Parses untrusted input outside the serving thread, under limits on time and memory. */
export interface Parser {
  /**
   * @param options.bytes - The file, which is read as fast as the task consumes it.
   * @throws MendgateError `TooLarge` if a limit is exceeded, `Unavailable` if a retry may succeed, and any error of the
   * task or of `bytes`.
   */
  run<Input, Output>(
    task: ParserTask<Input, Output>,
    input: Input,
    options: { tenant: string; bytes?: AsyncIterable<Uint8Array> },
  ): AsyncIterable<Output>;
}
