/** Timing and abort options for `pollUntil`. */
export type PollOptions = {
  readonly timeoutMs: number;
  /** Defaults to 40. */
  readonly intervalMs?: number;
  /** Called after each failed check. Returning a reason stops the polling. */
  readonly getAbortReason?: () => string | undefined;
};

/**
 * Calls `check` until it returns a truthy value, and returns that value. Errors from `check` are retried.
 *
 * @throws Error on timeout or abort, with the last error as its cause.
 */
export async function pollUntil<T>(
  description: string,
  check: () => Promise<T>,
  options: PollOptions,
): Promise<Exclude<T, false | null | undefined>> {
  const deadline = performance.now() + options.timeoutMs;
  for (let lastError: unknown; ;) {
    try {
      const result = await check();
      if (result) return result as Exclude<T, false | null | undefined>;
      lastError = undefined;
    } catch (error) {
      lastError = error;
    }
    const abortReason = options.getAbortReason?.();
    if (abortReason !== undefined) throw new Error(`${description}: ${abortReason}`, { cause: lastError });
    if (performance.now() > deadline)
      throw new Error(`Timed out after ${options.timeoutMs} ms waiting for ${description}`, { cause: lastError });
    await new Promise((resolve) => setTimeout(resolve, options.intervalMs ?? 40));
  }
}
